package snapshot

import (
	"context"
	"slices"
	"sync/atomic"

	"cdcd/internal/base/throttle"
	"cdcd/schema"
)

// throttleState is the part of a Reader's progress that workers need for throttling and view renewal.
type throttleState struct {
	used atomic.Bool // a limit has applied in this view
	// A snapshot might never complete if it renewed its view before the view has advanced, or
	// while a new view would restart a table.
	advanced, wouldRestart atomic.Bool
	// readsRestartable is like wouldRestart, but omits a table whose rows have all arrived.
	readsRestartable atomic.Bool
	// needsRow means that a keyless table's Kafka transaction stays open until another row
	// arrives; see Reader.final.
	needsRow atomic.Bool

	// restartable holds the unfinished tables that cannot resume in a new view. Only the
	// goroutine that calls Reader.Next accesses it.
	restartable []*table
}

// updateThrottleState is called after the Reader has handled a batch.
func (r *Reader) updateThrottleState(b *batch) {
	s := &r.throttling
	if t := b.part.table; b.count > 0 && (!t.keyed || !r.cfg.Transactional) && !slices.Contains(s.restartable, t) {
		s.restartable = append(s.restartable, t)
	}
	s.restartable = slices.DeleteFunc(s.restartable, (*table).isRead)
	s.wouldRestart.Store(slices.ContainsFunc(s.restartable, func(t *table) bool { return t.started }))
	s.readsRestartable.Store(slices.ContainsFunc(s.restartable, func(t *table) bool { return t.started && t.openParts > 0 }))
	s.advanced.Store(r.progress != r.cfg.Progress)
	s.needsRow.Store(r.final != nil && r.final.part.table.started && r.cfg.isAtomic(r.final.part.table.keyed))
}

// isAtomic reports whether a table is written in one Kafka transaction.
func (c *Config) isAtomic(keyed bool) bool { return !keyed && c.Transactional && !c.Repeats }

// Unthrottled reports whether a table is read at full speed despite c.Throttle, because its Kafka
// transaction could time out otherwise. Its rows still delay the later tables.
func (c *Config) Unthrottled(t *schema.Table) bool {
	_, keyed := newKeyCodec(t)
	return c.isAtomic(keyed)
}

// awaitThrottle waits until the worker may run a query. It returns ErrOld if the view expires
// meanwhile.
func (w *worker) awaitThrottle(ctx context.Context, maxRows int, previous throttle.Usage) (throttle.Grant, error) {
	limiter, s := w.reader.cfg.Throttle, &w.reader.throttling
	if !limiter.Enabled() {
		return throttle.Grant{Usage: throttle.Usage{Rows: maxRows}}, nil
	}
	s.used.Store(true)
	g, err := limiter.Acquire(ctx, maxRows, previous, func() bool { return s.needsRow.Load() || w.viewExpired() })
	if err == nil && w.viewExpired() {
		limiter.Settle(g, throttle.Usage{})
		return throttle.Grant{}, ErrOld
	}
	return g, err
}

// unsettledUsage returns the rows and bytes that the current query has read under c.grant.
func (c *partScanner) unsettledUsage() throttle.Usage {
	return throttle.Usage{Rows: c.rows - c.settled.Rows, Bytes: c.bytes - c.settled.Bytes}
}

// paceKeyless is called before each row of a keyless table. The table's only query has no LIMIT,
// so paceKeyless stops reading the result whenever the grant is used up, which blocks the server.
func (c *partScanner) paceKeyless(ctx context.Context) (err error) {
	cfg, used := &c.reader.cfg, c.unsettledUsage()
	if cfg.isAtomic(false) || (used.Rows < c.grant.Rows && used.Bytes < c.grant.Bytes+batchBytes) {
		return nil
	}
	c.reader.throttling.used.Store(true)
	cfg.Throttle.Settle(c.grant, used)
	c.grant, c.settled = throttle.Grant{}, throttle.Usage{Rows: c.rows, Bytes: c.bytes}
	if c.batch != nil {
		if err := c.sendBatch(ctx); err != nil {
			return err
		}
	}
	c.grant, err = cfg.Throttle.Acquire(ctx, cfg.queryRows(), used, nil)
	return err
}
