package schema

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
)

// Follow applies a statement from the binlog. Unlike [Tracker.Apply], it tries to continue
// after unsupported DDL, which would otherwise stop the connector after every restart.
// [ErrRows] is never tolerated. For other errors, the first matching rule applies:
//   - If [Tracker.Give] registered definitions for the transaction, Follow uses them.
//   - If the statement sets the defaults of a database, its character set becomes unknown.
//   - If the statement could change rows, or tables that it does not name, Follow returns
//     Apply's error and changes nothing; see [Tracker.Skip].
//   - Otherwise Follow marks the named tables as [Lost]. The caller must obtain their
//     definitions before it decodes more of their rows.
func (t *Tracker) Follow(d DDL) ([]Change, error) {
	k, tokens := scanStatement(d, t.flavor)
	changes, err := []Change(nil), cmp.Or(t.checkTemporary(d, k, tokens), t.checkAmbiguous(d, k, tokens))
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
	case k == alterDatabase, k == createDatabase && !startsWith(tokens, "CREATE", "OR", "REPLACE"):
		return t.forgetCharset(databaseOf(k, tokens, d.Database), err)
	case !k.changesNamedTables() || !hasSubject(tokens):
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
		for id := range candidateTables(k, tokens, d.Database) {
			if id = t.normalizeID(id); (id == subject || t.Table(id) != nil) && !yield(id) {
				return
			}
		}
	}), nil
}

// hasSubject reports whether a complete name stands where a statement names its table or database.
func hasSubject(tokens []token) bool {
	name := tokens[subjectIndex(tokens):]
	return nameLen(name) > 0 && !name[0].is("IF") && !startsWith(name[nameLen(name):], ".")
}

// databaseOf returns the database that a statement creates, alters or drops, or "" if it names none.
func databaseOf(k statementKind, tokens []token, current string) string {
	switch name := tokens[subjectIndex(tokens):]; {
	case k == alterDatabase && !isDatabaseName(name):
		return current
	case hasSubject(tokens):
		return name[0].text
	}
	return ""
}

// forgetCharset makes the default character set of a database unknown. It returns cause if the
// name is empty.
func (t *Tracker) forgetCharset(database string, cause error) ([]Change, error) {
	if database == "" {
		return nil, cause
	}
	f := &applier{tracker: t, tables: map[ID]*Table{}}
	f.putVersion(DatabaseChanged, &Table{ID: t.normalizeID(ID{Database: database}), Charset: unknownCharset}, ID{})
	return f.commit(), nil
}

