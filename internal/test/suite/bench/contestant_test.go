package bench

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"testing"
	"time"

	"cdcd/internal/test/env/machine"
)

// Contestant names for -by.
const (
	ours        = "cdcd"
	atLeastOnce = "cdcd-at-least-once"
	oneCore     = "cdcd-one-core"
	unpaced     = "cdcd-interval-0"
	contracts   = "cdcd-contracts"
	before      = "before" // the last release, or -binary
	debezium    = "debezium"
	tuned       = "debezium-tuned"
	pipelined   = "debezium-pipelined"
	exactlyOnce = "debezium-exactly-once"
	plain       = "plain"

	debeziumServer = "debezium-server"
	tunedServer    = "debezium-server-tuned"
)

// contestant is a program that publishes the changes of a table to Kafka.
type contestant interface {
	// prepare returns a stopped runner that starts at the current binlog position, or with a snapshot.
	prepare(t *testing.T, r *rig, j job) runner
}

// job describes one run of a contestant, with its own connector.
type job struct {
	name       string // the connector name
	prefix     string // topic.prefix; the default is name
	table      string
	snapshot   bool
	lz4        bool
	partitions int // 0 selects the default
	network    network
	props      map[string]string // additional connector properties
	pulsar     map[string]string // the settings of cdcd's Pulsar sink; nil selects Kafka
}

func (j job) partitionCount() int { return cmp.Or(j.partitions, partitions) }

func (j job) topicPrefix() string { return cmp.Or(j.prefix, j.name) }

func (j job) topic() string { return j.topicPrefix() + "." + database + "." + j.table }

// runner is a prepared contestant. It resumes if it is started again after stop.
type runner interface {
	start()
	stop()
	PID() int
	Done() <-chan struct{} // closed when the process has ended
	used() time.Duration   // CPU time since start
}

// properties returns the connector properties for cdcd and Debezium. Records are JSON without
// schemas.
func (r *rig) properties(j job) map[string]string {
	r.serverID++
	host, port, _ := net.SplitHostPort(r.serverAddr(j.network))
	p := map[string]string{
		"connector.class": "io.debezium.connector.mysql.MySqlConnector", "tasks.max": "1",
		"database.hostname": host, "database.port": port,
		"database.user": r.server.User, "database.password": r.server.Password,
		"database.server.id": fmt.Sprint(r.serverID), "topic.prefix": j.topicPrefix(), "table.include.list": database + "." + j.table,
		"snapshot.mode": "no_data", "include.schema.changes": "false",
		"topic.creation.default.partitions":               fmt.Sprint(j.partitionCount()),
		"topic.creation.default.replication.factor":       fmt.Sprint(len(r.kafka.Brokers())),
		"schema.history.internal.kafka.bootstrap.servers": r.kafka.Bootstrap(),
		"schema.history.internal.kafka.topic":             "history." + j.name,
	}
	for _, of := range []string{"key", "value"} {
		p[of+".converter"] = "org.apache.kafka.connect.json.JsonConverter"
		p[of+".converter.schemas.enable"] = "false"
	}
	if j.snapshot {
		p["snapshot.mode"] = "initial"
	}
	if *mariadb {
		p["connector.class"] = "io.debezium.connector.mariadb.MariaDbConnector"
	}
	if j.lz4 {
		p["producer.override.compression.type"] = "lz4"
	}
	maps.Copy(p, j.props)
	return p
}

// cpu returns the CPU time that a process has used.
func cpu(t *testing.T, pid int) time.Duration {
	t.Helper()
	used, err := machine.CPU(pid)
	if err != nil {
		t.Fatal(err)
	}
	return used
}

// seconds converts a CPU time. The result is at least 10 ms, the kernel's resolution.
func seconds(used time.Duration) float64 { return max(10*time.Millisecond, used).Seconds() }

// megabytes returns a contestant's peak resident memory.
func megabytes(t *testing.T, run runner) float64 {
	t.Helper()
	rss, err := machine.PeakRSS(run.PID())
	if err != nil {
		t.Fatal(err)
	}
	return float64(rss) / 1e6
}
