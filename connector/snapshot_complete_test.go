package connector

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"cdcd/event"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/offsets"
	"cdcd/schema"
	"cdcd/snapshot"
)

// snapshotRig interrupts a snapshot of the table t, which has the rows 1 to 6. It captures the
// helper tables of a swap, but not the table "hidden".
type snapshotRig struct {
	storeAtLevel

	t      *testing.T
	server *mysqltest.Server
	db     string
	props  []string
	log    *zap.Logger
	logs   *observer.ObservedLogs

	atLeastOnce bool  // the sink has no transactions, and the store has no row keys
	reset       bool  // a command has stored the state
	renewAt     int64 // the view expires when this many rows have been read; 0 for never

	topics  map[string]map[int]bool // the present rows of each table
	changes int                     // the streamed records of t
	status  Status                  // the status after the last run that took a snapshot
}

func newSnapshotRig(t *testing.T, version mysqltest.Version) *snapshotRig {
	t.Helper()
	core, logs := observer.New(zap.InfoLevel)
	r := &snapshotRig{t: t, server: mysqltest.Shared(t, version), log: zap.New(core), logs: logs, topics: map[string]map[int]bool{}}
	r.db, r.storeAtLevel = r.server.Database(t), storeAtLevel{NewMemory(event.State{}), offsets.Newest}
	r.exec("CREATE TABLE mark (id INT PRIMARY KEY)", "CREATE TABLE t (id INT PRIMARY KEY, v INT NOT NULL)",
		"INSERT INTO t VALUES (1, 6), (2, 5), (3, 4), (4, 3), (5, 2), (6, 1)")
	return r
}

func (r *snapshotRig) exec(statements ...string) {
	r.t.Helper()
	r.server.Exec(r.t, append([]string{"USE " + r.db}, statements...)...)
}

func (r *snapshotRig) Load(ctx context.Context) (Stored, error) {
	stored, err := r.Memory.Load(ctx)
	stored.Writer, stored.Fenced = 1, !r.atLeastOnce && !r.reset
	if stored.State.N == 0 {
		stored.Writer = 0
	}
	return stored, err
}

func (r *snapshotRig) Mirror(s event.State) {
	if r.level < offsets.Level3 && s.Snapshot != nil && s.Snapshot.Replay {
		r.t.Error("stored Progress.Replay before level 3")
	}
	if r.atLeastOnce {
		s.Snapshot, s.Signals = s.Snapshot.WithoutKeys(), s.Signals.WithoutKeys()
	}
	r.reset = false
	r.Memory.Mirror(s)
}

// renewingSink implements snapshotRig.renewAt.
type renewingSink struct {
	*crashingSink
	rig *snapshotRig
}

func (s renewingSink) Commit(ctx context.Context, state event.State) error {
	err := s.crashingSink.Commit(ctx, state)
	if r := s.rig; err == nil && r.renewAt > 0 && state.Snapshot != nil && state.Snapshot.Rows >= r.renewAt {
		s.err, r.renewAt = snapshot.ErrOld, 0
	}
	return s.err
}

func (r *snapshotRig) consume(line []byte) error {
	var rec record
	if err := json.Unmarshal(line, &rec); err != nil || rec.Value == nil || rec.Value.Op == "" {
		return err
	}
	v, table := rec.Value, rec.Value.Source.Table
	if r.topics[table] == nil || v.Op == "t" {
		r.topics[table] = map[int]bool{}
	}
	if v.Op == "t" {
		return nil
	}
	r.topics[table][*cmp.Or(v.After, v.Before).ID] = true
	if v.Op == "d" {
		delete(r.topics[table], *v.Before.ID)
	}
	if table != "t" {
		return nil
	}
	if v.Op != "r" {
		r.changes++
	}
	return nil
}

func (r *snapshotRig) run(done func(event.State) bool) {
	r.t.Helper()
	cfg := liveConfig(r.t, r.server, r.db+`\.(mark|t|tmp|u|_t_.*)`, append([]string{
		"snapshot.mode", "initial", "snapshot.fetch.size", "1", "incremental.snapshot.chunk.size", "1",
		"include.schema.changes", "false", "notification.enabled.channels", "log",
	}, r.props...)...)
	cfg.QueueBytes = 1 // a commit after each row
	c, err := crashRun{consume: r.consume, done: done, wrap: func(s *crashingSink) Sink {
		if r.atLeastOnce {
			return renewingSink{s, r}
		}
		return atomicSink{renewingSink{s, r}}
	}}.run(r.t, cfg, Deps{Store: r, Logger: r.log})
	if err != nil {
		r.t.Fatalf("%v; log %v", err, r.logs.All())
	}
	if status := c.Status(); status.Copy != nil {
		r.status = status
	}
}

