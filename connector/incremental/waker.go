package incremental

import (
	"context"
	"sync"
)

// waker interrupts who waits for the source. A source goes on after an end of its
// context.
type waker struct {
	ctx context.Context //nolint:containedctx // of many calls, until it is woken: one for each would cost an allocation

	mu     sync.Mutex // guards cancel
	cancel context.CancelFunc
}

// context returns one that ends with parent, or at the next call of up. Only who waits calls it.
func (w *waker) context(parent context.Context) context.Context {
	if w.ctx != nil && w.ctx.Err() == nil {
		return w.ctx
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.ctx, w.cancel = context.WithCancel(parent)
	return w.ctx
}

func (w *waker) up() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.cancel != nil {
		w.cancel()
	}
}
