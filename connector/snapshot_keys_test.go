package connector

import (
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"go.uber.org/zap"

	"cdcd/event"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/offsets"
)

const (
	keyChangeWarning = "a key changed without a record during a snapshot"
	freedKeyWarning  = "a row was deleted or changed its custom record key"
	dropEditWarning  = "an option that drops changes was edited during the initial snapshot"
)

// Rows change between two views of an initial snapshot.
func TestSnapshot_KeysBetweenViews(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	initialOnly := func(r *snapshotRig, statement string) {
		r.props = append(r.props, "snapshot.mode", "initial_only")
		r.interrupt("initial")
		r.exec(statement)
		r.run(func(s event.State) bool { return !hasSnapshots(s) })
	}
	customKey := func(r *snapshotRig, statements ...string) {
		r.props = []string{"message.key.columns", r.db + ".t:v"}
		r.interrupt("initial")
		r.exec(statements...)
		r.finish()
	}
	runSnapshotCases(t, map[string]func(*snapshotRig){
		"initial_only, moved row": func(r *snapshotRig) {
			initialOnly(r, "UPDATE t SET id = 0 WHERE id = 6")
			r.expectWarning(keyChangeWarning, "table", r.db+".t")
			r.props = nil // the remedy
			r.finish()
			r.expectRows("t", 0, 1, 2, 3, 4, 5)
		},
		"initial_only, record key": func(r *snapshotRig) {
			r.props = []string{"message.key.columns", r.db + ".t:v"}
			initialOnly(r, "UPDATE t SET v = 7 - v")
			r.expectWarning(keyChangeWarning, "table", r.db+".t")
		},
		"initial_only, updated row": func(r *snapshotRig) {
			initialOnly(r, "UPDATE t SET v = 0")
			if r.logs.FilterMessageSnippet(keyChangeWarning).Len() > 0 {
				r.t.Errorf("got the log %v", r.logs.All())
			}
		},
		// The stream deletes the record key after the snapshot has published its new row.
		"reused record key": func(r *snapshotRig) {
			customKey(r, "DELETE FROM t WHERE id = 1", "INSERT INTO t VALUES (7, 6)")
			r.expectWarning(freedKeyWarning, "table", r.db+".t")
		},
		"delete after the last view": func(r *snapshotRig) {
			r.props = []string{"message.key.columns", r.db + ".t:v"}
			r.interrupt("initial")
			r.run(func(s event.State) bool { return !hasSnapshots(s) })
			r.exec("DELETE FROM t WHERE id = 1")
			r.finish()
			if r.logs.FilterMessageSnippet(freedKeyWarning).Len() > 0 {
				r.t.Errorf("got the log %v", r.logs.All())
			}
		},
		"no freed key": func(r *snapshotRig) {
			r.exec("ALTER TABLE t ADD UNIQUE (v)")
			customKey(r, "DELETE FROM t WHERE id = 6", "INSERT INTO t VALUES (0, 7), (7, 8)")
			if r.changes != 1 || r.logs.FilterMessageSnippet(freedKeyWarning).Len() > 0 {
				r.t.Errorf("got %d changes and the log %v", r.changes, r.logs.All())
			}
		},
	}, "initial_only, moved row", "reused record key", "no freed key")
}

// The search for swaps must not outlast the Kafka transaction of a keyless table.
func TestSnapshot_KeylessLimitsLastCheck(t *testing.T) {
	runSnapshotCases(t, map[string]func(*snapshotRig){"stalled server": func(r *snapshotRig) {
		r.exec("ALTER TABLE t DROP PRIMARY KEY, ADD pad LONGTEXT", "UPDATE t SET pad = REPEAT('x', 70000)")
		var read atomic.Bool
		port := relayPort(r.t, r.server, func(statement string) {
			if strings.Contains(statement, "`pad`") {
				read.Store(true)
			} else if read.Load() && strings.Contains(statement, " STATUS") {
				<-r.t.Context().Done()
			}
		})
		r.props = []string{"database.port", port, "producer.override.transaction.timeout.ms", "1000"}
		r.run(func(s event.State) bool { return !hasSnapshots(s) })
		r.expectRows("t", 1, 2, 3, 4, 5, 6)
		if r.logs.FilterField(zap.String("reason", "incomplete")).Len() != 1 || r.logs.FilterMessage("cleared marks").Len() > 0 {
			r.t.Errorf("want a mark until the search has ended, got the log %v", r.logs.All())
		}
	}})
}

