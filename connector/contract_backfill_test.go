package connector

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"cdcd/event"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/tier"
	"cdcd/schema"
)

func TestContractBackfill(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	scenarios := map[string]func(*foldRig){
		"edits": foldEdits, "initial": foldInitial, "edited-during-initial": foldEditedDuringInitial,
		"override-and-keyless": foldOverrideAndKeyless, "renames": foldRenames, "untracked": foldUntracked,
		"resets": foldResets, "backfill-enabled": foldBackfillEnabled, "removed-during-handover": foldRemovedDuringHandover,
	}
	if daemontest.Everything() {
		scenarios["rewind"], scenarios["appended-source"], scenarios["xa"] = foldRewind, foldAppendedSource, foldXA
		scenarios["reverted"], scenarios["lagging"] = foldReverted, foldLagging
	}
	for _, kind := range []string{"incremental", "blocking", "initial", "signal", "blocking-signal"} {
		scenarios["unpublished-columns/"+kind] = func(r *foldRig) { foldUnpublishedColumns(r, kind) }
		scenarios["moved-keys/"+kind] = func(r *foldRig) { foldMovedKeys(r, kind) }
	}
	for _, kind := range []string{"incremental", "blocking"} {
		scenarios["too-many-moves/"+kind] = func(r *foldRig) { foldTooManyMoves(r, kind) }
	}
	run := func(suffix string, version mysqltest.Version, options ...mysqltest.Option) {
		t.Run(fmt.Sprint(version)+suffix, func(t *testing.T) {
			t.Parallel()
			server := mysqltest.Start(t, version, options...)
			for name, scenario := range scenarios {
				t.Run(name, func(t *testing.T) { scenario(newFoldRig(t, server)) })
			}
		})
	}
	run("", mysqltest.MySQL97)
	if daemontest.Everything() {
		run("", mysqltest.MariaDB1011)
		run("-no-gtids", mysqltest.MySQL97, mysqltest.Flags("--gtid-mode=OFF", "--enforce-gtid-consistency=OFF"))
		run("-lower-case", mysqltest.MariaDB1011, mysqltest.Flags("--lower-case-table-names=1"))
	}
}

// request makes the next run snapshot d.t into the topics v1 and v2.
func (r *foldRig) request(kind string) {
	bySignal := strings.HasSuffix(kind, "signal")
	backfill := fmt.Sprint("backfill: ", !bySignal)
	r.publish(foldContract("v1", "d.t", backfill), foldContract("v2", "d.t", backfill))
	switch {
	case kind == "initial":
		r.set("snapshot.mode", "initial", "snapshot.include.collection.list", "d.t")
	case kind == "blocking":
		r.set("read.only", "false", "signal.data.collection", "") // incremental snapshots would need a signal table
	case bySignal:
		r.finish()
		r.expectSnapshots(nil)
		stored, _ := r.store.Load(r.t.Context())
		stored.State.Signals = of("t")
		if kind == "signal" {
			stored.State.Signals = &event.Signals{Tables: []*event.Incremental{{ID: schema.ID{Database: "d", Name: "t"}, Signal: "s"}}}
		}
		r.store.Mirror(stored.State)
	}
}

// Most rows change during every read, without a record for the contracts.
func foldUnpublishedColumns(r *foldRig, kind string) {
	r.request(kind)
	r.duringReads(func() { r.exec("UPDATE d.t SET hits = hits + 1 WHERE id % 10 != 5 OR id > 50") })
	r.interrupt("v1")
	r.finish()
	r.expectFolded("d.t", "v1", "v2")
	if kind != "incremental" && kind != "blocking" {
		delete(r.snapshots, "t")
	}
	r.expectSnapshots(map[string]int{"v1": foldedRows, "v2": foldedRows})
}

// Rows move between the read and the unread key range.
func foldMovedKeys(r *foldRig, kind string) {
	r.request(kind)
	r.interrupt("v1")
	r.exec("UPDATE d.t SET id = -id WHERE id > 57", "UPDATE d.t SET id = id + 100 WHERE id IN (1, 57)", "DELETE FROM d.t WHERE code IN (2, 60)",
		"INSERT INTO d.t VALUES (60, 2, 7, 0, 0)",
		"INSERT INTO d.t VALUES (0, 56, 0, 0, 0), (0, 56, 9, 0, 0) ON DUPLICATE KEY UPDATE id = -56, v = VALUES(v)")
	n := 0
	r.duringReads(func() {
		if n++; n < 4 {
			r.exec(fmt.Sprintf("UPDATE d.t SET id = -id WHERE id = 56 - %d", n))
		}
		r.exec("UPDATE d.t SET v = v + 1 WHERE code IN (13, 33, 53)", "UPDATE d.t SET v = -1 - v WHERE code IN (14, 34)")
	})
	r.finish()
	r.expectFolded("d.t", "v1", "v2")
}

func foldTooManyMoves(r *foldRig, kind string) {
	r.exec("ALTER TABLE d.t ADD pad LONGBLOB")
	r.set("table.include.list", "d.mark")
	r.request(kind)
	r.interrupt("v1")
	r.exec("UPDATE d.t SET id = -id, pad = REPEAT('x', 900000) WHERE id > 40")
	r.finish()
	r.expectFolded("d.t", "v1", "v2")
}

