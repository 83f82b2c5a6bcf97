package schema

import (
	"cmp"
	"maps"
	"slices"
)

// Rename is one change of a table's name.
type Rename struct{ From, To ID }

// Renames returns the renames in a RENAME TABLE or ALTER TABLE statement, in order. Unlike
// [Tracker.Follow], it includes tables that t does not know.
func (t *Tracker) Renames(d DDL) (renames []Rename) {
	k, tokens := scanStatement(d, t.flavor)
	if k != renameTable && k != alterTable {
		return nil
	}
	o := outline{ddl: d, tokens: tokens}
	from, i := o.parseID(o.nameIndex())
	for ; i+1 < len(tokens); i++ {
		var to ID
		switch next := tokens[i+1]; {
		case tokens[i-1].is("."): // a keyword after a dot is a name
		case k == renameTable && tokens[i].is(","):
			from, _ = o.parseID(i + 1)
		case k == renameTable && tokens[i].is("TO"):
			to, _ = o.parseID(i + 1)
		case !tokens[i].is("RENAME") || next.isAny("COLUMN", "INDEX", "KEY"):
		case next.isAny("TO", "AS", "="):
			to, _ = o.parseID(i + 2)
		default:
			to, _ = o.parseID(i + 1)
		}
		if r := (Rename{t.normalizeID(from), t.normalizeID(to)}); !to.IsDatabase() && r.From != r.To {
			renames = append(renames, r)
		}
	}
	return renames
}

// Subjects returns the tables or databases that a statement may create, alter, rename, empty or drop.
// Unlike [Touches], it ignores those that the statement only refers to. It omits an object that t knows
// if IF NOT EXISTS protects it. complete is false if the statement may change other objects.
func (t *Tracker) Subjects(d DDL) (ids []ID, complete bool) {
	switch k, tokens := scanStatement(d, t.flavor); k { //nolint:exhaustive // all other kinds name tables
	case noTableChange:
		return nil, true
	case unknownKind, changesRows:
		return nil, false
	case createDatabase, alterDatabase, dropDatabase:
		ids = []ID{{Database: databaseOf(k, tokens, d.Database)}}
	default:
		ids = changedTables(k, tokens, d.Database)
		for _, r := range t.Renames(d) {
			ids = append(ids, r.To)
		}
	}
	for i := range ids {
		ids[i] = t.normalizeID(ids[i])
	}
	ids = slices.Compact(slices.DeleteFunc(ids, func(id ID) bool { return id.Database == "" }))
	if len(ids) == 1 && t.tables[ids[0]] != nil && MayBeSkipped(d, t.flavor) {
		return nil, true
	}
	return ids, len(ids) > 0
}

// changedTables returns the names that follow a keyword such as TABLE, and the rest of a list of tables.
func changedTables(k statementKind, tokens []token, database string) (ids []ID) {
	isList, isIndex := k == dropTable || k == dropSequence || k == renameTable, k == createIndex || k == dropIndex
	for i := 1; i < len(tokens); i++ {
		switch previous := tokens[i-1]; {
		case i > 1 && tokens[i-2].is("."): // a keyword after a dot is a name
			continue
		case previous.is("TABLE"), i == 2 && previous.is("TABLES"), isSequence(tokens, i-1), isIndex && previous.is("ON"), isList && previous.is(","):
		case i > 1 || k != truncateTable || tokens[i].is("TABLE"):
			continue
		}
		for i < len(tokens) && tokens[i].isAny("IF", "NOT", "EXISTS") {
			i++
		}
		if id, n := nameAt(tokens[i:], database); n > 0 {
			ids = append(ids, id)
		}
	}
	return ids
}

// LastRenamed returns the table that the latest change of a name renamed from or to that name. It
// returns nil after any other change, and on servers other than MariaDB. MariaDB also logs the renames of
// temporary tables, so such a name may still refer to the same base table as before, or to none.
// The Tracker keeps at least the newest 1,024 former names.
func (t *Tracker) LastRenamed(id ID) *Table { return t.renamed[t.normalizeID(id)] }

// Tracks reports whether t maintains the definition of a table with this name.
func (t *Tracker) Tracks(id ID) bool { return t.isTracked(t.normalizeID(id)) }

func (t *Tracker) noteRenamed(c Change) {
	switch {
	case t.flavor != FlavorMariaDB, c.Kind == Truncated:
	case c.Kind == Renamed:
		t.renamed[c.Previous], t.renamed[c.ID] = c.Table, c.Table
		t.trimRenamed()
	default:
		delete(t.renamed, c.ID)
	}
}

const maxFormerNames = 1024

// trimRenamed forgets the oldest names without a table. The margin makes the sort rare.
func (t *Tracker) trimRenamed() {
	if limit := len(t.tables) + maxFormerNames; len(t.renamed) <= limit+limit/8 {
		return
	}
	former := slices.DeleteFunc(slices.Collect(maps.Keys(t.renamed)), func(id ID) bool { return t.tables[id] != nil })
	slices.SortFunc(former, func(a, b ID) int { return cmp.Compare(t.renamed[b].Version, t.renamed[a].Version) })
	for _, id := range former[maxFormerNames:] {
		delete(t.renamed, id)
	}
}

// restoreRenamed rebuilds t.renamed while t.tables still has the dropped entries. Only a rename stores a
// dropped entry and a definition with the same version.
func (t *Tracker) restoreRenamed(history []*Table) {
	clear(t.renamed)
	if t.flavor != FlavorMariaDB {
		return
	}
	dropped := map[Version]*Table{}
	for _, tb := range history {
		if tb.Dropped {
			dropped[tb.Version] = tb
		}
	}
	for _, tb := range history {
		if old := dropped[tb.Version]; old != nil && !tb.Dropped {
			for _, entry := range []*Table{old, tb} {
				if t.tables[entry.ID] == entry {
					t.renamed[entry.ID] = tb
				}
			}
		}
	}
}
