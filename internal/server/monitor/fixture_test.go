package monitor

import (
	"fmt"
	"maps"
	"strconv"
	"strings"
	"testing"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/test/env/machine"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/wait"
	"cdcd/source"
)

func TestMain(m *testing.M) { mysqltest.Main(m) }

// fixture is a monitor whose checks the test runs.
type fixture struct {
	t       *testing.T
	server  *mysqltest.Server
	cfg     Config
	pos     event.Position
	monitor *Monitor
	logs    *observer.ObservedLogs

	refreshes  int
	archiveErr error
	failover   Failover
}

// newFixture monitors a server with the account that docs/guides/database.md describes.
func newFixture(t *testing.T, server *mysqltest.Server, props map[string]string) *fixture {
	t.Helper()
	if rows, _ := mysqltest.Query(t.Context(), server.DB(t), "SELECT 1 FROM mysql.user WHERE user = 'cdcd'"); len(rows) == 0 {
		server.Exec(t, "SET sql_log_bin = 0", "CREATE USER cdcd IDENTIFIED BY 'secret'", "GRANT SELECT, REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO cdcd")
		if server.Flavor == mysqltest.MariaDB {
			server.Exec(t, "SET sql_log_bin = 0", "GRANT SLAVE MONITOR ON *.* TO cdcd")
		}
	}
	all := map[string]string{
		"connector.class":   "io.debezium.connector.mysql.MySqlConnector",
		"database.hostname": server.Host, "database.port": strconv.Itoa(server.Port), "database.user": "cdcd", "database.password": "secret",
		"database.server.id": "7001", "topic.prefix": "demo",
	}
	if server.Flavor == mysqltest.MariaDB {
		all["connector.class"] = "io.debezium.connector.mariadb.MariaDbConnector"
	}
	maps.Copy(all, props)
	cfg, _, err := config.Parse("shop", all)
	if err != nil {
		t.Fatal(err)
	}
	core, logs := observer.New(zap.InfoLevel)
	f := &fixture{t: t, server: server, logs: logs}
	f.cfg = Config{Source: cfg.Source(), Streams: cfg.Snapshot.Streams(), Filter: cfg.Filter}
	f.monitor = New(f, &Limiter{}, zap.New(core))
	return f
}

func (f *fixture) Config(refresh bool) (*Config, error) {
	if refresh {
		f.refreshes++
	}
	return &f.cfg, nil
}

func (f *fixture) Position() event.Position { return f.pos }

func (f *fixture) ArchiveError() error { return f.archiveErr }

func (f *fixture) Failover() Failover { return f.failover }

func (f *fixture) Frontier() (event.Position, bool) { return f.pos, true }

func (f *fixture) check() *Status {
	f.monitor.updateStatus(f.t.Context())
	return f.monitor.Status()
}

// expect checks until the problems start with the given texts. "!" marks a blocking problem.
func (f *fixture) expect(want ...string) (s *Status) {
	f.t.Helper()
	if !wait.Within(wait.Timeout, func() bool {
		s = f.check()
		matches := len(s.Problems) == len(want)
		for i := 0; matches && i < len(want); i++ {
			text, blocking := strings.CutPrefix(want[i], "!")
			matches = s.Problems[i].Blocking == blocking && strings.HasPrefix(s.Problems[i].String(), text)
		}
		return matches
	}) {
		f.t.Fatalf("got problems %v, want %q", s.Problems, want)
	}
	return s
}

// end returns the end of the server's binlog.
func (f *fixture) end() event.Position {
	f.t.Helper()
	server, err := source.Dial(f.t.Context(), f.cfg.Source)
	if err != nil {
		f.t.Fatal(err)
	}
	defer server.Close()
	info, err := server.Inspect(f.t.Context())
	if err != nil {
		f.t.Fatal(err)
	}
	return info.Position
}

func isOld(s *mysqltest.Server) bool { return strings.HasPrefix(s.Version, "5.") }

// exec runs statements, in the older terms on MySQL 5.
func exec(t *testing.T, s *mysqltest.Server, statements ...string) {
	t.Helper()
	for _, statement := range statements {
		if isOld(s) || s.Flavor == mysqltest.MariaDB {
			statement = strings.NewReplacer(" REPLICATION SOURCE ", " MASTER ", " REPLICA ", " SLAVE ", "SOURCE_", "MASTER_").Replace(statement + " ")
		}
		s.Exec(t, statement)
	}
}

// startReplica returns a source and its replica.
func startReplica(t *testing.T, v mysqltest.Version) (primary, replica *mysqltest.Server) {
	t.Helper()
	primary = mysqltest.Start(t, v, mysqltest.Own())
	replica = mysqltest.Start(t, v, mysqltest.Flags("--server-id=2", "--log-slave-updates"))
	if !isOld(replica) {
		replica.Follow(t, primary)
		return primary, replica
	}
	exec(t, replica, fmt.Sprintf("CHANGE MASTER TO MASTER_HOST='%s', MASTER_PORT=%d, MASTER_USER='root', MASTER_AUTO_POSITION=1", primary.Host, primary.Port), "START REPLICA")
	return primary, replica
}

// closedPort returns a loopback port on which nothing listens.
func closedPort(t *testing.T) int {
	t.Helper()
	port, err := machine.ReservePort()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = port.Release() })
	return port.Number
}
