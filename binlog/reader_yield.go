package binlog

import (
	"context"

	"cdcd/event"
)

// yieldOrBuffer yields an item, or buffers it if a ROLLBACK TO may still undo it.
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

// A transaction is small if its rows events are below both of these limits.
const (
	smallRows  = 32
	smallBytes = 16 << 10
)

// nextSmall is like next, but returns a small transaction that contains only rows as a single
// item. It stops reading ahead at any other item, because DDL has already changed the table
// definitions by then.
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
			if at > 0 { // Commit is always the last queued item
				r.clearReady()
				return t, nil
			}
		}
		break
	}
	return r.next(ctx)
}
