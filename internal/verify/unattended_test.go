package verify

import (
	"bytes"
	"context"
	"encoding/json"
	"slices"
	"testing"
	"time"

	"cdcd/internal/mark"
	"cdcd/internal/verify/compare"
	"cdcd/internal/verify/decide"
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
	confirmed := decide.Counts{decide.Extra: 1, decide.Different: 1, decide.Outdated: 1}
	q := &repairQueue{decision: decide.Decision{Selected: decide.SetOf(decide.Extra, decide.Different)}, limit: 3, unattended: true, remaining: confirmed, send: func(_ context.Context, r repair.Request) (repair.Response, error) {
		for _, k := range r.Keys {
			keeps = append(keeps, k.KeepsRecord)
		}
		return repair.Response{}, nil
	}}
	for _, class := range []decide.Class{decide.Extra, decide.Extra, decide.Outdated, decide.Different} {
		check(t, q.add(t.Context(), &compare.Output{Table: &schema.Table{}}, nil, []*record{{raw: &topic.Record{}}}, class, false))
	}
	check(t, q.flush(t.Context()))
	if !slices.Equal(keeps, []bool{false, true}) {
		t.Errorf("got KeepsRecord %v", keeps)
	}
}

func TestRepairQueue_SendsKeepsRecordOnlyForRetainedKeys(t *testing.T) {
	excluded := compare.Output{RetainsKeys: true, RepairExcluded: true}
	dropsDeletes := compare.Output{RetainsKeys: true, ExtraUnknown: "no deletes"}
	f := func(name string, output compare.Output, q repairQueue, class decide.Class, want bool) {
		t.Helper()
		output.Table, q.limit, q.decision.Selected = &schema.Table{}, 1, decide.Writable
		check(t, q.add(t.Context(), &output, nil, []*record{{raw: &topic.Record{}}}, class, false))
		body, err := json.Marshal(q.pending[0])
		check(t, err)
		if bytes.Contains(body, []byte("keepsRecord")) != want {
			t.Errorf("%s: got %s", name, body)
		}
	}
	f("default", compare.Output{}, repairQueue{}, decide.Different, false)
	f("excluded", excluded, repairQueue{}, decide.Different, true)
	f("excluded and named", excluded, repairQueue{}, decide.Released, false)
	f("drops deletes", dropsDeletes, repairQueue{}, decide.Different, true)
	f("drops deletes on 0.3", dropsDeletes, repairQueue{legacy: true}, decide.Different, false)
}

func TestCountFinding_RetainedKeysDoNotDisplaceOthers(t *testing.T) {
	r := &outputRun{output: &compare.Output{RepairExcluded: true}}
	retained, unknown := verdict{outcome: Unknown, class: decide.Retained}, verdict{outcome: Unknown, class: decide.Unsettled}
	var got []int64
	for _, v := range []verdict{retained, retained, unknown, {outcome: Missing}, retained, unknown} {
		got = append(got, r.countFinding(v))
	}
	if want := []int64{1, 2, 1, 1, 3, 2}; !slices.Equal(got, want) || r.result.Retained != 3 || r.result.Counts.Unknown != 5 {
		t.Errorf("got %v, want %v; the result is %+v", got, want, r.result)
	}
}

func TestResult_StaysIncomparable(t *testing.T) {
	f := func(name string, written int64, through mark.Serial, found decide.Counts, want bool) {
		t.Helper()
		recheck := Result{through: through}
		recheck.situation.Found = found
		if got := recheck.staysIncomparable(&Result{Repairable: 2, through: 1}, written); got != want {
			t.Errorf("%s: got %t, want %t", name, got, want)
		}
	}
	f("rewritten", 2, 1, decide.Counts{decide.Incomparable: 2}, true)
	f("repaired", 2, 1, decide.Counts{}, false)
	f("partly rewritten", 1, 1, decide.Counts{decide.Incomparable: 2}, false)
	f("another cause", 2, 2, decide.Counts{decide.Incomparable: 2}, false)
	f("changing key", 2, 1, decide.Counts{decide.Incomparable: 1, decide.Unsettled: 1}, false)
}

func TestFindObstacles_StoresNoRefusalOfSharedTopic(t *testing.T) {
	const shared = "another connector writes to the topic"
	r := Result{listedRefusal: shared}
	r.situation.Topic.Refusal, r.situation.Found = shared, decide.Counts{decide.Incomparable: 1}
	for _, want := range []mark.Obstacle{{}, {Remedy: mark.ByRepair}} {
		m := mark.Mark{Key: mark.Key{Reason: mark.Unverified}, Altered: true, Unverifiable: shared, Obstacle: want}
		if got := r.findObstacles([]mark.Mark{m})[mark.Unverified]; got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}
