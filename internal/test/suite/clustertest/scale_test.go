package clustertest

import (
	"errors"
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/machine"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/proxy"
)

// scale is a cluster with many tables, each of which has one row. It measures, and fails only
// where a change does not arrive exactly once.
type scale struct {
	*Cluster
	t      *testing.T
	server *mysqltest.Server
	kafka  *kafkatest.Cluster
	tail   *kafkatest.Tail

	changes []string // one of each table
	missing int      // records
}

// newScale makes a database with so many tables for each connector.
func newScale(t *testing.T, connectors, tables int) *scale {
	t.Helper()
	if os.Getenv("CDCD_SCALE") == "" {
		t.Skip("runs only with CDCD_SCALE=1 (make scale)")
	}
	s := &scale{t: t, missing: connectors * tables}
	s.server = mysqltest.Start(t, mysqltest.MariaDB1011, mysqltest.Own(), mysqltest.Flags("--max-connections=3000", "--sync-binlog=0",
		"--innodb-flush-log-at-trx-commit=0", "--innodb-file-per-table=OFF", "--innodb-buffer-pool-size=512M", "--skip-sync-frm"))
	s.kafka = kafkatest.Start(t, kafkatest.Config{Own: true, Heap: "2g", Properties: map[string]string{
		"broker.heartbeat.interval.ms": "2000", "broker.session.timeout.ms": "30000", "log.index.size.max.bytes": "65536",
	}})
	var topics []string
	configs := map[string]map[string]string{}
	for c := range connectors {
		db := fmt.Sprint("d", c)
		statements := []string{"CREATE DATABASE " + db}
		for i := range tables {
			table := fmt.Sprint(db, ".t", i)
			statements = append(statements, "CREATE TABLE "+table+" (id INT PRIMARY KEY, n INT, note VARCHAR(40))", "INSERT INTO "+table+" VALUES (1, 0, 'a row')")
			topics, s.changes = append(topics, db+"."+table), append(s.changes, "UPDATE "+table+" SET n = n + 1")
		}
		s.server.Exec(t, statements...)
		props := daemontest.Capturing(s.server, db, 1)
		delete(props, "producer.override.request.timeout.ms")
		delete(props, "producer.override.transaction.timeout.ms")
		props["database.server.id"], props["snapshot.mode"], props["topic.creation.default.partitions"] = fmt.Sprint(7000+c), "initial", "1"
		props["schema.history.internal.store.only.captured.databases.ddl"] = "true"
		configs[db] = props
	}
	s.Cluster, s.tail = New(t, Config{Kafka: s.kafka, MySQL: s.server, Connectors: configs}), s.kafka.Tail(topics...)
	return s
}

func (s *scale) start() {
	for _, n := range s.Nodes {
		n.Start()
	}
	s.arrive()
}

// change changes so many of the tables.
func (s *scale) change(tables int) {
	s.server.Exec(s.t, s.changes[:tables]...)
	s.missing += tables
}

// arrive waits for all changes. It polls less often with many topics, to limit the load on the broker.
func (s *scale) arrive() {
	s.t.Helper()
	tick := time.Tick(time.Duration(len(s.changes)) * 100 * time.Microsecond)
	s.Until(5*time.Minute, "all changes have arrived", func() bool {
		<-tick
		records, _ := s.tail.Next(s.t.Context()) // topics come with their first record
		s.missing -= len(records)
		return s.missing <= 0
	})
	if s.missing < 0 {
		s.t.Fatalf("%d records too many", -s.missing)
	}
}

// measure logs what something costs some nodes, all of them together.
func (s *scale) measure(what string, nodes []*Node, do func()) {
	s.t.Helper()
	before, began := s.usage(nodes), time.Now()
	do()
	took, after := time.Since(began), s.usage(nodes) //nolint:forbidigo // a reported measurement
	s.t.Logf("%-28s %6.1f s, CPU %6.2f s, %6d requests to Kafka, %4d MB in the largest node",
		what, took.Seconds(), (after.cpu - before.cpu).Seconds(), after.requests-before.requests, after.peak/1e6)
}

type usage struct {
	cpu      time.Duration
	requests int
	peak     int64 // bytes, since the last look
}

func (s *scale) usage(nodes []*Node) (u usage) {
	s.t.Helper()
	for _, n := range nodes {
		if n.Done() == nil {
			continue // not started yet
		}
		cpu, errCPU := machine.CPU(n.PID())
		peak, errPeak := machine.PeakRSS(n.PID())
		if err := errors.Join(errCPU, errPeak, machine.ForgetPeak(n.PID())); err != nil {
			s.t.Fatal(err)
		}
		u.cpu, u.peak = u.cpu+cpu, max(u.peak, peak)
		for key := range kmsg.Key(kmsg.MaxKey) {
			u.requests += n.Kafka.Frames(key, proxy.Request)
		}
	}
	return u
}

func TestScale_Tables(t *testing.T) {
	tables := daemontest.Setting(t, "CDCD_SCALE_TABLES", 10_000)
	s := newScale(t, 1, tables)
	s.measure("first start and snapshot", s.Nodes, s.start)
	s.measure("a change of each table", s.Nodes, func() { s.change(tables); s.arrive() })
	owner := s.Owner("d0")
	s.measure("failover", s.Others(owner), func() { owner.Kill(); s.change(1); s.arrive() })
	s.measure("a change of each table again", s.Others(owner), func() { s.change(tables); s.arrive() })
}

func TestScale_Connectors(t *testing.T) {
	connectors := daemontest.Setting(t, "CDCD_SCALE_CONNECTORS", 200)
	s := newScale(t, connectors, 1)
	s.measure("first start and snapshot", s.Nodes, s.start)
	one, others := s.Nodes[0], s.Nodes[1:]
	command := func(verb string) {
		for _, n := range others {
			s.Until(2*time.Minute, "the leader takes cdcd cluster "+verb, func() bool {
				_, err := n.Command("cluster", verb, n.ID)
				return err == nil
			})
		}
	}
	command("drain")
	s.Until(2*time.Minute, "one node runs all", func() bool {
		status, _ := one.Status()
		return len(status.Connectors()) == connectors
	})
	s.change(connectors)
	s.arrive()
	const seconds = 20
	time.Sleep(seconds / 2 * time.Second)                                        //nolint:forbidigo // excludes the storing of the last positions from the measurement
	s.measure("idle", s.Nodes[:1], func() { time.Sleep(seconds * time.Second) }) //nolint:forbidigo // the period of a measurement
	s.measure("a change a second of each", s.Nodes[:1], func() {
		tick := time.Tick(time.Second)
		for range seconds {
			s.change(connectors)
			<-tick
		}
		s.arrive()
	})
	s.measure("failover", others, func() { one.Kill(); command("undrain"); s.change(connectors); s.arrive() })
}
