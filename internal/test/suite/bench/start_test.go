package bench

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
)

// start measures the time from restarting a process until one pending change is readable.
func (c *contest) start(t *testing.T) benchmark {
	t.Helper()
	c.exec(t, "CREATE TABLE starts LIKE orders", "INSERT INTO starts SELECT * FROM orders WHERE id = 1")
	rows, from, runners := 1, map[string]kadm.ListedOffsets{}, map[string]runner{}
	prepare := func(e entrant) {
		j := job{name: "start-" + e.by, table: "starts", snapshot: true}
		if e.by == debezium {
			e.contestant = cold{}
		}
		c.kafka.createTopics(t, partitions, j.topic())
		from[e.by], runners[e.by] = c.kafka.endOffsets(t, j.topic()), e.prepare(t, c.rig, j)
		runners[e.by].start()
		c.kafka.consume(t, from[e.by], rows, nil)
		runners[e.by].stop()
	}
	untuned := func(by string) bool { return by != tuned && by != pipelined } // tuning does not affect the start
	return benchmark{name: "Start", by: untuned, run: func(e entrant, round int) measures {
		if round == 0 {
			prepare(e)
			return nil
		}
		rows++
		c.exec(t, fmt.Sprintf("INSERT INTO starts SELECT * FROM orders WHERE id = %d", rows))
		run, began := runners[e.by], time.Now()
		run.start()
		took := c.kafka.consume(t, from[e.by], rows, nil).Sub(began)
		used := run.used()
		run.stop()
		return measures{"ns/op": float64(took), "cpu-s": seconds(used)}
	}}
}