// interrupt starts a snapshot, and crashes the connector once it has published two rows.
func (r *snapshotRig) interrupt(kind string) {
	r.t.Helper()
	if kind != "initial" {
		r.props = append(r.props, "snapshot.mode", "no_data", "cdcd.snapshot.new.tables", fmt.Sprint(strings.HasSuffix(kind, "backfill")))
		r.run(func(event.State) bool { return true })
	}
	id := schema.ID{Database: r.db, Name: "t"}
	switch kind {
	case "incremental":
		r.state.Signals = &event.Signals{Tables: []*event.Incremental{{ID: id, Signal: "s"}}}
	case "blocking":
		r.state.Signals = &event.Signals{Blocking: []*event.Blocking{{Signal: "s", Tables: []event.BlockingTable{{ID: id}}}}}
	case "blocking backfill":
		r.props = append(r.props, "snapshot.select.statement.overrides", id.String(), "snapshot.select.statement.overrides."+id.String(), "SELECT * FROM "+id.String())
		fallthrough
	case "backfill":
		r.state.Signals = r.state.Signals.WithBackfill(event.Backfill{Table: id})
	}
	r.run(func(event.State) bool { return len(r.topics["t"]) >= 2 })
	if !hasSnapshots(r.state) {
		r.t.Fatal("the snapshot ended before it could be interrupted")
	}
}

// finish runs until no snapshot is pending and every change is published.
func (r *snapshotRig) finish() {
	r.t.Helper()
	mark := len(r.topics["mark"]) + 1
	r.exec(fmt.Sprintf("INSERT INTO mark VALUES (%d)", mark))
	r.run(func(s event.State) bool { return !hasSnapshots(s) && s.Snapshot == nil && r.topics["mark"][mark] })
}

func (r *snapshotRig) expectRows(table string, want ...int) {
	r.t.Helper()
	if got := slices.Sorted(maps.Keys(r.topics[table])); !slices.Equal(got, want) {
		r.t.Errorf("the topic of %s has the rows %v, want %v; log %v", table, got, want, r.logs.All())
	}
}

// expectWarning checks for a warning with a field that contains value.
func (r *snapshotRig) expectWarning(message, field, value string) {
	r.t.Helper()
	if !slices.ContainsFunc(r.logs.FilterMessageSnippet(message).FilterLevelExact(zap.WarnLevel).All(), func(e observer.LoggedEntry) bool {
		return strings.Contains(fmt.Sprint(e.ContextMap()[field]), value)
	}) {
		r.t.Errorf("no warning %q with %s=%s in %v", message, field, value, r.logs.All())
	}
}

// expectIncomplete checks that the snapshot of t was reported as incomplete, and never as successful.
func (r *snapshotRig) expectIncomplete(kind string) {
	r.t.Helper()
	var results []string
	for _, e := range r.logs.FilterMessage("notification").All() {
		data, _ := e.ContextMap()["data"].(map[string]string)
		if data[event.ScannedCollection] == r.db+".t" {
			results = append(results, data[event.ScanStatus])
		} else if kind := e.ContextMap()["type"]; kind == event.Aborted || kind == event.Completed {
			results = append(results, fmt.Sprint(kind))
		}
	}
	want := map[string]string{"initial": "UNKNOWN_SCHEMA", "blocking": "COMPLETED ABORTED", "blocking backfill": "COMPLETED ABORTED"}[kind]
	if got := strings.Join(results, " "); !strings.Contains(got, cmp.Or(want, "UNKNOWN_SCHEMA")) || strings.Contains(got, "SUCCEEDED") {
		r.t.Errorf("got the notifications %q", got)
	}
	r.expectWarning("the snapshot of a table is incomplete", "table", r.db+".t")
	if s := r.status.Copy; kind == "blocking" && s.Complete {
		r.t.Errorf("got the status %+v", s)
	}
}

