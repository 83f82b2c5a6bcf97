package monitor

import (
	"context"
	"fmt"
	"sync"
	"time"
)

// maxChecks is the number of rounds that a node runs on one server at a time. A new leader starts
// the monitors of all paused connectors together, which could otherwise exhaust max_connections.
const maxChecks = 8

// Limiter combines the checks of each database server into rounds, and limits the concurrent ones.
// The zero value is ready to use.
type Limiter struct {
	slots sync.Map // a chan struct{} for each server address

	mu     sync.Mutex
	rounds []*round // those that checks can still join
}

// acquire waits until the server may be checked. It times out, so that a server that does not
// respond is reported for all of its connectors.
func (l *Limiter) acquire(ctx context.Context, address string) (release func(), err error) {
	entry, _ := l.slots.LoadOrStore(address, make(chan struct{}, maxChecks))
	slots, _ := entry.(chan struct{})
	select {
	case slots <- struct{}{}:
		return func() { <-slots }, nil
	case <-time.After(queueTimeout):
		return nil, fmt.Errorf("the checks of other connectors on %s did not finish within %v; the database server may be overloaded or unreachable", address, queueTimeout)
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}
