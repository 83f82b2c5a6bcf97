package connector

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"cdcd/binlog"
	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/position/errant"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/tier"
	"cdcd/internal/test/env/wait"
	"cdcd/schema"
)

const (
	logPurgedErrant   = "skipping purged errant transactions"
	logArchivedErrant = "that were classified in the archive"
)

// errantRig runs a connector with a list on a MySQL replica and its source. Each run is a new
// Connector, which knows only the stored state.
type errantRig struct {
	pair
	*live
	down   string // an address that refuses connections
	tables string
	rows   []string // the ids that were written
}

func (g *errantRig) list(first, second string) config.Config {
	return liveConfig(g.t, g.source, g.tables, "database.hostname", first+","+second, "cdcd.failover.stall.ms", "1000", "cdcd.failover.timeout.ms", "30000",
		"include.schema.changes", "true", "provide.transaction.metadata", "true")
}

func (g *errantRig) nextInsert() string {
	g.rows = append(g.rows, fmt.Sprint(len(g.rows)+1))
	return fmt.Sprintf("INSERT INTO d.t VALUES (%d)", len(g.rows))
}

// publish runs the connector until it has stored the last row, and checks that nothing is lost or
// repeated. It calls begun, if any, after the first stored state.
func (g *errantRig) publish(cfg config.Config, begun func()) {
	g.t.Helper()
	find := func(pattern string) (all []string) {
		for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(g.out.String(), -1) {
			all = append(all, m[1])
		}
		return all
	}
	const row = `"after":\{"id":(\d+)\}`
	g.start(g.t, cfg, sessionEnded, func() bool { return len(find(row)) >= len(g.rows) }, begun)
	if got := find(row); !slices.Equal(got, g.rows) {
		g.t.Fatalf("published %v, want %v; log %v", got, g.rows, g.logs.All())
	}
	others := append(find(`"status":"BEGIN",([^}]+)`), find(`"ddl":"(FLUSH [^"]+)"`)...)
	slices.Sort(others)
	if len(others) < len(g.rows) || len(slices.Compact(slices.Clone(others))) != len(others) {
		g.t.Fatalf("transactions and statements: %v", others)
	}
}

// moveTo writes a row, and publishes it from the only server that is reachable.
func (g *errantRig) moveTo(s *mysqltest.Server) {
	g.t.Helper()
	g.write(g.nextInsert())
	g.publish(g.list(g.down, s.Addr()), nil)
}

// runUntil runs the connector until its status meets a condition.
func (g *errantRig) runUntil(cfg config.Config, description string, holds func(Status) bool) {
	g.t.Helper()
	g.inbox = func(c *Connector) {
		if !wait.Within(g.limit, func() bool { return holds(c.Status()) }) {
			g.t.Errorf("timed out waiting until %s: %+v", description, c.Status())
		}
		c.deps.Logger.Info(description)
	}
	g.start(g.t, cfg, description, func() bool { return false }, nil)
	g.inbox = nil
}

// expectBlocked checks that the connector on the replica warns, and does not move to the source. It then
// repairs the source with empty transactions.
func (g *errantRig) expectBlocked() {
	g.t.Helper()
	missing := "missing GTIDs " + g.ownID
	g.runUntil(g.list(g.replica.Addr(), g.source.Addr()), "no candidate is left", func(s Status) bool {
		return s.Standbys != nil && s.Standbys.Candidates == 0 && strings.Contains(s.Standbys.Reasons, missing)
	})
	g.runUntil(g.list(g.replica.Addr(), g.source.Addr()), "a restarted connector has checked the source", func(s Status) bool {
		if s.Standbys != nil && s.Standbys.Candidates > 0 {
			g.t.Error("the first check found a candidate")
		}
		return s.Standbys != nil
	})
	g.run(g.t, g.list(g.down, g.source.Addr()), 1<<30, sessionEnded, nil)
	if errs := g.logged(sessionEnded); len(errs) == 0 || !strings.Contains(errs[0], missing) {
		g.t.Fatalf("got errors %q", errs)
	}
	for i := 1; g.value(g.replica, fmt.Sprintf("SELECT GTID_SUBSET('%s:%d', @@gtid_executed)", g.ownID, i)) == "1"; i++ {
		g.source.Exec(g.t, fmt.Sprintf("SET gtid_next='%s:%d'; BEGIN; COMMIT", g.ownID, i))
	}
}

