package connector

import (
	"fmt"
	"strings"
	"testing"

	"cdcd/connector/config"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/wait"
)

const sessionEnded = "session ended; restarting from the last stored state"

// galeraCluster has two nodes, a captured table, and a MyISAM table, which is not replicated.
type galeraCluster struct {
	t    *testing.T
	a, b *mysqltest.Server
}

func startGaleraCluster(t *testing.T, flags ...string) galeraCluster {
	t.Helper()
	daemontest.SkipUnlessEverything(t)
	g := galeraCluster{t: t}
	g.a, g.b = mysqltest.StartGalera(t, flags...)
	g.a.Exec(t, "CREATE DATABASE d", "CREATE TABLE d.t (id INT PRIMARY KEY)", "CREATE TABLE d.local (id INT) ENGINE=MyISAM")
	return g
}

// insert commits one transaction for each id, and waits until both nodes have them.
func (g galeraCluster) insert(ids ...int) {
	g.t.Helper()
	for _, id := range ids {
		g.a.Exec(g.t, fmt.Sprintf("INSERT INTO d.t VALUES (%d)", id))
	}
	g.b.Exec(g.t, "SET wsrep_sync_wait=1", "SELECT 1 FROM d.t")
}

func (g galeraCluster) list(servers ...string) config.Config {
	return liveConfig(g.t, g.a, `d\.t`, "database.hostname", strings.Join(servers, ","), "cdcd.failover.timeout.ms", "30000")
}

func (g galeraCluster) warnings() string {
	results, _ := examineServers(g.t.Context(), g.list(g.a.Addr(), g.b.Addr()))
	return fmt.Sprint(results[1].Found)
}

func TestRun_GaleraWithLocalGTIDs(t *testing.T) {
	t.Parallel()
	g := startGaleraCluster(t)
	if got := g.warnings(); !strings.Contains(got, "unsuitable for a failover: GTIDs differ between Galera nodes") {
		t.Errorf("check --connect: %s", got)
	}
	g.a.Exec(t, "INSERT INTO d.local VALUES (1)", "INSERT INTO d.local VALUES (2)")
	id := 0
	f := func(name string, test func(t *testing.T, l *live, rows []string)) {
		t.Run(name, func(t *testing.T) {
			l := newLive()
			l.run(t, liveConfig(t, g.a, `d\.t`), 1, "", func() { g.insert(id + 1) })
			g.insert(id+2, id+3, id+4) // b passes the connector's GTID
			var rows []string
			for range 4 {
				id++
				rows = append(rows, fmt.Sprintf(`{"id":%d}`, id))
			}
			test(t, l, rows)
		})
	}
	refused := func(t *testing.T, l *live, cfg config.Config, rows []string) {
		t.Helper()
		l.run(t, cfg, 2, sessionEnded, nil)
		l.wrote(t, rows[0])
		if errs := l.logged(sessionEnded); len(errs) == 0 || !strings.Contains(errs[0], "the position is from another Galera node") {
			t.Fatalf("got errors %q", errs)
		}
		l.run(t, g.list(g.b.Addr(), g.a.Addr()), len(rows), "", nil)
		l.wrote(t, rows...)
	}
	f("one host name", func(t *testing.T, l *live, rows []string) {
		t.Helper()
		refused(t, l, liveConfig(t, g.b, `d\.t`), rows)
	})
	f("without a fingerprint", func(t *testing.T, l *live, rows []string) {
		t.Helper()
		l.dropFingerprint(t)
		refused(t, l, liveConfig(t, g.b, `d\.t`), rows)
	})
	f("server list", func(t *testing.T, l *live, rows []string) {
		t.Helper()
		down := startRelay(t, g.a.Addr(), func(string) {})
		down.close()
		refused(t, l, g.list(down.listener.Addr().String(), g.b.Addr()), rows)
	})
	f("load balancer", func(t *testing.T, l *live, rows []string) {
		t.Helper()
		balancer := startRelay(t, g.a.Addr(), func(string) {})
		cfg := liveConfig(t, g.a, `d\.t`)
		_, port, _ := strings.Cut(balancer.listener.Addr().String(), ":")
		if _, err := fmt.Sscan(port, &cfg.Port); err != nil {
			t.Fatal(err)
		}
		moved, stopped := false, false
		l.onLog = func(message string) {
			if message == sessionEnded && len(l.logged(sessionEnded)) == 2 { // the move, and then the refusal
				stopped = strings.Contains(l.logged(sessionEnded)[1], "the position is from another Galera node")
				balancer.divert(g.a.Addr())
			}
		}
		l.start(t, cfg, "", func() bool {
			n := strings.Count(l.out.String(), "\n")
			if n == len(rows) && !moved {
				moved = true
				balancer.divert(g.b.Addr())
				g.insert(101, 102, 103)
			}
			return strings.Contains(l.out.String(), `{"id":103}`)
		}, nil)
		l.wrote(t, append(rows, `{"id":101}`, `{"id":102}`, `{"id":103}`)...)
		if !stopped {
			t.Errorf("got errors %q", l.logged(sessionEnded))
		}
	})
}

