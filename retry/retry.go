package retry

import (
	"context"
	"math/rand/v2"
	"time"
)

// Sleep waits for d. It returns the cause of ctx if that ends first.
func Sleep(ctx context.Context, d time.Duration) error {
	if d <= 0 {
		return context.Cause(ctx)
	}
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// Backoff is a delay between attempts that doubles from Min to Max. Without a Max it stays
// at Min. Each delay varies randomly by up to a fifth, within those limits, so that clients that
// failed together do not retry together. One goroutine at a time may use it.
type Backoff struct {
	Min, Max time.Duration

	failures int
}

// Delay returns the delay after the given number of consecutive failures.
func (b *Backoff) Delay(failures int) time.Duration {
	d := max(b.Min, 0)
	for ; failures > 1 && 0 < d && d < b.Max; failures-- {
		d += min(d, b.Max-d)
	}
	low, high := max(d-d/5, b.Min), max(d, d+d/5) // the sum may overflow
	if b.Max >= d {
		high = min(high, b.Max)
	}
	return low + rand.N(high-low+1) //nolint:gosec // jitter is not a secret
}

// Do calls attempt until it returns false, and returns that call's error. If ctx ends during a
// delay, Do returns ctx.Err().
func (b *Backoff) Do(ctx context.Context, attempt func() (again bool, err error)) error {
	for {
		if again, err := attempt(); !again {
			return err
		}
		b.failures++
		if Sleep(ctx, b.Delay(b.failures)) != nil {
			return ctx.Err()
		}
	}
}

// Reset restarts the delays at Min. An attempt that made progress calls it.
func (b *Backoff) Reset() { b.failures = 0 }
