package schema

import (
	"cmp"
	"slices"
	"strings"
)

// UnloggedChange is a statement's effect on the rows of one table, for which the server
// writes no row events.
type UnloggedChange struct {
	Table ID
	// Operation consists of keywords only, such as "DROP PARTITION".
	Operation string
	// Removes and Adds report whether rows may leave the table, and whether rows may enter it.
	Removes, Adds bool
}

// UnloggedChanges returns the tables whose rows a statement removes or adds without row
// events, including tables that t does not track. Call it before [Tracker.Follow]: only known
// tables count as dropped.
func (t *Tracker) UnloggedChanges(d DDL) []UnloggedChange {
	k, tokens := read(d, t.flavor)
	o := outline{ddl: d, tokens: tokens}
	replaces := words(tokens, "CREATE", "OR", "REPLACE")
	switch {
	case k == alterTable:
		return t.alteredRows(d, tokens)
	case k == truncateTable:
		return t.emptied("TRUNCATE TABLE", subjectOf(tokens, d.Database))
	case k == createTable && replaces:
		return t.emptied("DROP TABLE", subjectOf(tokens, d.Database))
	case k == dropTable:
		var ids []ID
		for _, p := range o.drops() {
			ids = append(ids, p.ID)
		}
		return t.emptied("DROP TABLE", ids...)
	case k == dropDatabase, k == createDatabase && replaces:
		return t.emptied("DROP DATABASE", t.tablesIn(o.object())...)
	}
	return nil
}

// emptied returns a change for each of the tables that exists.
func (t *Tracker) emptied(operation string, ids ...ID) (changes []UnloggedChange) {
	for _, id := range ids {
		if id = t.stored(id); t.exists(id) {
			changes = append(changes, UnloggedChange{Table: id, Operation: operation, Removes: true})
		}
	}
	return changes
}

// exists reports whether a table is known to exist, with or without a definition.
func (t *Tracker) exists(id ID) bool { return t.Table(id) != nil || t.unread[id] != "" }

// tablesIn returns the sorted names of a database's tables and sequences.
func (t *Tracker) tablesIn(database string) (ids []ID) {
	database = t.stored(ID{Database: database}).Database
	for id := range t.tables {
		ids = append(ids, id)
	}
	for id := range t.unread {
		ids = append(ids, id)
	}
	ids = slices.DeleteFunc(ids, func(id ID) bool { return id.Database != database || id.IsDatabase() })
	slices.SortFunc(ids, ID.compare)
	return ids
}

// alteredRows returns the changes of an ALTER TABLE statement.
func (t *Tracker) alteredRows(d DDL, tokens []token) []UnloggedChange {
	r, err := rewrite(alterTable, tokens, d.SQLMode, t.flavor)
	if err != nil || r.unlogged.Operation == "" {
		return nil
	}
	own := r.unlogged
	own.Table = t.stored(subjectOf(tokens, d.Database))
	if r.ifExists && !t.exists(own.Table) {
		return nil
	}
	other := cmp.Or(r.made, r.taken, r.exchanged)
	if other.IsDatabase() {
		return []UnloggedChange{own}
	}
	other.Database = cmp.Or(other.Database, d.Database)
	return []UnloggedChange{own, {Table: t.stored(other), Operation: own.Operation, Removes: own.Adds, Adds: own.Removes}}
}

// noteUnlogged records the effect on rows of the ALTER TABLE clause at the start of tokens.
func (r *rewriter) noteUnlogged(tokens []token) {
	switch {
	case len(tokens) < 2:
	case tokens[0].any("DROP", "TRUNCATE") && tokens[1].is("PARTITION"):
		r.unlogged = UnloggedChange{Operation: strings.ToUpper(tokens[0].text) + " PARTITION", Removes: true}
	case words(tokens, "EXCHANGE", "PARTITION") && len(tokens) > 5:
		r.unlogged = UnloggedChange{Operation: "EXCHANGE PARTITION", Removes: true, Adds: true}
		r.exchanged = tableID(tokens[5:], "") // EXCHANGE PARTITION p WITH TABLE t
	case words(tokens, "CONVERT", "PARTITION"):
		r.unlogged = UnloggedChange{Operation: "CONVERT PARTITION", Removes: true}
	case words(tokens, "CONVERT", "TABLE"):
		r.unlogged = UnloggedChange{Operation: "CONVERT TABLE", Adds: true}
	case tokens[0].is("DISCARD") && tokens[1].any("TABLESPACE", "PARTITION"):
		r.unlogged = UnloggedChange{Operation: "DISCARD TABLESPACE", Removes: true}
	case tokens[0].is("IMPORT") && tokens[1].any("TABLESPACE", "PARTITION"):
		r.unlogged = UnloggedChange{Operation: "IMPORT TABLESPACE", Adds: true}
	}
}

// CascadingKeys returns the foreign keys in the output of SHOW CREATE TABLE that change the
// table's rows when a parent row changes. Each has the form "name (ON DELETE CASCADE)".
// SET DEFAULT is ignored, because InnoDB treats it as RESTRICT.
func CascadingKeys(createTable string) (keys []string) {
	if !strings.Contains(createTable, "REFERENCES") {
		return nil
	}
	l := lexer{rest: createTable}
	tokens := l.tokens()
	open := slices.IndexFunc(tokens, func(t token) bool { return t.is("(") })
	if open < 0 {
		return nil
	}
	for rest := tokens[open : open+parens(tokens[open:])]; len(rest) > 1; {
		var key []token
		key, rest = item(rest[1:])
		if !words(key, "CONSTRAINT") || index(key, "FOREIGN", "KEY") != 2 {
			continue
		}
		var actions []string
		for _, action := range []string{"ON DELETE CASCADE", "ON DELETE SET NULL", "ON UPDATE CASCADE", "ON UPDATE SET NULL"} {
			if index(key, strings.Fields(action)...) >= 0 {
				actions = append(actions, action)
			}
		}
		if len(actions) > 0 {
			keys = append(keys, key[1].text+" ("+strings.Join(actions, " ")+")")
		}
	}
	return keys
}
