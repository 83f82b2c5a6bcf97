package bench

import (
	"maps"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/connecttest"
	"cdcd/internal/test/env/machine"
)

// defaultJVMFlags returns the flags of connect-distributed.sh.
func defaultJVMFlags() []string {
	return strings.Fields("-Xms256M -Xmx2G -server -XX:+UseG1GC -XX:MaxGCPauseMillis=20 " +
		"-XX:InitiatingHeapOccupancyPercent=35 -XX:+ExplicitGCInvokesConcurrent -XX:MaxInlineLevel=15 -Djava.awt.headless=true")
}

// tuning returns properties for high throughput and low latency: a longer queue, larger
// compressed batches, a short poll interval and two snapshot threads.
func tuning() map[string]string {
	return map[string]string{
		"max.queue.size": "32768", "max.batch.size": "8192", "poll.interval.ms": "10",
		"snapshot.fetch.size": "10000", "snapshot.max.threads": "2",
		"producer.override.batch.size": "262144", "producer.override.linger.ms": "5", "producer.override.compression.type": "lz4",
	}
}

// connect is Debezium in a Kafka Connect worker that is reused between runs, so that it keeps
// its JIT-compiled code.
type connect struct {
	worker *connecttest.Worker
	tuning map[string]string
}

func newConnect(t *testing.T, r *rig, tuning map[string]string) *connect {
	t.Helper()
	return &connect{worker: startWorker(t, r), tuning: tuning}
}

// newTransactionalConnect returns tuned Debezium with exactly-once delivery, and a transaction per
// poll. The worker and its producers use the same addresses; otherwise it would store each offset
// twice. Like the three brokers, it does not use the optimizing compiler.
func newTransactionalConnect(t *testing.T, r *rig) *connect {
	t.Helper()
	props := tuning()
	props["exactly.once.support"], props["transaction.boundary"] = "required", "poll"
	return &connect{tuning: props, worker: connecttest.Start(t, r.kafka.Cluster, connecttest.Config{Version: connecttest.Newest, Properties: map[string]string{
		"bootstrap.servers": strings.Join(r.kafka.proxy.Brokers(), ","), "exactly.once.source.support": "enabled",
		"offset.storage.replication.factor": "3", "config.storage.replication.factor": "3", "status.storage.replication.factor": "3",
	}})}
}

func startWorker(t *testing.T, r *rig) *connecttest.Worker {
	t.Helper()
	return connecttest.Start(t, r.kafka.Cluster, connecttest.Config{Version: connecttest.Newest, Avro: true, JVM: defaultJVMFlags()})
}

func (c *connect) prepare(t *testing.T, r *rig, j job) runner {
	t.Helper()
	run := &connector{Worker: c.worker, t: t, name: j.name, props: r.properties(j)}
	maps.Copy(run.props, c.tuning)
	// The worker keeps its offsets in the cluster that it started with.
	run.props["producer.override.bootstrap.servers"] = strings.Join(r.brokerAddrs(j.network), ",")
	run.props["admin.override.bootstrap.servers"] = r.kafka.Bootstrap()
	if !j.snapshot {
		at := r.position(t)
		run.offset = map[string]any{"file": at.file, "pos": at.offset, "gtids": at.gtids}
		run.props["snapshot.mode"] = "recovery" // reads only the table definitions
	}
	return run
}

// connector is a run of Debezium.
type connector struct {
	*connecttest.Worker

	t      *testing.T
	name   string
	props  map[string]string
	offset map[string]any // nil to start with a snapshot
	before time.Duration  // CPU time of the worker at the start
}

func (c *connector) start() {
	c.t.Helper()
	if err := machine.ForgetPeak(c.PID()); err != nil {
		c.t.Fatal(err)
	}
	c.before = cpu(c.t, c.PID())
	if c.offset == nil {
		c.Create(c.name, c.props)
	} else {
		c.CreateAt(c.name, c.props, c.offset)
	}
}

func (c *connector) stop()               { c.Delete(c.name) }
func (c *connector) used() time.Duration { return cpu(c.t, c.PID()) - c.before }

// cold is Debezium with a worker that starts and stops with it.
type cold struct{}

func (cold) prepare(t *testing.T, r *rig, j job) runner {
	t.Helper()
	return &coldWorker{Worker: startWorker(t, r), t: t, name: j.name, props: r.properties(j)}
}

type coldWorker struct {
	*connecttest.Worker

	t     *testing.T
	name  string
	props map[string]string // nil once the connector exists
}

func (w *coldWorker) start() {
	if w.props == nil {
		w.Resume()
		return
	}
	w.Create(w.name, w.props)
	w.props = nil
}

func (w *coldWorker) stop()               { w.Stop() }
func (w *coldWorker) used() time.Duration { return cpu(w.t, w.PID()) }
