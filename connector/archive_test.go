package connector

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/tier"
	"cdcd/schema"
)

func TestArchive(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	cases := []struct {
		name, lanes string // the first letter of each lane
		test        func(*archiveRig)
	}{
		{"same records", "gom", (*archiveRig).testSameRecords},
		{"purges continue", "gom", (*archiveRig).testPurgesContinue},
		{"prepared branches", "gom", (*archiveRig).testPreparedBranches},
		{"damage", "go", (*archiveRig).testDamage},
		{"unavailable", "g", (*archiveRig).testUnavailable},
		{"store fails between transactions", "gom", (*archiveRig).testStoreFailsBetweenTransactions},
		{"store fails in a transaction", "o", (*archiveRig).testStoreFailsInTransaction},
		{"rotated key", "g", (*archiveRig).testRotatedKey},
		{"split transaction", "gom", (*archiveRig).testSplitTransaction},
		{"cascade", "gm", (*archiveRig).testCascade},
		{"gap", "go", (*archiveRig).testGap},
		{"added table", "gom", (*archiveRig).testAddedTable},
		{"restored list", "gom", (*archiveRig).testRestoredList},
		{"omitted table", "gm", (*archiveRig).testOmittedTable},
		{"created table", "g", (*archiveRig).testCreatedTable},
		{"created table in an older chain", "g", (*archiveRig).testCreatedTableInOlderChain},
		{"moved topics", "g", (*archiveRig).testMovedTopics},
		{"missing rows", "g", (*archiveRig).testMissingRows},
		{"resumed snapshot", "go", (*archiveRig).testResumedSnapshot},
		{"server list", "gm", (*archiveRig).testServerList},
		{"reload", "gm", (*archiveRig).testReload},
		{"signals after a reload", "gm", (*archiveRig).testSignalsAfterReload},
		{"definition", "gom", (*archiveRig).testDefinition},
		{"archive ahead", "gm", (*archiveRig).testArchiveAhead},
		{"reused GTIDs", "gm", (*archiveRig).testReusedGTIDs},
		{"diverged domain", "m", (*archiveRig).testDivergedDomain},
		{"excluded source", "g", (*archiveRig).testExcludedSource},
		{"reset without GTIDs", "o", (*archiveRig).testResetWithoutGTIDs},
	}
	for _, lane := range []string{"gtid", "offset", "mariadb"} {
		t.Run(lane, func(t *testing.T) {
			t.Parallel()
			version, options := mysqltest.MySQL97, []mysqltest.Option{mysqltest.Own()}
			switch lane {
			case "offset":
				options = append(options, mysqltest.Flags("--gtid-mode=OFF"))
			case "mariadb": // a purge waits until the redo log is flushed
				version, options = mysqltest.MariaDB1011, append(options, mysqltest.Flags("--innodb-flush-log-at-trx-commit=3"))
			}
			server := mysqltest.Start(t, version, options...)
			for _, c := range cases {
				if strings.Contains(c.lanes, lane[:1]) {
					t.Run(c.name, func(t *testing.T) { c.test(newArchiveRig(t, server)) })
				}
			}
		})
	}
}

// insertLarge inserts 500 rows in a transaction that spans segments.
func (g *archiveRig) insertLarge() {
	statements := []string{"ALTER TABLE d.t ADD v BLOB", "BEGIN"}
	for id := range 500 {
		statements = append(statements, fmt.Sprintf("INSERT INTO d.t VALUES (%d, RANDOM_BYTES(64))", 1000+id))
	}
	g.query(strings.Join(append(statements, "COMMIT"), ";"))
}

// The archive lacks the rows of an uncaptured parent.
func (g *archiveRig) testCascade() {
	g.query("CREATE TABLE d.parent (id INT PRIMARY KEY); INSERT INTO d.parent VALUES (1), (2), (3); " +
		"ALTER TABLE d.t ADD FOREIGN KEY (id) REFERENCES d.parent (id) ON DELETE CASCADE")
	g.insert(1)
	g.expect(1)
	g.query("DELETE FROM d.parent WHERE id = 3; FLUSH BINARY LOGS")
	g.record()
	g.purge()
	g.insert(2)
	g.until(g.t, g.cfg, func() bool { return strings.Contains(g.out.String(), `"after":{"id":2`) })
	if marked := strings.Contains(fmt.Sprint(g.logs.All()), "whose rows the binlog archive lacks"); marked != (g.server.Flavor == mysqltest.MariaDB) {
		g.t.Errorf("marked is %v: %v", marked, g.logs.All())
	}
}

