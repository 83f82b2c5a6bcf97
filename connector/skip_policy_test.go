package connector

import (
	"errors"
	"fmt"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/schema"
)

// What is left out is logged with its place, and counted; what is not known to
// be safe stops in every mode.
func TestSkipPolicy(t *testing.T) {
	core, logs := observer.New(zap.DebugLevel)
	registry := prometheus.NewRegistry()
	metrics := NewMetrics("c", nil)
	registry.MustRegister(metrics)
	rows := &event.Rows{
		Table: &schema.Table{ID: schema.ID{Database: "d", Name: "t"}},
		Meta:  event.Meta{File: "f.1", Pos: 7, Txn: &event.Txn{GTID: "g:1"}},
	}
	refused := map[schema.ID]bool{}
	f := func(unknown, damaged config.FailureMode, cause error, level, reason string) {
		t.Helper()
		r := testSession(config.Config{Filter: &config.Filter{}, UnknownTables: unknown, DamagedRows: damaged}, Deps{Logger: zap.New(core), Metrics: metrics}).reader
		r.memory.unrecoverable = refused
		got := r.shouldSkip(rows, fmt.Errorf("table d.t: %w", cause))
		entries := logs.FilterMessageSnippet("skipped").All()
		logs.TakeAll()
		if got != (len(r.marks.List()) == 1) {
			t.Errorf("%v: skipped=%t, but the marks are %v", cause, got, r.marks.List())
		}
		if got != (level != "") || len(entries) > 1 || got != (len(entries) == 1) {
			t.Errorf("%s, %s, %v: left out %v, %d entries", unknown, damaged, cause, got, len(entries))
			return
		}
		if !got {
			return
		}
		fields := entries[0].ContextMap()
		where := fmt.Sprintf("%v:%v %v %v %v", fields["file"], fields["pos"], fields["gtid"], fields["table"], fields["reason"])
		if entries[0].Level.String() != level || where != "f.1:7 g:1 d.t "+reason {
			t.Errorf("%s: %s %v", entries[0].Level, entries[0].Message, fields)
		}
	}
	f(config.WarnOnFailure, config.FailOnFailure, schema.ErrUnknownTable, "", "") // the server was not asked yet
	refused[rows.Table.ID] = true
	f(config.FailOnFailure, config.WarnOnFailure, schema.ErrUnknownTable, "", "")
	f(config.WarnOnFailure, config.FailOnFailure, schema.ErrUnknownTable, "warn", "unknown_table")
	f(config.SkipOnFailure, config.FailOnFailure, schema.ErrUnknownTable, "info", "unknown_table")
	f(config.WarnOnFailure, config.FailOnFailure, event.ErrDamaged, "", "")
	f(config.FailOnFailure, config.WarnOnFailure, event.ErrDamaged, "warn", "damaged")
	f(config.FailOnFailure, config.SkipOnFailure, event.ErrDamaged, "info", "damaged")
	f(config.SkipOnFailure, config.SkipOnFailure, schema.ErrMismatch, "", "")
	f("", "", event.ErrDamaged, "", "")
	f(config.SkipOnFailure, config.SkipOnFailure, errors.New("column c is not in the row image"), "", "")
	families, err := registry.Gather()
	if err != nil {
		t.Fatal(err)
	}
	counted := map[string]float64{}
	for _, f := range families {
		for _, m := range f.GetMetric() {
			if f.GetName() == "cdcd_row_events_left_out_total" {
				counted[m.GetLabel()[1].GetValue()] = m.GetCounter().GetValue()
			}
		}
	}
	if len(counted) != 2 || counted["unknown_table"] != 2 || counted["damaged"] != 2 {
		t.Errorf("counted %v", counted)
	}
}

// Where all failures stop the connector, they do so at once: nobody is asked.
func TestParseConfig_FailureModes(t *testing.T) {
	f := func(unknown, damaged config.FailureMode, changes ...string) {
		t.Helper()
		c := parsed(t, changes...)
		if c.UnknownTables != unknown || c.DamagedRows != damaged {
			t.Errorf("%q: %s, %s", changes, c.UnknownTables, c.DamagedRows)
		}
		if asked := testSession(c, Deps{}).reader.skipFunc() != nil; asked != (len(changes) > 0) {
			t.Errorf("%q: asked %v", changes, asked)
		}
	}
	f(config.FailOnFailure, config.FailOnFailure)
	f(config.WarnOnFailure, config.FailOnFailure, "inconsistent.schema.handling.mode", "warn")
	f(config.SkipOnFailure, config.SkipOnFailure, "inconsistent.schema.handling.mode", "Ignore", "event.processing.failure.handling.mode", "skip")
}

func TestSkipPolicy_NotForContracts(t *testing.T) {
	cfg := parsed(t, "event.processing.failure.handling.mode", "skip", "cdcd.contracts", "{topic: public, table: d.t, key: [id], fields: [{name: id, type: int64}]}")
	skip := testSession(cfg, Deps{Logger: zap.NewNop(), Metrics: NewMetrics("c", nil)}).reader.skipFunc()
	for table, want := range map[string]bool{"t": false, "other": true} {
		if got := skip(&event.Rows{Table: &schema.Table{ID: schema.ID{Database: "d", Name: table}}}, event.ErrDamaged); got != want {
			t.Errorf("table %s: skipped is %v", table, got)
		}
	}
}
