package virtual

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestSleep_InsideBubble(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const century = 100 * 365 * 24 * time.Hour // passes the real date
		start := time.Now()
		Sleep(century)
		if got := Since(start); got != century {
			t.Errorf("slept for %v, want %v", got, century)
		}
	})
}

func TestRealClock_Panics(t *testing.T) {
	for name, call := range map[string]func(){"Sleep": func() { Sleep(0) }, "Since": func() { Since(time.Now()) }} {
		t.Run(name, func(t *testing.T) {
			defer func() {
				if recover() == nil {
					t.Error("the real clock was accepted")
				}
			}()
			call()
		})
	}
}
