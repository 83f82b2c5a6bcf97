package connector

import (
	"testing"
	"time"
)

func TestStartPacer(t *testing.T) {
	var p startPacer
	now := time.Now()
	expect := func(name string, interval time.Duration) {
		t.Helper()
		for n := range 200 {
			if got, want := p.reserve(now), time.Duration(max(n+1-unpacedStarts, 0))*interval; got != want {
				t.Fatalf("%s: start %d waits %s, want %s", name, n, got, want)
			}
		}
	}
	expect("first start", 0)
	for _, millis := range []int{0, 50, 100, 200, 200} {
		now = now.Add(time.Second)
		p.recordRevocation(now)
		p.recordRevocation(now) // the same lapse
		expect("repeated revocations", time.Duration(millis)*time.Millisecond)
	}
	now = now.Add(revocationMemory)
	expect("recovered node", 0)
	p.recordRevocation(now)
	expect("later revocation", 0)
}
