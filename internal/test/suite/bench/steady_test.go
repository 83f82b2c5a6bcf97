package bench

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sync/errgroup"

	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/proxy"
)

const (
	steadySeconds = 8  // the measured part of a run, after two seconds of warm-up
	generators    = 16 // database connections, so that a slow transaction does not delay the next
)

// steady measures the latency and cost of rate single-row transactions per second.
func (c *contest) steady(t *testing.T, name string, rate int, n network) benchmark {
	t.Helper()
	measure := func(e entrant, round int) measures {
		c.exec(t, "TRUNCATE steady")
		j := job{name: c.newName(), table: "steady", network: n, lz4: true}
		if round == 0 && e.by == ours {
			// The broker's JIT compiler needs over 10,000 transactions, which takes minutes if
			// commits are paced.
			j.props = map[string]string{"cdcd.commit.interval.ms": "0"}
		}
		c.kafka.createTopics(t, partitions, j.topic())
		defer c.kafka.DeleteTopics(t, j.topic())
		l := c.newLoad(t, c.kafka.endOffsets(t, j.topic()), rate)
		defer l.consumer.Close()
		run := e.prepare(t, c.rig, j)
		c.setDelays(n)
		run.start()
		defer run.stop()

		l.run(t, 1) // waits until the contestant is streaming
		l.run(t, scaled(2*rate))
		if round == 0 && rate >= 100 { // a lower rate does not warm up a JVM
			l.run(t, scaled(3*steadySeconds*rate))
		}
		stopTrace := c.kafka.proxy.Trace()
		m, median, p99 := l.measure(t, scaled(steadySeconds*rate), run)
		exchanges := stopTrace()
		if *trace && round > 0 && n.kafka > 0 {
			c.printTrace("the median change of "+name+"/by="+e.by, median, exchanges, n)
			c.printTrace("its p99", p99, exchanges, n)
		}
		return m
	}
	return benchmark{name: name, by: usesLZ4, run: measure, bounds: func() map[string]measures {
		bounds := map[string]measures{onlyCommit: c.commitOnly(t, rate, n)}
		if rate >= 1000 && !slices.ContainsFunc(c.entrants, func(e entrant) bool { return e.by == unpaced }) { // only-commit has no pacing either
			bounds[unpaced] = measure(entrant{unpaced, c.newContestant(t, unpaced)}, 1)
		}
		return bounds
	}}
}

// printTrace prints the requests that were in flight while a change was on its way.
func (r *report) printTrace(name string, of change, exchanges []proxy.Exchange, n network) {
	millis := func(t time.Time) float64 { return t.Sub(of.due).Seconds() * 1000 }
	readable := of.due.Add(of.latency)
	r.printf("\nTrace of %s, in ms after it was due\n", name)
	for _, x := range exchanges {
		if answered := x.Response.Add(n.kafka / 2); x.Key != kmsg.Fetch && answered.After(of.due) && x.Request.Before(readable) {
			r.printf("%7.1f to %6.1f  %s, broker %d\n", millis(x.Request), millis(answered), x.Key.Name(), x.Broker+1)
		}
	}
	r.printf("%17.1f  readable\n\n", millis(readable))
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
	write    func(ctx context.Context, n int) error // writes each of n rows when it is due
	interval time.Duration
	firstID  int       // the first row of the current call of run
	began    time.Time // when that row is due
}

// newLoad returns a load that inserts into the database. The caller closes its consumer.
func (r *rig) newLoad(t *testing.T, from kadm.ListedOffsets, rate int) *load {
	t.Helper()
	consumer, err := r.kafka.newConsumer(from)
	if err != nil {
		t.Fatal(err)
	}
	l := &load{rig: r, consumer: consumer, interval: time.Second / time.Duration(rate)}
	l.write = func(ctx context.Context, n int) error {
		g, ctx := errgroup.WithContext(ctx)
		for i := range generators {
			g.Go(func() error { return l.insertRows(ctx, i, n) })
		}
		return g.Wait()
	}
	return l
}

// change is the timing of one row.
type change struct {
	due     time.Time
	latency time.Duration
}

// measure returns the latency and cost of n rows, and the changes with the median and the p99. run is
// nil if the harness writes the records.
func (l *load) measure(t *testing.T, n int, run runner) (_ measures, median, p99 change) {
	t.Helper()
	var used time.Duration
	if run != nil {
		used = run.used()
	}
	first, began := l.brokerUsage(t), time.Now()
	latencies := l.run(t, n)
	elapsed, last := time.Since(began).Seconds(), l.brokerUsage(t)
	if last.Requests == first.Requests || last.LogBytes == first.LogBytes {
		t.Fatalf("the broker metrics did not change: %+v", last)
	}
	sorted := slices.Sorted(slices.Values(latencies))
	m := measures{
		"ns/op": float64(sorted[n/2]), "p99-ns": float64(sorted[n*99/100]),
		"broker-cpu-%": 100 * seconds(last.CPU-first.CPU) / elapsed,
		"requests/s":   float64(last.Requests-first.Requests) / elapsed,
		"log-B/record": float64(last.LogBytes-first.LogBytes) / float64(n),
	}
	if run != nil {
		m["cpu-%"] = 100 * seconds(run.used()-used) / elapsed
		m["total-cpu-%"] = m["cpu-%"] + m["broker-cpu-%"]
		m["MB"] = megabytes(t, run)
	}
	at := func(rank int) change { return change{l.dueTime(slices.Index(latencies, sorted[rank])), sorted[rank]} }
	return m, at(n / 2), at(n * 99 / 100)
}

// run writes n rows and returns their latencies. A latency starts when the row is due,
// so a stall affects every row that was due during it.
func (l *load) run(t *testing.T, n int) []time.Duration {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), runTimeout)
	defer cancel()
	l.began = time.Now().Add(20 * time.Millisecond) // the generators prepare their statements first
	latencies := make([]time.Duration, n)
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return l.readLatencies(ctx, latencies) })
	g.Go(func() error { return l.write(ctx, n) })
	if err := g.Wait(); err != nil {
		t.Fatal(err)
	}
	l.firstID += n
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
			var value struct{ After struct{ ID int } }
			if err := json.Unmarshal(record.Value, &value); err != nil {
				return err
			}
			i := value.After.ID - l.firstID
			if i < 0 || i >= len(latencies) || latencies[i] != 0 {
				return fmt.Errorf("duplicate or unexpected row %d", value.After.ID)
			}
			latencies[i] = now.Sub(l.dueTime(i))
			missing--
		}
	}
	return nil
}
