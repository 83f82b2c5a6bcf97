package bench

import (
	"testing"
	"time"

	"cdcd/internal/test/env/machine"
)

// Durations of the idle benchmark.
const (
	idleWarmUp = 3 * time.Second
	idleRound  = 5 * time.Second
)

// runIdle measures CPU and memory while no rows change. The contestants run concurrently,
// because they do not affect each other.
func (c *contest) runIdle(t *testing.T) {
	t.Helper()
	runners, before := make([]runner, len(c.entrants)), make([]time.Duration, len(c.entrants))
	for i, e := range c.entrants {
		runners[i] = e.prepare(t, c.rig, job{name: "idle-" + e.by, table: "orders"})
		runners[i].start()
	}
	time.Sleep(idleWarmUp)
	for range *rounds {
		for i, run := range runners {
			if err := machine.ForgetPeak(run.PID()); err != nil {
				t.Fatal(err)
			}
			before[i] = run.used()
		}
		time.Sleep(idleRound)
		for i, run := range runners {
			share := seconds(run.used()-before[i]) / idleRound.Seconds()
			c.add("Idle", c.entrants[i].by, measures{"cpu-%": 100 * share, "MB": megabytes(t, run)})
		}
	}
	for _, run := range runners {
		run.stop()
	}
}
