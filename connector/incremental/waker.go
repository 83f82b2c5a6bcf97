package incremental

import (
	"context"
	"sync"
)

// waker interrupts a blocked read from the source by cancelling its context. The source remains
// usable afterwards.
type waker struct {
	ctx context.Context //nolint:containedctx // reused until cancelled, to avoid an allocation per read

	mu     sync.Mutex // guards cancel
	cancel context.CancelFunc
}

// readContext returns a context that ends with parent or at the next call of wake. Only the
// reading goroutine may call it.
func (w *waker) readContext(parent context.Context) context.Context {
	if w.ctx != nil && w.ctx.Err() == nil {
		return w.ctx
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.ctx, w.cancel = context.WithCancel(parent)
	return w.ctx
}

func (w *waker) wake() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.cancel != nil {
		w.cancel()
	}
}
