package binlog

import (
	"slices"

	"cdcd/schema"
)

// tempTables tracks the temporary tables of each MySQL session, so that statements on them are
// not mistaken for statements on base tables. The server logs such statements with
// binlog_format=STATEMENT, and MariaDB also with MIXED. Tables created before the Tailer
// started are unknown; for them, only LOG_EVENT_THREAD_SPECIFIC_F shows that a statement may
// use a temporary table. A Tailer keeps its tempTables across reconnects.
type tempTables struct {
	tables   map[tempTableKey]struct{}
	complete bool // no temporary table is missing from the map
	// sessions holds what earlier statements reveal about a session. A key with an id marks a base
	// table that the session has created while it kept the flag.
	sessions map[tempTableKey]sessionKind
	// reported lists the tables of warnShadowed. MySQL 5 logs every drop, even in row format.
	reported []schema.ID
}

// sessionKind determines how the thread-specific flag of a session's statement is interpreted.
type sessionKind uint8

const (
	// sessionKeepsFlag means that the previous statement had the flag for another reason than a
	// temporary table. In a stored program, MySQL and MariaDB 10 do not clear the flag between
	// statements.
	sessionKeepsFlag sessionKind = iota + 1
	// sessionLogsTemporary means that the session has logged a temporary table, so it may have more.
	sessionLogsTemporary
)

// tempTableKey identifies a temporary table by its session and name. It includes the server id
// because a replica's binlog contains the thread ids of several servers.
type tempTableKey struct {
	server, thread uint32
	id             schema.ID
}

// maxTempTables limits the number of tracked tables.
const maxTempTables = 1 << 14

func newTempTables() *tempTables {
	return &tempTables{tables: map[tempTableKey]struct{}{}, sessions: map[tempTableKey]sessionKind{}}
}

// onServerRestart forgets all temporary tables, because a server restart ends every MySQL
// session. Pass true if every statement after the restart will be read: t then knows all
// temporary tables.
func (t *tempTables) onServerRestart(complete bool) {
	clear(t.tables)
	clear(t.sessions)
	t.complete = complete
}

// dbSession identifies the database session that ran a statement.
type dbSession struct {
	server, thread uint32
	// threadSpecific is the event's LOG_EVENT_THREAD_SPECIFIC_F flag. The server sets it if the
	// statement uses a temporary table or CONNECTION_ID(), or drops a table.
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

// isFlagUnexplained reports whether a statement has the thread-specific flag, and a
// temporary table may be the reason. explained means that the statement itself has another reason.
func (t *tempTables) isFlagUnexplained(s dbSession, e schema.Effects, explained bool) bool {
	key := tempTableKey{server: s.server, thread: s.thread}
	if len(t.sessions) >= maxTempTables {
		clear(t.sessions)
	}
	switch kind := t.sessions[key]; {
	case e.Makes, e.Drops, kind == sessionLogsTemporary:
		t.sessions[key] = sessionLogsTemporary
	case !s.threadSpecific:
		delete(t.sessions, key)
	case explained, kind == sessionKeepsFlag:
		t.sessions[key] = sessionKeepsFlag
		// Outside a stored program, the flag after DROP TABLE does mean a temporary table.
		return t.contains(s, e.Like) || slices.ContainsFunc(e.Tables, func(id schema.ID) bool {
			return t.contains(s, id) || (!explained && t.sessions[tempTableKey{s.server, s.thread, id}] != sessionKeepsFlag)
		})
	}
	return s.threadSpecific
}

// noteCreated records the base tables that a session creates while it keeps the flag.
func (t *tempTables) noteCreated(s dbSession, changes []schema.Change) {
	for _, c := range changes {
		if c.Kind == schema.Created && t.sessions[tempTableKey{server: s.server, thread: s.thread}] == sessionKeepsFlag {
			t.sessions[tempTableKey{s.server, s.thread, c.ID}] = sessionKeepsFlag
		}
	}
}

// targetKind is the kind of table that a statement operates on.
type targetKind uint8

const (
	targetBase      targetKind = iota // a base table
	targetTemporary                   // a temporary table
	targetUncertain
)

// trackStatement records which temporary tables a statement creates, drops or renames. It
// returns the kind of table that the statement operates on: base, temporary or uncertain.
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
		return targetUncertain // CREATE TABLE ... LIKE may copy a temporary table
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

// classifyTable determines whether id refers to a base table or a temporary table in session s.
// The thread-specific flag alone does not prove the latter, because the server also sets it for
// a base table with a column that defaults to CONNECTION_ID().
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
