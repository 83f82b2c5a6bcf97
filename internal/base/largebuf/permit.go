package largebuf

import "context"

// permitSize is the size in bytes from which a row needs a permit. Smaller rows are read in
// parallel, which matters on a network with high latency.
const permitSize = 4 << 20

// Gate lets one of several connections at a time read a large row.
type Gate chan struct{}

// NewGate returns an open gate.
func NewGate() Gate { return make(Gate, 1) }

// Permit is one goroutine's access to a [Gate].
type Permit struct {
	Gate Gate
	held bool
}

type permitKey struct{}

// WithPermit returns a context in which [AwaitPermit] acquires p. The caller must release p after
// each row.
func WithPermit(ctx context.Context, p *Permit) context.Context {
	return context.WithValue(ctx, permitKey{}, p)
}

// AwaitPermit waits until the caller may allocate n bytes for a row. It returns immediately if n
// is small or ctx has no permit.
func AwaitPermit(ctx context.Context, n int) error {
	if n < permitSize {
		return nil
	}
	p, ok := ctx.Value(permitKey{}).(*Permit)
	if !ok || p.held {
		return nil
	}
	select {
	case p.Gate <- struct{}{}:
		p.held = true
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// Release opens the gate if p has acquired it.
func (p *Permit) Release() {
	if p.held {
		p.held = false
		<-p.Gate
	}
}
