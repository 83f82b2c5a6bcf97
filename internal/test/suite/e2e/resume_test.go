package e2e

import (
	"context"
	"math/rand/v2"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/wait"
)

// After kill -9 at random moments no change is missing, and none comes twice.
func TestResume_KilledUnderLoad(t *testing.T) {
	t.Parallel()
	for _, v := range mysqltest.Versions() {
		t.Run(string(v), func(t *testing.T) {
			kills := 16
			if v == mysqltest.MySQL97 || v == mysqltest.MariaDB1011 {
				kills = 40
			} else {
				daemontest.SkipUnlessEverything(t)
			}
			if !daemontest.Everything() {
				kills = 4
			}
			killUnderLoad(t, v, kills, false)
		})
	}
}

// Without Kafka transactions, the changes after the stored position are sent again, and none is
// lost.
func TestResume_AtLeastOnce(t *testing.T) {
	t.Parallel()
	killUnderLoad(t, mysqltest.MySQL97, 8, true)
}

// killUnderLoad kills a daemon at random moments under load, and compares the topics with the
// tables. With atLeastOnce it continues until a kill has caused a duplicate; otherwise a
// duplicate fails the test.
func killUnderLoad(t *testing.T, v mysqltest.Version, kills int, atLeastOnce bool) {
	t.Helper()
	server := mysqltest.Start(t, v)
	kafka := kafkatest.Start(t, kafkatest.Config{})
	w := newWorkload(t, server.DB(t), 3, 500, uint64(len(v)))
	props := properties(server, nil)
	if atLeastOnce {
		props["exactly.once.support"] = "disabled"
	}
	d := newDaemon(t, kafka.Bootstrap(), props)
	d.Start()
	d.Ready()
	ctx, stop := context.WithCancel(t.Context())
	load := make(chan error, 1)
	go func() { load <- w.run(ctx, endless, pace) }()
	for range kills {
		killLater(d)
	}
	c := w.consumer(kafka)
	// On a slow machine, all of the kills above may have hit a daemon that was still starting.
	wait.Until(t, "a kill interrupts the delivery of changes", func() bool {
		d.Ready()
		d.arrives(300)
		d.Kill()
		d.Start()
		c.consume(t)
		return !atLeastOnce || c.duplicates() > 0
	})
	stop()
	if err := <-load; err != nil {
		t.Fatal(err)
	}
	d.Ready()
	complete(t, d, c, w)
	if n := c.duplicates(); n > 0 && !atLeastOnce {
		t.Errorf("%d duplicate changes", n)
	}
}

// killLater lets the daemon run for a random while, kills it and starts it.
func killLater(d *daemon) {
	d.t.Helper()
	after := time.Now().Add(time.Duration(100+rand.IntN(900)) * time.Millisecond)
	d.Until(5*time.Second, "time to kill", func() bool { return time.Now().After(after) })
	d.Kill()
	d.Start()
}

// finish is like complete, but also fails the test on a duplicate.
func finish(t *testing.T, d *daemon, kafka *kafkatest.Cluster, w *workload) {
	t.Helper()
	c := w.consumer(kafka)
	complete(t, d, c, w)
	if n := c.duplicates(); n > 0 {
		t.Errorf("%d duplicate changes", n)
	}
}

// complete waits for the last change, and compares the topics with the tables.
func complete(t *testing.T, d *daemon, c *consumer, w *workload) {
	t.Helper()
	t.Cleanup(func() {
		if t.Failed() {
			w.explain(t, c.tables)
		}
	})
	limit := 2 * time.Minute
	if daemontest.Everything() {
		limit = 15 * time.Minute
	}
	d.Until(limit, "all changes arrived", func() bool {
		c.consume(t)
		return w.arrived(c.tables)
	})
	w.checkTables(t, c.tables)
	changes, reads := 0, 0
	for _, r := range c.tables {
		changes, reads = changes+r.changes, reads+len(r.reads)
	}
	t.Logf("%d records arrived: %d snapshot rows, %d duplicates", changes, reads, c.duplicates())
}

// duplicates returns the number of changes that the consumer has read more than once.
func (c *consumer) duplicates() (n int) {
	for _, r := range c.tables {
		n += r.duplicates
	}
	return n
}