// runSnapshotCases runs the named cases, or all of them on each server with CDCD_TEST_ALL.
func runSnapshotCases(t *testing.T, cases map[string]func(*snapshotRig), quick ...string) {
	t.Helper()
	for _, version := range daemontest.Variants(mysqltest.MariaDB1011, mysqltest.MySQL97) {
		for _, name := range slices.Sorted(maps.Keys(cases)) {
			if daemontest.Everything() || len(quick) == 0 || slices.Contains(quick, name) {
				t.Run(string(version)+"/"+name, func(t *testing.T) { cases[name](newSnapshotRig(t, version)) })
			}
		}
	}
}

// A row that is deleted after its snapshot record needs a delete, although the next view lacks it.
func TestSnapshot_DeleteAfterInterruption(t *testing.T) {
	atLeastOnce := func(level offsets.Level) func(*snapshotRig) {
		return func(r *snapshotRig) {
			r.atLeastOnce, r.level = true, level
			r.interrupt("initial")
			r.exec("DELETE FROM t WHERE id = 1")
			r.run(func(s event.State) bool { return !hasSnapshots(s) }) // the next session resumes only the stream
			r.finish()
			r.expectRows("t", 2, 3, 4, 5, 6)
		}
	}
	runSnapshotCases(t, map[string]func(*snapshotRig){
		"at least once": atLeastOnce(offsets.Newest), "at least once, level 2": atLeastOnce(offsets.Level2),
		"from raft, level 2": func(r *snapshotRig) {
			r.level = offsets.Level2
			r.interrupt("initial")
			r.exec("DELETE FROM t WHERE id = 1")
			r.state.Snapshot, r.reset = r.state.Snapshot.WithoutKeys(), true
			r.finish()
			r.expectWarning("deletes may be lost", "fix", "cdcd verify --repair")
			r.expectRows("t", 2, 3, 4, 5, 6)
		},
		"keyless at least once": func(r *snapshotRig) {
			r.exec("ALTER TABLE t DROP PRIMARY KEY, ADD pad LONGTEXT", "UPDATE t SET pad = REPEAT('x', 300000)")
			r.props = append(r.props, "cdcd.snapshot.keyless", "at-least-once")
			r.interrupt("initial")
			r.exec("DELETE FROM t WHERE id = 1")
			r.finish()
			r.expectRows("t", 2, 3, 4, 5, 6)
		},
	}, "at least once")
}

func TestSnapshot_InterruptedByDDL(t *testing.T) {
	cases := map[string]func(*snapshotRig){}
	all := []int{1, 2, 3, 4, 5, 6}
	for _, kind := range []string{"initial", "incremental", "blocking", "backfill", "blocking backfill"} {
		for name, statements := range map[string][2]string{
			"rename swap": {"ALTER TABLE t RENAME _t_old", "ALTER TABLE _t_new RENAME t"},
			"drop swap":   {"DROP TABLE t", "ALTER TABLE _t_new RENAME t"},
		} {
			swap := func(r *snapshotRig, between func()) {
				r.interrupt(kind)
				r.exec("CREATE TABLE _t_new LIKE t", "INSERT INTO _t_new SELECT * FROM t", statements[0])
				between()
				r.exec(statements[1])
				r.finish()
				r.expectRows("t", all...)
			}
			cases[kind+"/"+name] = func(r *snapshotRig) { swap(r, func() {}) }
			cases[kind+"/"+name+" across a restart"] = func(r *snapshotRig) {
				swap(r, func() {
					r.finish()
					r.expectIncomplete(kind)
				})
			}
		}
		cases[kind+"/new key"] = func(r *snapshotRig) {
			r.interrupt(kind)
			r.exec("DELETE FROM t WHERE id = 1", "ALTER TABLE t DROP PRIMARY KEY, ADD PRIMARY KEY (v)")
			r.finish()
			r.expectRows("t", all[1:]...)
		}
		if kind != "blocking" {
			cases[kind+"/captured name"] = func(r *snapshotRig) {
				r.interrupt(kind)
				r.exec("RENAME TABLE t TO tmp, tmp TO u")
				r.finish()
				r.expectRows("u", all...)
			}
		}
	}
	runSnapshotCases(t, cases, "initial/captured name", "initial/new key", "incremental/rename swap across a restart",
		"blocking/rename swap across a restart")
}

