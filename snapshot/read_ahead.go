package snapshot

import (
	"context"
	"sync"
)

// readAhead limits the snapshot rows that have been read or requested but not yet committed by
// the sink, because a crash requires reading them again. The limit is suspended while a table
// without a key is in progress, since such a table is committed only as a whole.
type readAhead struct {
	mu        sync.Mutex // guards the fields below
	changed   sync.Cond  // broadcast after every change; uses mu
	limit     int64
	rows      int64 // rows read or requested but not yet committed by the sink
	durable   int64 // total snapshot rows that the sink has committed
	unlimited bool  // the limit on uncommitted rows is suspended
}

func newReadAhead(limit, durable int64) *readAhead {
	a := &readAhead{limit: limit, durable: durable}
	a.changed.L = &a.mu
	return a
}

// reserveRows reserves part of the read-ahead limit for the next query, and returns how many
// rows the query may read. It waits until there is room for min(rows, minQueryRows) rows.
// Waiting for more room would make MySQL and Kafka take turns instead of working concurrently.
func (a *readAhead) reserveRows(ctx context.Context, rows int) (int, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	defer context.AfterFunc(ctx, func() { a.update(func() {}) })()
	for !a.unlimited && a.rows+int64(min(rows, minQueryRows)) > a.limit {
		if ctx.Err() != nil {
			return 0, context.Cause(ctx)
		}
		a.changed.Wait()
	}
	if !a.unlimited {
		rows = min(rows, int(a.limit-a.rows))
	}
	a.rows += int64(rows)
	return rows, nil
}

// adjustReserved corrects the count of uncommitted rows after a query. It replaces the
// reservation from reserveRows with the number of rows actually delivered. For a table without
// a key, the reservation is 0.
func (a *readAhead) adjustReserved(reserved, rows int) {
	a.update(func() { a.rows += int64(rows - reserved) })
}

// markDurable records the total number of rows that the sink has committed, which lets workers
// read more.
func (a *readAhead) markDurable(durable int64) {
	a.update(func() {
		if durable > a.durable {
			a.rows -= durable - a.durable
			a.durable = durable
		}
	})
}

// setUnlimited suspends or restores the limit on uncommitted rows.
func (a *readAhead) setUnlimited(unlimited bool) { a.update(func() { a.unlimited = unlimited }) }

func (a *readAhead) update(f func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	f()
	a.changed.Broadcast()
}
