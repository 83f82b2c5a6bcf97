package incremental

import (
	"slices"
	"testing"

	"go.uber.org/zap"

	"cdcd/connector/internal/pipeline"
	"cdcd/event"
	"cdcd/internal/test/env/pipelinetest"
	"cdcd/internal/verify/repair"
	"cdcd/schema"
)

// keyChange is an update of the first column.
type keyChange struct {
	from, to event.Value
	done     bool
}

func (r *keyChange) Next(before, after []event.Value) (bool, error) {
	more := !r.done
	before[0], after[0], r.done = r.from, r.to, true
	return more, nil
}

func (r *keyChange) Again() event.RowReader { return new(*r) }

func TestBarrier_SkipsKeysThatChangeBeforeIt(t *testing.T) {
	w := newWorld(1, 0)
	id := func(n uint64) event.Value { return event.Value{Kind: event.Int, Num: n} }
	update := func(from, to event.Value) event.Item {
		return &event.Transaction{
			Begin: event.Begin{Txn: &event.Txn{}}, Commit: event.Commit{Position: w.position(1)},
			Rows: []*event.Rows{{Table: w.table, Op: event.Update, Reader: &keyChange{from: from, to: to}}},
		}
	}
	for name, tc := range map[string]struct {
		change event.Item
		retry  []int
	}{
		"other row":         {update(id(9), id(9)), nil},
		"key change":        {update(id(0), id(2)), []int{0, 2}},
		"image without key": {update(event.Value{}, event.Value{}), []int{0, 1, 2}},
		"truncate":          {event.DDL{Changes: []schema.Change{{Kind: schema.Truncated, ID: w.table.ID}}}, []int{0, 1, 2}},
	} {
		job := &repairJob{table: w.table, request: repair.Request{Columns: []string{"id"}}, encoded: &pipeline.Repair{}, skipped: make([]bool, 3)}
		for n := range uint64(3) {
			job.request.Keys = append(job.request.Keys, repair.Key{Tuples: [][]event.Value{{id(n)}}})
		}
		requireNoError(t, job.parseKeys(false))
		source := &pipelinetest.Scripted{Items: []event.Item{tc.change, event.Commit{Position: w.position(2)}}}
		cfg := options{Signals: func(schema.ID) bool { return false }, Current: func(schema.ID) *schema.Table { return w.table }}
		e := newStream(t.Context(), source, cfg, NewInbox(), &worldReader{w}, event.State{Position: w.position(0)}, zap.NewNop())
		b := newPendingBarrier(t.Context(), job)
		b.position, e.barriers, e.emitted = w.position(2), []*pendingBarrier{b}, e.signals
		for b.item.Repair == nil {
			_, err := e.Next(t.Context())
			requireNoError(t, err)
		}
		if got := b.item.Repair.Response.Retry; !slices.Equal(got, tc.retry) || len(source.Items) > 0 {
			t.Errorf("%s: got %v with %d unread items, want %v", name, got, len(source.Items), tc.retry)
		}
		requireNoError(t, e.Close())
	}
}
