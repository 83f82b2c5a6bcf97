package schema

import (
	"errors"
	"fmt"
	"iter"
	"slices"
)

// Follow applies a statement from the binlog. Unlike [Tracker.Apply], it tries to continue
// after unsupported DDL, which would otherwise stop the connector after every restart.
// [ErrRows] is never tolerated. For other errors, the first matching rule applies:
//   - If [Tracker.Give] registered definitions for the transaction, Follow uses them.
//   - If the statement could change rows, or tables that it does not name, Follow returns
//     Apply's error and changes nothing.
//   - Otherwise Follow marks the named tables as [Lost]. The caller must obtain their
//     definitions before it decodes more of their rows.
func (t *Tracker) Follow(d DDL) ([]Change, error) {
	k, tokens := scanStatement(d, t.flavor)
	changes, err := []Change(nil), t.checkTemporary(d, k, tokens)
	if err == nil {
		changes, err = t.Apply(d)
	}
	if err == nil || errors.Is(err, ErrRows) {
		return changes, err
	}
	filled := k == createTable && len(sourceQuery(tokens)) > 0
	if filled && !d.RowsLeftOut {
		return nil, fmt.Errorf("%w: %w", ErrRows, err)
	}
	if changes = t.applySupplied(func(g *Table) bool { return g.From == d.Group }); len(changes) > 0 {
		return changes, nil
	}
	subject := t.normalizeID(subjectOf(tokens, d.Database))
	switch {
	case !k.changesNamedTables() || subject.IsDatabase():
		return nil, err
	case filled:
		return t.markUnknown(d, err, slices.Values([]ID{subject})), nil
	case d.Doubt != "" && k == renameTable:
		// Each of the names may be that of a temporary table.
		var ids []ID
		for _, id := range slices.Concat(renamedTables(tokens, d.Database)) {
			if tb := t.Table(id); tb != nil {
				ids = append(ids, tb.ID)
			}
		}
		return t.markUnknown(d, err, slices.Values(ids)), nil
	case d.Doubt != "" && k != createTable && t.Table(subject) == nil:
		// No permanent table has this name, so the statement refers to a temporary table and is
		// ignored.
		return nil, nil
	case d.Doubt != "":
		return t.markUnknown(d, err, slices.Values([]ID{subject})), nil
	}
	return t.markUnknown(d, err, func(yield func(ID) bool) {
		for id := range candidateTables(tokens, d.Database) {
			if id = t.normalizeID(id); (id == subject || t.Table(id) != nil) && !yield(id) {
				return
			}
		}
	}), nil
}

// checkTemporary returns an error if the statement may refer to a temporary table. There are
// two signs of this:
//   - The caller has set d.Doubt.
//   - The statement renames a table to an existing name, which only a temporary table allows.
func (t *Tracker) checkTemporary(d DDL, k statementKind, tokens []token) error {
	if d.Doubt != "" {
		return fmt.Errorf("%s %s: %s", k, subjectName(tokens, d.Database), d.Doubt)
	}
	if k != renameTable || t.flavor == FlavorMySQL {
		return nil
	}
	renamed := map[ID]bool{}
	from, to := renamedTables(tokens, d.Database)
	optional := startsWith(tokens[2:], "IF", "EXISTS")
	for i := range from {
		if optional && t.Table(from[i]) == nil {
			continue // IF EXISTS skips the rename of a missing table
		}
		id := t.normalizeID(to[i])
		if t.Table(id) != nil && !renamed[id] {
			return fmt.Errorf("%s %s: table %s already exists", k, subjectName(tokens, d.Database), id)
		}
		renamed[t.normalizeID(from[i])] = true
	}
	return nil
}

// markUnknown discards the definitions of the given tables, because statement d could not be
// applied, and records the error as the reason.
func (t *Tracker) markUnknown(d DDL, cause error, ids iter.Seq[ID]) []Change {
	reason := fmt.Sprintf("%v (transaction %s)", cause, d.Group)
	f := &applier{tracker: t, tables: map[ID]*Table{}}
	for id := range ids {
		if _, seen := f.tables[id]; seen || !t.isTracked(id) {
			continue
		}
		f.loseTable(id, reason)
	}
	return f.commit()
}

