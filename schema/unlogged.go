package schema

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// UnloggedChange is a statement's effect on the rows of one table, for which the server
// writes no row events.
type UnloggedChange struct {
	Table ID
	// Operation names the SQL operation, such as "DROP PARTITION". It contains no identifiers
	// or values.
	Operation string
	// Removes is true if the operation may remove rows from the table, and Adds if it may add
	// rows.
	Removes, Adds bool
}

// UnloggedChanges returns the tables in which a statement adds or removes rows without row
// events, as TRUNCATE does. The result includes tables that t's filter excludes. Call it before
// [Tracker.Follow] applies the statement, because Follow forgets dropped tables.
func (t *Tracker) UnloggedChanges(d DDL) []UnloggedChange {
	k, tokens := scanStatement(d, t.flavor)
	o := outline{ddl: d, tokens: tokens}
	replaces := startsWith(tokens, "CREATE", "OR", "REPLACE")
	switch {
	case k == alterTable && indexKeywords(tokens[:subjectIndex(tokens)], "IGNORE") >= 0: // it deletes the rows that violate a unique key
		return append(t.alteredRows(d, tokens), t.removedRows("ALTER IGNORE TABLE", subjectOf(tokens, d.Database))...)
	case k == alterTable:
		return t.alteredRows(d, tokens)
	case k == truncateTable:
		return t.removedRows("TRUNCATE TABLE", subjectOf(tokens, d.Database))
	case (k == createTable || k == createSequence) && replaces:
		return t.removedRows("DROP TABLE", subjectOf(tokens, d.Database))
	case k == dropTable:
		var ids []ID
		for _, p := range o.dropParts() {
			ids = append(ids, p.ID)
		}
		return t.removedRows("DROP TABLE", ids...)
	case k == dropDatabase, k == createDatabase && replaces:
		return t.removedRows("DROP DATABASE", t.tablesIn(o.objectName())...)
	}
	return nil
}

// removedRows returns an UnloggedChange with Removes set for each given table that exists.
func (t *Tracker) removedRows(operation string, ids ...ID) (changes []UnloggedChange) {
	for _, id := range ids {
		if id = t.normalizeID(id); t.tableExists(id) {
			changes = append(changes, UnloggedChange{Table: id, Operation: operation, Removes: true})
		}
	}
	return changes
}

// tableExists reports whether a table is known to exist, with or without a definition.
func (t *Tracker) tableExists(id ID) bool { return t.Table(id) != nil || t.unknown[id] != "" }

// tablesIn returns the sorted names of a database's tables and sequences.
func (t *Tracker) tablesIn(database string) (ids []ID) {
	database = t.normalizeID(ID{Database: database}).Database
	ids = slices.AppendSeq(ids, maps.Keys(t.tables))
	ids = slices.AppendSeq(ids, maps.Keys(t.unknown))
	ids = slices.DeleteFunc(ids, func(id ID) bool { return id.Database != database || id.IsDatabase() })
	slices.SortFunc(ids, ID.compare)
	return ids
}

// alteredRows returns the tables whose rows an ALTER TABLE statement adds or removes without
// row events.
func (t *Tracker) alteredRows(d DDL, tokens []token) []UnloggedChange {
	r, err := rewriteStatement(alterTable, tokens, d.SQLMode, t.flavor)
	if err != nil || r.unlogged.Operation == "" {
		return nil
	}
	own := r.unlogged
	own.Table = t.normalizeID(subjectOf(tokens, d.Database))
	if r.ifExists && !t.tableExists(own.Table) {
		return nil
	}
	other := cmp.Or(r.toTable, r.fromTable, r.exchanged)
	if other.IsDatabase() {
		return []UnloggedChange{own}
	}
	other.Database = cmp.Or(other.Database, d.Database)
	return []UnloggedChange{own, {Table: t.normalizeID(other), Operation: own.Operation, Removes: own.Adds, Adds: own.Removes}}
}

// noteUnlogged records in r.unlogged whether the leading ALTER TABLE clause adds or removes
// rows without row events, as DROP PARTITION does.
func (r *rewriter) noteUnlogged(tokens []token) {
	switch {
	case len(tokens) < 2:
	case tokens[0].isAny("DROP", "TRUNCATE") && tokens[1].is("PARTITION"):
		r.unlogged = UnloggedChange{Operation: strings.ToUpper(tokens[0].text) + " PARTITION", Removes: true}
	case startsWith(tokens, "EXCHANGE", "PARTITION") && len(tokens) > 5:
		r.unlogged = UnloggedChange{Operation: "EXCHANGE PARTITION", Removes: true, Adds: true}
		r.exchanged = tableID(tokens[5:], "") // EXCHANGE PARTITION p WITH TABLE t
	case startsWith(tokens, "REORGANIZE", "PARTITION") && containsAny(tokens, "IN"): // it deletes the rows that the new lists omit
		r.unlogged = UnloggedChange{Operation: "REORGANIZE PARTITION", Removes: true}
	case startsWith(tokens, "CONVERT", "PARTITION"):
		r.unlogged = UnloggedChange{Operation: "CONVERT PARTITION", Removes: true}
	case startsWith(tokens, "CONVERT", "TABLE"):
		r.unlogged = UnloggedChange{Operation: "CONVERT TABLE", Adds: true}
	case tokens[0].is("DISCARD") && tokens[1].isAny("TABLESPACE", "PARTITION"):
		r.unlogged = UnloggedChange{Operation: "DISCARD TABLESPACE", Removes: true}
	case tokens[0].is("IMPORT") && tokens[1].isAny("TABLESPACE", "PARTITION"):
		r.unlogged = UnloggedChange{Operation: "IMPORT TABLESPACE", Adds: true}
	}
}

// RestrictsRows reports whether DDL adds a restriction that a [Table] does not describe: a check,
// partitions that omit some values, or a unique key on a prefix or an expression.
func RestrictsRows(d DDL, flavor Flavor) bool {
	_, tokens := scanStatement(d, flavor)
	if containsAny(tokens, "PARTITION") && containsAny(tokens, "VALUES") && !containsAny(tokens, "MAXVALUE") && indexKeywords(tokens, "ADD", "PARTITION") < 0 {
		return true
	}
	return slices.ContainsFunc(splitItems(tokens), func(item []token) bool {
		for i, t := range item {
			rest := item[i+1:]
			if (t.is("CHECK") && parenLen(rest) > 0) || (i > 0 && t.is("ENFORCED") && !item[i-1].is("NOT")) {
				return true
			}
			if !t.isAny("UNIQUE", "PRIMARY") {
				continue
			}
			parts := rest[max(0, indexAny(rest, "(")):]
			if n := parenLen(parts); n > 0 && containsAny(parts[1:n], "(") {
				return true
			}
		}
		return false
	})
}
