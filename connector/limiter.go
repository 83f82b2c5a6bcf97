package connector

import (
	"context"
	"database/sql"
	"runtime"
	"sync/atomic"
	"time"

	"cdcd/schema"
)

// Limiter limits how many connectors of a process load table definitions concurrently. Loading
// thousands of definitions is CPU-intensive, and a saturated node misses its heartbeats and
// loses its connectors, which then all restart. A nil Limiter imposes no limit.
type Limiter chan struct{}

// NewLimiter returns a Limiter that leaves half of the CPUs to the rest of the process.
func NewLimiter() Limiter { return make(Limiter, max(1, runtime.GOMAXPROCS(0)/2)) }

// permit tracks whether one connector holds a slot of a Limiter.
type permit struct {
	limiter Limiter
	held    atomic.Bool
}

// do calls f while it holds the permit. It returns ctx's error if ctx ends during the wait.
func (p *permit) do(ctx context.Context, f func() error) error {
	if err := p.acquire(ctx); err != nil {
		return err
	}
	defer p.release()
	return f()
}

func (p *permit) acquire(ctx context.Context) error {
	if p.limiter == nil {
		return nil
	}
	select {
	case p.limiter <- struct{}{}:
		p.held.Store(true)
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// release frees the Limiter slot, if p holds one.
func (p *permit) release() {
	if p.held.Swap(false) {
		<-p.limiter
	}
}

// yieldAfter is how long a table definition query may run before the connector frees its
// Limiter slot for another connector.
const yieldAfter = time.Second

// yieldingQuerier frees its Limiter slot while it waits for a slow query, so that a hung server
// does not keep other connectors from loading their tables.
type yieldingQuerier struct {
	schema.Querier
	permit *permit
	after  time.Duration
}

// Ask runs the statements. If they take longer than p.after, Ask frees the Limiter slot and
// acquires one again when they finish.
func (p yieldingQuerier) Ask(ctx context.Context, statements ...string) ([][]sql.NullString, error) {
	released := make(chan struct{})
	late := time.AfterFunc(p.after, func() {
		p.permit.release()
		close(released)
	})
	rows, err := p.Querier.Ask(ctx, statements...)
	if late.Stop() {
		return rows, err
	}
	<-released
	if err := p.permit.acquire(ctx); err != nil {
		return nil, err
	}
	return rows, err
}