func foldEdits(r *foldRig) {
	v1, v2 := foldContract("v1", "d.u"), foldContract("v2", "d.u")
	apply := func(want map[string]int, contracts ...string) {
		r.t.Helper()
		r.publish(contracts...)
		r.finish()
		r.expectSnapshots(want)
	}
	reject := func(from, to, want string) {
		r.t.Helper()
		r.publish(strings.Replace(v1, from, to, 1))
		if err := r.run(hasSnapshots); err == nil || !strings.Contains(err.Error(), want) {
			r.t.Fatalf("%s: got %v, want an error with %q", to, err, want)
		}
	}
	r.set("cdcd.snapshot.new.tables", "true")
	apply(nil)
	reject("name: f,", "name: typo,", "typo") // a contract that never ran can be corrected
	apply(map[string]int{"v1": foldedRows}, v1)
	apply(map[string]int{"v2": foldedRows}, v1+"doc: edited", v2)
	reject("v >= 0", "v > 0", "incompatible")
	r.set("table.include.list", "d.mark,d.u")
	apply(map[string]int{"u": foldedRows}, v1, v2)
	r.set("snapshot.mode", "recovery")
	apply(nil, v2)
	reject("v >= 0", "v > 0", "incompatible") // a removed topic still has consumers
	r.publish(v1, v2)
	r.interrupt("v1")
	clear(r.snapshots)
	apply(nil)
	apply(map[string]int{"v1": foldedRows}, v1)
	r.set("snapshot.mode", "always")
	reject("v >= 0", "v > 0", "incompatible")
}

// The change topic keeps its markers and its rounded FLOAT values, although d.a and d.u surround it.
func foldInitial(r *foldRig) {
	r.exec("CREATE TABLE d.a LIKE d.t", "INSERT INTO d.a SELECT * FROM d.t")
	r.set("snapshot.mode", "initial", "snapshot.fetch.size", "0", "snapshot.max.threads", "3", "table.include.list", `d\..*`, "snapshot.include.collection.list", "d.t")
	r.publish(foldContract("a1", "d.a"), foldContract("t1", "d.t"), foldContract("u1", "d.u"), foldContract("t2", "d.t", "backfill: false"))
	r.finish()
	r.expectFolded("d.t", "a1", "t1", "u1")
	r.expectSnapshots(map[string]int{"a1": foldedRows, "t1": foldedRows, "u1": foldedRows, "t": foldedRows})
	if want := []string{"first {1 0 1.23457}", "last {60 0 1.23457}"}; !slices.Equal(r.markers, want) {
		r.t.Errorf("got markers %q, want %q", r.markers, want)
	}
}

func foldEditedDuringInitial(r *foldRig) {
	r.set("snapshot.mode", "initial")
	r.publish(foldContract("u1", "d.u"))
	r.interrupt("t")
	r.publish()
	r.interrupt("t")
	r.publish(foldContract("v1", "d.t"))
	r.finish()
	r.expectFolded("d.t", "v1")
	r.expectSnapshots(map[string]int{"t": foldedRows, "v1": foldedRows})
}

func foldOverrideAndKeyless(r *foldRig) {
	const overrides = "snapshot.select.statement.overrides"
	r.exec("ALTER TABLE d.t DROP PRIMARY KEY, DROP KEY code")
	r.finish()
	r.set(overrides, "d.u", overrides+".d.u", "SELECT * FROM d.u WHERE id <= 20", "include.schema.changes", "true")
	r.publish(foldContract("t1", "d.t", "kind: stream"), foldContract("u1", "d.u"))
	r.duringReads(func() { r.exec("UPDATE d.t SET hits = hits + 1") })
	r.finish()
	r.expectFolded("d.u WHERE id <= 20", "u1")
	r.expectSnapshots(map[string]int{"t1": foldedRows, "u1": 20})
}

func foldRenames(r *foldRig) {
	r.publish(foldContract("v1", "[d.renamed, d.u]"), foldContract("late", "d.late"))
	r.interrupt("v1")
	r.exec("CREATE TABLE d._u_gho LIKE d.u", "ALTER TABLE d._u_gho ADD extra INT", "INSERT INTO d._u_gho SELECT *, 0 FROM d.u",
		"RENAME TABLE d.u TO d._u_del, d._u_gho TO d.u")
	r.interrupt("v1")
	r.exec("RENAME TABLE d.u TO d.renamed", "RENAME TABLE d._u_del TO d.late")
	r.finish()
	r.expectFolded("d.renamed", "v1", "late")
	clear(r.snapshots)
	r.exec("RENAME TABLE d.renamed TO d.u")
	r.finish()
	r.expectSnapshots(nil)
}

func foldUntracked(r *foldRig) {
	r.exec("DROP DATABASE IF EXISTS other", "CREATE DATABASE other", "CREATE TABLE other.t LIKE d.t", "INSERT INTO other.t SELECT * FROM d.t")
	r.set("schema.history.internal.store.only.captured.tables.ddl", "true", "table.include.list", "d.mark")
	r.finish()
	r.exec("ALTER TABLE other.t ADD extra INT") // the definition is valid only after this statement
	r.publish(foldContract("v1", "other.t"))
	r.finish()
	r.expectSnapshots(map[string]int{"v1": foldedRows})
}