func purgeAll(p pair, s *mysqltest.Server) {
	p.t.Helper()
	s.Exec(p.t, "FLUSH BINARY LOGS")
	file, db := p.value(s, "SHOW BINARY LOG STATUS"), s.DB(p.t)
	wait.Until(p.t, "the binlog files are purged", func() bool {
		_, _ = s.KillDumps(p.t.Context(), db)
		s.Exec(p.t, "PURGE BINARY LOGS TO '"+file+"'")
		files, _ := mysqltest.Query(p.t.Context(), db, "SHOW BINARY LOGS")
		return len(files) == 1
	})
}

// rebuildReplica makes the replica assign its GTIDs again.
func rebuildReplica(p pair) {
	p.replica.Exec(p.t, "STOP REPLICA", "RESET BINARY LOGS AND GTIDS", "SET GLOBAL gtid_purged='"+p.value(p.source, "SELECT @@gtid_executed")+"'", "START REPLICA")
}

func TestRun_ErrantTransactions(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	g := &errantRig{pair: newPair(t, mysqltest.MySQL97), live: newLive(), down: daemontest.Address(t), tables: `d\.t`}
	g.limit = wait.Timeout / 4
	g.write("CREATE DATABASE d", "CREATE TABLE d.t (id INT PRIMARY KEY)", "CREATE TABLE d.other (id INT PRIMARY KEY)")
	both := g.list(g.replica.Addr(), g.source.Addr())

	t.Log("before the first start, which stores only one state")
	g.own("FLUSH PRIVILEGES", "ANALYZE TABLE d.t", "INSERT INTO d.other VALUES (1)")
	g.run(t, both, 0, "", nil)
	g.moveTo(g.source)
	if pos := g.state().Position; strings.Contains(pos.GTIDs.String(), g.ownID) {
		t.Errorf("the position %s has GTIDs that the source lacks", pos)
	}
	g.moveTo(g.replica)

	t.Log("in the stream")
	g.own("FLUSH SLOW LOGS", "INSERT INTO d.other VALUES (2)", "TRUNCATE d.other", "CREATE USER errant")
	g.moveTo(g.replica)
	g.moveTo(g.source)
	g.moveTo(g.replica)
	g.moveTo(g.replica) // by file and offset

	t.Log("while the connector is on the source, in a file that is older than the unread rows")
	g.moveTo(g.source)
	g.own("FLUSH ERROR LOGS", "FLUSH BINARY LOGS")
	g.runUntil(both, "the idle connector has stored the result", func(s Status) bool {
		return errant.Load(s.State.Position.Fingerprint, both.Filter.Table).GTIDs().String() == g.ownID+":1-8"
	})
	g.moveTo(g.replica)
	if strings.Contains(g.out.String(), "FLUSH ERROR LOGS") {
		t.Error("the dump began in the older file")
	}
	if g.logs.FilterMessageSnippet(logPurgedErrant).Len() != 0 {
		t.Error("a warning names transactions that are not purged")
	}

	t.Log("in a purged file")
	g.moveTo(g.source)
	purgeAll(g.pair, g.replica)
	g.moveTo(g.replica)
	if g.logs.FilterMessageSnippet(logPurgedErrant).Len() == 0 || g.logs.FilterMessageSnippet(logArchivedErrant).Len() != 0 {
		t.Errorf("want only a warning of purged transactions: %v", g.logs.All())
	}

	t.Log("the rebuilt replica has captured rows under the same GTIDs")
	g.moveTo(g.source)
	rebuildReplica(g.pair)
	for range 8 {
		g.own(g.nextInsert())
	}
	g.own("FLUSH BINARY LOGS")
	g.moveTo(g.replica)
	g.expectBlocked()

	t.Log("a definition")
	g.own("ALTER TABLE d.other ADD INDEX own (id)")
	g.moveTo(g.replica)
	g.expectBlocked()

	t.Log("a table that is captured later")
	g.own("INSERT INTO d.other VALUES (3)")
	g.moveTo(g.replica)
	g.tables = `d\..*`
	g.expectBlocked()
	g.moveTo(g.source)
}

