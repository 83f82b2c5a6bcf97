package binlog

import (
	"slices"

	"cdcd/schema"
)

// tempTables tracks each session's temporary tables from the statements that create them. The
// server logs statements on temporary tables in STATEMENT format, and MariaDB also in MIXED,
// but most of them look like statements on base tables. Tables created before the Tailer
// started are unknown; for them, only a header flag shows that a statement may use a temporary
// table. A tempTables belongs to one Tailer and outlives its readers.
type tempTables struct {
	tables   map[tempTableKey]struct{}
	complete bool // tables lists every existing temporary table
}

// tempTableKey identifies a temporary table. Replicas log the original server id and thread id.
type tempTableKey struct {
	server, thread uint32
	id             schema.ID
}

// maxTempTables limits the number of tracked tables.
const maxTempTables = 1 << 14

func newTempTables() *tempTables { return &tempTables{tables: map[tempTableKey]struct{}{}} }

// onServerRestart clears all tables, because a restart ends every session. complete is true if
// every group after the restart will be read.
func (t *tempTables) onServerRestart(complete bool) {
	clear(t.tables)
	t.complete = complete
}

// dbSession identifies the database session that ran a statement.
type dbSession struct {
	server, thread uint32
	// threadSpecific is true if the statement uses a temporary table or the connection id.
	threadSpecific bool
}

func (t *tempTables) contains(s dbSession, id schema.ID) bool {
	_, known := t.tables[tempTableKey{s.server, s.thread, id}]
	return known
}

func (t *tempTables) add(s dbSession, id schema.ID) {
	if len(t.tables) >= maxTempTables {
		clear(t.tables)
		t.complete = false
	}
	t.tables[tempTableKey{s.server, s.thread, id}] = struct{}{}
}

func (t *tempTables) drop(s dbSession, id schema.ID) {
	delete(t.tables, tempTableKey{s.server, s.thread, id})
}

// targetKind is the kind of table that a statement operates on.
type targetKind uint8

const (
	targetBase      targetKind = iota // a base table
	targetTemporary                   // a temporary table
	targetUncertain
)

// trackStatement records a statement's effect on temporary tables and returns the kind of its
// target.
func (t *tempTables) trackStatement(s dbSession, e schema.Effects) targetKind {
	switch {
	case e.Makes || e.Drops:
		for _, id := range e.Tables {
			if e.Makes {
				t.add(s, id)
			} else {
				t.drop(s, id)
			}
		}
		return targetTemporary
	case e.Like != (schema.ID{}):
		if t.classifyTable(s, e.Like) == targetBase {
			return targetBase
		}
		return targetUncertain // the definition may be copied from a temporary table
	case e.Fills || len(e.Tables) == 0:
		return targetBase
	case e.Renames:
		return t.trackRename(s, e)
	}
	kind := t.classifyTable(s, e.Tables[0])
	if kind == targetTemporary && len(e.To) > 0 {
		t.trackRename(s, e)
	}
	return kind
}

// classifyTable returns the kind of table that id refers to. A statement on a base table is
// also thread-specific if a column's default is the connection id.
func (t *tempTables) classifyTable(s dbSession, id schema.ID) targetKind {
	switch {
	case !s.threadSpecific:
		return targetBase
	case t.contains(s, id):
		return targetTemporary
	case t.complete:
		return targetBase
	}
	return targetUncertain
}

// trackRename updates the temporary tables that a statement renames. It ignores the
// thread-specific flag, which is unreliable for MariaDB's RENAME TABLE.
func (t *tempTables) trackRename(s dbSession, e schema.Effects) targetKind {
	anyTemporary := slices.ContainsFunc(e.Tables, func(id schema.ID) bool { return t.contains(s, id) })
	if !anyTemporary {
		return targetBase
	}
	kind := targetTemporary
	for i, id := range e.Tables {
		if !t.contains(s, id) {
			kind = targetUncertain
			continue
		}
		t.drop(s, id)
		t.add(s, e.To[i])
	}
	return kind
}
