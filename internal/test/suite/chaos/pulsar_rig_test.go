package chaos

import (
	"context"
	"database/sql"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/apache/pulsar-client-go/pulsar"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/pulsartest"
	"cdcd/internal/test/oracle/bank"
	"cdcd/internal/test/oracle/checker"
	"cdcd/internal/test/oracle/watch"
	"cdcd/internal/test/suite/clustertest"
)

const (
	defaultKeepAlive = 30 * time.Second // the broker's keepAliveIntervalSeconds
	shortKeepAlive   = 5 * time.Second
	recoveryTimeout  = 3 * time.Minute
)

// pulsarPartitions is the partition count of each table's topic; 0 means unpartitioned. The
// tables other than marker and bulk belong to the bank.
var pulsarPartitions = map[string]int{
	"marker": 0, "bulk": 2, "ledger": 0, "account": 3, "counter": 0, "note": 2, "wide": 3, "drift": 1,
}

// pulsarRig is a cluster of three Pulsar-only nodes that captures a bank.
type pulsarRig struct {
	*clustertest.Cluster
	t         *testing.T
	rng       *rand.Rand
	broker    *pulsartest.Broker
	namespace string
	server    *mysqltest.Server
	sql       *sql.DB
	db        string // also the connector's name
	tables    []checker.Table
	bank      *bank.Bank
	tally     *watch.Tally

	markers     int         // rows in the table marker
	skipped     int         // a lower bound of the messages that read-back has skipped
	lastSkipped map[int]int // the last sample of the metric, by process id
}

func newPulsarRig(t *testing.T, timing string, keepAlive time.Duration) *pulsarRig {
	t.Helper()
	if !daemontest.Everything() {
		t.Skip("takes minutes; CDCD_TEST_ALL=1 (make test-all)")
	}
	r := &pulsarRig{
		t: t, rng: rand.New(rand.NewPCG(daemontest.Seed(t), 0)), tally: watch.NewTally(), lastSkipped: map[int]int{},
		server: mysqltest.Start(t, mysqltest.MySQL97, mysqltest.Own()),
		broker: pulsartest.Start(t, pulsartest.Config{Settings: []string{fmt.Sprint("keepAliveIntervalSeconds=", keepAlive.Seconds())}}),
	}
	r.sql, r.db, r.namespace = r.server.DB(t), r.server.Database(t), r.broker.Namespace(t)
	var err error
	if r.bank, err = bank.Open(t.Context(), r.sql, r.db); err != nil {
		t.Fatal(err)
	}
	r.bank.Pace = 60 * time.Millisecond
	r.exec("CREATE TABLE marker (id INT PRIMARY KEY)", "CREATE TABLE bulk (id INT PRIMARY KEY, n INT)")
	r.tables = checker.Tables(r.db, r.db, append(bank.Tables(), "marker", "bulk")...)
	for _, table := range r.tables {
		r.broker.CreateTopic(t, r.topic(table.Name), pulsarPartitions[table.Name])
	}
	r.Cluster = clustertest.New(t, clustertest.Config{
		Timing: timing, MySQL: r.server, Pulsar: map[string]string{"client.serviceUrl": r.broker.ServiceURL, "namespace": r.namespace},
		Connectors: map[string]map[string]string{r.db: daemontest.WithoutKafka(connector(r.server, r.server.Addr(), r.db, serverID(r.db), 1))},
	})
	t.Cleanup(r.report)
	r.Start()
	r.awaitStoredPosition()
	if err := r.bank.Fill(t.Context()); err != nil {
		t.Fatal(err)
	}
	return r
}

// report prints the counts, and saves the nodes' logs for go test -artifacts.
func (r *pulsarRig) report() {
	r.tally.Print(r.t)
	r.t.Logf("read-back skipped at least %d messages", r.skipped)
	for _, n := range r.Nodes {
		log := n.Log.String()
		if strings.Contains(log, "panic") {
			r.t.Errorf("%s logged a panic", n.ID)
		}
		if err := os.WriteFile(filepath.Join(r.t.ArtifactDir(), n.ID+".log"), []byte(log), 0o600); err != nil {
			r.t.Error(err)
		}
	}
}