// The replica is lost, and the source has purged what the connector has yet to read.
func TestRun_ErrantTransactionsInArchive(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	p := newPair(t, mysqltest.MySQL97)
	g := newArchiveRig(t, p.source)
	p.replica.CatchUp(t, p.source)
	use := func(s *mysqltest.Server) {
		g.server = s
		g.configure()
		g.conn = open(t, g.cfg)
		g.configure("database.hostname", s.Addr()+","+daemontest.Address(t), "cdcd.failover.timeout.ms", "30000")
	}
	use(p.replica)
	p.own("FLUSH PRIVILEGES")
	p.write("INSERT INTO d.t VALUES (1)")
	g.expect(1)
	g.next.Start = g.end()
	p.write("INSERT INTO d.t VALUES (2)")
	p.own("ANALYZE TABLE d.t", "INSERT INTO d.u VALUES (1)")
	p.write("INSERT INTO d.t VALUES (3)")
	g.record()

	use(p.source)
	purgeAll(p, p.source)
	g.insert(4)
	g.expect(1, 2, 3, 4)
	g.expectLog(logEntersArchive, "position", p.ownID)
	g.expectLog(logArchivedErrant, "gtids", p.ownID)
	if pos := g.state().Position; strings.Contains(pos.GTIDs.String(), p.ownID) {
		t.Errorf("the position %s has GTIDs that the source lacks", pos)
	}

	t.Log("back to the replica, which has purged its own transactions too")
	g.next.Start, g.next.Origin.Timeline = g.end(), "source"
	p.write("INSERT INTO d.t VALUES (5)")
	g.record()
	use(p.replica)
	purgeAll(p, p.replica)
	p.write("INSERT INTO d.t VALUES (6)")
	g.expect(1, 2, 3, 4, 5, 6)
	g.expectLog(logPurgedErrant, "gtids", p.ownID)

	t.Log("back to a rebuilt replica, which has purged a captured row under a harmless GTID")
	use(p.source)
	p.write("INSERT INTO d.t VALUES (7)")
	g.expect(1, 2, 3, 4, 5, 6, 7)
	g.expectLog(logArchivedErrant, "gtids", p.ownID)
	g.next.Start = g.end()
	p.write("INSERT INTO d.t VALUES (8)")
	g.record()
	rebuildReplica(p)
	p.own("INSERT INTO d.t VALUES (9)")
	purgeAll(p, p.replica)
	g.server = p.replica
	g.configure()
	g.expectFailure(binlog.ErrPurged)
}

// The replica is lost during the initial snapshot, whose first view contains an errant transaction.
func TestCopy_FailsOverWithErrantTransaction(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	t.Parallel()
	p := newPair(t, mysqltest.MySQL97)
	c := newCopied(t, p.source)
	p.replica.CatchUp(t, p.source)
	p.own("ANALYZE TABLE d.t")
	c.relay.divert(p.replica.Addr())
	c.cfg = liveConfig(t, p.source, `d\.t`, "database.hostname", c.relay.listener.Addr().String()+","+p.source.Addr(),
		"snapshot.mode", "initial", "snapshot.fetch.size", "1000", "skipped.operations", "none")
	down := daemontest.Address(t)
	c.at, c.then = 5, func() {
		p.write("UPDATE d.t SET v = 2 WHERE id % 10 = 0", "DELETE FROM d.t WHERE id % 10 = 1")
		c.relay.divert(down)
	}
	c.live.until(t, c.cfg, func() bool { return c.settled(`CONCAT('{"id":',id,',"v":',v,'}')`) })
	if ids := c.twice(); len(ids) > 0 {
		t.Errorf("%d rows were repeated, such as %d", len(ids), ids[0])
	}
	if state := c.live.state(); state.Snapshot != nil || state.Position.Server != p.sourceID {
		t.Errorf("the position is %s of server %s, with the snapshot progress %+v", state.Position, state.Position.Server, state.Snapshot)
	}
}

func TestOmitErrant(t *testing.T) {
	const primary, replica = "00000000-0000-0000-0000-00000000000a", "00000000-0000-0000-0000-00000000000b"
	s := testSession(parsed(t), Deps{})
	s.info.ServerID, s.info.Position.GTIDs = primary, event.GTIDText(primary+":1-9,"+replica+":1")
	s.translator.errant = errant.Load(fmt.Sprintf("\n=[{\"gtids\":\"%s:1-3\"}]", replica), func(schema.ID) bool { return false })
	view := func(own string) event.View {
		return event.View{Low: event.Position{GTIDs: event.GTIDText(primary + ":1-4," + replica + own)}, Window: primary + ":1-5," + replica + own}
	}
	stored := &event.Progress{Views: []event.View{view(":1-3")}}
	got, err := s.translator.omitErrant(s.info, stored)
	if err != nil || fmt.Sprint(got.Views[0]) != fmt.Sprint(view(":1")) || fmt.Sprint(stored.Views[0]) != fmt.Sprint(view(":1-3")) {
		t.Errorf("got %v from %v: %v", got, stored, err)
	}
}
