package combination

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"math"
	"runtime/debug"
	"slices"
	"sync"
	"testing"
	"testing/synctest"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/format"
	"cdcd/sink/registry"
	"cdcd/sink/shape"
)

// panicPrefix is the start of the error message that a connector returns after it recovers from
// a panic.
const panicPrefix = "internal error: panic"

// Session holds the inputs for one run of a connector, from its start until it stops.
type Session struct {
	Config  config.Config
	Encoder *format.Encoder
	Tracker *schema.Tracker
	Sink    *Sink

	State    event.State // the position and snapshot progress to start from
	Restart  bool        // State was committed by an earlier run
	Streamed bool        // an earlier run had started to read the binlog

	workload *workload
	history  []*schema.Table
}

// RunFunc runs a connector until it has processed the whole workload or fails.
type RunFunc func(context.Context, *Session) error

// Definitions returns the CREATE TABLE statements of the initial tables.
func (s *Session) Definitions() map[schema.ID]string { return s.workload.tables }

// PutTables appends table definitions to the schema history, from which a restarted connector
// restores them.
func (s *Session) PutTables(_ context.Context, tables []*schema.Table) error {
	s.history = append(s.history, tables...)
	return nil
}

// result is the outcome of one connector run.
type result struct {
	*Session

	refused bool  // config.Parse rejected the configuration with err
	err     error // nil if the connector processed the whole workload
}

// runner starts and restarts the connector of one test case.
type runner struct {
	t        *testing.T
	run      RunFunc
	registry *schemaRegistry
	epoch    string // enables message ids
}

// start parses the connector properties and runs the connector from the beginning of the
// workload.
func (r *runner) start(w *workload, properties map[string]string) (res result) {
	res.Session = &Session{Sink: &Sink{}, workload: w, history: slices.Clone(w.history)}
	defer recoverPanic(&res.err)
	if res.Config, _, res.err = config.Parse("c", properties); res.err != nil {
		res.refused = true
		return res
	}
	if store := &res.Config.Large.Store; store.URL != "" {
		store.URL = "file://" + r.t.TempDir()
	}
	res.State = event.State{Position: res.positionAt(0), Schema: res.history[len(res.history)-1].Version, MessageEpoch: r.epoch}
	if w.logged != nil {
		res.State.Position = w.logged.start
	}
	if res.Config.Snapshot.EverCopies() {
		res.State.Snapshot = unfinishedSnapshot(0)
	}
	res.err = r.runSession(res.Session)
	return res
}

// restart runs the connector again from a position that an earlier run committed. The committed
// state is encoded to JSON and decoded, as in a real restart.
func (r *runner) restart(earlier *Session, from checkpoint) (res result) {
	res.Session = &Session{Config: earlier.Config, Sink: &Sink{}, Restart: true, Streamed: from.streaming, workload: earlier.workload}
	defer recoverPanic(&res.err)
	for _, t := range earlier.history {
		if t.Version <= from.state.Schema {
			res.history = append(res.history, t)
		}
	}
	stored, err := json.Marshal(from.state)
	if res.err = errors.Join(err, json.Unmarshal(stored, &res.State)); res.err == nil {
		res.err = r.runSession(res.Session)
	}
	return res
}

// runSession runs a session in a synctest bubble. The clock is fixed there, and a deadlock panics.
func (r *runner) runSession(s *Session) (err error) {
	s.Sink.splits = map[splitPoint]bool{}
	s.Tracker = schema.New(schema.WithFlavor(s.Config.Flavor.Dialect()))
	if err := s.Tracker.Restore(s.history, s.State.Schema); err != nil {
		panic(err)
	}
	synctest.Test(r.t, func(t *testing.T) {
		t.Helper()
		defer recoverPanic(&err)
		if s.Encoder, err = r.newEncoder(t.Context(), s.Config.Format); err == nil {
			err = r.run(t.Context(), s)
		}
	})
	return err
}

func (r *runner) newEncoder(ctx context.Context, cfg format.Config) (_ *format.Encoder, err error) {
	cfg.RunID = "run"
	open := func(registry.Config) (config.SchemaIDs, error) { return r.registry, nil }
	for _, printer := range []*shape.Printer{&cfg.KeyPrinter, &cfg.ValuePrinter} {
		if *printer, err = config.OpenRegistry(ctx, *printer, open); err != nil {
			return nil, err
		}
	}
	return format.NewEncoder(cfg)
}

func recoverPanic(err *error) {
	if p := recover(); p != nil {
		*err = fmt.Errorf("%s: %v\n%s", panicPrefix, p, debug.Stack())
	}
}

// schemaRegistry accepts every schema. An id is a hash of the text, so it does not depend on
// the order of registration.
type schemaRegistry struct {
	mu    sync.Mutex
	texts map[int64]string
}

// ID implements [config.SchemaIDs].
func (r *schemaRegistry) ID(_ context.Context, s registry.Schema) (int64, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	id := int64(crc32.ChecksumIEEE([]byte(s.Text)) & math.MaxInt32)
	for r.texts[id] != "" && r.texts[id] != s.Text {
		id = (id + 1) & math.MaxInt32
	}
	r.texts[id] = s.Text
	return id, nil
}
