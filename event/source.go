package event

import (
	"context"
	"time"
)

// Poller is a source of items that knows whether the next one is on its way. Who reads it
// can hand items on in batches, and still holds none back while the server is idle.
type Poller interface {
	// Poll returns the next item if it comes by the deadline. Without one, more tells
	// whether it is on its way. It does not wait for an item that is not. It may return
	// several items as one [Transaction].
	Poll(ctx context.Context, deadline time.Time) (item Item, more bool, err error)
}

// Poll polls a source. Of one that is no [Poller] nothing is known to be on its way.
func Poll(ctx context.Context, source any, deadline time.Time) (item Item, more bool, err error) {
	if p, ok := source.(Poller); ok {
		return p.Poll(ctx, deadline)
	}
	return nil, false, nil
}
