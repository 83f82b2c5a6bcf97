// Package wait lets a test wait for an event instead of sleeping.
//
// A timeout here only detects a hang. It is never a performance requirement, because tests also
// run on busy machines. To test a delay or a deadline, use testing/synctest and package virtual.
package wait

import (
	"context"
	"fmt"
	"iter"
	"testing"
	"time"
)

// Timeout is the time after which Until considers an event missing.
const Timeout = 2 * time.Minute

// Limits of the interval between two checks of a condition.
const (
	minInterval = time.Millisecond
	maxInterval = 200 * time.Millisecond
)

// Until polls cond until it is true, and fails the test after [Timeout]. The description is a
// clause such as "the connector streams".
func Until(t testing.TB, description string, cond func() bool) {
	t.Helper()
	UntilAlive(t, Timeout, description, nil, cond)
}

// UntilAlive is like Until with the given timeout. It also fails the test when ended is closed,
// which signals the exit of the process that would cause the event. ended may be nil.
//
// The test runner recognizes the timeout message when it decides on a rerun.
func UntilAlive(t testing.TB, timeout time.Duration, description string, ended <-chan struct{}, cond func() bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(t.Context()), timeout) // cleanups wait too
	defer cancel()
	if poll(ctx, ended, cond) {
		return
	}
	if ctx.Err() == nil {
		t.Fatalf("the process ended while waiting until %s", description)
	}
	t.Fatalf("timed out after %s waiting until %s", timeout, description)
}

// Within polls cond, and reports whether it became true before the timeout.
func Within(timeout time.Duration, cond func() bool) bool {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return poll(ctx, nil, cond)
}

// Retry calls f until it succeeds or ctx ends. The error includes the last error of f.
func Retry(ctx context.Context, f func() error) error {
	var err error
	succeeded := poll(ctx, nil, func() bool {
		if err == nil || ctx.Err() == nil { // a call after the end of ctx would replace the useful error
			err = f()
		}
		return err == nil
	})
	if succeeded {
		return nil
	}
	return fmt.Errorf("%w (last: %w)", ctx.Err(), err)
}

// Ticks paces a workload. It yields 0 immediately, and then the next number after each interval
// until ctx ends. Like a time.Ticker, it drops the ticks that a slow loop body misses.
func Ticks(ctx context.Context, interval time.Duration) iter.Seq[int] {
	return func(yield func(int) bool) {
		ticker := time.NewTicker(interval)
		defer ticker.Stop()
		for i := 0; ctx.Err() == nil && yield(i); i++ {
			select {
			case <-ticker.C:
			case <-ctx.Done():
			}
		}
	}
}

// NextSecond waits until the next second has begun, and returns its start. It separates binlog
// timestamps, which have no fraction.
func NextSecond() time.Time {
	const coarseClockLag = 20 * time.Millisecond // a server may read a clock that the kernel updates once per tick
	next := time.Now().Truncate(time.Second).Add(time.Second)
	time.Sleep(time.Until(next) + coarseClockLag)
	return next
}

// poll reports whether cond became true before ctx ended or ended was closed. It polls less
// often as the wait grows or if cond is slow, to leave CPU time for the code under test.
func poll(ctx context.Context, ended <-chan struct{}, cond func() bool) bool {
	start := time.Now()
	for check := start; !cond(); check = time.Now() {
		interval := max(2*time.Since(check), time.Since(start)/10, minInterval)
		select {
		case <-time.After(min(interval, maxInterval)):
		case <-ended:
			return false
		case <-ctx.Done():
			return cond() // the process may have stalled since the last check
		}
	}
	return true
}
