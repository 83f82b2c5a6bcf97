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

// Release 0.3 rejects the field, and its connectors can also retain keys by skipping deletes.
func TestRepairQueue_SendsKeepsRecordOnlyForExcludedTables(t *testing.T) {
	for _, c := range []struct{ excluded, named, want bool }{{}, {excluded: true, want: true}, {excluded: true, named: true}} {
		q := &repairQueue{limit: 1, deletesRetained: c.named}
		check(t, q.add(t.Context(), &compare.Output{Table: &schema.Table{}, RetainsKeys: true, RepairExcluded: c.excluded}, nil, []*record{{raw: &topic.Record{}}}, false))
		body, err := json.Marshal(q.pending[0])
		if check(t, err); bytes.Contains(body, []byte("keepsRecord")) != c.want {
			t.Errorf("%+v: got %s", c, body)
		}
	}
}
