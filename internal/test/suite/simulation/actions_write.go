package simulation

import (
	"fmt"
	"slices"

	"cdcd/internal/test/env/virtual"
)

func writeActions() []action {
	table, key := []argument{anyTable()}, []argument{anyTable(), numberBelow(keyRange)}
	outcomes := []string{"commit", "commit", "rollback"}
	return []action{
		{name: "write", weight: 8, args: key, run: inApplication(writeRows)},
		{name: "delete", weight: 4, args: key, run: inApplication(deleteRows)},
		{name: "touch", weight: 1, args: key, run: inApplication(touchRows)},
		{name: "move-key", weight: 3, args: key, run: inApplication(moveKey)},
		{name: "bulk", weight: 1, args: table, run: inApplication(updateAll)},
		{name: "churn", weight: 3, args: []argument{anyTable(), anyWrite(), anyInterval()}, run: inApplication(churn)},
		{name: "poison", weight: 1, args: key, run: inApplication(poisonRow)},
		{name: "statement-format", weight: 2, args: key, run: inApplication(writeStatement)},
		{name: "begin", weight: 2, args: key, then: outcomes, run: inApplication(func(w *world, args arguments) { w.app.begin(args[0], false, mixedWrites(w, args)) })},
		{name: "prepare", weight: 3, args: key, then: outcomes, run: inApplication(prepareBranch)},
		{name: "commit", args: table, run: inApplication(func(w *world, args arguments) { w.app.finish(args[0], "COMMIT") })},
		{name: "rollback", args: table, run: inApplication(func(w *world, args arguments) { w.app.finish(args[0], "ROLLBACK") })},
	}
}

// inApplication makes an action a job of the application. The next step does not wait for it.
func inApplication(run func(*world, arguments)) func(*world, arguments) {
	return func(w *world, args arguments) { w.app.submit(func() { run(w, args) }) }
}

func idAt(key int) int64 { return firstID + int64(key%keyRange) }

// mixedWrites returns statements that insert, update or delete three rows.
func mixedWrites(w *world, args arguments) func(stamp) []string {
	return func(version stamp) (statements []string) {
		table := args[0]
		for i := range 3 {
			switch id := idAt(args.number(1) + 7*i); {
			case !w.journal.hasRow(table, id):
				statements = append(statements, w.app.insertRows(table, version, id))
			case i == 2:
				statements = append(statements, fmt.Sprintf("DELETE FROM %s WHERE id = %d", table, id))
			default:
				statements = append(statements, fmt.Sprintf("%s WHERE id = %d", updateRows(table, version), id))
			}
		}
		return statements
	}
}

func writeRows(w *world, args arguments) {
	w.app.change(written, args[0], func(version stamp) []string {
		return slices.Concat([]string{"BEGIN"}, mixedWrites(w, args)(version), []string{"COMMIT"})
	})
}

// prepareBranch leaves an XA branch prepared. A connector that starts before its commit may not find its rows.
func prepareBranch(w *world, args arguments) {
	w.app.begin(args[0], true, func(version stamp) []string {
		w.ledger.declare(damage{source: "prepare", defects: lacksChanges | unfinished, table: args[0], operation: version, through: forever})
		return mixedWrites(w, args)(version)
	})
}

// nearKey returns a condition that matches the few rows after a key.
func nearKey(key int) string {
	return fmt.Sprintf(" WHERE id BETWEEN %d AND %d", idAt(key), idAt(key)+2)
}

func deleteRows(w *world, args arguments) {
	w.app.change(written, args[0], func(stamp) []string { return []string{"DELETE FROM " + args[0] + nearKey(args.number(1))} })
}

// touchRows changes only the column that is not compared.
func touchRows(w *world, args arguments) {
	w.ledger.touch("touch", args[0])
	w.app.change(written, args[0], func(stamp) []string {
		return []string{"UPDATE " + args[0] + " SET seen = seen + 1" + nearKey(args.number(1))}
	})
}

// findID returns the first used or unused id from a key on, or 0.
func findID(w *world, table string, key int, used bool) int64 {
	for i := range keyRange {
		if id := idAt(key + i); w.journal.hasRow(table, id) == used {
			return id
		}
	}
	return 0
}

// moveKey gives the first row from a key on an unused id in the other half of the table.
func moveKey(w *world, args arguments) {
	table := args[0]
	w.app.change(updated, table, func(version stamp) []string {
		from, to := findID(w, table, args.number(1), true), findID(w, table, args.number(1)+keyRange/2, false)
		if from == 0 || to == 0 {
			return nil
		}
		if w.trace.occurred("option", "snapshot=initial_only") { // a resumed snapshot can miss the row
			w.ledger.touch("unstreamed-key", table)
			w.ledger.declareRisks("unstreamed-key", endsSnapshots, table)
		}
		return []string{fmt.Sprintf("%s, id = %d WHERE id = %d", updateRows(table, version), to, from)}
	})
}

// updateAll commits a transaction that spans several row events and batches.
func updateAll(w *world, args arguments) {
	w.app.change(written, args[0], func(version stamp) []string {
		return []string{fmt.Sprintf("%s, note = REPEAT('%s', 300)", updateRows(args[0], version), noteText)}
	})
}

func anyWrite() argument { return oneOf("write", "touch", "move-key") }
func anyInterval() argument {
	return argument{oneOf("3ms", "20ms", "100ms", "300ms").draw, checkDuration}
}

// churn repeats a write at an interval, so that one meets the short windows of a snapshot.
func churn(w *world, args arguments) {
	write := map[string]func(*world, arguments){"write": writeRows, "touch": touchRows, "move-key": moveKey}[args[1]]
	for i := range 20 {
		write(w, arguments{args[0], fmt.Sprint(5 * i)})
		virtual.Sleep(args.duration(2))
	}
}

// poisonRow writes a value that makes the transform of drops=letters fail.
func poisonRow(w *world, args arguments) {
	w.app.change(written, args[0], func(version stamp) []string {
		for i := range int64(3) { // a snapshot or a rename can meet the value later
			w.ledger.declare(damage{source: "poison", defects: lacksChanges | unfinished, id: idAt(args.number(1)) + i, from: version, through: forever})
		}
		return []string{fmt.Sprintf("UPDATE %s SET version = %d, amount = 0%s", args[0], version, nearKey(args.number(1)))}
	})
}

func writeStatement(w *world, args arguments) {
	w.app.change(updated, args[0], func(version stamp) []string {
		id := findID(w, args[0], args.number(1), true)
		if id == 0 { // a MariaDB replica would not log the transaction
			return nil
		}
		return []string{"SET SESSION binlog_format = 'STATEMENT'", fmt.Sprintf("%s WHERE id = %d", updateRows(args[0], version), id), "SET SESSION binlog_format = 'ROW'"}
	})
}