// A snapshot must read a reloaded table itself if the stream does not publish the inserts.
func TestSnapshot_ReloadedWithoutStreamedInserts(t *testing.T) {
	const reload = "INSERT INTO t VALUES (0, 0), (1, 0), (2, 0), (7, 0), (8, 0)"
	copied := func(s event.State) bool { return s.Snapshot != nil && s.Snapshot.IsComplete() }
	cases := map[string]func(*snapshotRig){}
	for name, statements := range map[string][]string{
		"truncate": {"TRUNCATE t", reload},
		"create":   {"DROP TABLE t", "CREATE TABLE t (id INT PRIMARY KEY, v INT)", reload},
	} {
		cases["initial_only/"+name] = func(r *snapshotRig) {
			r.props = append(r.props, "snapshot.mode", "initial_only")
			r.interrupt("initial")
			r.exec(statements...)
			r.run(func(event.State) bool { return r.topics["t"][7] || !hasSnapshots(r.state) })
			r.expectRows("t", 0, 1, 2, 7)
			clear(r.topics)
			r.run(copied) // the same DDL does not restart the table again
			r.expectRows("t", 8)
		}
		for _, kind := range []string{"initial", "blocking"} {
			cases[kind+"/"+name] = func(r *snapshotRig) {
				r.props = append(r.props, "skipped.operations", "c")
				r.interrupt(kind)
				r.exec(append(statements, "INSERT INTO mark VALUES (1)", "UPDATE mark SET id = 2", "TRUNCATE mark")...)
				r.run(func(s event.State) bool { return !hasSnapshots(s) && r.topics["mark"] != nil })
				r.expectRows("t", 0, 1, 2, 7, 8)
			}
		}
	}
	cases["new view at level 2"] = func(r *snapshotRig) {
		r.level, r.props = offsets.Level2, append(r.props, "snapshot.mode", "initial_only")
		r.interrupt("initial")
		r.exec("TRUNCATE t", reload)
		r.renewAt = 5
		r.run(copied)
		r.expectRows("t", 0, 1, 2, 7, 8)
		if r.state.Snapshot.Rows != 2+5 {
			r.t.Errorf("read %d rows, want 2 before and 5 after the TRUNCATE", r.state.Snapshot.Rows)
		}
	}
	runSnapshotCases(t, cases, "initial_only/truncate", "initial/truncate")
}

// A table from a database outside the schema history has no definition until its first change.
func TestSnapshot_ReplacedFromUntrackedDatabase(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	cases := map[string]func(*snapshotRig){}
	for _, kind := range []string{"initial", "incremental", "blocking"} {
		swap := func(r *snapshotRig, between func()) {
			other := r.server.Database(r.t)
			r.props = append(r.props, "schema.history.internal.store.only.captured.tables.ddl", "true", "database.include.list", r.db)
			r.interrupt(kind)
			r.exec("RENAME TABLE t TO " + other + ".t")
			between()
			r.exec("RENAME TABLE "+other+".t TO t", "INSERT INTO t VALUES (7, 0)")
			r.finish()
			r.expectRows("t", 1, 2, 3, 4, 5, 6, 7)
		}
		cases[kind+" across a restart"] = func(r *snapshotRig) { swap(r, r.finish) }
		cases[kind] = func(r *snapshotRig) { swap(r, func() {}) }
	}
	cases["same database"] = func(r *snapshotRig) {
		r.props = append(r.props, "schema.history.internal.store.only.captured.tables.ddl", "true")
		r.interrupt("incremental")
		r.exec("CREATE TABLE hidden LIKE t", "INSERT INTO hidden SELECT * FROM t", "DROP TABLE t")
		r.finish()
		r.exec("RENAME TABLE hidden TO t")
		r.finish()
		r.expectRows("t", 1, 2, 3, 4, 5, 6)
	}
	runSnapshotCases(t, cases, "incremental across a restart")
}

func TestSnapshot_WarnsOfUnreadRows(t *testing.T) {
	cases := map[string]func(*snapshotRig){
		"missing from the start": func(r *snapshotRig) {
			r.props = append(r.props, "snapshot.mode", "no_data")
			r.run(func(event.State) bool { return true })
			tables := []event.BlockingTable{{ID: schema.ID{Database: r.db, Name: "u"}}, {ID: schema.ID{Database: r.db, Name: "t"}}}
			r.state.Signals = &event.Signals{Blocking: []*event.Blocking{{Signal: "s", Tables: tables}}}
			r.finish()
			r.expectRows("t", 1, 2, 3, 4, 5, 6)
			r.expectWarning("skipping a table in a blocking snapshot", "table", r.db+".u")
		},
	}
	for _, kind := range []string{"initial", "incremental", "blocking", "backfill"} {
		cases[kind+"/other rows"] = func(r *snapshotRig) {
			r.interrupt(kind)
			r.exec("CREATE TABLE hidden LIKE t", "INSERT INTO hidden VALUES (0, 0), (5, 0)", "RENAME TABLE t TO _t_old, hidden TO t")
			r.finish()
			r.expectWarning("a table was replaced during its snapshot", "table", r.db+".t")
		}
	}
	runSnapshotCases(t, cases, "incremental/other rows")
}

