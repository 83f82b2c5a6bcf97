package cluster

import (
	"testing"
	"testing/synctest"
	"time"

	"cdcd/internal/test/env/virtual"
)

func TestFutures_WaitsForAbandonedCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var fs futures
		f := func(late, want time.Duration) {
			t.Helper()
			if fs.runWithTimeout(time.Second, func() error { virtual.Sleep(time.Second + late); return nil }) == nil {
				t.Error("a late call is in time")
			}
			began := time.Now()
			fs.wait()
			if virtual.Since(began) != want {
				t.Errorf("waited %v, want %v", virtual.Since(began), want)
			}
			virtual.Sleep(late)
		}
		f(time.Millisecond, time.Millisecond)
		f(time.Hour, futuresGrace)
	})
}
