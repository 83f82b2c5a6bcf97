package hidetest

import (
	"fmt"
	"slices"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/mysqltest"
)

// table is a table with data that one method hides. Its column "note" is public and never renamed.
type table struct {
	method

	run   *run
	owner *connector

	name        columnName   // the current name
	previous    columnName   // the name before the last rename
	spare       string       // a public column, for swapping names
	listedSpare string       // the spare column's name in an include list or a contract
	names       []columnName // all names so far, except those in helper tables
	copies      []columnName // the last names in dropped copies
	configured  []columnName // the names in the rule
	originLost  bool         // the binlog may not explain the current name
	dropped     bool         // the connector may find the table missing, during a reload

	pending []change
	rows    int
	note    string   // the latest public value
	history []string // printed after a failure
}

func (tb *table) logf(format string, args ...any) {
	tb.history = append(tb.history, fmt.Sprintf(format, args...))
}

func (tb *table) exec(format string, args ...any) {
	tb.logf(format, args...)
	tb.run.exec(fmt.Sprintf(format, args...))
}

func (tb *table) create() {
	tb.setName(columnName{tb.owner.name + databaseSuffixes[0], tb.id + tableSuffixes[0], columnNames[0]})
	tb.spare, tb.listedSpare, tb.configured = columnNames[1], columnNames[1], []columnName{tb.name}
	// The last column keeps unrelated tables from looking like copies.
	tb.exec("CREATE TABLE %s (id INT PRIMARY KEY, note VARCHAR(80), %s VARCHAR(80), %s VARCHAR(80), body TEXT, duration TIME NOT NULL, only%s INT)",
		tb.name.qualifiedTable(), tb.name.column, tb.spare, tb.id)
	tb.write()
}

func (tb *table) setName(name columnName) {
	tb.previous, tb.name, tb.names = tb.name, name, append(tb.names, name)
}

// write inserts, updates and deletes rows. The deleted ones cause large values and dead letters.
func (tb *table) write() {
	tb.rows += 4
	tb.note = tb.formatValue(publicMarker)
	secret := tb.formatValue(secretMarker)
	first := fmt.Sprintf("'%s', '%s'", tb.note, secret)
	second := fmt.Sprintf("'', '%s'", secret)
	if tb.id == filterScript {
		first, second = "'"+tb.note+"', ''", "'"+secret+"', 'private'"
	}
	tb.run.exec(fmt.Sprintf(`BEGIN;
		INSERT INTO %[1]s VALUES (%[2]d, %[3]s, '', '', 0, 0), (%[2]d + 1, %[4]s, '', '', 0, 0),
			(%[2]d + 2, %[4]s, '', REPEAT('x', %[5]d), 0, 0), (%[2]d + 3, %[4]s, '', '', '800:00:00', 0);
		DELETE FROM %[1]s WHERE id > %[2]d + 1 OR id < %[2]d - 8;
		UPDATE %[1]s SET body = 'updated' WHERE id >= %[2]d;
		COMMIT`, tb.name.qualifiedTable(), tb.rows, first, second, maxMessageBytes))
}

func (tb *table) formatValue(marker string) string {
	return fmt.Sprintf("%s-%s-%s-%d", marker, tb.run.server.Flavor, tb.id, tb.rows)
}

// publishesNote reports whether the configuration publishes the column "note".
func (tb *table) publishesNote() bool {
	if tb.id == includeList {
		return slices.ContainsFunc(tb.configured, func(n columnName) bool { return n.qualifiedTable() == tb.name.qualifiedTable() })
	}
	return tb.id != excludedTable
}

// setRule changes the names in the table's rule.
func (tb *table) setRule(names ...[]columnName) {
	tb.configured = slices.Concat(names...)
	if slices.ContainsFunc(tb.names, func(n columnName) bool { return n.column == tb.listedSpare }) {
		tb.listedSpare = "unused"
	}
	tb.logf("-- the rule now covers %s", tb.joinNames(",", columnName.columnPattern))
}

// change runs DDL on a table.
type change func(*table)

var (
	renames = []change{(*table).renameColumn, (*table).renameTable, (*table).moveTable}
	changes = append([]change{
		(*table).moveTable, (*table).swapColumns, (*table).copyTable, (*table).swapTables,
		(*table).rebuildOnline, (*table).renameColumnOnline, (*table).reloadDump,
	}, renames...)
)

// applyNextChange applies all changes in random order before it repeats one.
func (tb *table) applyNextChange() {
	if len(tb.pending) == 0 {
		tb.pending = shuffle(tb.run.random, changes)
	}
	tb.pending[0](tb)
	tb.pending = tb.pending[1:]
	tb.write()
}

