package bench

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

// network contains the round-trip times that proxies add. Zero selects a direct connection.
type network struct{ kafka, database time.Duration }

// setDelays configures the proxies for the next run.
func (r *rig) setDelays(n network) {
	r.serverProxy.Delay(n.database / 2)
	for i := range r.kafka.Brokers() {
		r.kafka.proxy.Broker(i).Delay(n.kafka / 2)
	}
}

func (r *rig) brokerAddrs(n network) []string {
	if n.kafka > 0 {
		return r.kafka.proxy.Brokers()
	}
	return r.kafka.Brokers()
}

func (r *rig) serverAddr(n network) string {
	if n.database > 0 {
		return r.serverProxy.Addr()
	}
	return r.server.Addr()
}

// usesLZ4 selects the contestants of the benchmarks that compress: tuned Debezium and every
// variant of cdcd.
func usesLZ4(by string) bool { return by != debezium && by != plain }

// inserts returns a backlog of 600,000 inserts, 100 per transaction, that repeats the rows of
// orders with new keys.
func inserts(table string) shape {
	return shape{table: table, txns: scaled(6000), rows: 100, by: usesLZ4, change: fmt.Sprintf(
		`INSERT INTO %[1]s SELECT id + i DIV %[2]d * %[2]d * 100, customer_id, email, status, amount, quantity, note, details, created, updated
			FROM orders WHERE id > i %% %[2]d * 100 AND id <= i %% %[2]d * 100 + 100;`, table, scaled(orders/100))}
}

// runNetwork measures one backlog with several round-trip times and partition counts.
func (c *contest) runNetwork(t *testing.T) {
	t.Helper()
	toKafka := func(rtt time.Duration, partitions int) variant {
		return variant{fmt.Sprintf("Network/kafka=%s/partitions=%d", rtt, partitions), job{network: network{kafka: rtt}, partitions: partitions, lz4: true}}
	}
	const ms = time.Millisecond
	c.runBacklog(t, inserts("network"),
		toKafka(2*ms, partitions), toKafka(20*ms, partitions), toKafka(70*ms, partitions), toKafka(20*ms, 1), toKafka(70*ms, 1),
		variant{"Network/database=20ms", job{network: network{database: 20 * ms}, lz4: true}})
}

// runReplicated measures steady loads and a backlog on three brokers.
func (c *contest) runReplicated(t *testing.T) {
	t.Helper()
	const backlog = "Replicated/backlog"
	near, far := network{kafka: time.Millisecond}, network{kafka: 20 * time.Millisecond}
	var loads []benchmark
	for _, rate := range []int{100, 5} {
		for _, n := range []network{near, far} {
			b := c.steady(t, fmt.Sprintf("Replicated/rate=%d/kafka=%s", rate, n.kafka), rate, n)
			b.rounds = *starts
			if rate != 100 || n != near { // one load suffices to show the price of transactions
				b.by = func(by string) bool { return usesLZ4(by) && by != tuned }
			}
			if c.selected(b.name) {
				loads = append(loads, b)
			}
		}
	}
	if len(loads) == 0 && !c.selected(backlog) {
		return
	}
	single := c.kafka
	c.kafka = startCluster(t, 3)
	c.runWithTransactional(t, loads)
	c.runBacklog(t, inserts("replicated"), variant{backlog, job{network: far, lz4: true}})
	for i := range c.kafka.Brokers() {
		if err := c.kafka.Kill(i); err != nil {
			t.Fatal(err)
		}
	}
	c.kafka = single
}

// runWithTransactional runs a group of benchmarks. If -by selects Debezium with exactly-once
// delivery, that takes part.
func (c *contest) runWithTransactional(t *testing.T, group []benchmark) {
	t.Helper()
	others := c.entrants
	if c.transactional && len(group) > 0 {
		rival := newTransactionalConnect(t, c.rig)
		defer rival.worker.Stop()
		c.entrants = append(slices.Clone(others), entrant{exactlyOnce, rival})
	}
	c.run(group...)
	c.entrants = others
}
