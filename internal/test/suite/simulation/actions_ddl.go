package simulation

import (
	"fmt"
	"strings"
)

func ddlActions() []action {
	table := []argument{anyTable()}
	return []action{
		{name: "alter", weight: 5, args: []argument{anyTable(), oneOf("add-column", "move-column", "index")}, run: inApplication(alterTable)},
		{name: "alter-key", weight: 2, args: table, risks: endsSnapshots | outdatesRecords, run: inApplication(alterKey)},
		{name: "alter-values", weight: 2, args: table, then: []string{"snapshot", "wait"}, run: inApplication(alterValues)},
		{name: "replace", weight: 1, args: table, risks: endsSnapshots | outdatesRecords, run: inApplication(replaceTable)},
		{name: "hidden-alter", weight: 3, args: table, risks: endsSnapshots | outdatesRecords, run: inApplication(alterWithoutLog)},
		{name: "truncate", weight: 1, args: table, run: inApplication(truncate)},
		{name: "drop", weight: 1, args: table, then: []string{"create"}, risks: endsSnapshots | outdatesRecords, run: inApplication(func(w *world, args arguments) { removeRows(w, "DROP", args[0]) })},
		{name: "create", args: table, run: inApplication(func(w *world, args arguments) { ensureTable(w, args[0], w.app.createTable(args[0])) })},
		{name: "rename", weight: 2, args: table, then: []string{"rename-back"}, risks: endsSnapshots | outdatesRecords, run: inApplication(func(w *world, args arguments) { moveRows(w, args[0], movedName(args[0])) })},
		{name: "rename-back", args: table, risks: endsSnapshots | outdatesRecords, run: inApplication(func(w *world, args arguments) { moveRows(w, movedName(args[0]), args[0]) })},
		{name: "swap", weight: 3, args: []argument{anyTable(), oneOf("atomic", "two-renames", "drop-and-rename")}, risks: endsSnapshots | outdatesRecords, run: inApplication(swapTable)},
	}
}

func runDDL(w *world, table, statement string) {
	w.app.change(unlogged, table, func(stamp) []string { return []string{statement} })
}

func dropTable(w *world, table string) { runDDL(w, table, "DROP TABLE IF EXISTS "+table) }

func truncate(w *world, args arguments) {
	table := args[0]
	removeRows(w, "TRUNCATE", table)
	// A filter may drop inserts, so an initial snapshot reads the table again after the streamed rows.
	if w.cluster.settings.properties()["transforms"] != "" && w.ledger.progress.firstUnread() == 0 {
		w.ledger.declare(damage{source: "truncate", defects: reread, evidence: byNothing, table: table, through: untilCaughtUp})
	}
}

// removeRows truncates or drops a table.
func removeRows(w *world, verb, table string) {
	w.app.change(unlogged, table, func(stamp) []string {
		w.ledger.declareUnlogged(strings.ToLower(verb), extra, table)
		return []string{verb + " TABLE " + table}
	})
}

func alterKey(w *world, args arguments) {
	if strings.Contains(w.app.definitions[args[0]], "FOREIGN KEY") { // it needs the index
		return
	}
	w.ledger.declareReplay("alter-key", args[0])
	alterTable(w, arguments{args[0], "key"})
}

func ensureTable(w *world, table, create string) {
	if !w.app.exists(table) {
		w.app.operate(unlogged, []string{table}, func(stamp) { w.app.exec(create) })
	}
}

// alterTable makes a change that keeps all compared values, or reverts that change.
func alterTable(w *world, args arguments) {
	table, definition := args[0], w.app.definitions[args[0]]
	choose := func(isApplied bool, apply, revert string) string {
		if isApplied {
			return revert
		}
		return apply
	}
	clauses := map[string]string{
		"add-column": choose(strings.Contains(definition, "`extra`"), "ADD COLUMN extra INT NULL AFTER id", "DROP COLUMN extra"),
		"move-column": choose(strings.Index(definition, "`amount`") < strings.Index(definition, "`version`"),
			"MODIFY version INT NOT NULL AFTER amount", "MODIFY amount INT NOT NULL AFTER version"),
		"index": choose(strings.Contains(definition, "`by_amount`"), "ADD INDEX by_amount (amount)", "DROP INDEX by_amount"),
		"key":   choose(strings.Contains(definition, "PRIMARY KEY"), "ADD PRIMARY KEY (id)", "DROP PRIMARY KEY"),
	}
	if clauses[args[1]] == "DROP COLUMN extra" {
		w.ledger.touch("dropped-column", table) // a later statement or a rewind adds it again
	}
	runDDL(w, table, "ALTER TABLE "+table+" "+clauses[args[1]])
}

