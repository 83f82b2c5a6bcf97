package largebuf

import (
	"context"
	"encoding/base64"
	"errors"
	"runtime"
	"testing"
	"testing/synctest"
	"time"
	"weak"

	"cdcd/internal/test/env/virtual"
)

// A buffer stays referenced for as long as Kafka is unavailable.
func TestReleaseAfterUse_StopsForReferencedBuffer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const cycles = "/gc/cycles/forced:gc-cycles"
		virtual.Sleep(200 * 365 * 24 * time.Hour) // collections have real timestamps
		b := make([]byte, Threshold)
		before := readMetric(cycles)
		releaseAfterUse(weak.Make(&b[0]), releaseDelay)
		virtual.Sleep(time.Hour)
		if n := readMetric(cycles) - before; n == 0 || n > 20 {
			t.Errorf("got %d collections in an hour, want 1 to 20", n)
		}
		runtime.KeepAlive(b)
	})
}

func TestMeter_AddUniform(t *testing.T) {
	for _, n := range []int{0, 1, windowSize, 3*windowSize + 1} {
		var m Meter
		m.AddUniform(make([]byte, n), base64.StdEncoding.AppendEncode)
		if want := base64.StdEncoding.EncodedLen(n); m.size != want {
			t.Errorf("%d bytes: got %d, want %d", n, m.size, want)
		}
	}
}

func TestAwaitPermit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		check := func(p *Permit, n int, want error) {
			t.Helper()
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			if err := AwaitPermit(WithPermit(ctx, p), n); !errors.Is(err, want) {
				t.Fatalf("got %v, want %v", err, want)
			}
		}
		gate := NewGate()
		first, second := &Permit{Gate: gate}, &Permit{Gate: gate}
		check(first, permitSize, nil)
		check(first, permitSize, nil) // the next packet of the same row
		check(second, permitSize-1, nil)
		second.Release()
		check(second, permitSize, context.DeadlineExceeded)
		first.Release()
		check(second, permitSize, nil)
	})
}
