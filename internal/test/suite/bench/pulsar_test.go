package bench

import (
	"encoding/json"
	"fmt"
	"net/http"
	"runtime"
	"slices"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/pulsartest"
)

// batching is a value of producer.batcherBuilder, or unbatched.
type batching string

const (
	keyBatches   batching = "KEY_BASED" // cdcd's default
	mixedBatches batching = "DEFAULT"   // Debezium Server's default
	unbatched    batching = "off"
)

const pulsarPrefix = "Pulsar/shape=txn100/"

func (b batching) benchmark() string { return pulsarPrefix + "batching=" + string(b) }

// pulsarRig adds a Pulsar broker and a backlog to a rig.
type pulsarRig struct {
	*rig

	broker    *pulsartest.Broker
	namespace string
	backlog   shape
	messages  string // the path of a file with cdcd's messages, after its first run
}

// pulsarContestant prepares a run before the backlog is written. The result performs the run.
type pulsarContestant func() func() measures

// runPulsar writes one backlog per round, because Debezium Server cannot rewind without a restart,
// which would discard its JIT-compiled code.
func (c *contest) runPulsar(t *testing.T) {
	t.Helper()
	modes := slices.DeleteFunc([]batching{keyBatches, mixedBatches, unbatched}, func(b batching) bool { return !c.selected(b.benchmark()) })
	if len(modes) == 0 {
		return
	}
	t.Run("Pulsar", func(t *testing.T) { // stops the JVMs before the next benchmark
		r := newPulsarRig(t, c.rig)
		var turns []*pulsarTurn
		for _, b := range modes {
			turns = append(turns, c.newPulsarTurns(t, r, b)...)
		}
		for round := 0; round <= *rounds; round++ {
			r.exec(t, "TRUNCATE "+r.backlog.table)
			for _, turn := range turns {
				turn.run = turn.prepare()
			}
			r.exec(t, r.backlog.call())
			for i := range turns {
				turn := turns[(i+round)%len(turns)]
				m := turn.run()
				if round > 0 {
					c.add(turn.batching.benchmark(), turn.by, m)
					if turn.isDefault {
						c.add(pulsarPrefix+"defaults", turn.by, m)
					}
				}
			}
		}
	})
}

// pulsarTurn is a contestant with one batching mode.
type pulsarTurn struct {
	by        string
	batching  batching
	isDefault bool // the contestant uses this mode by default
	prepare   pulsarContestant
	run       func() measures // for the current round
}

func (c *contest) newPulsarTurns(t *testing.T, r *pulsarRig, b batching) (turns []*pulsarTurn) {
	t.Helper()
	add := func(by string, byDefault batching, prepare pulsarContestant) {
		turns = append(turns, &pulsarTurn{by: by, batching: b, isDefault: b == byDefault, prepare: prepare})
	}
	for _, e := range c.entrants {
		if own, ok := e.contestant.(cdcd); ok && (e.by != before || *other != "") { // no release supports Pulsar
			add(e.by, keyBatches, r.newCdcd(t, own, b))
		}
		if e.by == ours {
			add(onlyProduce, keyBatches, r.newProducer(t, b))
		}
	}
	for _, by := range c.servers {
		if by == debeziumServer || b == mixedBatches { // tune only the fastest mode
			add(by, mixedBatches, r.newDebeziumServer(t, b, by == tunedServer))
		}
	}
	return turns
}

// newPulsarRig starts a broker that, like Kafka, does not sync its log. The long timeouts keep the
// connections of a suspended Debezium Server open.
func newPulsarRig(t *testing.T, base *rig) *pulsarRig {
	t.Helper()
	r := &pulsarRig{rig: base, backlog: shape{table: "pulsar", txns: scaled(1000), rows: 100, change: insertThenUpdate("pulsar", 100)}}
	r.broker = pulsartest.Start(t, pulsartest.Config{Benchmark: true, Settings: []string{"journalSyncData=false", "keepAliveIntervalSeconds=3600"}})
	r.namespace = r.broker.Namespace(t)
	r.exec(t, "SET GLOBAL net_write_timeout = 3600")
	r.createShape(t, r.backlog)
	return r
}

// newJob returns a job whose topic exists.
func (r *pulsarRig) newJob(t *testing.T) job {
	t.Helper()
	j := job{name: r.newName(), table: r.backlog.table}
	r.broker.CreateTopic(t, r.topic(j), partitions)
	return j
}

func (r *pulsarRig) topic(j job) string { return "public/" + r.namespace + "/" + j.topic() }

func (r *pulsarRig) sinkProperties(b batching) map[string]string {
	props := map[string]string{"client.serviceUrl": r.broker.ServiceURL, "namespace": r.namespace}
	if b == unbatched {
		props["producer.batchingEnabled"] = "false"
	} else {
		props["producer.batcherBuilder"] = string(b)
	}
	return props
}

// countMessages returns the number of stored messages, and the time of the broker's last write.
func (r *pulsarRig) countMessages(t *testing.T, j job) (count int, last time.Time) {
	t.Helper()
	var stats struct {
		MsgInCounter int
		Partitions   map[string]struct{ LastPublishTimeStamp int64 }
	}
	if err := json.Unmarshal(r.broker.Admin(t, http.MethodGet, "persistent/"+r.topic(j)+"/partitioned-stats", ""), &stats); err != nil {
		t.Fatal(err)
	}
	var millis int64
	for _, p := range stats.Partitions {
		millis = max(millis, p.LastPublishTimeStamp)
	}
	return stats.MsgInCounter, time.UnixMilli(millis)
}

// drainBacklog measures a contestant from its first binlog read, or from SIGCONT, until the broker
// writes the last message.
func (r *pulsarRig) drainBacklog(t *testing.T, run runner, j job) measures {
	t.Helper()
	records := r.backlog.txns * r.backlog.rows
	earlier, _ := r.countMessages(t, j)
	runtime.GC() // so that the harness does not collect during the run
	brokerBefore := cpu(t, r.broker.PID())
	watch := r.startStopwatch(t, run)
	if _, ok := run.(*suspended); !ok {
		daemontest.Until(t, runTimeout, "the binlog is read", run.Done(), func() bool { return !watch.resetUnlessReading(t) })
	}
	daemontest.Until(t, runTimeout, fmt.Sprintf("%d messages in %s", records, j.topic()), run.Done(), func() bool {
		time.Sleep(5 * pollInterval) // statistics are expensive for the broker
		count, _ := r.countMessages(t, j)
		return count-earlier >= records
	})
	used, brokerUsed, peak := run.used()-watch.used, cpu(t, r.broker.PID())-brokerBefore, megabytes(t, run)
	run.stop()
	count, last := r.countMessages(t, j)
	if count-earlier != records {
		t.Fatalf("%s received %d messages, want %d", j.topic(), count-earlier, records)
	}
	m := throughput(records, last.Sub(watch.began))
	m["cpu-s"], m["broker-cpu-s"], m["MB"] = seconds(used), seconds(brokerUsed), peak
	return m
}