// Skip continues after a statement that [Tracker.Follow] has rejected with the given cause, if it
// names its table or database, and mentions no table for which needed returns true. The mentioned
// tables become [Lost]. Otherwise Skip changes nothing and returns cause.
func (t *Tracker) Skip(d DDL, cause error, needed func(ID) bool) ([]Change, error) {
	head, first := leadingTokens(d, t.flavor)
	k, tokens := classify(first), head.allTokens()
	if !errors.Is(cause, ErrDDL) || errors.Is(cause, ErrRows) || !hasSubject(tokens) {
		return nil, cause
	}
	var ids []ID
	switch object := tokens[subjectIndex(tokens)-1]; {
	case k == truncateTable, object.is("TABLE"):
		ids = append(ids, t.normalizeID(subjectOf(tokens, d.Database)))
	case k == unknownKind && !object.isAny("DATABASE", "SCHEMA"):
		return nil, cause
	}
	for id := range mentionedTables(tokens[subjectIndex(tokens):], d.Database) {
		if id = t.normalizeID(id); t.tableExists(id) {
			ids = append(ids, id)
		}
		if k != truncateTable && id.Database == t.normalizeID(ID{Database: d.Database}).Database {
			ids = append(ids, t.tablesIn(id.Name)...)
		}
	}
	if slices.ContainsFunc(ids, needed) {
		return nil, cause
	}
	return t.markUnknown(d, cause, slices.Values(ids)), nil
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

// checkAmbiguous returns an error if a literal depends on an sql_mode that MariaDB does not log.
func (t *Tracker) checkAmbiguous(d DDL, k statementKind, tokens []token) error {
	if t.flavor != FlavorMariaDB || (k != createTable && k != alterTable) {
		return nil
	}
	// The server parses the statement in the session's mode, but logs that of SET STATEMENT.
	head, _ := leadingTokens(d, t.flavor)
	prefix := strings.ToUpper(strings.TrimSuffix(d.Statement, head.rest))
	if strings.Contains(prefix, "SQL_MODE") && strings.Contains(head.rest, `\`) {
		return fmt.Errorf("%s %s: SET STATEMENT hides the sql_mode that applies to backslashes", k, subjectName(tokens, d.Database))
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

// candidateTables yields the tables that a statement may change, even if it cannot be parsed. The
// statement must have a subject. The result omits only the names in positions that are known to
// change no table.
func candidateTables(k statementKind, tokens []token, database string) iter.Seq[ID] {
	rest := tokens[subjectIndex(tokens):]
	names := slices.Clone(rest[:nameLen(rest)])
	switch k { //nolint:exhaustive // the other kinds change only their subject
	case dropTable, renameTable, dropSequence:
		names = rest
	case alterTable:
		for _, clause := range splitItems(afterWait(rest[len(names):])) {
			if !changesOwnTable(clause) {
				names = append(names, clause...)
			}
		}
	}
	return mentionedTables(names, database)
}

// changesOwnTable reports whether a clause of ALTER TABLE can change only the altered table.
func changesOwnTable(clause []token) bool {
	return len(clause) > 0 && indexKeywords(clause, "TABLE") < 0 && (isIndexOrOption(clause) || startsWith(clause, "RENAME", "COLUMN") ||
		clause[0].isAny("ADD", "DROP", "CHANGE", "MODIFY", "ALTER") || clause[0].isAny(storageOptions...))
}

// mentionedTables yields every identifier, with its qualifier, as a possible table name.
func mentionedTables(tokens []token, database string) iter.Seq[ID] {
	return func(yield func(ID) bool) {
		for rest := tokens; len(rest) > 0; {
			id, n := nameAt(rest, database)
			if n > 0 && !yield(id) {
				return
			}
			rest = rest[max(n, 1):]
		}
	}
}

// Touches reports whether a statement may change the definition of table id or the default
// charset of its database. It returns true for any statement whose kind is not recognized.
func Touches(d DDL, flavor Flavor, id ID) bool {
	k, tokens := scanStatement(d, flavor)
	switch k {
	case noTableChange, changesRows, truncateTable:
		return false
	case unknownKind:
		return true
	case createDatabase, alterDatabase, dropDatabase:
		name := databaseOf(k, tokens, d.Database)
		return name == "" || equalFold(name, id.Database) || equalFold(name, oldDirectoryPrefix+id.Database)
	case createTable, alterTable, dropTable, renameTable, createIndex, dropIndex, createSequence, dropSequence:
	}
	if !hasSubject(tokens) {
		return true
	}
	for named := range candidateTables(k, tokens, d.Database) {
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
	dropsOne := k == dropTable && !containsAny(tokens, ",")
	return true, (dropsOne || k == alterTable) && !containsAny(tokens, "EXISTS")
}

// TouchesAny reports whether a statement may change the definition of any table or database.
func TouchesAny(d DDL, flavor Flavor) bool {
	_, first := leadingTokens(d, flavor)
	k := classify(first)
	return k != noTableChange && k != changesRows && k != truncateTable
}

// Describe summarizes a statement by its kind and first table, as in "ALTER TABLE shop.orders".
// It includes nothing else from the statement.
func Describe(d DDL, flavor Flavor) string {
	k, tokens := scanStatement(d, flavor)
	return k.String() + " " + subjectName(tokens, d.Database)
}
