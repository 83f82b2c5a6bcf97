package combination

import (
	"fmt"
	"slices"
	"strings"
)

const database = "shop"

// workload is the activity of a MySQL server, with the rows that a connector is expected to read.
type workload struct {
	steps   []step      // the first step creates and fills the tables, before the connector starts
	names   []string    // every name that a table has had
	initial []rowsEvent // the rows after the first step
	later   []rowsEvent // the changes and incremental snapshots of the other steps
	gtids   bool
	minimal bool // binlog_row_image=MINIMAL
}

// step is a list of statements after which the server is idle, so that the connector commits.
type step struct {
	statements []string
	// splits has bit n set if the sink may commit after n row events. If it is not zero, the
	// server pauses after each row event.
	splits      uint8
	signalTable string // a table whose incremental snapshot follows the statements, or ""
}

// table is a MySQL table after the statements that have been generated so far.
type table struct {
	name    string
	key     []string
	columns []column
	rows    []row
}

func (t *table) qualifiedName() string { return database + "." + t.name }

func (t *table) createStatement() string {
	var parts []string
	for _, c := range t.columns {
		parts = append(parts, c.definitionSQL())
	}
	if t.key != nil {
		parts = append(parts, "PRIMARY KEY ("+strings.Join(t.key, ", ")+")")
	}
	return "CREATE TABLE " + t.qualifiedName() + " (" + strings.Join(parts, ", ") + ")"
}

func (d *generator) drawWorkload(c configuration) *workload {
	properties := c.properties()
	needsGTIDs := properties["cdcd.snapshot.new.tables"] != "" || strings.Contains(properties["database.hostname"], ",")
	w := &workload{gtids: d.chance(80) || needsGTIDs, minimal: d.chance(10)}
	tables := d.drawTables(c.chainMatches("EventRouter"))
	w.steps = []step{d.drawSetup(w, tables)}
	for range 2 + d.IntN(3) {
		w.steps = append(w.steps, d.drawStep(w, tables))
	}
	return w
}

// settings returns the statement that prepares the application's session.
func (w *workload) settings() string {
	const common = "SET sql_mode = '', time_zone = '+00:00'"
	if w.minimal {
		return common + ", binlog_row_image = 'MINIMAL'"
	}
	return common
}

func (d *generator) drawSetup(w *workload, tables []*table) step {
	statements := []string{w.settings(), "CREATE DATABASE " + database + " CHARACTER SET utf8mb4"}
	for _, t := range tables {
		statements = append(statements, t.createStatement())
		if count := d.IntN(5); count > 0 {
			insert, _ := d.drawInsert(t, count)
			statements = append(statements, insert)
		}
		w.names, w.initial = append(w.names, t.name), append(w.initial, t.readRows())
	}
	return step{statements: statements}
}

// acceptsSignal reports whether an incremental snapshot may be added. Without GTIDs, it would write
// random watermarks. The chunk size of a second one would depend on whether the connector restarted.
func (w *workload) acceptsSignal() bool {
	return w.gtids && !slices.ContainsFunc(w.steps, func(s step) bool { return s.signalTable != "" })
}

// drawStep generates one slow transaction, or several transactions that arrive together.
func (d *generator) drawStep(w *workload, tables []*table) (s step) {
	switch n := d.IntN(100); {
	case n < 40:
		return step{statements: d.drawTransaction(w, tables), splits: uint8(1+d.IntN(7)) << 1}
	case n < 50 && w.acceptsSignal(): // the snapshot's rows have the position of the preceding change
		s = step{statements: d.drawTransaction(w, tables[:1]), signalTable: tables[0].qualifiedName()}
		w.later = append(w.later, tables[0].readRows())
		return s
	}
	for range 1 + d.IntN(3) {
		if d.chance(35) {
			s.statements = append(s.statements, d.drawDDL(w, pick(d, tables)))
		} else {
			s.statements = append(s.statements, d.drawTransaction(w, tables)...)
		}
	}
	return s
}

func (d *generator) drawTransaction(w *workload, tables []*table) []string {
	statements := []string{"BEGIN"}
	for range 1 + d.IntN(3) {
		statement, e := d.drawChange(pick(d, tables))
		if d.chance(40) {
			statement += " /* user='ada' */" // a value for cdcd.context.headers
		}
		statements, w.later = append(statements, statement), append(w.later, e)
	}
	return append(statements, "COMMIT")
}

// drawTables generates two or three random tables. The first always has a primary key.
func (d *generator) drawTables(outbox bool) (tables []*table) {
	add := func(name string, key []string, columns ...column) {
		t := &table{name: name, key: key, columns: slices.Concat(commonColumns(), d.named, columns)}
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
func (d *generator) drawDDL(w *workload, t *table) string {
	name, last := t.qualifiedName(), len(t.columns)-1
	switch n := d.IntN(10); {
	case n < 3:
		t.rows = nil
		return "TRUNCATE TABLE " + name
	case n < 4:
		t.name = "o" + t.name
		w.names = append(w.names, t.name)
		return "RENAME TABLE " + name + " TO " + t.qualifiedName()
	case n < 6 && last >= len(commonColumns()):
		dropped := t.columns[last]
		t.columns = t.columns[:last]
		for _, r := range t.rows {
			delete(r, dropped.name)
		}
		return "ALTER TABLE " + name + " DROP COLUMN `" + dropped.name + "`"
	}
	return "ALTER TABLE " + name + " ADD COLUMN " + d.addColumn(t).definitionSQL()
}

// String describes the workload for a failure report.
func (w *workload) String() string {
	var b strings.Builder
	for i, s := range w.steps {
		fmt.Fprintf(&b, "-- step %d, splits %b, signal %q\n%s;\n", i, s.splits, s.signalTable, strings.Join(s.statements, ";\n"))
	}
	return b.String()
}
