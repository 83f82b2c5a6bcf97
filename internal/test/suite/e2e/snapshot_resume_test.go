package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/mysqltest"
)

const resumedRows = 300

// resumeRig folds the records of the table t during a throttled snapshot.
type resumeRig struct {
	*backfillRig
	present map[int]bool
}

func (r *resumeRig) awaitRows(what string, done func() bool) {
	r.t.Helper()
	r.Until(time.Minute, what, func() bool {
		records, _ := r.tail.Next(r.t.Context()) // fails until the topic exists
		for _, record := range records {
			var v struct {
				Op            string
				Before, After struct{ ID int }
				Source        struct{ Table string }
			}
			if json.Unmarshal(record.Value, &v) != nil || v.Source.Table != "t" {
				continue
			}
			if v.Op == "d" {
				delete(r.present, v.Before.ID)
			} else {
				r.present[v.After.ID] = true
			}
		}
		return done()
	})
}

func (r *resumeRig) awaitFirstRows() {
	r.t.Helper()
	r.awaitRows("the first rows", func() bool { return r.present[0] })
}

// deleteWhileStopped deletes a published row during the initial snapshot, and runs f while the node is stopped.
func (r *resumeRig) deleteWhileStopped(f func()) {
	r.set("snapshot.mode", "initial")
	r.Connector("it", r.props)
	r.Start()
	r.awaitFirstRows()
	r.Stop()
	r.exec("DELETE FROM $d.t WHERE id = 0")
	f()
	r.set("cdcd.snapshot.max.rows.per.second", "")
	r.startFromFile()
	r.awaitRows("the delete", func() bool { return !r.present[0] && len(r.present) == resumedRows-1 })
}

// swap replaces the table in two statements during a snapshot, without a pause.
func (r *resumeRig) swap(kind, first string) {
	r.exec("CREATE TABLE $d._t_new LIKE $d.t", "INSERT INTO $d._t_new SELECT * FROM $d.t")
	if kind == "backfill" {
		r.include("_t_.*")
	}
	r.startFromFile()
	r.include("t|_t_.*")
	if kind == "backfill" {
		r.apply()
	} else {
		signal := r.expand(`{"type":"execute-snapshot","data":{"type":"` + kind + `","data-collections":["$d.t"]}}`)
		r.Until(time.Minute, "an accepted signal", func() bool {
			code, _ := r.Post("/connectors/it/signals", signal)
			return code == http.StatusAccepted
		})
	}
	r.awaitFirstRows()
	r.exec(first, "ALTER TABLE $d._t_new RENAME $d.t")
	r.awaitRows("all rows", func() bool { return len(r.present) == resumedRows })
}

func TestSnapshot_ResumesCompletely(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	t.Parallel()
	scenarios := map[string]func(*resumeRig){
		"at-least-once": func(r *resumeRig) {
			r.set("exactly.once.support", "disabled")
			r.deleteWhileStopped(func() {})
		},
		"to-at-least-once": func(r *resumeRig) { r.deleteWhileStopped(func() { r.set("exactly.once.support", "disabled") }) },
		"to-exactly-once": func(r *resumeRig) {
			r.set("exactly.once.support", "disabled")
			r.deleteWhileStopped(func() { r.set("exactly.once.support", "required") })
		},
		"reset": func(r *resumeRig) {
			r.deleteWhileStopped(func() { r.run("offsets", "reset", "--connector", "it", "--to", "last", "--yes") })
		},
		"schema-set": func(r *resumeRig) {
			r.deleteWhileStopped(func() {
				r.Write("mark.sql", "CREATE TABLE mark (id INT PRIMARY KEY, v INT)")
				r.run("schema", "set", "--connector", "it", "--table", r.expand("$d.mark"), "--from", "binlog.999999:4",
					"--file", filepath.Join(r.Dir, "mark.sql"), "--yes")
			})
		},
	}
	for _, kind := range []string{"backfill", "incremental", "blocking"} {
		for _, first := range []string{"RENAME TABLE $d.t TO $d._t_old", "DROP TABLE $d.t"} {
			scenarios[fmt.Sprint(kind, "-", strings.Fields(first)[0])] = func(r *resumeRig) { r.swap(kind, first) }
		}
	}
	server := mysqltest.Start(t, mysqltest.MySQL97)
	for name, scenario := range scenarios {
		t.Run(name, func(t *testing.T) {
			r := &resumeRig{newBackfillRig(t, server, 7850), map[int]bool{}}
			r.create(resumedRows, "$d.t")
			r.include("t|_t_.*")
			r.set("cdcd.snapshot.max.rows.per.second", "100")
			scenario(r)
		})
	}
}
