package migratetest

import (
	"context"
	"database/sql"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"cdcd/binlog"
	"cdcd/internal/test/env/connecttest"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/wait"
)

const (
	adminToken   = "migrate-admin-token-0123456789"
	readerToken  = "migrate-reader-token-0123456789"
	password     = "migrate-secret"
	offsetsTopic = "connect-offsets"
)

var (
	temporaryBlocker = regexp.MustCompile(`follows the offset|has no offset|snapshot is unfinished|XA transaction is prepared`)
	announcement     = regexp.MustCompile(`duplicates +one transaction, from (\S+):(\d+) to (\S+):(\d+)`)
)

// clusters holds the two sides and their Kafka cluster.
type clusters struct {
	kafka  *kafkatest.Cluster
	worker *connecttest.Worker
	node   *daemontest.Daemon
}

func startClusters(t *testing.T, config connecttest.Config) clusters {
	t.Helper()
	kafka := kafkatest.Start(t, kafkatest.Config{})
	node := daemontest.New(t, daemontest.Config{Kafka: kafka.Bootstrap(), Cluster: map[string]string{"timing": "wan"}})
	access := fmt.Sprintf("http: {token: %s, users: {reader: {token: %s, role: read}}, ", adminToken, readerToken)
	node.Write("cdcd.yaml", strings.Replace(node.Read("cdcd.yaml"), "http: {", access, 1))
	node.Start()
	// After either timeout, Kafka Connect would stop a task without committing its final offset.
	props := map[string]string{"task.shutdown.graceful.timeout.ms": "60000", "offset.flush.timeout.ms": "60000", "offset.storage.topic": offsetsTopic, "offset.storage.partitions": "3"}
	maps.Copy(props, config.Properties)
	config.Properties = props
	worker := connecttest.Start(t, kafka, config)
	node.Write("worker.txt", worker.Properties())
	node.Ready()
	return clusters{kafka, worker, node}
}

// pipeline is a connector under load, and the table that it captures. Each row stores the name
// that its second column had when the row was inserted.
type pipeline struct {
	clusters

	t           *testing.T
	name        string // names the connector, its topic prefix and its database
	server      *mysqltest.Server
	selection   []string // the connector names on the command line
	output      string   // the output of all moves
	exportFile  string   // if set, the command uses --from-file
	stopWriting func()

	mu      sync.Mutex // guards the fields below, and orders renames with inserts
	renames int
	rows    int // committed, numbered from 1
}

// startPipeline starts the connector on Debezium. Its key converter is the worker's.
func (c clusters) startPipeline(t *testing.T, name string, server *mysqltest.Server) *pipeline {
	t.Helper()
	p := &pipeline{clusters: c, t: t, name: name, server: server, selection: []string{name}}
	server.Exec(t, "CREATE DATABASE "+name, "CREATE TABLE "+name+".t (id INT PRIMARY KEY, c0 VARCHAR(20))",
		"CREATE TABLE "+name+".unaltered (id INT PRIMARY KEY, n INT)",
		"CREATE TRIGGER "+name+".copy AFTER INSERT ON "+name+".t FOR EACH ROW INSERT INTO unaltered VALUES (NEW.id DIV 5, 1) ON DUPLICATE KEY UPDATE n = n + 1",
		"CREATE USER IF NOT EXISTS mover IDENTIFIED BY '"+password+"'", "GRANT ALL ON *.* TO mover")
	props := daemontest.Capturing(server, name, 1)
	maps.Copy(props, map[string]string{
		"database.user": "mover", "database.password": password,
		"database.hostname": server.Host, "database.port": fmt.Sprint(server.Port), "database.server.id": "7900",
		"snapshot.mode": "initial", "include.schema.changes": "true", "poll.interval.ms": "50", "producer.override.transaction.timeout.ms": "60000",
		"schema.history.internal.kafka.bootstrap.servers": c.kafka.Bootstrap(), "schema.history.internal.kafka.topic": name + "-history",
		"schema.history.internal.kafka.query.timeout.ms": "60000", "schema.history.internal.kafka.recovery.attempts": "600",
	})
	if name == "idle_export" {
		props["connect.keep.alive.interval.ms"] = "5000" // an idle server notices a closed connection at a heartbeat
	}
	if name == "sibling" {
		props["database.server.id"] = "7901"
	}
	delete(props, "key.converter")
	delete(props, "producer.override.request.timeout.ms") // Kafka Connect's retries would write duplicates
	c.worker.Create(name, props)

	ctx, cancel := context.WithCancel(t.Context())
	var writer sync.WaitGroup
	db := server.DB(t)
	writer.Go(func() {
		for range wait.Ticks(ctx, 20*time.Millisecond) {
			if err := p.insertRows(db); err != nil {
				t.Error(err)
				return
			}
		}
	})
	p.stopWriting = func() { cancel(); writer.Wait() }
	t.Cleanup(func() {
		p.stopWriting()
		connect, node := p.sides(toCdcd)
		if !p.hasExited(connect) {
			p.send("DELETE", connect+"/connectors/"+name, nil, nil)
		}
		p.send("DELETE", node+"/connectors/"+name, nil, nil)
	})
	p.waitMovable(toCdcd)
	return p
}

