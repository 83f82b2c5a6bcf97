package connector

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"cdcd/internal/test/env/virtual"
)

func TestStatus_Throttled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := statusBoard{metrics: &Metrics{throttled: prometheus.NewCounter(prometheus.CounterOpts{Name: "throttled_total"})}}
		f := func(name string, after time.Duration, want bool) {
			t.Helper()
			virtual.Sleep(after)
			if (b.describeThrottle() != "") != want {
				t.Errorf("%s: the warning is %q", name, b.describeThrottle())
			}
		}
		b.addThrottle(time.Millisecond)
		f("a short pause", 0, false)
		b.addThrottle(time.Hour)
		f("during a long pause", time.Minute, true)
		b.endThrottle()
		f("just after a restart", time.Second, true)
		f("without further pauses", throttleMemory, false)
	})
}
