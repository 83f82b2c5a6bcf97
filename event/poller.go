package event

import (
	"context"
	"time"
)

// Poller is a source that can report whether more items are pending. The caller can then batch
// items during a backlog, and deliver them immediately when the server is idle.
type Poller interface {
	// Poll returns the next item. If the source is idle, Poll returns a nil item immediately.
	// If data is on its way, Poll waits for it until the deadline, and on a timeout returns a
	// nil item and more=true. Several items may be combined into one [Transaction].
	Poll(ctx context.Context, deadline time.Time) (item Item, more bool, err error)
}

// Poll calls source.Poll if source is a [Poller]. Otherwise it reports that nothing is pending.
func Poll(ctx context.Context, source any, deadline time.Time) (item Item, more bool, err error) {
	if p, ok := source.(Poller); ok {
		return p.Poll(ctx, deadline)
	}
	return nil, false, nil
}
