package throttle

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"cdcd/internal/test/env/virtual"
)

func TestAcquire_AfterLargeRow(t *testing.T) {
	const after = 2500 * time.Millisecond
	for name, tc := range map[string]struct {
		limits Limits
		cancel bool
		want   time.Duration
	}{
		"unchanged": {Limits{Bytes: 100}, false, time.Hour},
		"raised":    {Limits{Bytes: 200}, false, after},
		"removed":   {Limits{}, false, after},
		"canceled":  {Limits{Bytes: 100}, true, after},
	} {
		synctest.Test(t, func(t *testing.T) {
			l, start := New(Limits{Bytes: 100}), time.Now()
			l.Settle(l.Reserve(1000, Usage{}), Usage{1, 360_000})
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			var waiters sync.WaitGroup
			for range 3 {
				waiters.Go(func() {
					_, err := l.Acquire(ctx, 0, Usage{}, nil)
					if took := virtual.Since(start); took != tc.want || (err != nil) != tc.cancel {
						t.Errorf("%s: got %v after %v, want %v", name, err, took, tc.want)
					}
				})
			}
			virtual.Sleep(after)
			l.Set(tc.limits)
			if tc.cancel {
				cancel()
			}
			waiters.Wait()
		})
	}
}

func TestSettle_IgnoresQueryFromBeforeChange(t *testing.T) {
	l := New(Limits{Rows: 1e6})
	g := l.Reserve(25_000, Usage{})
	l.Set(Limits{Bytes: 1})
	l.Settle(g, Usage{25_000, 32 << 20})
	if !l.Ready() {
		t.Error("the query was charged at the new limit")
	}
}

func TestReserve_IdleTimeAllowsNoBurst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := New(Limits{Rows: 10})
		virtual.Sleep(time.Hour)
		if g := l.Reserve(1000, Usage{}); g.Rows != 10 || l.Ready() {
			t.Errorf("granted %d rows, ready %t", g.Rows, l.Ready())
		}
	})
}
