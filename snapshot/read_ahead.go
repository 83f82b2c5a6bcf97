package snapshot

import (
	"context"
	"sync"
)

// readAhead limits the rows that have been read or requested but are not yet durable, because a
// crash requires reading them again. The limit is suspended while a table without a key is in
// progress, since such a table is committed only as a whole.
type readAhead struct {
	mu        sync.Mutex // guards the fields below
	changed   sync.Cond  // broadcast after every change; uses mu
	limit     int64
	rows      int64 // the rows read or reserved but not yet durable
	durable   int64 // the row count of the last committed progress
	unlimited bool  // the limit is suspended
}

func newReadAhead(limit, durable int64) *readAhead {
	a := &readAhead{limit: limit, durable: durable}
	a.changed.L = &a.mu
	return a
}

// reserveRows reserves up to rows rows and returns the number reserved. It waits until all of
// them fit, or at least minQueryRows do. Waiting for more would make the server and Kafka
// alternate instead of working concurrently.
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

// adjustReserved replaces a reservation with the number of rows actually sent. A table that is
// read in one query has no reservation.
func (a *readAhead) adjustReserved(reserved, rows int) {
	a.update(func() { a.rows += int64(rows - reserved) })
}

// markDurable records the total number of durable rows.
func (a *readAhead) markDurable(durable int64) {
	a.update(func() {
		if durable > a.durable {
			a.rows -= durable - a.durable
			a.durable = durable
		}
	})
}

// setUnlimited suspends or restores the limit.
func (a *readAhead) setUnlimited(unlimited bool) { a.update(func() { a.unlimited = unlimited }) }

func (a *readAhead) update(f func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	f()
	a.changed.Broadcast()
}
