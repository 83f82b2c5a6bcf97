package verify

import (
	"bytes"
	"context"
	"encoding/json"
	"slices"
	"testing"
	"time"

	"cdcd/internal/verify/compare"
	"cdcd/internal/verify/repair"
	"cdcd/internal/verify/topic"
	"cdcd/schema"
)

func TestWriters(t *testing.T) {
	now := time.Now()
	for name, c := range map[string]struct {
		producers string // the last one is the connector's current ID
		age       time.Duration
		want      bool
	}{
		"one producer":      {"aaaa", 0, false},
		"new sessions":      {"aabbcdefghijklm", 0, false},
		"interleaved":       {"aabaac", 0, true},
		"after the last":    {"aaba", 0, true},
		"three writers":     {"abcad", 0, true},
		"a week has passed": {"ababa", maxWriterAge, false},
	} {
		var w writers
		last := len(c.producers) - 1
		for _, id := range c.producers[:last] {
			w.add(0, int64(id), now.UnixMilli())
			w.add(1, 'z', now.UnixMilli())
		}
		if got := w.showsOther(int64(c.producers[last]), now.Add(c.age)); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}

func TestRepairQueue_UnattendedDeletesOnlyConfirmedKeys(t *testing.T) {
	var keeps []bool
	q := &repairQueue{limit: 3, unattended: true, deletes: 1, send: func(_ context.Context, r repair.Request) (repair.Response, error) {
		for _, k := range r.Keys {
			keeps = append(keeps, k.KeepsRecord)
		}
		return repair.Response{}, nil
	}}
	for _, extra := range []bool{true, true, false} {
		check(t, q.add(t.Context(), &compare.Output{Table: &schema.Table{}}, nil, []*record{{raw: &topic.Record{}}}, extra))
	}
	if check(t, q.flush(t.Context())); !slices.Equal(keeps, []bool{false, true}) {
		t.Errorf("got KeepsRecord %v", keeps)
	}
}

func TestRepairQueue_SendsKeepsRecordOnlyForRetainedKeys(t *testing.T) {
	excluded := compare.Output{RetainsKeys: true, RepairExcluded: true}
	dropsDeletes := compare.Output{RetainsKeys: true, ExtraUnknown: "no deletes"}
	f := func(name string, output compare.Output, q repairQueue, want bool) {
		t.Helper()
		output.Table, q.limit = &schema.Table{}, 1
		check(t, q.add(t.Context(), &output, nil, []*record{{raw: &topic.Record{}}}, false))
		body, err := json.Marshal(q.pending[0])
		if check(t, err); bytes.Contains(body, []byte("keepsRecord")) != want {
			t.Errorf("%s: got %s", name, body)
		}
	}
	f("default", compare.Output{}, repairQueue{}, false)
	f("excluded", excluded, repairQueue{}, true)
	f("excluded and named", excluded, repairQueue{deletesRetained: true}, false)
	f("drops deletes", dropsDeletes, repairQueue{}, true)
	f("drops deletes and named", dropsDeletes, repairQueue{deletesRetained: true}, true)
	f("drops deletes on 0.3", dropsDeletes, repairQueue{legacy: true}, false)
}

func TestCountFinding_RetainedKeysDoNotDisplaceOthers(t *testing.T) {
	r := &outputRun{output: &compare.Output{RepairExcluded: true}}
	retained, unknown := verdict{outcome: Unknown, weight: retainedKey}, verdict{outcome: Unknown, weight: inconclusive}
	var got []int64
	for _, v := range []verdict{retained, retained, unknown, {outcome: Missing}, retained, unknown} {
		got = append(got, r.countFinding(v))
	}
	if want := []int64{1, 2, 1, 1, 3, 2}; !slices.Equal(got, want) || r.result.Retained != 3 || r.result.Counts.Unknown != 5 {
		t.Errorf("got %v, want %v; the result is %+v", got, want, r.result)
	}
}
