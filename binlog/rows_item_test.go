package binlog

import (
	"strconv"
	"testing"

	"cdcd/event"
)

// TestRows_Recycled: the memory of recycled rows serves later events, but not where a second
// reader has it.
func TestRows_Recycled(t *testing.T) {
	const n = 1000
	h := mysqlHistory().gtid(1).begin()
	for id := range n {
		h = h.insert("t", id)
	}
	r, seen, kept := of(h).open(t), map[*event.Rows]bool{}, map[int]*event.Rows{}
	for id := 0; id < n; {
		item, err := r.next(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		rows, ok := item.(*event.Rows)
		if !ok {
			continue
		}
		seen[rows] = true
		if id%100 == 0 {
			kept[id] = rows.Again()
		}
		if got := images(t, rows); got != strconv.Itoa(id) {
			t.Fatalf("event %d has the rows %s", id, got)
		}
		rows.Reader.(event.Recycler).Recycle()
		id++
	}
	for id, rows := range kept {
		if got := images(t, rows); got != strconv.Itoa(id) {
			t.Errorf("the second reader of event %d has the rows %s", id, got)
		}
	}
	if len(seen) == n {
		t.Error("no memory was used again")
	}
}