// chooseName returns the prefix with a random suffix, but none of the names in use.
func (tb *table) chooseName(prefix string, suffixes []string, used ...string) string {
	for {
		if name := prefix + suffixes[tb.run.random.IntN(len(suffixes))]; !slices.Contains(used, name) {
			return name
		}
	}
}

// planColumnRename records a new name for the hidden column, and returns the ALTER TABLE clause.
func (tb *table) planColumnRename() string {
	old := tb.name
	tb.setName(columnName{old.database, old.table, tb.chooseName("", columnNames, old.column, tb.spare)})
	return fmt.Sprintf("CHANGE COLUMN %s %s VARCHAR(80)", old.column, tb.name.column)
}

func (tb *table) renameColumn() {
	tb.exec("ALTER TABLE %s %s", tb.name.qualifiedTable(), tb.planColumnRename())
}

func (tb *table) swapColumns() {
	name := tb.name
	tb.exec("ALTER TABLE %[1]s RENAME COLUMN %[2]s TO %[3]s, RENAME COLUMN %[3]s TO %[2]s", name.qualifiedTable(), name.column, tb.spare)
	name.column, tb.spare = tb.spare, name.column
	tb.setName(name)
}

func (tb *table) renameTable() {
	tb.renameTo(tb.name.database, tb.chooseName(tb.id, tableSuffixes, tb.name.table))
}

func (tb *table) moveTable() {
	tb.renameTo(tb.chooseName(tb.owner.name, databaseSuffixes, tb.name.database), tb.name.table)
}

func (tb *table) renameTo(database, name string) {
	old := tb.name
	tb.setName(columnName{database, name, old.column})
	if tb.run.random.IntN(2) == 0 {
		tb.exec("RENAME TABLE %s TO %s", old.qualifiedTable(), tb.name.qualifiedTable())
	} else {
		tb.exec("ALTER TABLE %s RENAME TO %s", old.qualifiedTable(), tb.name.qualifiedTable())
	}
}

// addCopy records and returns the name of a copy.
func (tb *table) addCopy(suffix string) string {
	name := columnName{tb.name.database, tb.id + suffix, tb.name.column}
	tb.names, tb.copies = append(tb.names, name), append(tb.copies, name)
	return name.qualifiedTable()
}

func (tb *table) copyTable() {
	if tb.id == excludedTable { // a table list does not cover copies, except helper tables
		tb.rebuildOnline()
		return
	}
	tb.exec("CREATE TABLE %[2]s LIKE %[1]s; INSERT INTO %[2]s SELECT * FROM %[1]s; DROP TABLE %[2]s", tb.name.qualifiedTable(), tb.addCopy("_copy"))
}

func (tb *table) swapTables() {
	if tb.id == excludedTable {
		tb.rebuildOnline()
		return
	}
	tb.exec("CREATE TABLE %[2]s LIKE %[1]s; INSERT INTO %[2]s SELECT * FROM %[1]s; RENAME TABLE %[1]s TO %[3]s, %[2]s TO %[1]s; DELETE FROM %[3]s; DROP TABLE %[3]s",
		tb.name.qualifiedTable(), tb.addCopy("_next"), tb.addCopy("_retired"))
}

func (tb *table) rebuildOnline()      { tb.alterOnline("ENGINE=InnoDB") }
func (tb *table) renameColumnOnline() { tb.alterOnline(tb.planColumnRename()) }

// alterOnline alternates between the tools. The short form runs the slow one less often.
func (tb *table) alterOnline(clauses string) {
	period := 4
	if daemontest.Everything() {
		period = 2
	}
	tb.run.migrations++
	if tb.run.migrations%period == 1 {
		tb.logf("-- pt-online-schema-change: %s", clauses)
		tb.run.alterWithPercona(tb.name.database, tb.name.table, clauses)
	} else {
		tb.logf("-- gh-ost: %s", clauses)
		tb.run.alterLikeGhost(tb.name.database, tb.name.table, clauses)
	}
}

// reloadDump drops, creates and fills the table, like the output of mysqldump.
func (tb *table) reloadDump() {
	r, name := tb.run, tb.name.qualifiedTable()
	definition, err := mysqltest.Query(r.t.Context(), r.session, "SHOW CREATE TABLE "+name)
	if err != nil {
		r.t.Fatal(err)
	}
	tb.logf("-- reload a dump of %s", name)
	tb.dropped = true
	r.exec(fmt.Sprintf(`USE %[1]s; SET sql_log_bin = 0; CREATE TEMPORARY TABLE dumped SELECT * FROM %[2]s; SET sql_log_bin = 1;
		DROP TABLE IF EXISTS %[2]s; %[3]s; INSERT INTO %[2]s SELECT * FROM dumped;
		SET sql_log_bin = 0; DROP TEMPORARY TABLE dumped; SET sql_log_bin = 1`, tb.name.database, name, definition[0][1].String))
}
