package bench

import (
	"fmt"
	"maps"
	"testing"
	"time"

	"cdcd/internal/testenv/machine"
)

// The contestants. Of cdcd, ours is the one with the defaults: exactly once.
const (
	ours        = "cdcd"
	atLeastOnce = "cdcd-at-least-once"
	oneCore     = "cdcd-one-core"
	before      = "before" // another cdcd than this tree's
	debezium    = "debezium"
	tuned       = "debezium-tuned"
	plain       = "plain"
)

// contestant is a program that brings the changes of a table to Kafka.
type contestant interface {
	// prepare gets ready to follow a table from now on, or to copy it first.
	prepare(t *testing.T, r *rig, j job) runner
}

// job is what a contestant does in one run. Each has a connector and a topic of its own.
type job struct {
	name   string // of the connector, and topic.prefix
	table  string
	copies bool              // the rows that are there, before the changes
	props  map[string]string // more of the connector
}

func (j job) topic() string { return j.name + "." + database + "." + j.table }

// runner is a contestant that was prepared. After stop it may be started again, and goes
// on then.
type runner interface {
	start()
	stop()
	PID() int
	Done() <-chan struct{} // closed when the process has ended
	used() time.Duration   // processor time since start
}

// properties are those of a connector, of cdcd and of Debezium. Records are JSON without
// schemas.
func (r *rig) properties(j job) map[string]string {
	r.serverID++
	p := map[string]string{
		"connector.class": "io.debezium.connector.mysql.MySqlConnector", "tasks.max": "1",
		"database.hostname": r.server.Host, "database.port": fmt.Sprint(r.server.Port),
		"database.user": r.server.User, "database.password": r.server.Password,
		"database.server.id": fmt.Sprint(r.serverID), "topic.prefix": j.name, "table.include.list": database + "." + j.table,
		"snapshot.mode": "no_data", "include.schema.changes": "false",
		"topic.creation.default.partitions": fmt.Sprint(partitions), "topic.creation.default.replication.factor": "1",
		"schema.history.internal.kafka.bootstrap.servers": r.kafka.Bootstrap(),
		"schema.history.internal.kafka.topic":             "history." + j.name,
	}
	for _, of := range []string{"key", "value"} {
		p[of+".converter"] = "org.apache.kafka.connect.json.JsonConverter"
		p[of+".converter.schemas.enable"] = "false"
	}
	if j.copies {
		p["snapshot.mode"] = "initial"
	}
	maps.Copy(p, j.props)
	return p
}

// cpu is the processor time that a process has used.
func cpu(t *testing.T, pid int) time.Duration {
	t.Helper()
	used, err := machine.CPU(pid)
	if err != nil {
		t.Fatal(err)
	}
	return used
}

// seconds are those of a processor. The kernel counts in ticks of 10 ms: less than one
// cannot be told.
func seconds(used time.Duration) float64 { return max(10*time.Millisecond, used).Seconds() }

// megabytes is the most memory that a contestant has had at once.
func megabytes(t *testing.T, run runner) float64 {
	t.Helper()
	rss, err := machine.PeakRSS(run.PID())
	if err != nil {
		t.Fatal(err)
	}
	return float64(rss) / 1e6
}
