package bench

import (
	"maps"
	"strings"
	"testing"
	"time"

	"cdcd/internal/testenv/connecttest"
	"cdcd/internal/testenv/machine"
)

// asShipped are the flags that Kafka's own script starts Connect with.
func asShipped() []string {
	return strings.Fields("-Xms256M -Xmx2G -server -XX:+UseG1GC -XX:MaxGCPauseMillis=20 " +
		"-XX:InitiatingHeapOccupancyPercent=35 -XX:+ExplicitGCInvokesConcurrent -XX:MaxInlineLevel=15 -Djava.awt.headless=true")
}

// tuning is what is set for much data at little delay: a longer queue, larger and
// compressed batches, a short pause before the queue is looked into again, and a copy by
// as many threads as there are processors.
func tuning() map[string]string {
	return map[string]string{
		"max.queue.size": "32768", "max.batch.size": "8192", "poll.interval.ms": "10",
		"snapshot.fetch.size": "10000", "snapshot.max.threads": "2",
		"producer.override.batch.size": "262144", "producer.override.linger.ms": "5", "producer.override.compression.type": "lz4",
	}
}

// connect is Debezium in a worker of Kafka Connect that goes on from run to run: what Java
// has compiled stays.
type connect struct {
	worker *connecttest.Worker
	tuning map[string]string
}

func newConnect(t *testing.T, r *rig, tuning map[string]string) *connect {
	t.Helper()
	return &connect{worker: startWorker(t, r), tuning: tuning}
}

func startWorker(t *testing.T, r *rig) *connecttest.Worker {
	t.Helper()
	return connecttest.Start(t, r.kafka, connecttest.Config{Version: connecttest.Newest, Avro: true, JVM: asShipped()})
}

func (c *connect) prepare(t *testing.T, r *rig, j job) runner {
	t.Helper()
	run := &connector{Worker: c.worker, t: t, name: j.name, props: r.properties(j)}
	maps.Copy(run.props, c.tuning)
	if !j.copies {
		at := r.place(t)
		run.offset = map[string]any{"file": at.file, "pos": at.offset, "gtids": at.gtids}
		run.props["snapshot.mode"] = "recovery" // of the definitions only
	}
	return run
}

// connector is a run of Debezium.
type connector struct {
	*connecttest.Worker

	t      *testing.T
	name   string
	props  map[string]string
	offset map[string]any // nil to begin with a copy
	before time.Duration  // processor time of the worker at the start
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
	props map[string]string // nil once the connector is there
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