func (g *archiveRig) testSameRecords() {
	g.configure("include.query", "true", "cdcd.event.headers", "true")
	g.insert(1)
	g.expect(1) // the position is inside a segment
	stored := g.state()
	if g.server.Flavor != mysqltest.MariaDB {
		g.query("SET binlog_rows_query_log_events=ON, binlog_transaction_compression=ON")
		g.insert(2)
		g.query("SET binlog_transaction_compression=OFF")
	}
	commit := g.prepare(3)
	g.query("INSERT INTO d.u VALUES (1); UPDATE d.t, d.u SET t.id = 4, u.id = 4 WHERE t.id = 1; FLUSH BINARY LOGS")
	g.record()
	commit()
	g.insertLarge()
	g.query("FLUSH BINARY LOGS")
	g.insert(5)
	g.record()
	varying := regexp.MustCompile(`("op":"."),"ts_ms":\d+,"ts_us":\d+,"ts_ns":\d+|runId":"[^"]*"`)
	read := func() []string {
		g.store.Mirror(stored)
		g.kept.Store(0)
		g.until(g.t, g.cfg, func() bool { return strings.Contains(g.out.String(), `"after":{"id":5,`) })
		return strings.Split(varying.ReplaceAllString(g.out.String(), "$1"), "\n")
	}
	want := read()
	if g.logs.FilterMessage(logEntersArchive).Len() > 0 {
		g.t.Error("the server was not preferred")
	}
	g.purge()
	for i, got := range read() {
		if got != want[i] {
			g.t.Fatalf("record %d:\n%s\nwant\n%s", i, got, want[i])
		}
	}
	g.expectLog(logLeavesArchive, "position", "")
	if n := g.logs.FilterMessage(logEntersArchive).Len(); n != 1 {
		g.t.Errorf("one drain of two chains was logged %d times", n)
	}
}

func (g *archiveRig) testPurgesContinue() {
	cfg, tracker := g.dumpConfig(g.state().Position), schema.New()
	_, err := tracker.Apply(schema.DDL{Database: "d", Statement: "CREATE TABLE t (id INT PRIMARY KEY)"})
	g.check(err)
	fromArchive := false
	cfg.Tables, cfg.Heartbeat, cfg.Fallback.Wait = tracker, time.Minute, time.Minute
	cfg.Fallback.Switched = func(chain *archive.Origin, _ event.Position) { fromArchive = chain != nil }
	g.insert(1)
	g.moveToArchive()
	tailer, err := binlog.Open(g.t.Context(), cfg)
	g.check(err)
	defer tailer.Close()
	next := func(limit time.Duration) (id uint64, err error) {
		ctx, cancel := context.WithTimeout(g.t.Context(), limit)
		defer cancel()
		for {
			item, err := tailer.Next(ctx)
			if rows, ok := item.(*event.Rows); ok {
				var before, after [1]event.Value
				_, err = rows.Next(before[:], after[:])
				id = after[0].Num
			}
			if _, end := item.(event.Commit); (end && id > 0) || err != nil {
				return id, err
			}
		}
	}
	expect := func(want uint64, archived bool) {
		if id, err := next(g.limit); id != want || fromArchive != archived {
			g.t.Fatalf("got row %d (%v), want %d; from the archive: %v", id, err, want, fromArchive)
		}
	}
	expect(1, true)
	g.insert(2)
	segments := g.moveToArchive()
	hidden := g.t.TempDir()
	for _, path := range segments {
		g.check(os.Rename(path, filepath.Join(hidden, filepath.Base(path))))
	}
	if _, err := next(150 * time.Millisecond); !errors.Is(err, context.DeadlineExceeded) {
		g.t.Fatalf("did not wait for the upload: %v", err)
	}
	for _, path := range segments {
		g.check(os.Rename(filepath.Join(hidden, filepath.Base(path)), path))
	}
	expect(2, true)
	g.insert(3)
	expect(3, false)
	g.killDumps()
	g.insert(4)
	g.query("FLUSH BINARY LOGS")
	g.insert(5)
	g.record()
	g.purge()
	expect(4, true)
	expect(5, false)
}

func (g *archiveRig) testPreparedBranches() {
	first := g.prepare(10)
	g.insert(1)
	g.moveToArchive()
	second := g.prepare(20)
	g.moveToArchive()
	third := g.prepare(30)
	g.insert(2)
	g.expect(1, 2)
	second()
	g.expect(1, 2, 20) // the position is on the server
	first()
	g.moveToArchive()
	third()
	g.expect(1, 2, 20, 10, 30)
}

