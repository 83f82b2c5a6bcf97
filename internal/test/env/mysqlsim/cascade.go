package mysqlsim

import (
	"slices"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/internal/test/env/mysqlsim/internal/catalog"
	"cdcd/internal/test/env/mysqlsim/internal/eventlog"
	"cdcd/internal/test/env/mysqlsim/internal/sqlerr"
)

// enforceForeignKeys checks and cascades a change that was written to t. It returns the changes to log.
func (s *Session) enforceForeignKeys(t *table, c eventlog.Change) []eventlog.Change {
	keepsKey := c.Before != nil && c.After != nil && t.compareKeys(c.Before, c.After) == 0
	if keepsKey || !s.checksForeignKeys() {
		return []eventlog.Change{c}
	}
	if c.After != nil {
		s.requireParents(t, c.After)
	}
	var cascaded []eventlog.Change
	if c.Before != nil {
		for _, k := range s.server.references(t.name) {
			cascaded = append(cascaded, s.cascade(t, k, c)...)
		}
	}
	if !s.server.config.LogsCascades {
		cascaded = nil
	}
	return append(cascaded, c)
}

func (s *Session) requireParents(child *table, row catalog.Row) {
	for _, k := range child.ForeignKeys {
		if parent := s.server.tables[k.Parent]; parent == nil || s.lockRelated(parent, child, row).current() == nil {
			sqlerr.Raisef(mysql.ER_NO_REFERENCED_ROW_2, "Cannot add or update a child row: foreign key '%s' fails", k.Name)
		}
	}
}

// cascade applies a parent's delete or change of key to one child table.
func (s *Session) cascade(parent *table, k reference, cause eventlog.Change) []eventlog.Change {
	child := s.openTable(k.child, lockWrite, forTransaction)
	r := s.lockRelated(child, parent, cause.Before)
	c := eventlog.Change{Table: k.child, Before: r.current()}
	switch {
	case c.Before == nil:
		return nil
	case !k.cascades(cause):
		sqlerr.Raisef(mysql.ER_ROW_IS_REFERENCED_2, "Cannot delete or update a parent row: foreign key '%s' fails", k.Name)
	case cause.After == nil:
	case s.lockRelated(child, parent, cause.After).current() != nil:
		sqlerr.Raisef(mysql.ER_FOREIGN_DUPLICATE_KEY_WITH_CHILD_INFO, "Foreign key '%s' would lead to a duplicate entry", k.Name)
	default:
		c.After = child.setKey(slices.Clone(c.Before), parent, cause.After)
	}
	s.replaceRow(child, r, c.After)
	return s.enforceForeignKeys(child, c)
}

func (k reference) cascades(c eventlog.Change) bool {
	if c.After == nil {
		return k.CascadesDelete
	}
	return k.CascadesUpdate
}

// lockRelated locks the record of t that has the same key as a row of another table.
func (s *Session) lockRelated(t, other *table, row catalog.Row) *record {
	key := make(catalog.Row, len(t.Columns))
	for i := range key { // ALTER TABLE also converts the records that have only a key
		key[i] = t.Columns[i].ImplicitDefault()
	}
	r := t.recordFor(t.setKey(key, other, row))
	s.lockRecord(r)
	return r
}

// setKey copies the key from a row of another table into a row of t, which it returns.
func (t *table) setKey(row catalog.Row, other *table, from catalog.Row) catalog.Row {
	for i, column := range t.Key {
		row[column] = from[other.Key[i]]
	}
	return row
}

// mapTables returns t and the tables to which a change like c can cascade. The binlog has their table maps,
// except with native foreign keys.
func (s *Session) mapTables(t *table, c eventlog.Change) []eventlog.Table {
	tables := []eventlog.Table{{Name: t.name, ID: t.id, Definition: t.Table}}
	for _, k := range s.server.references(t.name) {
		if c.Before != nil && k.cascades(c) && (t.dialect.MariaDB || (s.server.config.LogsCascades && s.checksForeignKeys())) {
			tables = append(tables, s.mapTables(s.server.tables[k.child], c)...)
		}
	}
	return tables
}