func (r *pulsarRig) topic(table string) string {
	return fmt.Sprintf("public/%s/%s.%[2]s.%s", r.namespace, r.db, table)
}

func (r *pulsarRig) exec(statements ...string) {
	r.t.Helper()
	r.server.Exec(r.t, "USE "+r.db+";"+strings.Join(statements, ";"))
}

func (r *pulsarRig) placement() daemontest.Placement { return r.View().Connectors[r.db] }

// sleepUpTo waits for a random time, to vary the timing of a fault.
func (r *pulsarRig) sleepUpTo(d time.Duration) {
	time.Sleep(time.Duration(r.rng.Int64N(int64(d)))) //nolint:forbidigo // the timing of a fault is the test's input
}

// expectMessage starts reading at the end of a partition. The returned function waits for a
// message whose key contains key, and closes the reader.
func (r *pulsarRig) expectMessage(partition, key string) (await func() pulsar.Message) {
	r.t.Helper()
	client := r.broker.Client(r.t)
	r.t.Cleanup(client.Close)
	reader, err := client.CreateReader(pulsar.ReaderOptions{Topic: partition, StartMessageID: pulsar.LatestMessageID()})
	if err != nil {
		r.t.Fatal(err)
	}
	return func() pulsar.Message {
		r.t.Helper()
		defer client.Close()
		ctx, cancel := context.WithTimeout(r.t.Context(), recoveryTimeout)
		defer cancel()
		for {
			m, err := reader.Next(ctx)
			if err != nil {
				r.t.Fatalf("wait for key %q in %s: %v; connector: %+v", key, partition, err, r.placement())
			}
			if strings.Contains(m.Key(), key) {
				return m
			}
		}
	}
}

// commitMarker commits the statements and then a marker row in one transaction. The returned
// function waits for the marker's message.
func (r *pulsarRig) commitMarker(statements ...string) (await func() pulsar.Message) {
	r.t.Helper()
	r.markers++
	await = r.expectMessage(r.topic("marker"), fmt.Sprintf(`{"id":%d}`, r.markers))
	r.exec("BEGIN", strings.Join(append(statements, fmt.Sprintf("INSERT INTO marker VALUES (%d)", r.markers)), ";"), "COMMIT")
	return await
}

// awaitDelivery waits until a new transaction reaches a reader.
func (r *pulsarRig) awaitDelivery() {
	r.t.Helper()
	r.commitMarker()()
}

// awaitStoredPosition waits until the cluster has stored the server's GTID set, and returns it.
// The workload must be stopped.
func (r *pulsarRig) awaitStoredPosition() (gtids string) {
	r.t.Helper()
	if err := r.sql.QueryRowContext(r.t.Context(), "SELECT @@gtid_executed").Scan(&gtids); err != nil {
		r.t.Fatal(err)
	}
	r.Until(recoveryTimeout, "the position reaches "+gtids, func() bool { return strings.Contains(r.placement().Position, gtids) })
	return gtids
}

// sampleSkipped updates r.skipped, and returns a node whose count has grown, or nil.
func (r *pulsarRig) sampleSkipped() (replaying *clustertest.Node) {
	for _, n := range r.Nodes {
		count := int(n.Metric("cdcd_records_deduplicated_total"))
		if added := count - r.lastSkipped[n.PID()]; added > 0 {
			r.skipped += added
			replaying = n
		}
		r.lastSkipped[n.PID()] = count
	}
	return replaying
}

// check compares the topics with the binlog. After an offset reset, from is its position and
// resetAfter is the last session before it. The workload must be stopped.
func (r *pulsarRig) check(from string, resetAfter uint64) {
	r.t.Helper()
	r.awaitStoredPosition()
	report := checker.RunPulsar(r.t, checker.Config{Server: r.server, Tables: r.tables, From: from},
		checker.Pulsar{Broker: r.broker, Namespace: r.namespace, ResetAfter: resetAfter})
	report.Check(r.t)
	if report.Batched == 0 {
		r.t.Error("no messages were batched")
	}
}
