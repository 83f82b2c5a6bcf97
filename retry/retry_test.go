package retry

import (
	"context"
	"errors"
	"io"
	"math"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"cdcd/internal/test/env/virtual"
)

func TestBackoff_Delays(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := func(b Backoff, resetAt int, want ...time.Duration) {
			t.Helper()
			var got []time.Duration
			last := time.Now()
			err := b.Do(t.Context(), func() (bool, error) {
				got, last = append(got, virtual.Since(last)), time.Now()
				if len(got) == resetAt {
					b.Reset()
				}
				return len(got) < len(want), io.EOF
			})
			if !errors.Is(err, io.EOF) || !slices.Equal(got, want) {
				t.Errorf("delays %v, error %v, want %v", got, err, want)
			}
		}
		// These delays are too short for jitter.
		f(Backoff{Min: 1, Max: 4}, 0, 0, 1, 2, 4, 4)
		f(Backoff{Min: 2, Max: 10}, 3, 0, 2, 4, 2, 4)
		f(Backoff{Min: 2}, 0, 0, 2, 2)
	})
}

func TestContextEndsTheWait(t *testing.T) {
	ctx, cancel := context.WithCancelCause(t.Context())
	cancel(io.EOF)
	for _, d := range []time.Duration{0, time.Hour} {
		if err := Sleep(ctx, d); !errors.Is(err, io.EOF) { //nolint:forbidigo // the function under test
			t.Errorf("Sleep(%v): %v", d, err)
		}
		b := Backoff{Min: d}
		if err := b.Do(ctx, func() (bool, error) { return true, nil }); !errors.Is(err, context.Canceled) {
			t.Errorf("Do with %v: %v", d, err)
		}
	}
}

func TestBackoff_JitterFillsItsRange(t *testing.T) {
	f := func(b Backoff, failures int, low, high time.Duration) {
		t.Helper()
		got := make([]time.Duration, 5000)
		for i := range got {
			got[i] = b.Delay(failures)
		}
		if slices.Min(got) != low || slices.Max(got) != high {
			t.Errorf("%+v after %d failures: %v to %v, want %v to %v", b, failures, slices.Min(got), slices.Max(got), low, high)
		}
	}
	f(Backoff{Min: 10, Max: 100}, 1, 10, 12)
	f(Backoff{Min: 10, Max: 100}, 3, 32, 48)
	f(Backoff{Min: 10, Max: 100}, math.MaxInt, 80, 100)
	f(Backoff{Min: 10}, 9, 10, 12)
	f(Backoff{Max: 100}, math.MaxInt, 0, 0)
	f(Backoff{Min: -1}, 1, 0, 0)
	f(Backoff{Min: math.MaxInt64}, 2, math.MaxInt64, math.MaxInt64)
}

func TestBackoff_JitterRepeatsInVirtualTime(t *testing.T) {
	delayAt := func(elapsed time.Duration) (d time.Duration) {
		synctest.Test(t, func(*testing.T) {
			virtual.Sleep(elapsed)
			d = (&Backoff{Min: time.Hour}).Delay(1)
		})
		return d
	}
	if first, again, later := delayAt(1), delayAt(1), delayAt(2); again != first || (later-first).Abs() < time.Second {
		t.Errorf("delays %v and %v at the same time, and %v a nanosecond later", first, again, later)
	}
}
