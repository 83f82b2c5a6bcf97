package mysqlsim

import (
	"slices"
	"strings"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/internal/test/env/mysqlsim/internal/catalog"
	"cdcd/internal/test/env/mysqlsim/internal/eventlog"
	"cdcd/internal/test/env/mysqlsim/internal/sqlerr"
	"cdcd/internal/test/env/mysqlsim/internal/syntax"
)

func (s *Session) insert(n *syntax.Insert) result {
	t := s.openTable(n.Table, lockWrite, forTransaction)
	names := n.Columns
	if names == nil {
		names = t.ColumnNames()
	}
	columns := make([]int, len(names))
	for i, name := range names {
		columns[i] = t.RequireColumn(name)
	}
	rows := s.query(n.Query, true).rows
	for _, values := range n.Values {
		row := make(catalog.Row, len(values))
		for i, e := range values {
			row[i] = s.evaluate(e)
		}
		rows = append(rows, row)
	}
	var changes []eventlog.Change
	for _, values := range rows {
		c := eventlog.Change{Table: t.name, After: t.newRow(columns, values)}
		s.insertRow(t, c.After)
		changes = append(changes, s.enforceForeignKeys(t, c)...)
	}
	return s.logChanges(t, columns, changes)
}

// newRow returns a row with values in the given columns, and defaults in the others.
func (t *table) newRow(columns []int, values catalog.Row) catalog.Row {
	if len(values) != len(columns) {
		sqlerr.Raisef(mysql.ER_WRONG_VALUE_COUNT_ON_ROW, "Column count doesn't match value count")
	}
	row := make(catalog.Row, len(t.Columns))
	for i := range row {
		c := &t.Columns[i]
		if j := slices.Index(columns, i); j >= 0 {
			row[i] = c.Convert(values[j], t.Charset)
		} else if c.NotNull && c.Default.IsNull() {
			sqlerr.Raise(mysql.ER_NO_DEFAULT_FOR_FIELD, c.Name)
		} else {
			row[i] = c.Default
		}
	}
	return row
}

func (s *Session) insertRow(t *table, row catalog.Row) {
	r := t.recordFor(row)
	s.lockRecord(r)
	r.checkVacant()
	s.txn.write(r, row)
}

// replaceRow updates a locked record, or deletes it if row is nil.
func (s *Session) replaceRow(t *table, r *record, row catalog.Row) {
	if row == nil || t.compareKeys(r.key, row) == 0 {
		s.txn.write(r, row)
		return
	}
	s.txn.write(r, nil)
	s.insertRow(t, row)
}

func (s *Session) update(n *syntax.Update) result {
	t := s.openTable(n.Table, lockWrite, forTransaction)
	sc := scope{session: s, table: n.Table.Table, columns: t.ColumnNames()}
	columns, values := make([]int, len(n.Set)), make([]evaluator, len(n.Set))
	for i, a := range n.Set {
		columns[i], values[i] = t.RequireColumn(a.Name), sc.compile(a.Expr)
	}
	compare := sc.compileOrder(n.Order, nil)
	records := s.lockMatching(t, sc, n.Where)
	slices.SortStableFunc(records, func(a, b *record) int { return compare(a.current(), b.current()) })
	var changes []eventlog.Change
	for _, r := range applyLimit(records, n.Filter) {
		c := eventlog.Change{Table: t.name, Before: r.current()}
		if n.Set != nil {
			c.After = slices.Clone(c.Before)
		}
		for i, column := range columns { // an assignment sees the previous ones
			c.After[column] = t.Columns[column].Convert(values[i](c.After), t.Charset)
		}
		if !slices.Equal(c.Before, c.After) {
			s.replaceRow(t, r, c.After)
			changes = append(changes, s.enforceForeignKeys(t, c)...)
		}
	}
	return s.logChanges(t, columns, changes)
}

// logChanges adds the statement to the transaction's binlog cache.
func (s *Session) logChanges(t *table, assigned []int, changes []eventlog.Change) result {
	logged := s.describeStatement()
	if s.setting("binlog_format").String() == "ROW" {
		if len(changes) == 0 {
			return result{}
		}
		logged.Tables, logged.Changes = s.mapTables(t, changes[0]), changes
		logged.OpensParent = len(s.server.references(t.name)) > 0 || (len(t.ForeignKeys) > 0 && changes[0].After != nil && s.checksForeignKeys())
		if strings.EqualFold(s.setting("binlog_row_image").String(), "MINIMAL") {
			logged.Tables[0].BeforeColumns, logged.Tables[0].AfterColumns = t.Key, assigned
		}
	}
	s.txn.statements = append(s.txn.statements, logged)
	var r result
	for _, c := range changes {
		if c.Table == t.name {
			r.affected++
		}
	}
	return r
}

func (s *Session) describeStatement() eventlog.Statement {
	return eventlog.Statement{Text: s.statement, Database: s.database, Started: s.started, SkipsForeignKeys: !s.checksForeignKeys()}
}
