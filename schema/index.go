package schema

import (
	"fmt"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
)

// primary is the name of the primary key.
const primary = "PRIMARY"

// addDeclaredIndexes adds the indexes and MariaDB PERIOD FOR clauses that a statement declares.
// This includes the implicit indexes of foreign keys. An IF NOT EXISTS index is skipped if it
// appears earlier in the statement or in the table's previous definition. The last argument is
// that definition, or nil for a new table.
//
// The server names indexes in declaration order. They are stored with the inline keys first,
// because Debezium chooses the record key in that order.
func (t *Table) addDeclaredIndexes(src *rewritten, before *Table) error {
	periods := slices.DeleteFunc(slices.Clone(src.periods), func(p Index) bool { return t.findIndex(p.Name) >= 0 })
	all := &Table{Indexes: slices.Concat(t.Indexes, periods)}
	inline := slices.Repeat([]bool{false}, len(all.Indexes))
	for i, k := range src.keys {
		if k.ifNotExists && ((before != nil && before.findIndex(k.effectiveName()) >= 0) || slices.ContainsFunc(src.keys[:i], k.isDuplicateOf)) {
			continue
		}
		if k.period != "" {
			p := all.findIndex(periodPrefix + k.period)
			if p < 0 {
				return fmt.Errorf("unknown period %s in a WITHOUT OVERLAPS key", k.period)
			}
			k.Columns = append(k.Columns, all.Indexes[p].Columns[1], all.Indexes[p].Columns[0])
		}
		all.Indexes, inline = append(all.Indexes, k.Index), append(inline, k.inline)
	}
	return t.setIndexes(all, inline)
}

// setIndexes replaces t's indexes with those of all, which begin with t's. It omits redundant
// indexes, names the unnamed ones, and moves the inline ones before the other new ones.
func (t *Table) setIndexes(all *Table, inline []bool) error {
	for i := range all.Indexes {
		if all.isCovered(i) {
			all.Indexes[i] = Index{}
		}
	}
	var head, tail []Index
	for i := range all.Indexes {
		ix := &all.Indexes[i]
		if len(ix.Columns) == 0 && !ix.Expression {
			continue
		}
		if err := t.spellColumns(ix); err != nil {
			return err
		}
		if ix.Name == "" {
			ix.Name = all.defaultIndexName(ix)
		}
		if i < len(t.Indexes) || inline[i] {
			head = append(head, *ix)
		} else {
			tail = append(tail, *ix)
		}
	}
	t.Indexes = slices.Concat(head, tail)
	return nil
}

// spellColumns replaces the column names of ix with their spelling in the table.
func (t *Table) spellColumns(ix *Index) error {
	for j, name := range ix.Columns {
		c := t.Column(name)
		if c < 0 {
			return fmt.Errorf("unknown index column %s", name)
		}
		ix.Columns[j] = t.Columns[c].Name
	}
	return nil
}

// findIndex returns the position of the named index in Indexes, or -1.
func (t *Table) findIndex(name string) int {
	return slices.IndexFunc(t.Indexes, func(ix Index) bool { return name != "" && equalFold(ix.Name, name) })
}

// finishIndexes applies the effects of the indexes on their columns, and selects the index that
// identifies rows (t.Key).
func (t *Table) finishIndexes() error {
	for i := range t.Indexes {
		ix := &t.Indexes[i]
		if err := t.spellColumns(ix); err != nil {
			return err
		}
		if ix.Name == primary || ix.IsPeriod() {
			t.setNotNull(ix)
		}
	}
	t.setKey()
	return nil
}

// isCovered reports whether index i is a foreign key's implicit index that another index makes
// redundant. The server drops such an index. Of two equal implicit indexes, it keeps the later one.
func (t *Table) isCovered(i int) bool {
	ix := &t.Indexes[i]
	if !ix.Foreign {
		return false
	}
	for j, other := range t.Indexes {
		longer := len(other.Columns) - len(ix.Columns)
		if longer >= 0 && (!other.Foreign || longer > 0 || j > i) && !other.Expression && !other.IsPeriod() &&
			slices.EqualFunc(other.Columns[:len(ix.Columns)], ix.Columns, equalFold) {
			return true
		}
	}
	return false
}

