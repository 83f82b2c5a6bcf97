package wait

import (
	"context"
	"errors"
	"fmt"
	"io"
	"runtime"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// fatalRecorder records the message of Fatalf instead of failing the test.
type fatalRecorder struct {
	testing.TB

	message string
}

func (r *fatalRecorder) Fatalf(format string, args ...any) {
	r.message = fmt.Sprintf(format, args...)
	runtime.Goexit()
}

// internal/test/runtests depends on these messages.
func TestUntilAlive_Messages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		exited := make(chan struct{})
		close(exited)
		for _, test := range []struct {
			ended <-chan struct{}
			ready bool
			want  string
		}{
			{nil, true, ""},
			{exited, true, ""},
			{nil, false, "timed out after 1m0s waiting until ready"},
			{exited, false, "the process ended while waiting until ready"},
		} {
			r := &fatalRecorder{TB: t}
			var wg sync.WaitGroup
			wg.Go(func() { UntilAlive(r, time.Minute, "ready", test.ended, func() bool { return test.ready }) })
			wg.Wait()
			if r.message != test.want {
				t.Errorf("got %q, want %q", r.message, test.want)
			}
		}
	})
}

func TestUntil_WaitsInCleanup(t *testing.T) {
	checks := 0
	t.Cleanup(func() { Until(t, "checked three times", func() bool { checks++; return checks == 3 }) })
}

func TestWithin_BacksOff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start, checks := time.Now(), 0
		if Within(time.Minute, func() bool { checks++; return false }) || time.Since(start) != time.Minute {
			t.Errorf("returned after %v, want false after a minute", time.Since(start))
		}
		if least := int(time.Minute / maxInterval); checks < least || checks > least+100 {
			t.Errorf("got %d checks, want a few more than %d", checks, least)
		}
	})
}

func TestRetry_ReportsLastError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := Retry(ctx, func() error { return nil }); err != nil {
			t.Error(err)
		}
		if err := Retry(ctx, func() error { return io.EOF }); !errors.Is(err, io.EOF) || !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v, want the timeout and the last error", err)
		}
	})
}

func TestTicks_EndsWithContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 2500*time.Millisecond)
		defer cancel()
		if got := slices.Collect(Ticks(ctx, time.Second)); !slices.Equal(got, []int{0, 1, 2}) {
			t.Errorf("got %v, want [0 1 2]", got)
		}
	})
}

func TestNextSecond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		want := time.Now().Add(time.Second) // a bubble starts at a whole second
		time.Sleep(300 * time.Millisecond)
		if got := NextSecond(); !got.Equal(want) || !time.Now().After(want) {
			t.Errorf("got %v at %v, want %v", got, time.Now(), want)
		}
	})
}
