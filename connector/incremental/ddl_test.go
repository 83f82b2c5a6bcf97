package incremental

import (
	"testing"

	"go.uber.org/zap"

	"cdcd/event"
	"cdcd/schema"
)

// A commit between a statement and its end would pair the new definitions with the old position.
func TestStream_NoCommitInsideDDL(t *testing.T) {
	w := newWorld(1, 1)
	rekeyed := *w.table
	rekeyed.Key = []int{1}
	src := &worldSource{world: w, items: []event.Item{
		event.DDL{Changes: []schema.Change{{Kind: schema.Altered, ID: w.table.ID, Table: &rekeyed}}},
		event.Commit{Position: w.position(2)},
	}}
	state := event.State{Position: w.position(1), Signals: &event.Signals{Paused: true, Tables: []*event.Incremental{{ID: w.table.ID, After: []string{"0"}}}}}
	e := newStream(t.Context(), src, options{Current: func(schema.ID) *schema.Table { return w.table }}, NewInbox(), &pooledReader{}, state, zap.NewNop())
	defer e.Close()
	if _, err := e.Next(t.Context()); err != nil {
		t.Fatal(err)
	}
	item, err := e.Next(t.Context())
	if c, _ := item.(event.Commit); err != nil || c.Position.Offset != 2 {
		t.Errorf("got %+v, %v; want the statement's commit", item, err)
	}
}