// defaultIndexName returns the name that the server assigns to an unnamed index: the name of
// its first column, with a numeric suffix if that name is taken.
func (t *Table) defaultIndexName(ix *Index) string {
	base := "functional_index"
	if len(ix.Columns) > 0 && !ix.Expression {
		base = ix.Columns[0]
	}
	name := base
	for n := 2; t.findIndex(name) >= 0 || strings.EqualFold(name, primary); n++ {
		name = fmt.Sprintf("%s_%d", base, n)
	}
	return name
}

// setNotNull marks the columns of ix as NOT NULL, as the server does for a primary key or a
// MariaDB PERIOD FOR clause.
func (t *Table) setNotNull(ix *Index) {
	for _, name := range ix.Columns {
		c := &t.Columns[t.Column(name)]
		c.Nullable = false
		if c.Default.Kind == DefaultNull {
			c.Default = Default{}
		}
	}
}

// setKey sets Key to the primary key or, if there is none, to the first unique index on NOT
// NULL columns.
func (t *Table) setKey() {
	t.Key, t.PrimaryKey = nil, false
	for i := range t.Indexes {
		ix := &t.Indexes[i]
		if ix.Name == primary {
			t.Key, t.PrimaryKey = t.columnsOf(ix), true
			return
		}
		if t.Key == nil && t.identifiesRows(ix) {
			t.Key = t.columnsOf(ix)
		}
	}
}

// identifiesRows reports whether ix is a unique index that consists only of NOT NULL columns.
func (t *Table) identifiesRows(ix *Index) bool {
	return ix.Unique && !ix.Expression && len(ix.Columns) > 0 &&
		!slices.ContainsFunc(ix.Columns, func(name string) bool { return t.Columns[t.Column(name)].Nullable })
}

// hasIdentifyingIndex reports whether an index on exactly these columns identifies the rows.
func (t *Table) hasIdentifyingIndex(columns []int) bool {
	return slices.ContainsFunc(t.Indexes, func(ix Index) bool {
		return t.identifiesRows(&ix) && slices.Equal(t.columnsOf(&ix), columns)
	})
}

func (t *Table) columnsOf(ix *Index) []int {
	out := make([]int, len(ix.Columns))
	for i, name := range ix.Columns {
		out[i] = t.Column(name)
	}
	return out
}

func (f *applier) createIndex(s *ast.CreateIndexStmt) error {
	tb := f.lookupTable(f.resolveName(s.Table))
	if tb == nil {
		return nil
	}
	before := tb
	tb = tb.clone()
	if f.src.replace {
		tb.Indexes = slices.DeleteFunc(tb.Indexes, func(ix Index) bool { return equalFold(ix.Name, f.src.keys[0].Name) })
	}
	if err := tb.addDeclaredIndexes(f.src, before); err != nil {
		return err
	}
	f.appendRowEndToKeys(tb)
	tb.moveImplicitLast()
	f.putVersion(Altered, tb, ID{})
	return tb.finishIndexes()
}

func (f *applier) dropIndex(s *ast.DropIndexStmt) error {
	tb := f.lookupTable(f.resolveName(s.Table))
	if tb == nil {
		return nil
	}
	tb = tb.clone()
	if err := tb.dropIndex(s.IndexName, s.IfExists); err != nil {
		return err
	}
	tb.moveImplicitLast()
	f.putVersion(Altered, tb, ID{})
	return tb.finishIndexes()
}

// dropIndex removes the named index.
func (t *Table) dropIndex(name string, ifExists bool) error {
	i := t.findIndex(name)
	if i < 0 {
		if ifExists {
			return nil
		}
		return fmt.Errorf("unknown index %s", name)
	}
	t.Indexes = slices.Delete(t.Indexes, i, i+1)
	return nil
}
