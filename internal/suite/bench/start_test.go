package bench

import (
	"fmt"
	"testing"
	"time"
)

// start measures how long it takes from the start of a process until a change can be read
// that was made while it had stopped.
func (c *contest) start(t *testing.T) benchmark {
	t.Helper()
	c.exec(t, "CREATE TABLE starts LIKE orders", "INSERT INTO starts SELECT * FROM orders WHERE id = 1")
	rows, jobs, runners := 1, map[string]job{}, map[string]runner{}
	prepare := func(e entrant) {
		j := job{name: "start-" + e.by, table: "starts", copies: true}
		if e.by == debezium {
			e.contestant = cold{}
		}
		c.topic(t, j.topic())
		jobs[e.by], runners[e.by] = j, e.prepare(t, c.rig, j)
		runners[e.by].start()
		c.arrived(t, j.topic(), rows)
		runners[e.by].stop()
	}
	return benchmark{name: "Start", run: func(e entrant, round int) measures {
		if e.by == tuned {
			return nil // its settings make no difference here
		}
		if round == 0 {
			prepare(e)
			return nil
		}
		rows++
		c.exec(t, fmt.Sprintf("INSERT INTO starts SELECT * FROM orders WHERE id = %d", rows))
		run, began := runners[e.by], time.Now()
		run.start()
		took := c.arrived(t, jobs[e.by].topic(), rows).Sub(began)
		used := run.used()
		run.stop()
		return measures{"ns/op": float64(took), "cpu-s": seconds(used)}
	}}
}
