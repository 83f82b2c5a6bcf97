package mysqlsim

import (
	"slices"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/internal/test/env/mysqlsim/internal/catalog"
	"cdcd/internal/test/env/mysqlsim/internal/eventlog"
	"cdcd/internal/test/env/mysqlsim/internal/sqlerr"
	"cdcd/internal/test/env/mysqlsim/internal/syntax"
)

// replay executes a logged group, and logs it with its original GTID and timestamps.
func (s *Session) replay(g *eventlog.Group) {
	s.replaying = g
	defer s.rollback()
	switch g.Kind {
	case eventlog.DDL:
		s.replayStatements(g)
	case eventlog.Transaction, eventlog.XAOnePhase:
		s.begin(syntax.Begin{})
		s.txn.xid = g.XID
		s.replayStatements(g)
		s.atomically(func() { s.commit(g.Kind) })
	case eventlog.XAPrepare:
		s.startBranch(g.XID)
		s.replayStatements(g)
		s.atomically(s.prepareBranch)
	case eventlog.XACommit, eventlog.XARollback:
		s.atomically(func() { s.resolveBranch(g.XID, g.Kind) })
	}
}

func (s *Session) replayStatements(g *eventlog.Group) {
	for _, logged := range g.Statements {
		s.statement, s.database, s.started = logged.Text, logged.Database, logged.Started
		if logged.Changes != nil {
			s.atomically(func() { s.replayRows(logged) })
			continue
		}
		statement := s.server.parse(logged.Text)[0]
		start := s.txn.mark().statements
		s.execute(statement)
		if s.server.dialect.MariaDB && s.txn.mark().statements > start && s.txn.statements[start].Changes != nil {
			s.txn.statements[start].Text = "" // a replica only forwards annotations
		}
	}
}

// replayRows matches columns by position. Either table may have additional columns at its end.
func (s *Session) replayRows(logged eventlog.Statement) {
	const codeConversionFailed = 13146
	t := s.openTable(logged.Table, lockWrite, forTransaction)
	common := min(len(t.Columns), len(logged.Definition.Columns))
	defaults := make(catalog.Row, len(t.Columns))
	for i, c := range t.Columns {
		if i < common && !c.Type.Equal(logged.Definition.Columns[i].Type) {
			sqlerr.Raisef(catalog.Choose[uint16](t.dialect, codeConversionFailed, mysql.ER_SLAVE_CONVERSION_FAILED),
				"Column %d of table '%s' cannot be converted", i, logged.Table)
		}
		defaults[i] = c.ImplicitDefault()
	}
	changes := make([]eventlog.Change, len(logged.Changes))
	for i, c := range logged.Changes {
		if c.Before == nil {
			changes[i].After = overlay(defaults, c.After)
			s.insertRow(t, changes[i].After)
			continue
		}
		r := s.lockByImage(t, c.Before[:common])
		if r == nil || r.current() == nil {
			sqlerr.Raise(mysql.ER_KEY_NOT_FOUND, logged.Table.Table)
		}
		changes[i] = eventlog.Change{Before: r.current(), After: overlay(r.current(), c.After)}
		if !slices.Equal(changes[i].Before, changes[i].After) {
			s.replaceRow(t, r, changes[i].After)
		}
	}
	changes = slices.DeleteFunc(changes, func(c eventlog.Change) bool { return slices.Equal(c.Before, c.After) })
	s.logChanges(logged.Table, t, nil, changes)
}

// overlay returns base with its leading columns replaced by image, or nil if image is nil.
func overlay(base, image catalog.Row) catalog.Row {
	if image == nil {
		return nil
	}
	row := slices.Clone(base)
	copy(row, image)
	return row
}

// lockByImage finds a record by its primary key, or else by all values of a before image.
func (s *Session) lockByImage(t *table, image catalog.Row) *record {
	hasKey := t.Key != nil && slices.Max(t.Key) < len(image)
	for _, r := range t.records {
		row := r.read(readView{allCommits, s.txn})
		if row != nil && (hasKey && t.compareKeys(row, image) == 0 || slices.Equal(row[:len(image)], image)) {
			s.lockRecord(r)
			return r
		}
	}
	return nil
}