func (g *archiveRig) testDamage() {
	g.configure("snapshot.mode", "when_needed")
	start := g.next
	g.insertLarge()
	g.query("FLUSH BINARY LOGS")
	spare := g.record()
	g.next.Start, g.next.Previous = start.Start, ""
	segments := g.record()
	g.insert(1)
	g.moveToArchive()
	path := segments[len(segments)/2]
	hidden := filepath.Join(g.t.TempDir(), "spare")
	g.check(os.CopyFS(hidden, os.DirFS(filepath.Dir(path))))
	for _, path := range spare {
		g.check(os.Remove(path))
	}
	data, err := os.ReadFile(path)
	g.check(err)
	data[len(data)-50] ^= 1
	for _, content := range [][]byte{nil, data[:len(data)-60], data} {
		g.check(os.RemoveAll(path))
		if content != nil {
			g.check(os.WriteFile(path, content, 0o600))
		}
		g.expectFailure(binlog.ErrArchive, filepath.Base(path), "gap from ")
	}
	for _, path := range spare {
		g.check(os.Rename(filepath.Join(hidden, filepath.Base(path)), path))
	}
	g.run(g.t, g.cfg, 501, "", nil)
	if n := strings.Count(g.out.String(), `"op":"c"`); n != 501 {
		g.t.Errorf("%d rows from the other chain, want 501", n)
	}
}

func (g *archiveRig) testUnavailable() {
	g.configure("snapshot.mode", "when_needed")
	good := *g.cfg.Archive
	badKey, badStore, otherKey := good, good, good
	file := filepath.Join(g.t.TempDir(), "loop")
	g.check(os.Symlink(file, file))
	badKey.Keys, badStore.Store.URL, otherKey.Keys = []string{"short"}, "file://"+file, []string{"A" + good.Keys[0][1:]}
	for i, bad := range []*archive.Config{&badKey, &badStore} {
		g.cfg.Archive = bad
		g.insert(i)
		g.expect([]int{0, 1}[:i+1]...)
	}
	g.cfg.Archive = &good
	g.insert(2)
	g.moveToArchive()
	for _, bad := range []*archive.Config{&badKey, &badStore} {
		g.cfg.Archive = bad
		g.run(g.t, g.cfg, 3, logSessionEnded, nil)
		g.expectLog(logSessionEnded, "error", archive.ErrUnavailable.Error())
	}
	g.cfg.Archive = &otherKey
	g.expectFailure(archive.ErrUnknownKey)
	// Without the last segments, the connector waits in the archive.
	g.cfg.Archive = &good
	g.insert(3)
	for _, path := range g.moveToArchive() {
		g.check(os.Remove(path))
	}
	running := make(chan *Connector, 1)
	g.inbox = func(c *Connector) { running <- c }
	g.run(g.t, g.cfg, 3, logSessionEnded, func() {
		c := <-running
		if !c.Status().FromArchive {
			g.t.Error("the status does not show the archive")
		}
		if connected, _ := c.deps.Metrics.streamHealth(); !connected {
			g.t.Error("Connected is 0 in the archive")
		}
	})
	g.published(0, 1, 2)
}

func (g *archiveRig) testGap() {
	g.insert(1)
	g.record()
	g.insert(2)
	g.next.Start, g.next.Previous = g.end(), ""
	g.insert(3)
	g.moveToArchive()
	g.expectFailure(binlog.ErrPurged, "gap from ")
	g.published(1)
	g.configure("snapshot.mode", "when_needed")
	g.run(g.t, g.cfg, 4, "", nil)
	g.published(1, 1, 2, 3)
}

func (g *archiveRig) testAddedTable() {
	options := []string{"schema.history.internal.store.only.captured.tables.ddl", "true"}
	want := []int{1, 12, 2}
	if g.end().GTIDs != nil { // a backfill would otherwise need a signal table
		options, want = append(options, "cdcd.snapshot.new.tables", "true"), append(want, 11, 12)
	}
	g.configure(options...)
	g.insert(1)
	g.expect(1)
	g.query("INSERT INTO e.t VALUES (10), (11); DELETE FROM e.t WHERE id = 10")
	added := g.end()
	g.query("INSERT INTO e.t VALUES (12)")
	g.insert(2)
	g.record()
	g.configure(append(options, "table.include.list", `.\.t`)...)
	g.next.Start, g.next.Previous = added, ""
	g.moveToArchive()
	g.query("INSERT INTO d.u VALUES (1)") // closes the backfill's window before the next heartbeat
	g.expect(want...)
	g.expectLog("has no rows of tables", "tables", "[e.t]")
	g.expectLog("published only from this position", "position", added.String())
}