func TestRun_GaleraWithClusterGTIDs(t *testing.T) {
	t.Parallel()
	g := startGaleraCluster(t, "--wsrep-gtid-mode=ON", "--wsrep-gtid-domain-id=5", "--gtid-domain-id=1")
	g.b.Exec(t, "SET GLOBAL gtid_domain_id=2")
	if got := g.warnings(); strings.Contains(got, "Galera") {
		t.Errorf("check --connect: %s", got)
	}
	g.b.Exec(t, "SET wsrep_on=OFF", "FLUSH BINARY LOGS")
	l := newLive()
	l.run(t, liveConfig(t, g.a, `d\.t`), 1, "", func() { g.insert(1) })
	g.insert(2, 3)
	l.run(t, liveConfig(t, g.b, `d\.t`), 3, "", nil)
	g.insert(4)
	l.run(t, g.list(g.a.Addr(), g.b.Addr()), 4, "", nil)

	g.a.Exec(t, "INSERT INTO d.local VALUES (1)")
	g.insert(5)
	l.run(t, liveConfig(t, g.a, `d\.t`), 5, "", nil)
	g.insert(6)
	l.run(t, liveConfig(t, g.b, `d\.t`, "gtid.source.includes", "5-.*"), 6, "", nil)
	l.wrote(t, `{"id":1}`, `{"id":2}`, `{"id":3}`, `{"id":4}`, `{"id":5}`, `{"id":6}`)
}

// A cluster that was reconfigured keeps its old domain, in which node b has counted further.
func TestRun_GaleraWithOldDomain(t *testing.T) {
	t.Parallel()
	g := startGaleraCluster(t, "--wsrep-gtid-mode=ON", "--wsrep-gtid-domain-id=5", "--gtid-domain-id=1")
	g.insert(1)
	g.a.Exec(t, "SET GLOBAL gtid_domain_id=0, SESSION gtid_domain_id=0", "INSERT INTO d.local VALUES (1)")
	g.b.Exec(t, "SET GLOBAL gtid_domain_id=0, SESSION gtid_domain_id=0", "INSERT INTO d.local VALUES (1)", "INSERT INTO d.local VALUES (2)")
	const refusal = "GTID 0-1-2 is outside wsrep_gtid_domain_id"
	if got := g.warnings(); !strings.Contains(got, refusal) {
		t.Errorf("check --connect: %s", got)
	}
	l := newLive()
	l.run(t, liveConfig(t, g.a, `d\..*`), 1, "", func() { g.insert(2) })
	g.insert(3)
	l.run(t, liveConfig(t, g.b, `d\..*`), 2, sessionEnded, nil)
	if errs := l.logged(sessionEnded); len(errs) == 0 || !strings.Contains(errs[0], refusal) {
		t.Fatalf("got errors %q and records %s", errs, l.out.String())
	}
	l.run(t, g.list(g.b.Addr(), g.a.Addr()), 2, "", nil)
	l.wrote(t, `{"id":2}`, `{"id":3}`)

	for _, node := range []*mysqltest.Server{g.a, g.b} { // the procedure of docs/guides/replica.md
		r := &restorable{t: t, server: node}
		node.Exec(t, "FLUSH LOCAL BINARY LOGS")
		purge, db := "PURGE BINARY LOGS TO '"+r.value("SHOW MASTER STATUS")+"'", node.DB(t)
		wait.Until(r.t, "the files are purged", func() bool {
			_, _ = node.KillDumps(t.Context(), db)
			_, err := db.ExecContext(t.Context(), purge+"; FLUSH LOCAL BINARY LOGS DELETE_DOMAIN_ID=(0)")
			return err == nil
		})
	}
	l = newLive()
	l.run(t, liveConfig(t, g.a, `d\..*`), 1, "", func() { g.insert(4) })
	g.insert(5)
	l.run(t, liveConfig(t, g.b, `d\..*`), 2, sessionEnded, nil)
	l.wrote(t, `{"id":4}`, `{"id":5}`)
}
