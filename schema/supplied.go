package schema

import (
	"fmt"
	"maps"
	"slices"

	"cdcd/internal/problem"
)

// Give registers tb as a replacement for a table's tracked definition. The replacement happens
// once, in the binlog transaction whose ID is tb.From. It is triggered by rows of the table, or
// by a statement that [Tracker.Follow] cannot apply.
func (t *Tracker) Give(tb *Table) {
	t.supplied = slices.DeleteFunc(t.supplied, func(g *Table) bool { return g.From == tb.From && g.ID == tb.ID })
	t.supplied = append(t.supplied, tb)
}

// HasGiven reports whether a definition from [Tracker.Give] awaits its transaction.
func (t *Tracker) HasGiven() bool { return len(t.supplied) > 0 }

// Transaction provides the ID of a binlog transaction. The ID is the same each time the binlog
// is read. An interface lets the ID be computed lazily: [Tracker.Adopt] runs for every
// statement but rarely needs the ID.
type Transaction interface{ ID() string }

// Adopt switches a table to the definition that [Tracker.Give] registered for transaction txn,
// if there is one. Call it in that transaction, before [Tracker.Resolve].
func (t *Tracker) Adopt(txn Transaction, id ID) []Change {
	if !t.HasGiven() {
		return nil
	}
	group := txn.ID()
	id = t.normalizeID(id)
	return t.applySupplied(func(g *Table) bool { return g.From == group && g.ID == id })
}

func (t *Tracker) applySupplied(match func(*Table) bool) []Change {
	f := &applier{tracker: t, tables: map[ID]*Table{}}
	for _, g := range t.supplied {
		if match(g) {
			f.putSupplied(g)
		}
	}
	t.supplied = slices.DeleteFunc(t.supplied, match)
	return f.commit()
}

func (f *applier) putSupplied(g *Table) {
	tb, kind := g.clone(), Created
	if f.tracker.tables[tb.ID] != nil {
		kind = Altered
	}
	tb.From, tb.Dropped = "", false
	f.putVersion(kind, tb, ID{})
}

// Given returns the schema history entry for a table definition that takes effect at a later
// binlog transaction. The group argument is that transaction's ID, and is stored in From.
//
// Older cdcd releases ignore From and would use the definition too early. To prevent that, the
// entry also has Dropped set.
func Given(tb *Table, group string, v Version) *Table {
	g := tb.clone()
	g.From, g.Dropped, g.Version = group, true, v
	return g
}

// ErrDefinition means that a statement is not a valid definition of the table.
var ErrDefinition = problem.New("request.invalid-definition", "invalid definition of table")

// Define returns the table that a CREATE TABLE statement would create if the table did not
// exist. It does not modify the Tracker.
func (t *Tracker) Define(id ID, statement string) (*Table, error) {
	d := DDL{Database: id.Database, Statement: statement}
	head, first := leadingTokens(d, t.flavor)
	if k := classify(first); k != createTable && k != createSequence {
		return nil, fmt.Errorf("%w %s: expected one CREATE TABLE statement, as printed by SHOW CREATE TABLE", ErrDefinition, id)
	}
	if err := checkDefinitionSize(head); err != nil {
		return nil, fmt.Errorf("%w %s: %w", ErrDefinition, id, err)
	}
	scratch := *t
	scratch.tables, scratch.unknown, scratch.renamed = maps.Clone(t.tables), maps.Clone(t.unknown), map[ID]*Table{}
	delete(scratch.tables, t.normalizeID(id))
	delete(scratch.unknown, t.normalizeID(id)) // otherwise IF NOT EXISTS defines nothing
	changes, err := scratch.Apply(d)
	switch {
	case err != nil:
		return nil, fmt.Errorf("%w %s: %w", ErrDefinition, id, err)
	case len(changes) != 1 || (changes[0].Kind != Created && changes[0].Kind != SequenceChanged):
		return nil, fmt.Errorf("%w %s: the statement does not create a table", ErrDefinition, id)
	case changes[0].ID != t.normalizeID(id):
		return nil, fmt.Errorf("%w %s: the statement defines %s instead", ErrDefinition, id, changes[0].ID)
	case len(changes[0].Table.Columns) > maxDefinedColumns:
		return nil, fmt.Errorf("%w %s: %w", ErrDefinition, id, errTooManyColumns)
	}
	return changes[0].Table, nil
}

const maxDefinedColumns = 4096 // as on the server

var errTooManyColumns = fmt.Errorf("%w: it exceeds %d columns", ErrTooComplex, maxDefinedColumns)

// checkDefinitionSize rejects a CREATE TABLE statement that no server accepts, before its tokens use
// any memory.
func checkDefinitionSize(l lexer) error {
	const maxItems = 4 * maxDefinedColumns // keys, constraints and partitions are items too
	depth, items := 0, 0
	for t := l.next(); t.kind != tokenEnd; t = l.next() {
		if depth = max(0, depth+depthDelta(t)); depth == 1 && t.is(",") {
			items++
		}
		switch {
		case depth > maxDepth:
			return errTooManyLevels
		case items > maxItems:
			return errTooManyColumns
		}
	}
	if depth > maxNesting {
		return errUnbalanced
	}
	return nil
}
