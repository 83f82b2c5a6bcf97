package combination

import (
	"fmt"
	"slices"
	"strings"

	"cdcd/event"
	"cdcd/schema"
)

const database = "shop"

// workload is the content of a simulated MySQL server: its tables, their initial rows, and a
// binlog of later changes.
type workload struct {
	tables   map[schema.ID]string // CREATE TABLE statements
	history  []*schema.Table      // the parsed definitions of the initial tables
	snapshot []rowsEvent
	binlog   []transaction
	gtids    bool
	logged   *binlogRange // nil unless the workload ran on a real server
}

// transaction is a DDL statement, a list of changes, or a chunk of an incremental snapshot.
type transaction struct {
	ddl    string
	events []rowsEvent
	pause  bool // the server then goes idle, so the connector commits
}

type rowsEvent struct {
	table   schema.ID
	columns []column
	op      event.Op
	rows    []change
	partial bool // columns are missing, as with binlog_row_image=MINIMAL
	tagged  bool // the SQL has a comment with values for cdcd.context.headers
	split   bool // the sink may commit mid-transaction after this event
}

type change struct{ before, after []event.Value }

// table is the definition of a MySQL table after the DDL that has been generated so far.
type table struct {
	id      schema.ID
	key     []string
	columns []column
}

func (t *table) createStatement() string {
	var parts []string
	for _, c := range t.columns {
		parts = append(parts, c.definitionSQL())
	}
	if t.key != nil {
		parts = append(parts, "PRIMARY KEY ("+strings.Join(t.key, ", ")+")")
	}
	return "CREATE TABLE " + t.id.Name + " (" + strings.Join(parts, ", ") + ")"
}

func (d *generator) drawWorkload(outbox bool) *workload {
	w := &workload{tables: map[schema.ID]string{}, gtids: d.chance(80)}
	tables := d.drawTables(outbox)
	tracker := schema.New()
	tracker.SetDatabase("", "utf8mb4", "utf8mb4_bin")
	tracker.SetDatabase(database, "utf8mb4", "utf8mb4_bin")
	for _, t := range tables {
		w.tables[t.id] = t.createStatement()
		if _, err := tracker.Apply(schema.DDL{Database: database, Statement: t.createStatement()}); err != nil {
			panic(fmt.Sprintf("%s: %v", t.createStatement(), err))
		}
		for range d.IntN(3) {
			w.snapshot = append(w.snapshot, d.drawRowsEvent(t, event.Read, false))
		}
	}
	w.history = tracker.Versions()
	slices.SortFunc(w.history, func(a, b *schema.Table) int { return int(a.Version) - int(b.Version) })
	minimal := d.chance(10)
	for range 3 + d.IntN(4) {
		txn := transaction{pause: d.chance(60)}
		switch n := d.IntN(100); {
		case n < 22:
			txn.ddl = d.drawDDL(pick(d, tables))
		case n < 28:
			txn.events = []rowsEvent{d.drawRowsEvent(tables[0], event.Read, false)}
		default:
			for range 1 + d.IntN(3) {
				txn.events = append(txn.events, d.drawRowsEvent(pick(d, tables), pick(d, []event.Op{event.Create, event.Update, event.Delete}), minimal))
			}
		}
		w.binlog = append(w.binlog, txn)
	}
	return w
}

// drawTables generates two or three random tables. The first always has a primary key.
func (d *generator) drawTables(outbox bool) (tables []*table) {
	add := func(name string, key []string, columns ...column) {
		t := &table{id: schema.ID{Database: database, Name: name}, key: key, columns: slices.Concat(commonColumns(), d.named, columns)}
		for range d.IntN(3) {
			d.addColumn(t)
		}
		tables = append(tables, t)
	}
	add("orders", []string{"id"})
	if d.chance(50) {
		add("log", nil)
	} else {
		add("orders_2", []string{"id", "created"})
	}
	if outbox || d.chance(10) {
		add("outbox", []string{"id"}, outboxColumns()...)
	}
	return tables
}

// addColumn appends a column that the table does not have yet.
func (d *generator) addColumn(t *table) column {
	unused := slices.DeleteFunc(extraColumns(), func(c column) bool { return hasColumn(t.columns, c.name) })
	t.columns = append(t.columns, pick(d, unused))
	return t.columns[len(t.columns)-1]
}

// drawDDL generates a random DDL statement for t, and updates t to match.
func (d *generator) drawDDL(t *table) string {
	name, last := t.id.Name, len(t.columns)-1
	switch n := d.IntN(10); {
	case n < 3:
		return "TRUNCATE TABLE " + name
	case n < 4:
		t.id.Name = "o" + name
		return "RENAME TABLE " + name + " TO " + t.id.Name
	case n < 6 && last >= len(commonColumns()):
		dropped := t.columns[last]
		t.columns = t.columns[:last]
		return "ALTER TABLE " + name + " DROP COLUMN `" + dropped.name + "`"
	}
	return "ALTER TABLE " + name + " ADD COLUMN " + d.addColumn(t).definitionSQL()
}

func (d *generator) drawRowsEvent(t *table, op event.Op, minimal bool) rowsEvent {
	e := rowsEvent{table: t.id, columns: slices.Clone(t.columns), op: op, partial: minimal && t.key != nil && op != event.Create, tagged: d.chance(40), split: d.chance(40)}
	for range pick(d, []int{1, 1, 2, 3}) {
		var c change
		if op == event.Update || op == event.Delete {
			c.before = d.drawRow(t, e.partial)
		}
		switch op {
		case event.Create, event.Read:
			c.after = d.drawRow(t, false)
		case event.Update: // may change any columns, including the key, or none
			c.after = slices.Clone(c.before)
			for i, column := range t.columns {
				if d.chance(25) {
					c.after[i] = d.drawValue(column)
				}
			}
		case event.Delete, event.Truncate:
		}
		e.rows = append(e.rows, c)
	}
	return e
}

// drawRow generates a random row image. If minimal is true, it omits the nullable columns.
func (d *generator) drawRow(t *table, minimal bool) []event.Value {
	row := make([]event.Value, len(t.columns))
	for i, c := range t.columns {
		if !minimal || !c.isNullable() {
			row[i] = d.drawValue(c)
		}
	}
	return row
}

func (d *generator) drawValue(c column) event.Value {
	if c.isNullable() && d.chance(25) {
		return event.Value{Kind: event.Null}
	}
	return pick(d, c.values)
}

// String describes the workload for a failure report.
func (w *workload) String() string {
	var b strings.Builder
	describe := func(events []rowsEvent) {
		for _, e := range events {
			fmt.Fprintf(&b, " [%c %s, %d rows]", e.op, e.table.Name, len(e.rows))
		}
		b.WriteByte('\n')
	}
	for _, t := range w.history {
		if t.IsTable() {
			b.WriteString(w.tables[t.ID] + "\n")
		}
	}
	b.WriteString("snapshot:")
	describe(w.snapshot)
	for i, txn := range w.binlog {
		fmt.Fprintf(&b, "offset %d: %s", offsetOf(i), txn.ddl)
		describe(txn.events)
	}
	return b.String()
}
