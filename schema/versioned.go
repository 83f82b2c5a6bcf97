package schema

import (
	"cmp"
	"slices"
)

// RowTimes returns the positions of the ROW START and ROW END columns, in table order. It
// returns false unless the table is system-versioned by timestamp. Use it only for MariaDB: on
// MySQL it could mistake ordinary generated NOT NULL columns for these two.
func (t *Table) RowTimes() (columns [2]int, ok bool) { return t.periodColumns(TypeTimestamp) }

// NumbersTransactions reports whether t is a MariaDB table that is system-versioned by
// transaction id instead of by timestamp.
func (t *Table) NumbersTransactions() bool {
	_, ok := t.periodColumns(TypeBigInt)
	return ok
}

// periodColumns returns the positions of MariaDB's ROW START and ROW END columns. It recognizes
// them as the only two generated NOT NULL columns of the given type.
func (t *Table) periodColumns(typ Type) (columns [2]int, ok bool) {
	n := 0
	for i := range t.Columns {
		if c := &t.Columns[i]; c.Type != typ || !c.Generated || c.Nullable {
			continue
		}
		if n == len(columns) {
			return columns, false
		}
		columns[n] = i
		n++
	}
	return columns, n == len(columns)
}

// rowTimes returns the columns that MariaDB adds to a system-versioned table that does not
// declare them. They appear in row events but not in SHOW CREATE TABLE.
func rowTimes() []Column {
	c := Column{Type: TypeTimestamp, TypeText: "TIMESTAMP", Length: -1, Scale: 6, Generated: true, Invisible: true, Implicit: true}
	start, end := c, c
	start.Name, end.Name = "row_start", "row_end"
	return []Column{start, end}
}

// rowTimes returns MariaDB's implicit row_start and row_end columns for the altered table, if
// it has them. ALTER TABLE places them after all other columns.
func (a *alteration) rowTimes() []Column {
	if a.f.src.dropVersioning || a.revealed != nil {
		return nil
	}
	if a.f.src.versioned && !a.f.src.period {
		return rowTimes()
	}
	return slices.DeleteFunc(slices.Clone(a.before.Columns), func(c Column) bool { return !c.Implicit })
}

// moveImplicitLast moves the implicit row_start and row_end after all other columns, as MariaDB does
// when it rewrites a definition. They have another position only after replacing dropped columns.
func (t *Table) moveImplicitLast() {
	if !slices.ContainsFunc(t.Columns, func(c Column) bool { return c.Implicit }) {
		return
	}
	declared := slices.DeleteFunc(slices.Clone(t.Columns), func(c Column) bool { return c.Implicit })
	t.Columns = slices.Concat(declared, slices.DeleteFunc(t.Columns, func(c Column) bool { return !c.Implicit }))
	t.setKey()
}

// rebuildTables applies OPTIMIZE TABLE, which rewrites the definition of an InnoDB table.
func (t *Tracker) rebuildTables(d DDL) []Change {
	head, _ := leadingTokens(d, t.flavor)
	f, tokens := &applier{tracker: t, tables: map[ID]*Table{}}, head.allTokens()
	for _, name := range splitItems(tokens[subjectIndex(tokens):]) {
		before := f.lookupTable(t.normalizeID(tableID(name, d.Database)))
		if before == nil || before.Engine != "" {
			continue
		}
		after := before.clone()
		after.moveImplicitLast()
		if !slices.EqualFunc(before.Columns, after.Columns, func(a, b Column) bool { return a.Name == b.Name }) {
			f.putVersion(Altered, after, ID{})
		}
	}
	return f.commit()
}

// revealRowTime reports whether an added column declares the implicit row_start or row_end of a table
// that is already system-versioned. MariaDB 11.7 and later then rename that column in its position.
func (a *alteration) revealRowTime(name string, n *columnNote) bool {
	implicit := "row_start"
	if n.rowEnd {
		implicit = "row_end"
	}
	if i := a.before.Column(implicit); !n.rowTime || i < 0 || !a.before.Columns[i].Implicit {
		return false
	}
	if a.revealed == nil {
		a.revealed = map[string]string{}
	}
	a.revealed[foldName(implicit)] = name
	return true
}

// implicitReplacement returns the column that replaces a dropped ROW START or ROW END column.
// If the table stays system-versioned, MariaDB keeps the column in its position, makes it
// invisible, and renames it to row_start or row_end.
func (a *alteration) implicitReplacement(i int) (Column, bool) {
	times, ok := a.before.RowTimes()
	if !ok {
		times, ok = a.before.periodColumns(TypeBigInt)
	}
	at := slices.Index(times[:], i)
	if !ok || at < 0 || a.f.src.dropVersioning || a.f.tracker.flavor == FlavorMySQL {
		return Column{}, false
	}
	c := a.before.Columns[i]
	implicit := rowTimes()
	if a.before.rowEnd(times) == a.before.Columns[times[0]].Name { // ROW END is declared before ROW START
		slices.Reverse(implicit)
	}
	c.Name, c.Invisible, c.Implicit, c.Comment, c.EmptyComment = implicit[at].Name, true, true, "", false
	return c, true
}

// appendRowEndToKeys appends a declared ROW END column to the unique keys that lack it, to
// match MariaDB's SHOW CREATE TABLE.
func (f *applier) appendRowEndToKeys(t *Table) {
	times, ok := t.RowTimes()
	if !ok || t.Columns[times[0]].Implicit || f.tracker.flavor == FlavorMySQL {
		return
	}
	end := cmp.Or(f.src.rowEnd, t.rowEnd(times))
	if end == "" {
		// The ROW END column cannot be identified, so leave the unique keys unchanged. Current
		// rows are unique even without ROW END.
		return
	}
	for i := range t.Indexes {
		if ix := &t.Indexes[i]; ix.Unique && !ix.hasColumn(end) {
			ix.Columns = append(slices.Clip(ix.Columns), end)
		}
	}
}

// rowEnd determines which of the two system-versioning columns is ROW END, and returns its
// name. It relies on MariaDB adding ROW END to unique keys. It returns "" if neither column is
// in a unique key.
func (t *Table) rowEnd(times [2]int) string {
	for _, i := range times {
		name := t.Columns[i].Name
		if slices.ContainsFunc(t.Indexes, func(ix Index) bool { return ix.Unique && ix.hasColumn(name) }) {
			return name
		}
	}
	return ""
}

func (ix *Index) hasColumn(column string) bool {
	return slices.ContainsFunc(ix.Columns, func(name string) bool { return equalFold(name, column) })
}

// rowKey returns t.Key without MariaDB's ROW START and ROW END columns, which are needed only
// to distinguish historical versions of a row.
func (t *Table) rowKey() []int {
	times, ok := t.RowTimes()
	if !ok {
		return t.Key
	}
	return slices.DeleteFunc(slices.Clone(t.Key), func(i int) bool { return slices.Contains(times[:], i) })
}
