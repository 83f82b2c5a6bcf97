package retry

import (
	"context"
	"math/rand/v2"
	"time"
)

// Sleep waits for d. If ctx ends first, it returns context.Cause(ctx).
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
	low, high := max(d-d/5, b.Min), max(d, d+d/5) // max guards against overflow of d+d/5
	if b.Max >= d {
		high = min(high, b.Max)
	}
	// The clock's nanoseconds differ among real clients, but repeat in virtual time, whatever the order of goroutines.
	jitter := rand.New(rand.NewPCG(uint64(d), uint64(time.Now().UnixNano()))) //nolint:gosec // jitter needs no cryptographic randomness
	return low + time.Duration(jitter.Int64N(int64(high-low+1)))
}

// Do calls the attempt function, with a delay between calls, until it returns again=false. Do
// returns the error of that call, or ctx.Err() if ctx ends during a delay.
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

// Reset restarts the delays at Min. Call it when an attempt has made progress.
func (b *Backoff) Reset() { b.failures = 0 }
