package event

import (
	"context"
	"time"
)

// Poller is a source that can report whether more items are pending. This lets the caller batch
// items without delaying any while the server is idle.
type Poller interface {
	// Poll waits until the deadline for a pending item, and returns immediately if none is
	// pending. If it returns no item, the boolean result reports whether one is still pending.
	// Several items may be combined into one [Transaction].
	Poll(ctx context.Context, deadline time.Time) (item Item, more bool, err error)
}

// Poll calls source.Poll if source is a [Poller]. Otherwise it reports that nothing is pending.
func Poll(ctx context.Context, source any, deadline time.Time) (item Item, more bool, err error) {
	if p, ok := source.(Poller); ok {
		return p.Poll(ctx, deadline)
	}
	return nil, false, nil
}