// changesNamedTables reports whether this kind of statement changes table definitions only, and
// only for the tables that it names.
func (k statementKind) changesNamedTables() bool {
	switch k {
	case createTable, alterTable, dropTable, renameTable, createIndex, dropIndex, createSequence, dropSequence:
		return true
	case unknownKind, noTableChange, changesRows, truncateTable, createDatabase, alterDatabase, dropDatabase:
	}
	return false
}

// candidateTables yields every identifier in a statement as a possible table name. An
// identifier after a dot is qualified with the one before the dot.
func candidateTables(tokens []token, database string) iter.Seq[ID] {
	return func(yield func(ID) bool) {
		for i, t := range tokens {
			if !t.isName() {
				continue
			}
			id := ID{Database: database, Name: t.text}
			if i > 1 && tokens[i-1].is(".") && tokens[i-2].isName() {
				id.Database = tokens[i-2].text
			}
			if !yield(id) {
				return
			}
		}
	}
}

// Touches reports whether a statement may change the definition of table id or the default
// charset of its database. It returns true for DDL that mentions the table or database, and for
// any statement whose kind is not recognized.
func Touches(d DDL, flavor Flavor, id ID) bool {
	k, tokens := scanStatement(d, flavor)
	switch k {
	case noTableChange, changesRows, truncateTable:
		return false
	case unknownKind:
		return true
	case createDatabase, alterDatabase, dropDatabase:
		return equalFold(d.Database, id.Database) || containsName(tokens, id.Database)
	case createTable, alterTable, dropTable, renameTable, createIndex, dropIndex, createSequence, dropSequence:
	}
	for named := range candidateTables(tokens, d.Database) {
		if equalFold(named.Name, id.Name) && (named.Database == "" || equalFold(named.Database, id.Database)) {
			return true
		}
	}
	return false
}

// MayBeSkipped reports whether d is a CREATE TABLE or CREATE DATABASE with IF NOT EXISTS that the server
// may have skipped. Such a statement changes no existing table.
func MayBeSkipped(d DDL, flavor Flavor) bool {
	k, tokens := scanStatement(d, flavor)
	executed := d.Executed && (k != createDatabase || flavor != FlavorMariaDB) // MariaDB logs a skipped CREATE DATABASE
	return !executed && (k == createTable || k == createDatabase) && len(tokens) > 2 && startsWith(tokens[2:], "IF", "NOT", "EXISTS")
}

// Presumes reports whether a table existed before a statement from MariaDB's binlog. The second result
// is false if the statement does not prove either. Unlike MySQL, MariaDB logs CREATE TABLE IF NOT EXISTS
// only if it creates the table.
func (t *Tracker) Presumes(d DDL, id ID) (exists, proven bool) {
	k, tokens := scanStatement(d, t.flavor)
	if t.flavor != FlavorMariaDB || d.Failed || d.Doubt != "" || t.normalizeID(subjectOf(tokens, d.Database)) != id {
		return false, false
	}
	if k == createTable {
		return false, startsWith(tokens, "CREATE", "TABLE")
	}
	dropsOne := k == dropTable && !slices.ContainsFunc(tokens, func(t token) bool { return t.is(",") })
	return true, (dropsOne || k == alterTable) && !slices.ContainsFunc(tokens, func(t token) bool { return t.is("EXISTS") })
}

// TouchesAny reports whether a statement may change the definition of any table or database.
func TouchesAny(d DDL, flavor Flavor) bool {
	_, first := leadingTokens(d, flavor)
	k := classify(first)
	return k != noTableChange && k != changesRows && k != truncateTable
}

// containsName reports whether a name is among tokens.
func containsName(tokens []token, name string) bool {
	return slices.ContainsFunc(tokens, func(t token) bool { return t.isName() && equalFold(t.text, name) })
}

// Describe summarizes a statement by its kind and first table, as in "ALTER TABLE shop.orders".
// It includes nothing else from the statement.
func Describe(d DDL, flavor Flavor) string {
	k, tokens := scanStatement(d, flavor)
	return k.String() + " " + subjectName(tokens, d.Database)
}
