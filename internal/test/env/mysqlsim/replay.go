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
		s.settings["foreign_key_checks"] = catalog.Bool(!logged.SkipsForeignKeys)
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

func (s *Session) replayRows(logged eventlog.Statement) {
	var changes []eventlog.Change
	for _, c := range logged.Changes {
		t := s.openTable(c.Table, lockWrite, forTransaction)
		t.checkTypes(logged.Table(c.Table).Definition)
		c = s.replayChange(t, c)
		if !s.server.config.LogsCascades { // otherwise the source has logged the cascaded changes
			s.enforceForeignKeys(t, c)
		}
		if !slices.Equal(c.Before, c.After) {
			changes = append(changes, c)
		}
	}
	s.logChanges(s.server.requireTable(logged.Tables[0].Name), nil, changes)
}

// checkTypes matches columns by position. Either table may have additional columns at its end.
func (t *table) checkTypes(source *catalog.Table) {
	const codeConversionFailed = 13146
	for i := range min(len(t.Columns), len(source.Columns)) {
		if !t.Columns[i].Type.Equal(source.Columns[i].Type) {
			sqlerr.Raisef(catalog.Choose[uint16](t.dialect, codeConversionFailed, mysql.ER_SLAVE_CONVERSION_FAILED),
				"Column %d of table '%s' cannot be converted", i, t.name)
		}
	}
}

// replayChange applies a change of the source, and returns it with the rows of t.
func (s *Session) replayChange(t *table, c eventlog.Change) eventlog.Change {
	if c.Before == nil {
		defaults := make(catalog.Row, len(t.Columns))
		for i := range defaults {
			defaults[i] = t.Columns[i].ImplicitDefault()
		}
		c.After = overlay(defaults, c.After)
		s.insertRow(t, c.After)
		return c
	}
	r := s.lockByImage(t, c.Before[:min(len(t.Columns), len(c.Before))])
	if r == nil || r.current() == nil {
		sqlerr.Raise(mysql.ER_KEY_NOT_FOUND, t.name.Table)
	}
	c.Before, c.After = r.current(), overlay(r.current(), c.After)
	if !slices.Equal(c.Before, c.After) {
		s.replaceRow(t, r, c.After)
	}
	return c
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
		if row != nil && ((hasKey && t.compareKeys(row, image) == 0) || slices.Equal(row[:len(image)], image)) {
			s.lockRecord(r)
			return r
		}
	}
	return nil
}
