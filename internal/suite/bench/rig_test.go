package bench

import (
	"database/sql"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"cdcd/internal/testenv/kafkatest"
	"cdcd/internal/testenv/mysqltest"
	"cdcd/internal/testenv/registrytest"
)

const (
	database   = "bench"
	partitions = 6       // of each topic
	orders     = 150_000 // rows of the table that is copied, and that changes take theirs from
)

// rig is the server, the broker and the schema registry that all share.
type rig struct {
	server   *mysqltest.Server
	db       *sql.DB
	conn     *sql.Conn // its current database is ours
	kafka    *kafkatest.Cluster
	registry *registrytest.Registry
	client   *kgo.Client
	admin    *kadm.Client
	records  []*kgo.Record // of the last run
	serverID int           // the last one that a replica was given
}

// newRig starts a server for large loads: what it needs for its own work is out of the way
// of what is measured. The broker has Java's production compiler.
func newRig(t *testing.T) *rig {
	t.Helper()
	r := &rig{serverID: 7000}
	r.server = mysqltest.Start(t, mysqltest.MySQL97, mysqltest.Flags("--innodb-buffer-pool-size=1G", "--innodb-redo-log-capacity=1G",
		"--sync-binlog=0", "--innodb-flush-log-at-trx-commit=0", "--skip-innodb-doublewrite", "--max-binlog-size=1G", "--binlog-cache-size=1M"))
	r.kafka = kafkatest.Start(t, kafkatest.Config{Heap: "1g", JVM: []string{"-server"}, Properties: map[string]string{
		"file.delete.delay.ms": "0", // what a run has written is not to be written to the disk during the next
		// Kafka's defaults: a broker that has much to do is not dead.
		"broker.heartbeat.interval.ms": "2000", "broker.session.timeout.ms": "9000",
	}})
	r.registry = registrytest.Start(t)
	r.db = r.server.DB(t)
	var err error
	if r.conn, err = r.db.Conn(t.Context()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = r.conn.Close() })
	if r.client, err = kgo.NewClient(kgo.SeedBrokers(r.kafka.Brokers()...), kgo.MetadataMinAge(10*time.Millisecond)); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(r.client.Close)
	r.admin = kadm.NewClient(r.client)
	r.fill(t)
	return r
}

// fill makes the table orders. Changes of visits, which nobody captures, are in the binlog
// and nowhere else; they come from the table visit.
func (r *rig) fill(t *testing.T) {
	t.Helper()
	if err := mysqltest.CreateOrders(t.Context(), r.conn, database); err != nil {
		t.Fatal(err)
	}
	const each = 50_000
	for rows, first := scaled(orders), 1; first <= rows; first += each {
		if err := mysqltest.InsertOrders(t.Context(), r.conn, first, min(each, rows-first+1)); err != nil {
			t.Fatal(err)
		}
	}
	const visit = ` (id BIGINT NOT NULL, customer_id INT NOT NULL, at DATETIME NOT NULL,
		url VARCHAR(255) NOT NULL, agent VARCHAR(255) NOT NULL, page VARCHAR(1000) NOT NULL)`
	r.exec(t, "ANALYZE TABLE orders", "CREATE TABLE visits"+visit+" ENGINE=BLACKHOLE", "CREATE TABLE visit"+visit,
		`INSERT INTO visit SELECT n, n, '2026-08-01', CONCAT('https://shop.example/item/', n), 'Mozilla/5.0', REPEAT(CHAR(65 + n % 26), 950)
			FROM numbers WHERE n < 199`)
}

func (r *rig) exec(t *testing.T, statements ...string) {
	t.Helper()
	for _, s := range statements {
		if _, err := r.conn.ExecContext(t.Context(), s); err != nil {
			t.Fatalf("%.100s: %v", s, err)
		}
	}
}

// place is where the binlog ends.
type place struct {
	file   string
	offset int64
	gtids  string
}

func (r *rig) place(t *testing.T) (p place) {
	t.Helper()
	var rest string
	if err := r.conn.QueryRowContext(t.Context(), "SHOW BINARY LOG STATUS").Scan(&p.file, &p.offset, &rest, &rest, &p.gtids); err != nil {
		t.Fatal(err)
	}
	return p
}

// dumps are the connections that have read the binlog.
func (r *rig) dumps(t *testing.T) []string {
	t.Helper()
	ids, err := mysqltest.Dumps(t.Context(), r.db)
	if err != nil {
		t.Fatal(err)
	}
	return ids
}