func (p *pipeline) insertRows(db *sql.DB) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.rows += 3
	_, err := db.Exec(fmt.Sprintf("INSERT INTO %s.t VALUES (%d, 'c%d'), (%d, 'c%[3]d'), (%[5]d, 'c%[3]d')", p.name, p.rows-2, p.renames, p.rows-1, p.rows))
	return err
}

func (p *pipeline) renameColumn() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.renames++
	p.server.Exec(p.t, fmt.Sprintf("ALTER TABLE %s.t RENAME COLUMN c%d TO c%d", p.name, p.renames-1, p.renames))
}

func (p *pipeline) until(description string, cond func() bool) {
	p.t.Helper()
	daemontest.Until(p.t, 2*time.Minute, description, p.node.Done(), cond)
}

// record is the value of a change event or a schema change event.
type record struct {
	After             map[string]any
	DatabaseName, DDL string
	Source            struct {
		Version, File string
		Pos           uint64
	}
}

// consume passes the records of a topic to visit until done returns true.
func (p *pipeline) consume(topic string, visit func(key string, r record), done func() bool) {
	p.t.Helper()
	tail := p.kafka.Tail(topic)
	p.until("all records are in "+topic, func() bool {
		records, _ := tail.Next(p.t.Context()) // retried by the next poll
		for _, r := range records {
			var value record
			if err := json.Unmarshal(r.Value, &value); err != nil {
				p.t.Fatal(err)
			}
			visit(string(r.Key), value)
		}
		return done()
	})
}

// checkTopics ends the load, and checks for lost rows, wrong names and unannounced duplicates.
func (p *pipeline) checkTopics() {
	p.stopWriting()
	p.renameColumn()
	if err := p.insertRows(p.server.DB(p.t)); err != nil {
		p.t.Fatal(err)
	}
	keys, versions, copies, duplicates := map[string]bool{}, map[string]bool{}, map[any]int{}, 0
	p.consume(p.name+"."+p.name+".t", func(key string, r record) {
		id := r.After["id"]
		keys[key], versions[r.Source.Version] = true, true
		for name, value := range r.After {
			if len(r.After) != 2 || (name != "id" && value != name) {
				p.t.Fatalf("wrong columns: %v", r.After)
			}
		}
		if copies[id]++; copies[id] > 1 {
			duplicates++
			if copies[id] > 2 || !p.wasAnnounced(r) {
				p.t.Errorf("copy %d of row %v at %s:%d was not announced", copies[id], id, r.Source.File, r.Source.Pos)
			}
		}
	}, func() bool { return len(copies) == p.rows })
	if len(keys) != p.rows || len(versions) != 1 {
		p.t.Errorf("%d rows have %d keys and the versions %v", p.rows, len(keys), versions)
	}
	statements := map[string]bool{}
	renames := 0
	p.consume(p.name, func(_ string, r record) {
		if statements[r.DatabaseName+" "+r.DDL] {
			p.t.Errorf("a move repeated the schema change %s", r.DDL)
		}
		statements[r.DatabaseName+" "+r.DDL] = true
		renames += strings.Count(r.DDL, "RENAME COLUMN")
	}, func() bool { return renames >= p.renames })
	p.t.Logf("%d rows, %d duplicates, %d renames", p.rows, duplicates, p.renames)
}

// verify runs cdcd verify on both tables, and checks its exit code.
func (p *pipeline) verify(want int, args ...string) {
	p.t.Helper()
	cmd := p.command(p.t.Context(), append([]string{"verify", p.name, "--max-findings", "1", "--work-dir", p.t.TempDir()}, args...)...)
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != want {
		p.t.Fatalf("verify %v: got %v, want the exit code %d:\n%s", args, err, want, out)
	}
	p.t.Logf("verify %v:\n%s", args, out)
}

func (p *pipeline) wasAnnounced(r record) bool {
	compare := func(file, offset string) int {
		n, _ := strconv.ParseUint(offset, 10, 64)
		return binlog.ComparePlaces(r.Source.File, r.Source.Pos, file, n)
	}
	return slices.ContainsFunc(announcement.FindAllStringSubmatch(p.output, -1), func(m []string) bool {
		return compare(m[1], m[2]) >= 0 && compare(m[3], m[4]) < 0
	})
}
