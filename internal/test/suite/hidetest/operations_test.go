package hidetest

import (
	"fmt"
	"strings"
	"sync"
	"time"

	"cdcd/internal/test/env/mysqltest"
)

// operation is an action of an operator, or a fault. Each begins while the connectors may still be
// reading a change of every table.
type operation struct {
	name  string
	apply func(*run)
}

var operations = []operation{
	{"kill", (*run).killNode},
	{"add the new names", (*run).addNames},
	{"replace the old names", (*run).replaceNames},
	{"snapshot", (*run).snapshot},
	{"repair", (*run).repair},
	{"rewind", (*run).rewind},
	{"rewind into the archive", (*run).rewindIntoArchive},
	{"reset to now", func(r *run) { r.skipRenames(func() string { return "now" }) }},
	{"reset to the end of the binlog", func(r *run) { r.skipRenames(r.readPosition) }},
	{"unlogged renames", (*run).renameUnlogged},
}

func (r *run) killNode() {
	r.Kill()
	r.changeTables()
	r.startNode()
}

// chooseTables returns half of the tables.
func (r *run) chooseTables() []*table { return shuffle(r.random, r.tables)[:(len(r.tables)+1)/2] }

func (r *run) addNames() {
	r.editRules(func(tb *table) { tb.setRule(tb.configured, []columnName{tb.name}) })
}

// replaceNames also lists the copies, because a rewind reads them again.
func (r *run) replaceNames() {
	r.editRules(func(tb *table) { tb.setRule(tb.copies, []columnName{tb.name}) })
}

func (r *run) editRules(edit func(*table)) {
	r.settle()
	for _, tb := range r.chooseTables() {
		edit(tb)
	}
	for _, c := range r.connectors {
		r.restartWith(c.name, c.buildProperties())
	}
}

func (r *run) snapshot() {
	r.settle()
	clear(r.published)
	for _, c := range r.connectors {
		args := []string{"snapshot", c.name, fmt.Sprint("--blocking=", r.random.IntN(2) == 0)}
		for _, tb := range c.tables {
			if tb.id != excludedTable {
				args = append(args, tb.name.qualifiedTable())
			}
		}
		r.runCommand(args...)
	}
	r.settle()
}

// repair changes public values outside the binlog, so that only a repair can publish them.
func (r *run) repair() {
	r.settle()
	for _, c := range r.connectors {
		args := []string{"verify", c.name, "--repair", "--yes", "--values", "--work-dir", r.t.TempDir()}
		for _, tb := range c.tables {
			tb.note += "-repaired"
			r.exec(fmt.Sprintf("SET sql_log_bin = 0; UPDATE %s SET note = '%s', body = '' WHERE id >= %d AND note LIKE '%s%%'; SET sql_log_bin = 1",
				tb.name.qualifiedTable(), tb.note, tb.rows, publicMarker))
		}
		// Topics of former names can cause any exit code. The new values prove the repair.
		out, _ := r.Command(args...)
		_, _ = r.Log.Write([]byte(out))
	}
	r.settle()
}

func (r *run) rewind() {
	r.settle()
	clear(r.published)
	back := 1 + r.random.IntN(min(4, len(r.positions)))
	r.logf("-- rewind by %d rounds, including this one", back)
	for _, c := range r.connectors {
		r.stopConnector(c.name)
	}
	r.resumeAt(r.positions[len(r.positions)-back])
	r.settle()
}

func (r *run) rewindIntoArchive() {
	r.settle()
	r.exec("FLUSH LOCAL BINARY LOGS")
	file, _, _ := strings.Cut(r.readPosition(), ":")
	for _, c := range r.connectors {
		r.Until(15*time.Second, "the archive of "+c.name+" reaches "+file, func() bool {
			s, _ := r.Status()
			return s.Cluster.Connectors[c.name].Source.Archive.File == file
		})
	}
	r.Until(15*time.Second, "the old files are purged", func() bool {
		r.exec("PURGE BINARY LOGS TO '" + file + "'")
		files, err := mysqltest.Query(r.t.Context(), r.session, "SHOW BINARY LOGS")
		return err == nil && len(files) == 1
	})
	r.rewind()
}

// skipRenames resets the connectors to a position after some renames.
func (r *run) skipRenames(target func() string) {
	r.settle()
	for _, c := range r.connectors {
		r.stopConnector(c.name)
	}
	r.renameUnseen()
	r.resumeAt(target())
	r.catchUpAll()
}

func (r *run) renameUnlogged() {
	r.settle()
	r.exec("SET sql_log_bin = 0")
	renamed := r.renameUnseen()
	r.exec("SET sql_log_bin = 1")
	for _, tb := range renamed {
		tb.write()
	}
	r.settle()
	// Later rewinds and copies need a schema history that agrees with the server.
	for _, tb := range renamed {
		if old := tb.previous.qualifiedTable(); old != tb.name.qualifiedTable() {
			tb.exec("DROP TABLE IF EXISTS %s", old)
		}
		if tb.id == excludedTable { // no row reveals its definition
			tb.reloadDump()
		}
	}
}

// renameUnseen runs renames that the connectors will not read. No rewind may cross them, because
// the earlier table definitions are then unknown.
func (r *run) renameUnseen() (renamed []*table) {
	renamed = r.chooseTables()
	for _, tb := range renamed {
		if tb.connector == "contracts" { // a contract refuses a table that it knows under two names
			tb.renameColumn()
		} else {
			renames[r.random.IntN(len(renames))](tb)
		}
	}
	for _, tb := range r.tables {
		tb.originLost = true
	}
	r.positions = nil
	return renamed
}

// resumeAt resets the stopped connectors. A reset is refused if it would reveal hidden data.
func (r *run) resumeAt(position string) {
	for pending := r.connectors; len(pending) > 0; {
		failures := make([]string, len(pending))
		var resets sync.WaitGroup
		for i, c := range pending {
			resets.Go(func() {
				if out, err := r.Command("offsets", "reset", c.name, "--to", position, "--yes"); err != nil {
					failures[i] = fmt.Sprintf("reset to %s: %v: %s", position, err, out)
				}
			})
		}
		resets.Wait()
		var refused []*connector
		for i, c := range pending {
			if failures[i] == "" {
				r.setTarget(c.name, "resume")
				continue
			}
			r.extendRule(c, failures[i])
			r.configure(c.name, c.buildProperties())
			refused = append(refused, c)
		}
		pending = refused
	}
}

// readPosition returns the end of the binlog as FILE:OFFSET.
func (r *run) readPosition() string {
	files, err := mysqltest.Query(r.t.Context(), r.session, "SHOW BINARY LOGS")
	if err != nil {
		r.t.Fatal(err)
	}
	last := files[len(files)-1]
	return last[0].String + ":" + last[1].String
}
