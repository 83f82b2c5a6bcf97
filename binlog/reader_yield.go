package binlog

import (
	"context"

	"cdcd/event"
)

// yieldOrBuffer emits an item, or buffers it if a ROLLBACK TO may still undo it.
func (r *reader) yieldOrBuffer(i event.Item) {
	if r.savepoints.marks.last == nil {
		r.yield(i)
		return
	}
	r.yieldAll(r.savepoints.bufferItem(i))
}

// yield queues an item for the caller. The Begin and Commit of r.smallTxn are queued as
// pointers to avoid allocations.
func (r *reader) yield(item event.Item) {
	if rows, ok := item.(*event.Rows); ok && !r.undoable {
		r.undoable = r.mayRollBack(rows.Table)
	}
	r.ready = append(r.ready, item)
}

func (r *reader) yieldAll(items []event.Item) {
	for _, item := range items {
		r.yield(item)
	}
}

// next returns the next item. It may be called again after ctx has ended.
func (r *reader) next(ctx context.Context) (event.Item, error) {
	if len(r.ready) == 0 {
		if err := r.readItems(ctx); err != nil {
			return nil, err
		}
	}
	item := r.ready[r.returned]
	if r.returned++; r.returned == len(r.ready) {
		r.clearReady()
	}
	switch i := item.(type) {
	case *event.Begin:
		return *i, nil
	case *event.Commit:
		return *i, nil
	}
	return item, nil
}

func (r *reader) clearReady() {
	clear(r.ready)
	r.ready, r.returned = r.ready[:0], 0
}

// Poll returns a transaction as a single item if it has fewer than smallRows rows events, with
// fewer than smallBytes bytes in total.
const (
	smallRows  = 32
	smallBytes = 16 << 10
)

// nextSmall returns the next item. It reads ahead to combine the Begin, rows and Commit of a
// small transaction into one event.Transaction. If the transaction contains any other item,
// such as DDL, the items are returned one by one. Reading ahead is unsafe then, because DDL
// changes the table definitions.
func (r *reader) nextSmall(ctx context.Context) (event.Item, error) {
	t, bytes := &r.smallTxn, 0
	t.Rows = t.Rows[:0]
	for at := 0; r.returned == 0 && len(t.Rows) < smallRows && bytes < smallBytes; at++ {
		if at == len(r.ready) {
			if err := r.readItems(ctx); err != nil {
				return nil, err
			}
		}
		switch i := r.ready[at].(type) {
		case *event.Begin:
			continue
		case *event.Rows:
			if at > 0 {
				t.Rows, bytes = append(t.Rows, i), bytes+i.Size
				continue
			}
		case *event.Commit:
			if at > 0 { // no item follows Commit, so the queue can be cleared
				r.clearReady()
				return t, nil
			}
		}
		break
	}
	return r.next(ctx)
}
