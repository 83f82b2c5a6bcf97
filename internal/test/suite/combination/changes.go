package combination

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"cdcd/event"
)

// row maps column names to SQL literals. It omits columns that were added after it was written.
type row map[string]string

type change struct{ before, after row }

// rowsEvent holds the rows that one statement changes, or that a snapshot reads from one table.
type rowsEvent struct {
	table string
	op    event.Op
	rows  []change
}

// readRows returns the rows that a snapshot of t would read now.
func (t *table) readRows() rowsEvent {
	e := rowsEvent{table: t.name, op: event.Read}
	for _, r := range t.rows {
		e.rows = append(e.rows, change{after: r})
	}
	return e
}

// unusedIDs returns the values of the column id that no row has.
func (t *table) unusedIDs() []string {
	return slices.DeleteFunc(slices.Clone(t.columns[0].values), func(id string) bool {
		return slices.ContainsFunc(t.rows, func(r row) bool { return r["id"] == id })
	})
}

// sortRows puts the rows in the order of the clustered index.
func (t *table) sortRows() {
	if t.key != nil {
		slices.SortFunc(t.rows, func(a, b row) int { return cmp.Compare(parseInt(a["id"]), parseInt(b["id"])) })
	}
}

// drawChange generates a statement that changes up to three rows, and applies it to t.
func (d *generator) drawChange(t *table) (string, rowsEvent) {
	count, free := pick(d, []int{1, 1, 2, 3}), len(t.unusedIDs())
	switch n := d.IntN(3); {
	case len(t.rows) == 0, n == 0 && free >= count:
		return d.drawInsert(t, count)
	case n == 1 && free > 0:
		return d.drawUpdate(t, count)
	}
	return d.drawDelete(t, count)
}

func (d *generator) drawInsert(t *table, count int) (string, rowsEvent) {
	e := rowsEvent{table: t.name, op: event.Create}
	var tuples []string
	for range count {
		r := row{"id": pick(d, t.unusedIDs())}
		values := []string{r["id"]}
		for _, c := range t.columns[1:] {
			r[c.name] = d.drawValue(c)
			values = append(values, r[c.name])
		}
		t.rows, e.rows = append(t.rows, r), append(e.rows, change{after: r})
		tuples = append(tuples, "("+strings.Join(values, ", ")+")")
	}
	t.sortRows()
	return "INSERT INTO " + t.qualifiedName() + " VALUES " + strings.Join(tuples, ", "), e
}

// drawUpdate changes any columns, including the key. It always changes the first row,
// because the server logs nothing for a statement without effect.
func (d *generator) drawUpdate(t *table, count int) (string, rowsEvent) {
	from, to, where := d.drawRange(t, count)
	assigned := row{}
	if to-from == 1 && d.chance(50) {
		assigned["id"] = pick(d, t.unusedIDs())
	}
	for _, c := range t.columns[1:] {
		if d.chance(25) {
			assigned[c.name] = d.drawValue(c)
		}
	}
	for !changesRow(assigned, t.rows[from]) {
		c := pick(d, t.columns[1:])
		assigned[c.name] = d.drawValue(c)
	}
	e := rowsEvent{table: t.name, op: event.Update}
	for i := from; i < to; i++ {
		after := maps.Clone(t.rows[i])
		maps.Copy(after, assigned)
		e.rows, t.rows[i] = append(e.rows, change{t.rows[i], after}), after
	}
	t.sortRows()
	return "UPDATE " + t.qualifiedName() + setClause(assigned) + where, e
}

// changesRow reports whether assignments are known to change r.
func changesRow(assigned, r row) bool {
	for name, value := range assigned {
		if r[name] != "" && r[name] != value {
			return true
		}
	}
	return false
}

func setClause(assigned row) string {
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(assigned)) {
		parts = append(parts, "`"+name+"` = "+assigned[name])
	}
	return " SET " + strings.Join(parts, ", ")
}

func (d *generator) drawDelete(t *table, count int) (string, rowsEvent) {
	from, to, where := d.drawRange(t, count)
	e := rowsEvent{table: t.name, op: event.Delete}
	for _, r := range t.rows[from:to] {
		e.rows = append(e.rows, change{before: r})
	}
	t.rows = slices.Delete(t.rows, from, to)
	return "DELETE FROM " + t.qualifiedName() + where, e
}

// drawRange selects t.rows[from:to], which has one to count rows.
func (d *generator) drawRange(t *table, count int) (from, to int, where string) {
	count = min(count, len(t.rows))
	from = d.IntN(len(t.rows) - count + 1)
	var ids []string
	for _, r := range t.rows[from : from+count] {
		ids = append(ids, r["id"])
	}
	return from, from + count, " WHERE id IN (" + strings.Join(ids, ", ") + ")"
}

func (d *generator) drawValue(c column) string {
	if c.isNullable() && d.chance(25) {
		return null
	}
	return pick(d, c.values)
}
