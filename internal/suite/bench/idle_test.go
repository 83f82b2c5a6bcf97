package bench

import (
	"testing"
	"time"

	"cdcd/internal/testenv/machine"
)

// The idle benchmark: how long nothing happens before it counts, and in each round.
const (
	calm  = 3 * time.Second
	quiet = 5 * time.Second
)

// idle measures what the contestants take while they follow a table that nobody changes:
// all at the same time, since they leave each other alone.
func (c *contest) idle(t *testing.T) {
	t.Helper()
	runners, before := make([]runner, len(c.entrants)), make([]time.Duration, len(c.entrants))
	for i, e := range c.entrants {
		runners[i] = e.prepare(t, c.rig, job{name: "idle-" + e.by, table: "orders"})
		runners[i].start()
	}
	time.Sleep(calm)
	for range *rounds {
		for i, run := range runners {
			if err := machine.ForgetPeak(run.PID()); err != nil {
				t.Fatal(err)
			}
			before[i] = run.used()
		}
		time.Sleep(quiet)
		for i, run := range runners {
			share := seconds(run.used()-before[i]) / quiet.Seconds()
			c.add("Idle", c.entrants[i].by, measures{"cpu-%": 100 * share, "MB": megabytes(t, run)})
		}
	}
	for _, run := range runners {
		run.stop()
	}
}
