package throttle

import (
	"context"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// maxCredit is the unused time that later queries may make up for, because timers fire late.
	maxCredit = 50 * time.Millisecond
	// maxGrowth limits a query's rows to a multiple of the rows from which their size was estimated.
	maxGrowth = 8
	// pollInterval is how often Acquire calls its interrupt function.
	pollInterval = time.Second
)

// Limits holds the maximum rates per second. Zero means unlimited.
type Limits struct{ Rows, Bytes int64 }

// Usage is the size of a query's result.
type Usage struct{ Rows, Bytes int }

// Grant is the usage that is reserved for one query. The zero Grant reserves nothing.
type Grant struct {
	Usage
	epoch int // the value of Limiter.epoch at the reservation
}

// Limiter enforces Limits for any number of goroutines. A nil Limiter is unlimited and cannot be
// changed.
type Limiter struct {
	enabled atomic.Bool
	turn    chan struct{} // a semaphore that queues the callers of Acquire
	changed chan struct{} // wakes the first caller in the queue

	mu          sync.Mutex // guards the fields below
	limits      Limits
	epoch       int       // counts the changes of limits
	rows, bytes float64   // the debt, in seconds at each limit
	updated     time.Time // the time at which the debt was calculated
}

// New returns a Limiter without debt.
func New(limits Limits) *Limiter {
	l := &Limiter{turn: make(chan struct{}, 1), changed: make(chan struct{}, 1)}
	l.Set(limits)
	return l
}

// Set changes the limits. A change cancels the debt, because a query that was sized for a high
// limit could take hours to repay at a low one.
func (l *Limiter) Set(limits Limits) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if limits == l.limits {
		return
	}
	l.limits, l.rows, l.bytes, l.updated = limits, 0, 0, time.Now()
	l.epoch++
	l.enabled.Store(limits != Limits{})
	l.wake()
}

// Limits returns the current limits.
func (l *Limiter) Limits() Limits {
	if !l.Enabled() {
		return Limits{}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.limits
}

// Enabled reports whether any limit is set.
func (l *Limiter) Enabled() bool { return l != nil && l.enabled.Load() }

// Ready reports whether a query may start now.
func (l *Limiter) Ready() bool { return l.delay() <= 0 }

// delay returns the time until the debt is repaid, but at most pollInterval.
func (l *Limiter) delay() time.Duration {
	if !l.Enabled() {
		return 0
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.chargeLocked(Usage{})
	return time.Duration(min(max(l.rows, l.bytes), pollInterval.Seconds()) * float64(time.Second))
}

// Acquire waits until a query may start, and then calls Reserve. If the optional interrupt
// function returns true, Acquire stops waiting and grants at most one row.
func (l *Limiter) Acquire(ctx context.Context, maxRows int, previous Usage, interrupt func() bool) (Grant, error) {
	if !l.Enabled() {
		return Grant{Usage: Usage{Rows: maxRows}}, nil
	}
	select {
	case l.turn <- struct{}{}:
		defer func() { <-l.turn }()
	case <-ctx.Done():
		return Grant{}, context.Cause(ctx)
	}
	for delay := l.delay(); delay > 0; delay = l.delay() {
		if interrupt != nil && interrupt() {
			return l.Reserve(min(maxRows, 1), previous), nil
		}
		select {
		case <-time.After(delay):
		case <-l.changed:
		case <-ctx.Done():
			return Grant{}, context.Cause(ctx)
		}
	}
	return l.Reserve(maxRows, previous), nil
}

// Reserve grants up to maxRows rows without waiting, and at least one unless maxRows is 0. It
// estimates their size from the previous query of the same table, if there was one.
func (l *Limiter) Reserve(maxRows int, previous Usage) Grant {
	if !l.Enabled() {
		return Grant{Usage: Usage{Rows: maxRows}}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	rows, rowBytes := int64(maxRows), int64(max(1, previous.Bytes/max(1, previous.Rows)))
	if l.limits.Rows > 0 {
		rows = min(rows, l.limits.Rows)
	}
	if l.limits.Bytes > 0 {
		rows = min(rows, max(1, min(l.limits.Bytes/rowBytes, int64(previous.Rows)*maxGrowth)))
	}
	g := Grant{Usage{int(rows), int(rows * rowBytes)}, l.epoch}
	l.chargeLocked(g.Usage)
	return g
}

// Settle replaces a reservation with the real usage, unless the limits have changed since.
func (l *Limiter) Settle(g Grant, used Usage) {
	if !l.Enabled() {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if g.epoch == l.epoch {
		l.chargeLocked(Usage{used.Rows - g.Rows, used.Bytes - g.Bytes})
		l.wake()
	}
}

// chargeLocked subtracts the elapsed time from the debt and adds u, which may be negative.
func (l *Limiter) chargeLocked(u Usage) {
	now := time.Now()
	charge := func(debt float64, amount int, limit int64) float64 {
		if limit == 0 {
			return 0
		}
		return max(debt-now.Sub(l.updated).Seconds(), -maxCredit.Seconds()) + float64(amount)/float64(limit)
	}
	l.rows, l.bytes = charge(l.rows, u.Rows, l.limits.Rows), charge(l.bytes, u.Bytes, l.limits.Bytes)
	l.updated = now
}

func (l *Limiter) wake() {
	select {
	case l.changed <- struct{}{}:
	default:
	}
}