// The view of a resumed snapshot is found by a scan from the first view, which is in the archive.
func (g *archiveRig) testResumedSnapshot() {
	g.insert(1)
	g.store = NewMemory(event.State{})
	g.configure("snapshot.mode", "initial")
	g.run(g.t, g.cfg, 1, "starting with the current table definitions", nil)
	if g.state().Snapshot.IsComplete() {
		g.t.Fatal("the snapshot was not interrupted")
	}
	g.query("ALTER TABLE d.t ADD v INT DEFAULT 7")
	g.insert(2)
	g.moveToArchive()
	g.run(g.t, g.cfg, 3, "streaming", nil)
	g.insert(3)
	g.moveToArchive()
	g.run(g.t, g.cfg, 4, logSessionEnded, nil)
	// Without Kafka transactions, the stream repeats the insert that the second view contained.
	g.wrote(g.t, `{"id":1,"v":7}`, `{"id":2,"v":7}`, `{"id":2,"v":7}`, `{"id":3,"v":7}`)
}

// serverList names the server twice.
func (g *archiveRig) serverList() string {
	return fmt.Sprintf("%s,localhost:%d", g.server.Addr(), g.server.Port)
}

func (g *archiveRig) testServerList() {
	g.insert(1)
	g.moveToArchive()
	g.insert(2)
	list := []string{"database.hostname", g.serverList(), "snapshot.mode", "when_needed"}
	g.configure(list...)
	g.cfg.Archive.Keys = []string{"short"}
	g.run(g.t, g.cfg, 1, logSessionEnded, nil)
	g.expectLog(logSessionEnded, "error", "is a candidate; waiting")
	g.configure(list...)
	g.expect(1, 2)
}

func (g *archiveRig) testReload() {
	commit := g.prepare(10)
	g.insert(1)
	g.record()
	old := g.end()
	g.reload(old)
	g.expect(1)
	if p := g.state().Position; p.File != "" || !strings.Contains(g.out.String(), old.File) {
		g.t.Fatalf("position %s after %s", p, g.out.String())
	}
	g.insert(2)
	g.moveToArchive()
	g.insert(3)
	g.expect(1, 2, 3)
	commit()
	g.expect(1, 2, 3, 10)
}

// The archived offsets are greater than the server's, and must not end a snapshot's window.
func (g *archiveRig) testSignalsAfterReload() {
	var table, want []int
	for i, kind := range []string{"blocking", "incremental"} {
		g.configure("signal.data.collection", "d.s", "read.only", "true", "heartbeat.interval.ms", "50")
		g.query("CREATE TABLE IF NOT EXISTS d.s (id TEXT, type TEXT, data TEXT); FLUSH BINARY LOGS")
		g.query(`INSERT INTO d.s VALUES ('` + kind + `', 'execute-snapshot', '{"type":"` + kind + `","data-collections":["d.t"]}')`)
		g.insert(2*i, 2*i+1)
		g.record()
		g.reload(g.end())
		table = append(table, 2*i, 2*i+1)
		want = slices.Concat(want, table[2*i:], table)
		rows := func() (ids []int) {
			for _, m := range regexp.MustCompile(`"after":\{"id":(\d)\}`).FindAllStringSubmatch(g.out.String(), -1) {
				ids = append(ids, int(m[1][0]-'0'))
			}
			return ids
		}
		g.until(g.t, g.cfg, func() bool { return len(rows()) >= len(want) })
		if out := g.out.String(); !slices.Equal(rows(), want) || strings.LastIndex(out, `"op":"c"`) > strings.LastIndex(out, `"op":"r"`) {
			g.t.Fatalf("%s: got %v, want %v with the snapshot last", kind, rows(), want)
		}
	}
}

// A definition from the server applies to archived rows only if no DDL follows them.
func (g *archiveRig) testDefinition() {
	hide := func() {
		g.moveToArchive()
		if g.end().GTIDs != nil {
			g.reload(g.end())
		}
	}
	g.exec("SET sql_log_bin=0", "ALTER TABLE d.t ADD e ENUM('a')")
	g.insert(1)
	hide()
	g.run(g.t, g.cfg, 1, "", nil)
	g.query("ALTER TABLE d.t COMMENT 'earlier DDL is harmless'")
	g.exec("SET sql_log_bin=0", "ALTER TABLE d.t MODIFY e ENUM('a', 'b')")
	g.query("INSERT INTO d.t VALUES (2, 'b')")
	hide()
	g.run(g.t, g.cfg, 2, "", nil)
	g.wrote(g.t, `{"id":1,"e":null}`, `{"id":2,"e":"b"}`)
	g.exec("SET sql_log_bin=0", "ALTER TABLE d.t MODIFY e ENUM('a', 'b', 'c')")
	g.query("FLUSH BINARY LOGS; INSERT INTO d.t VALUES (3, 'c'); ALTER TABLE d.t MODIFY e ENUM('c', 'b', 'a')")
	hide()
	g.expectFailure(schema.ErrMismatch, "may have changed the table")
}