// A snapshot that follows streamed records must not publish a row under a record key that a streamed
// row has taken while the view was opened.
func TestSnapshot_FreedRecordKey(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	server := mysqltest.Start(t, mysqltest.MySQL97)
	filter := scriptTransform("Filter", "condition", "value.after != null && value.after.code < 10000")
	for name, props := range map[string][]string{"skipped": {"skipped.operations", "u"}, "filtered": filter} {
		for _, kind := range []string{"blocking", "remainder", "read-only"} {
			t.Run(name+"/"+kind, func(t *testing.T) {
				r := newDropRig(t, server, dropOption{
					props: slices.Concat(props, []string{"message.key.columns", "d.t:code", "tombstones.on.delete", "false"}),
					writes: []string{
						"UPDATE d.t SET code = code + 10000 WHERE id = code AND id < 10000 ORDER BY id % 8, id LIMIT 1",
						"INSERT INTO d.t SELECT id + 10000, id, 1, 0, '' FROM d.t WHERE code > 10000 AND id NOT IN (SELECT code FROM d.t)",
					},
				})
				r.run(nil, func(event.State) bool { return true })
				r.store.state.Signals = of("t")
				switch kind {
				case "remainder":
					r.store.state.Signals.NextBlocking().Signal = event.InitialSignal
				case "read-only":
					r.store.state.Signals = readOnlySignals()
				}
				r.writing = true
				r.run(nil, func(s event.State) bool { return !hasSnapshots(s) }) // consume rejects v=0 after v=1
				if r.reads == 0 {
					t.Error("got no snapshot records")
				}
			})
		}
	}
}

// testAddedDropOption skips updates after an initial snapshot has left the updated rows to the stream.
func testAddedDropOption(t *testing.T, server *mysqltest.Server) {
	t.Helper()
	for name, streamed := range map[string]bool{"before the stream": false, "inside the window": true} {
		t.Run(name, func(t *testing.T) {
			r := newDropRig(t, server, dropOption{props: []string{"snapshot.mode", "initial"}, writes: []string{updateSome, updateSeen + " WHERE id > 12"}})
			r.writing = true
			r.run(nil, func(s event.State) bool { return !hasSnapshots(s) })
			r.writing = false
			if streamed {
				start := r.store.state.Position.Offset
				r.run(nil, func(s event.State) bool { return s.Position.Offset > start })
			}
			r.expectWarnings("")
			want := dropEditWarning
			if r.store.state.Snapshot == nil { // one commit has covered the whole window
				want = ""
				r.compare("resumed")
			}
			r.set("skipped.operations", "u")
			r.writing = true
			r.stopWriting()
			r.run(nil, func(s event.State) bool { return r.ended && s.Snapshot == nil })
			r.expectWarnings(want)
		})
	}
}

// testOmittedByLevel checks that a view lists its omitted tables only if every node can read them.
func testOmittedByLevel(t *testing.T, server *mysqltest.Server) {
	t.Helper()
	for _, level := range []offsets.Level{offsets.Level3, offsets.Level4} {
		r := newDropRig(t, server, dropOption{props: []string{"snapshot.mode", "initial"}, writes: []string{updateSome}})
		r.level, r.writing = level, true
		r.run(nil, func(s event.State) bool { return !hasSnapshots(s) })
		state := r.store.state
		if got := offsets.Needs(offsets.Reset{Offset: offsets.Offset{Snapshot: state.Snapshot}}); got > level || (level == offsets.Level4 && got != level) {
			t.Errorf("level %d: the views %+v need level %d", level, state.Snapshot.Views, got)
		}
	}
}
