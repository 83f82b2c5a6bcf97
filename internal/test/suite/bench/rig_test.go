package bench

import (
	"database/sql"
	"fmt"
	"testing"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/proxy"
	"cdcd/internal/test/env/registrytest"
)

const (
	database   = "bench"
	partitions = 6       // the default for each topic
	orders     = 150_000 // rows of the source table for snapshots and backlogs
)

// rig holds the database, Kafka cluster and schema registry that the contestants share.
type rig struct {
	server      *mysqltest.Server
	db          *sql.DB
	conn        *sql.Conn // uses the benchmark database
	serverProxy *proxy.Proxy
	kafka       *cluster
	registry    *registrytest.Registry
	binary      string // a copy of cdcd, built from this tree
	serverID    int    // the last database.server.id assigned
	names       int    // the number of calls of newName
}

// newRig starts the servers. MySQL does not sync its logs, so that disk writes do not affect
// the measurements.
func newRig(t *testing.T) *rig {
	t.Helper()
	built, err := daemontest.Binary()
	if err != nil {
		t.Fatal(err)
	}
	r := &rig{serverID: 7000, binary: install(t, built)}
	version := mysqltest.MySQL97
	if *mariadb {
		version = mysqltest.MariaDB1011
	}
	r.server = mysqltest.Start(t, version, mysqltest.Flags("--innodb-buffer-pool-size=1G", "--loose-innodb-redo-log-capacity=1G",
		"--sync-binlog=0", "--innodb-flush-log-at-trx-commit=0", "--max-binlog-size=1G", "--binlog-cache-size=1M",
		"--innodb-log-buffer-size=64M", "--loose-innodb-log-writer-threads=ON", "--innodb-read-io-threads=4", "--innodb-write-io-threads=4"))
	r.serverProxy = proxy.Start(t, r.server.Addr())
	r.kafka = startCluster(t, 1)
	r.registry = registrytest.Start(t)
	r.db = r.server.DB(t)
	r.db.SetMaxIdleConns(generators)
	if r.conn, err = r.db.Conn(t.Context()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = r.conn.Close() })
	r.createTables(t)
	return r
}

// createTables creates the shared tables. Rows that are copied from visit to visits reach only
// the binlog, and are not captured.
func (r *rig) createTables(t *testing.T) {
	t.Helper()
	if err := mysqltest.CreateOrders(t.Context(), r.conn, database); err != nil {
		t.Fatal(err)
	}
	r.insertOrders(t, scaled(orders))
	if *mariadb {
		r.exec(t, "SET sql_mode = ''") // the BLACKHOLE engine is not installed, so allow a substitute
	}
	const visit = ` (id BIGINT NOT NULL, customer_id INT NOT NULL, at DATETIME NOT NULL,
		url VARCHAR(255) NOT NULL, agent VARCHAR(255) NOT NULL, page VARCHAR(1000) NOT NULL)`
	r.exec(t, "ANALYZE TABLE orders", "CREATE TABLE visits"+visit+" ENGINE=BLACKHOLE", "CREATE TABLE visit"+visit,
		"CREATE TABLE steady (id BIGINT NOT NULL PRIMARY KEY, due BIGINT NOT NULL, note VARCHAR(120) NOT NULL)",
		`INSERT INTO visit SELECT n, n, '2026-08-01', CONCAT('https://shop.example/item/', n), 'Mozilla/5.0', REPEAT(CHAR(65 + n % 26), 950)
			FROM numbers WHERE n < 199`)
}

// newName returns a unique connector or topic name. All names have the same length, because they
// are part of each record.
func (r *rig) newName() string {
	r.names++
	return fmt.Sprintf("benchmark-%04d", r.names)
}

func (r *rig) exec(t *testing.T, statements ...string) {
	t.Helper()
	for _, s := range statements {
		if _, err := r.conn.ExecContext(t.Context(), s); err != nil {
			t.Fatalf("%.100s: %v", s, err)
		}
	}
}

// position is a binlog position.
type position struct {
	file   string
	offset int64
	gtids  string
}

func (r *rig) position(t *testing.T) (p position) {
	t.Helper()
	var rest string
	if err := r.conn.QueryRowContext(t.Context(), "SHOW BINARY LOG STATUS").Scan(&p.file, &p.offset, &rest, &rest, &p.gtids); err != nil {
		t.Fatal(err)
	}
	return p
}

// dumps returns the IDs of the binlog dump connections.
func (r *rig) dumps(t *testing.T) []string {
	t.Helper()
	ids, err := mysqltest.Dumps(t.Context(), r.db)
	if err != nil {
		t.Fatal(err)
	}
	return ids
}
