package verifytest

import (
	"context"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/mysqltest"
)

// balancer forwards TCP connections to its servers in turn.
type balancer struct {
	net.Listener

	servers atomic.Pointer[[]*mysqltest.Server]
}

func (b *balancer) route(servers ...*mysqltest.Server) { b.servers.Store(&servers) }

func startBalancer(t *testing.T, first *mysqltest.Server) *balancer {
	t.Helper()
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	check(t, err)
	b := &balancer{Listener: listener}
	b.route(first)
	var wg sync.WaitGroup
	t.Cleanup(func() { _ = b.Close(); wg.Wait() })
	wg.Go(func() {
		for n := 0; ; n++ {
			client, err := b.Accept()
			if err != nil {
				return
			}
			servers := *b.servers.Load()
			server, err := new(net.Dialer).DialContext(t.Context(), "tcp", servers[n%len(servers)].Addr())
			if err != nil {
				_ = client.Close()
				continue
			}
			context.AfterFunc(t.Context(), func() { _ = client.Close() })
			wg.Go(func() { _, _ = io.Copy(server, client); _ = server.Close() })
			wg.Go(func() { _, _ = io.Copy(client, server); _ = client.Close() })
		}
	})
	return b
}

// On the replica, table ahead differs from its equal topic, and table emptied equals its stale topic.
func TestBalancer_LaggingReplica(t *testing.T) {
	t.Parallel()
	primary := mysqltest.Start(t, mysqltest.MariaDB1011)
	replica := mysqltest.Start(t, mysqltest.MariaDB1011, mysqltest.Own(), mysqltest.Flags("--server-id=2", "--log-slave-updates"))
	replica.Follow(t, primary)
	b := startBalancer(t, primary)
	f := newFixture(t, setup{server: primary})
	f.exec("CREATE TABLE ahead (id INT PRIMARY KEY, n INT)", "INSERT INTO ahead VALUES (1, 0)", "CREATE TABLE emptied (id INT PRIMARY KEY)", "INSERT INTO emptied VALUES (1)")
	replica.CatchUp(t, primary)
	replica.Exec(t, "STOP SLAVE")
	rows, err := mysqltest.Query(t.Context(), primary.DB(t), "SELECT @@server_id")
	check(t, err)
	_, port, _ := strings.Cut(b.Addr().String(), ":")
	name := f.addConnector("a", map[string]string{"database.hostname": "127.0.0.1", "database.port": port})
	f.start()
	f.exec("TRUNCATE emptied")

	runs := 4
	if daemontest.Everything() {
		runs = 100
	}
	for n := range runs {
		if n == runs/2 { // like another node of a Galera cluster
			replica.Exec(t, "SET GLOBAL server_id = "+rows[0][0].String)
		}
		b.route([][]*mysqltest.Server{{primary, replica}, {replica, replica, primary}, {primary, primary, replica}}[n%3]...)
		f.exec("UPDATE ahead SET n = n + 1")
		f.verify().want(1, "emptied extra id=1")
	}

	b.route(replica)
	f.verify("--timeout", "500ms").want(2).wantOutput("from which the connector streams")
	b.route(primary, replica)
	f.verify("--marked", "--repair", "--yes").want(0)
	f.verify(name).want(0)
}

// runSnapshot runs cdcd snapshot, and waits until it has finished.
func (f *fixture) runSnapshot(args ...string) {
	f.t.Helper()
	c := f.command()
	c.Args = append([]string{c.Args[0], "snapshot", c.Args[2], c.Args[3]}, args...)
	c.wait().wantCode(0)
}

func TestVirtualColumns_EqualTheStream(t *testing.T) {
	t.Parallel()
	for version, volatile := range map[mysqltest.Version]string{mysqltest.MySQL97: "1", mysqltest.MariaDB1011: "RAND()"} {
		t.Run(string(version), func(t *testing.T) {
			t.Parallel()
			f := newFixture(t, setup{server: mysqltest.Start(t, version)})
			f.exec("SET GLOBAL time_zone = '+09:00'")
			insert := func(id int) string {
				return fmt.Sprintf("INSERT INTO t (id, ts) VALUES (%d, '2026-05-02 03:00:00')", id)
			}
			f.exec("CREATE TABLE t (id INT, ts TIMESTAMP NOT NULL DEFAULT '2020-01-01', n INT, secret FLOAT, day CHAR(10) AS (DATE(ts)) VIRTUAL, r DOUBLE AS ("+volatile+") VIRTUAL, PRIMARY KEY (id, ts))",
				insert(1), "CREATE TABLE prefetched LIKE t")
			name := f.addConnector("a", map[string]string{"read.only": "true", "column.exclude.list": f.db + ".t.secret"})
			f.start()
			f.exec(insert(2))
			f.verify().want(0)
			const inUTC = "ts = '2026-05-01 18:00:00' AND id = 1"
			for _, flags := range [][]string{nil, {"--where", inUTC}, {"--blocking"}, {"--blocking", "--where", inUTC}} {
				f.runSnapshot(append([]string{name, f.db + ".t"}, flags...)...)
			}
			f.execUnlogged("UPDATE t SET n = 1 WHERE id = 2")
			f.verify("--repair", "--yes").want(0)
			records := f.kafka.Consume(t, f.topic(name, "t"))
			if len(records) != 9 {
				t.Errorf("got %d records, want 9", len(records))
			}
			for _, r := range records {
				if !strings.Contains(string(r.Value), `"ts":"2026-05-01T18:00:00Z"`) || !strings.Contains(string(r.Value), `"day":"2026-05-02"`) {
					t.Errorf("got %s", r.Value)
				}
			}
		})
	}
}

// Debezium's conversions publish every invalid date as 1970-01-01. The key of 2001 also stands for a day of
// the year 0, and must not select the other invalid dates.
func TestRepair_InvalidDateInKey(t *testing.T) {
	t.Parallel()
	f := newFixture(t, setup{})
	const mode = "SET sql_mode = 'ALLOW_INVALID_DATES'"
	f.exec(mode, "CREATE TABLE t (day DATETIME, id INT, n INT, PRIMARY KEY (day, id))",
		"INSERT INTO t VALUES (0, 1, 0), (0, 2, 0), (0, 3, 0), ('2024-02-31', 4, 0), (0, 5, 0), ('2001-01-01', 5, 0)")
	f.addConnector("lossy", nil)
	f.addConnector("exact", map[string]string{"cdcd.exact.values": "true"})
	f.start()
	f.execUnlogged(mode, "DELETE FROM t WHERE id = 1 OR YEAR(day) = 2001", "UPDATE t SET n = 1 WHERE id IN (2, 4)", "UPDATE t SET day = '2024-00-07' WHERE id = 3")
	f.verify("--repair", "--yes").want(0)
	for _, r := range f.kafka.Consume(t, f.topic(f.names[0], "t")) {
		if key := string(r.Key); (r.Value == nil && key != `{"day":0,"id":1}` && key != `{"day":978307200000,"id":5}`) || (strings.Contains(key, "978307200000") && strings.Contains(string(r.Value), `"after":{"day":0`)) {
			t.Errorf("the repair wrote %s for key %s", r.Value, key)
		}
	}
}