// alterWithoutLog adds a column outside the binlog, and then drops it. cdcd cannot follow the second statement.
func alterWithoutLog(w *world, args arguments) {
	w.app.change(unlogged, args[0], func(stamp) []string {
		catchUp(w)
		for _, server := range w.db.servers {
			s := server.connect()
			w.app.execIn(s, "SET SESSION sql_log_bin = 0", "ALTER TABLE "+args[0]+" ADD COLUMN hidden INT NULL")
			s.Close()
		}
		return []string{"ALTER TABLE " + args[0] + " DROP COLUMN hidden"}
	})
}

// renameTable reports whether the names allowed the statement.
func renameTable(w *world, from, to string) bool {
	if !w.app.exists(from) || w.app.exists(to) {
		return false
	}
	w.ledger.declareReplay("rename", to)
	w.app.operate(unlogged, []string{from, to}, func(stamp) { w.app.exec("RENAME TABLE " + from + " TO " + to) })
	return true
}

// moveRows renames a table outside a swap.
func moveRows(w *world, from, to string) {
	if renameTable(w, from, to) {
		w.ledger.declareUnlogged("rename", extra, from)
		w.ledger.declareUnlogged("rename", missing|stale, to)
	}
}

// swapTable replaces a table with a copy, as the tools for online schema changes do. Any further
// arguments alter the copy.
func swapTable(w *world, args arguments) {
	table, shadow, retired := args[0], shadowName(args[0]), retiredName(args[0])
	if !w.app.exists(table) {
		return
	}
	w.app.finish(table, "COMMIT")
	dropTable(w, retired)
	ensureTable(w, shadow, "CREATE TABLE "+shadow+" LIKE "+table)
	for _, clause := range args[2:] {
		runDDL(w, shadow, "ALTER TABLE "+shadow+" "+clause)
	}
	w.app.change(written, shadow, func(stamp) []string { return []string{"INSERT INTO " + shadow + " SELECT * FROM " + table} })
	w.ledger.declareReplay("swap", table)
	if w.ledger.progress.firstUnread() == 0 { // the loaded definitions may lack the copy
		w.ledger.touch("swap-in-snapshot", table)
	}
	if args[1] != "atomic" {
		w.ledger.touch("slow-swap", table)
	}
	switch args[1] {
	case "atomic":
		w.app.operate(unlogged, []string{table, shadow, retired}, func(stamp) {
			w.app.exec(fmt.Sprintf("RENAME TABLE %s TO %s, %s TO %[1]s", table, retired, shadow))
		})
	case "two-renames":
		renameTable(w, table, retired)
	case "drop-and-rename":
		dropTable(w, table)
	}
	renameTable(w, shadow, table)
	dropTable(w, retired)
}

// defaultNoteFormat is the note that alterValues sets, with the stamp of its operation.
const defaultNoteFormat = "default %d"

// alterValues gives every row another note.
func alterValues(w *world, args arguments) {
	w.app.change(unlogged, args[0], func(now stamp) []string {
		w.ledger.declareUnlogged("alter-values", stale, args[0])
		return []string{fmt.Sprintf("ALTER TABLE %s DROP COLUMN note, ADD COLUMN note VARCHAR(4000) NOT NULL DEFAULT '"+defaultNoteFormat+"'", args[0], now)}
	})
}

// replaceTable gives the name of a table to one with other rows.
func replaceTable(w *world, args arguments) {
	table, other, retired := args[0], movedName(args[0]), retiredName(args[0])
	if !w.app.exists(table) || w.app.exists(other) {
		return
	}
	w.app.finish(table, "COMMIT")
	ensureTable(w, other, "CREATE TABLE "+other+" LIKE "+table)
	w.app.change(written, other, func(now stamp) []string { return []string{w.app.insertRows(other, now, idAt(1), idAt(keyRange-1))} })
	w.app.operate(unlogged, []string{table, other, retired}, func(stamp) {
		w.ledger.declareUnlogged("replace", missing|stale|extra, table)
		w.ledger.declareUnlogged("replace", extra, other)
		w.ledger.declareReplay("replace", table)
		w.app.exec(fmt.Sprintf("RENAME TABLE %s TO %s, %s TO %[1]s", table, retired, other))
	})
	dropTable(w, retired)
}
