package bench

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
)

// snapshot measures the snapshot of one large table.
func (c *contest) snapshot(t *testing.T) benchmark {
	t.Helper()
	out := &output{records: scaled(orders)}
	return benchmark{
		name: "Snapshot",
		run: func(e entrant, _ int) measures {
			j := job{name: c.newName(), table: "orders", snapshot: true}
			return c.drain(t, e.prepare(t, c.rig, j), j, out.records, out.collector(e, j))
		},
		bounds: func() map[string]measures { return c.bounds(t, job{}, out, selectCommands("orders")...) },
	}
}

// runTables measures a snapshot of many one-row tables, from the start of the contestant to the
// last record. All runs append to the same topics, because creating them is slow.
func (c *contest) runTables(t *testing.T, count int, n network, by func(string) bool) {
	t.Helper()
	name, prefix := fmt.Sprintf("Tables/count=%d/database=%s", count, n.database), fmt.Sprint("tables", count)
	if !c.selected(name) {
		return
	}
	c.exec(t, "DROP DATABASE IF EXISTS many", "CREATE DATABASE many")
	topics := make([]string, max(2, scaled(count)))
	for i := range topics {
		table := fmt.Sprintf("many.t%05d", i)
		c.exec(t, "CREATE TABLE "+table+" LIKE orders", "INSERT INTO "+table+" SELECT * FROM orders WHERE id = 1")
		topics[i] = prefix + "." + table
	}
	c.exec(t, "FLUSH BINARY LOGS") // so that a first start does not search an earlier backlog
	for chunk := range slices.Chunk(topics, 500) {
		c.kafka.createTopics(t, 1, chunk...)
	}
	c.run(benchmark{name: name, by: by, run: func(e entrant, _ int) measures {
		run := e.prepare(t, c.rig, job{name: c.newName(), prefix: prefix, snapshot: true, lz4: true, network: n, partitions: 1, props: map[string]string{
			"table.include.list": `many\..*`, "snapshot.max.threads": tuning()["snapshot.max.threads"],
		}})
		from, last := c.kafka.endOffsets(t, topics...), topics[len(topics)-1]
		c.setDelays(n)
		began := time.Now()
		run.start()
		// Polling all topics would load the broker, so consume them only when the last has a record.
		daemontest.Until(t, runTimeout, "a record in "+last, run.Done(), func() bool {
			time.Sleep(pollInterval)
			return c.kafka.endOffsets(t, last)[last][0].Offset > from[last][0].Offset
		})
		took := c.kafka.consume(t, from, len(topics), nil).Sub(began)
		defer run.stop()
		return measures{"ns/op": float64(took), "cpu-s": seconds(run.used()), "MB": megabytes(t, run)}
	}})
}
