package bench

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"golang.org/x/sync/errgroup"

	"cdcd/internal/test/env/kafkatest"
)

const (
	steadySeconds = 8  // the measured part of a run, after one second of warm-up
	generators    = 16 // database connections, so that a slow transaction does not delay the next
)

// steady measures the latency and cost of rate single-row transactions per second.
func (c *contest) steady(t *testing.T, name string, rate int, n network) benchmark {
	t.Helper()
	return benchmark{name: name, by: usesLZ4, run: func(e entrant, round int) measures {
		c.exec(t, "TRUNCATE steady")
		j := job{name: c.newName(), table: "steady", network: n, lz4: true}
		if round == 0 && e.by == ours {
			// The broker's JIT compiler needs over 10,000 transactions, which takes minutes if
			// commits are paced.
			j.props = map[string]string{"cdcd.commit.interval.ms": "0"}
		}
		c.kafka.createTopics(t, partitions, j.topic())
		defer c.kafka.DeleteTopics(t, j.topic())
		consumer, err := c.kafka.newConsumer(c.kafka.endOffsets(t, j.topic()))
		if err != nil {
			t.Fatal(err)
		}
		defer consumer.Close()
		run := e.prepare(t, c.rig, j)
		c.setDelays(n)
		run.start()
		defer run.stop()

		l := &load{rig: c.rig, consumer: consumer, interval: time.Second / time.Duration(rate)}
		l.run(t, 1) // waits until the contestant is streaming
		l.run(t, scaled(rate))
		if round == 0 && rate >= 200 { // a lower rate does not warm up a JVM
			l.run(t, scaled(3*steadySeconds*rate))
		}
		first, ownBefore, began := c.brokerUsage(t), run.used(), time.Now()
		latencies := l.run(t, scaled(steadySeconds*rate))
		elapsed, used, last := time.Since(began).Seconds(), run.used()-ownBefore, c.brokerUsage(t)
		if last.Requests == first.Requests || last.LogBytes == first.LogBytes {
			t.Fatalf("the broker metrics did not change: %+v", last)
		}
		own, broker := 100*seconds(used)/elapsed, 100*seconds(last.CPU-first.CPU)/elapsed
		return measures{
			"ns/op": float64(latencies[len(latencies)/2]), "p99-ns": float64(latencies[len(latencies)*99/100]),
			"cpu-%": own, "broker-cpu-%": broker, "total-cpu-%": own + broker,
			"requests/s":   float64(last.Requests-first.Requests) / elapsed,
			"log-B/record": float64(last.LogBytes-first.LogBytes) / float64(len(latencies)),
		}
	}}
}

func (r *rig) brokerUsage(t *testing.T) kafkatest.Usage {
	t.Helper()
	u, err := r.kafka.Usage(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return u
}

// load inserts rows at fixed intervals and consumes their records.
type load struct {
	*rig

	consumer *kgo.Client
	interval time.Duration
	firstID  int       // the first row of the current call of run
	began    time.Time // when that row is due
}

// run inserts n rows and returns their sorted latencies. A latency starts when the row is due,
// so a stall affects every row that was due during it.
func (l *load) run(t *testing.T, n int) []time.Duration {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), runTimeout)
	defer cancel()
	l.began = time.Now().Add(20 * time.Millisecond) // the generators prepare their statements first
	latencies := make([]time.Duration, n)
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return l.readLatencies(ctx, latencies) })
	for i := range generators {
		g.Go(func() error { return l.insertRows(ctx, i, n) })
	}
	if err := g.Wait(); err != nil {
		t.Fatal(err)
	}
	l.firstID += n
	slices.Sort(latencies)
	return latencies
}

func (l *load) dueTime(i int) time.Time { return l.began.Add(time.Duration(i) * l.interval) }

// insertRows inserts one generator's share of n rows.
func (l *load) insertRows(ctx context.Context, generator, n int) error {
	conn, err := l.db.Conn(ctx)
	if err != nil {
		return err
	}
	defer conn.Close()
	statement, err := conn.PrepareContext(ctx, "INSERT INTO "+database+".steady VALUES (?, ?, 'a change that somebody is waiting for')")
	if err != nil {
		return err
	}
	defer statement.Close()
	for i := generator; i < n; i += generators {
		select {
		case <-time.After(time.Until(l.dueTime(i))):
		case <-ctx.Done():
			return ctx.Err()
		}
		if _, err := statement.ExecContext(ctx, l.firstID+i, l.dueTime(i).UnixNano()); err != nil {
			return err
		}
	}
	return nil
}

// readLatencies fills latencies as the records arrive. A duplicate is an error.
func (l *load) readLatencies(ctx context.Context, latencies []time.Duration) error {
	for missing := len(latencies); missing > 0; {
		fetches := l.consumer.PollFetches(ctx)
		now := time.Now()
		if err := fetches.Err(); err != nil {
			return fmt.Errorf("%d of %d records are missing: %w", missing, len(latencies), err)
		}
		for record := range fetches.RecordsAll() {
			var change struct{ After struct{ ID int } }
			if err := json.Unmarshal(record.Value, &change); err != nil {
				return err
			}
			i := change.After.ID - l.firstID
			if i < 0 || i >= len(latencies) || latencies[i] != 0 {
				return fmt.Errorf("duplicate or unexpected row %d", change.After.ID)
			}
			latencies[i] = now.Sub(l.dueTime(i))
			missing--
		}
	}
	return nil
}