const replacedUUID = "aaaaaaaa-0000-0000-0000-000000000001"

// replicate runs a statement as transaction n of another server.
func (g *archiveRig) replicate(n int, statement string) {
	if g.server.Flavor == mysqltest.MariaDB {
		g.exec("SET server_id=77", statement)
		return
	}
	g.exec(fmt.Sprintf("SET gtid_next='%s:%d'", replacedUUID, n), statement, "SET gtid_next=AUTOMATIC")
}

func (g *archiveRig) testArchiveAhead() {
	g.configure("snapshot.mode", "when_needed")
	g.replicate(1, "INSERT INTO d.t VALUES (1)")
	common := g.end()
	g.replicate(2, "INSERT INTO d.t VALUES (2)")
	g.replicate(3, "INSERT INTO d.t VALUES (3)")
	lost, err := binlog.Subtract(g.cfg.Flavor, g.end().GTIDs.String(), common.GTIDs.String(), nil)
	g.check(err)
	g.record()
	g.reload(common)
	g.insert(4, 5, 6)
	g.moveToArchive()
	stored := g.state()
	if g.server.Flavor != mysqltest.MariaDB { // a replica may only lag
		g.query(fmt.Sprintf("CHANGE REPLICATION SOURCE TO SOURCE_HOST='%s', SOURCE_PORT=%d; START REPLICA SQL_THREAD", g.server.Host, g.server.Port))
		g.run(g.t, g.cfg, 2, logSessionEnded, nil)
		g.query("STOP REPLICA; RESET REPLICA ALL")
		g.expectLog(logSessionEnded, "error", lost)
		g.store.Mirror(stored)
		g.kept.Store(0)
	}
	g.expectFailure(binlog.ErrArchiveAhead, lost)
	g.published(1)
	g.insert(7)
	g.expect(1, 4, 5, 6, 7)
}

func (g *archiveRig) testExcludedSource() {
	g.configure("gtid.source.excludes", replacedUUID)
	g.replicate(11, "INSERT INTO d.t VALUES (11)")
	g.replicate(12, "ALTER TABLE d.t RENAME COLUMN id TO n")
	g.replicate(13, "INSERT INTO d.t VALUES (13)")
	g.query("INSERT INTO d.t VALUES (1)")
	g.record()
	// The new server lacks one excluded transaction, and has purged one that was never archived.
	set, err := binlog.Subtract(event.MySQL, g.end().GTIDs.String()+","+replacedUUID+":14", replacedUUID+":13", nil)
	g.check(err)
	g.reload(event.Position{GTIDs: event.GTIDText(set)})
	g.run(g.t, g.cfg, 1, logSessionEnded, nil)
	g.query("INSERT INTO d.t VALUES (2)")
	g.moveToArchive()
	g.query("INSERT INTO d.t VALUES (3)")
	g.configure("gtid.source.excludes", replacedUUID, "database.hostname", g.serverList())
	g.run(g.t, g.cfg, 3, logSessionEnded, nil)
	g.wrote(g.t, `{"n":1}`, `{"n":2}`, `{"n":3}`)
}

func (g *archiveRig) testResetWithoutGTIDs() {
	g.insert(1)
	g.record()
	old := g.end()
	g.reload(old)
	g.expectFailure(binlog.ErrPurged)
	g.query("RESET BINARY LOGS AND GTIDS TO 5000")
	g.next.Start, g.next.Previous = g.end(), ""
	g.insert(2)
	g.moveToArchive()
	g.expectFailure(binlog.ErrPurged, "gap from ")
	g.published()
}

func TestHasReached_OnlyGTIDs(t *testing.T) {
	at := func(file, gtids string) event.Position {
		return event.Position{Flavor: event.MariaDB, File: file, GTIDs: event.GTIDText(gtids)}
	}
	if hasReached(at("b.9", "0-1-5"), at("", "0-1-6")) || !hasReached(at("", "0-1-6"), at("b.1", "0-1-6")) {
		t.Error("a position without a file was compared by file")
	}
}
