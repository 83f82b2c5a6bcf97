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

// runReplicated measures a backlog and a steady load with three brokers that are 20 ms away.
func (c *contest) runReplicated(t *testing.T) {
	t.Helper()
	const backlog, steady = "Replicated/backlog", "Replicated/rate=200"
	if !slices.ContainsFunc([]string{backlog, steady}, c.selected) {
		return
	}
	single, n := c.kafka, network{kafka: 20 * time.Millisecond}
	c.kafka = startCluster(t, 3)
	c.runBacklog(t, inserts("replicated"), variant{backlog, job{network: n, lz4: true}})
	c.run(c.steady(t, steady, 200, n))
	for i := range c.kafka.Brokers() {
		if err := c.kafka.Kill(i); err != nil {
			t.Fatal(err)
		}
	}
	c.kafka = single
}