// A view shows a table that is swapped in as it was when the view was opened, without an error.
func TestSnapshot_SwapInsideView(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	const warning = "a table was replaced before a snapshot ended"
	complete := func(s event.State) bool { return !hasSnapshots(s) }
	// prepare requests a snapshot of t and u, and runs statements before its first query.
	prepare := func(r *snapshotRig, kind string, statements ...string) {
		r.exec("CREATE TABLE hidden LIKE t", "CREATE TABLE u LIKE t")
		if kind == "blocking" {
			r.props = append(r.props, "snapshot.mode", "no_data")
			r.run(func(event.State) bool { return true })
			tables := []event.BlockingTable{{ID: schema.ID{Database: r.db, Name: "t"}}, {ID: schema.ID{Database: r.db, Name: "u"}}}
			r.state.Signals = &event.Signals{Blocking: []*event.Blocking{{Signal: "s", Tables: tables}}}
		} else {
			r.props = append(r.props, "snapshot.mode", kind)
		}
		change := sync.OnceFunc(func() { r.exec(statements...) })
		port := relayPort(r.t, r.server, func(statement string) {
			if strings.Contains(statement, "SAVEPOINT cdcd") {
				change()
			}
		})
		r.props = append(r.props, "database.port", port)
	}
	swap := []string{"INSERT INTO hidden SELECT * FROM t", "RENAME TABLE t TO _t_old, hidden TO t"}
	expectWarned := func(r *snapshotRig, tables int) {
		r.t.Helper()
		if tables > 0 {
			r.expectWarning(warning, "table", r.db+".t")
		}
		if n := r.logs.FilterMessageSnippet("replaced before a snapshot ended").Len(); n != tables {
			r.t.Errorf("got %d warnings, want %d; log %v", n, tables, r.logs.All())
		}
	}
	cases := map[string]func(*snapshotRig){}
	for _, kind := range []string{"initial", "initial_only", "blocking"} {
		// Every table is empty in the view, so no row delays the commit that completes the snapshot.
		cases[kind+"/crash at the end"] = func(r *snapshotRig) {
			prepare(r, kind, swap...)
			r.run(complete)
			expectWarned(r, 1)
		}
		for name, published := range map[string]string{"in the table": "t", "in the next table": "u"} {
			cases[kind+"/crash "+name] = func(r *snapshotRig) {
				prepare(r, kind, "INSERT INTO hidden SELECT * FROM t WHERE id < 3", swap[1])
				r.exec("INSERT INTO hidden SELECT * FROM t WHERE id >= 3", "INSERT INTO u SELECT * FROM t")
				r.run(func(event.State) bool { return len(r.topics[published]) > 0 })
				if complete(r.state) {
					r.t.Fatal("the snapshot ended before it could be interrupted")
				}
				r.logs.TakeAll()
				r.run(complete)
				expectWarned(r, 1)
			}
		}
		cases[kind+"/other renames"] = func(r *snapshotRig) {
			prepare(r, kind, "RENAME TABLE hidden TO tmp")
			r.run(complete)
			r.exec("RENAME TABLE t TO _t_old, tmp TO t")
			if kind != "initial_only" {
				r.finish()
			}
			r.expectRows("t", 1, 2, 3, 4, 5, 6)
			expectWarned(r, 0)
		}
	}
	cases["initial_only/purged binlog"] = func(r *snapshotRig) {
		r.server = mysqltest.Start(r.t, mysqltest.MySQL97)
		r.db = r.server.Database(r.t)
		r.exec("CREATE TABLE t (id INT PRIMARY KEY)", "INSERT INTO t VALUES (1)")
		prepare(r, "initial_only", "INSERT INTO t VALUES (2)", "FLUSH BINARY LOGS", "PURGE BINARY LOGS BEFORE NOW() + INTERVAL 1 DAY")
		r.run(complete)
		r.expectRows("t", 1)
		r.expectWarning("cannot check whether a table was replaced", "fix", "cdcd verify --repair")
	}
	runSnapshotCases(t, cases, "initial_only/crash at the end", "initial/crash in the next table", "blocking/crash in the table")
}
