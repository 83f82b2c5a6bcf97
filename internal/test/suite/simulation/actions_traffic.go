package simulation

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"time"

	"cdcd/internal/test/env/simnet"
	"cdcd/internal/test/env/virtual"
)

// maxTraffic limits the numbers in the arguments of traffic.
const maxTraffic = 10000

// trafficActions are drawn only in the strict profile.
func trafficActions() []action {
	burst := []argument{numberBelow(maxTraffic), durationUpTo(time.Second), numberBelow(maxTraffic)} // changes, length and seed
	return []action{
		{name: "early-traffic", args: burst, needs: settings.isStrict, run: func(w *world, args arguments) { startTraffic(w, args, true) }},
		{name: "traffic", args: burst, needs: settings.isStrict, run: func(w *world, args arguments) {
			awaitStream(w)
			startTraffic(w, args, false)
		}},
		// Transactions arrive in parts, so that the next fault can fall inside one.
		{name: "trickle", args: []argument{durationUpTo(200 * time.Millisecond)}, then: []string{"cut", "cut", "crash", "wait"}, run: func(w *world, args arguments) {
			w.network.disturb("database", simnet.Link{Gap: args.duration(0)}, time.Second)
		}},
		{name: "harmless-ddl", args: []argument{anyTable(), oneOf("add-column", "move-column", "index")}, run: inApplication(alterHarmlessly)},
	}
}

var addedColumn = regexp.MustCompile(`added\d+`)

// alterHarmlessly is like alterTable, but never reuses the name of a dropped column.
func alterHarmlessly(w *world, args arguments) {
	switch table, added := args[0], addedColumn.FindString(w.app.definitions[args[0]]); {
	case args[1] != "add-column":
		alterTable(w, args)
	case added == "":
		runDDL(w, table, fmt.Sprintf("ALTER TABLE %s ADD COLUMN added%d INT NULL AFTER id", table, w.journal.stamp()))
	default:
		runDDL(w, table, "ALTER TABLE "+table+" DROP COLUMN "+added)
	}
}

// traffic is a burst of random transactions.
type traffic struct {
	app      *application
	r        *rand.Rand
	captured []string
	early    bool // the initial snapshot may be unfinished
	// A snapshot of MySQL with GTIDs, or of MariaDB with several threads, omits the rows that change while its
	// view opens. Only for inserted rows can the checker distinguish that from a loss.
	onlyInserts bool
}

// startTraffic spreads transactions over a period, until the captured tables have had a number of changes.
func startTraffic(w *world, args arguments, early bool) {
	s, outputs := w.cluster.settings, w.cluster.settings.outputs()
	hasWindow := s["server"] == "mysql" || (s["server"] == "mariadb" && s.isOn("threads"))
	t := traffic{app: w.app, r: rand.New(rand.NewPCG(uint64(args.number(2)), 0)), early: early, onlyInserts: early && hasWindow}
	t.captured = slices.DeleteFunc(baseTables(), func(table string) bool { return outputs[s.changeTopic(table)] == "" })
	w.app.submit(func() {
		for left := args.number(0); left > 0; {
			changes := t.transact()
			if early { // the tables may be full
				changes = max(changes, 1)
			}
			left -= changes
			virtual.Sleep(args.duration(1) * time.Duration(changes) / time.Duration(args.number(0)))
		}
	})
}

// transact runs one transaction, and returns a lower bound of the captured changes that it commits.
func (t traffic) transact() (changes int) {
	tables := []string{pick(t.r, t.captured...)}
	build := func(version stamp) (statements []string) {
		for _, table := range tables {
			written, n := t.write(table, version)
			statements = append(statements, written...)
			if slices.Contains(t.captured, table) {
				changes += n
			}
		}
		return statements
	}
	if !t.early && t.r.IntN(8) == 0 { // it stays open or prepared until the next use of its table
		t.app.begin(tables[0], t.r.IntN(3) > 0, build)
		if t.r.IntN(4) == 0 {
			t.app.finish(tables[0], "ROLLBACK")
			return 0
		}
		return changes
	}
	for _, other := range []string{pick(t.r, t.captured...), pick(t.r, baseTables()...)}[:t.r.IntN(3)] {
		if !slices.Contains(tables, other) {
			tables = append(tables, other)
		}
	}
	t.app.operate(written, tables, func(version stamp) {
		t.app.exec(slices.Concat([]string{"BEGIN"}, build(version), []string{"COMMIT"})...)
	})
	return changes
}

// write returns statements for one table, and the number of their changes.
func (t traffic) write(table string, version stamp) (statements []string, changes int) {
	used, free := t.drawIDs(table, true), t.drawIDs(table, false)
	between := func(ids []int64) string { return fmt.Sprintf(" WHERE id BETWEEN %d AND %d", ids[0], lastOf(ids)) }
	switch kind := t.r.IntN(20); {
	case t.early && table == keylessTable, t.onlyInserts && free == nil: // a keyless snapshot would have no known order
		return nil, 0
	case used == nil || t.onlyInserts || (kind < 6 && free != nil):
		return []string{t.app.insertRows(table, version, free...)}, len(free)
	case kind < 9 && free != nil && table != keylessTable:
		return []string{fmt.Sprintf("%s, id = %d WHERE id = %d", updateRows(table, version), free[0], used[0])}, 1
	case kind < 12:
		return []string{"DELETE FROM " + table + between(used)}, len(used)
	case kind == 12: // each key changes three times
		return []string{updateRows(table, -version) + between(used), "DELETE FROM " + table + between(used), t.app.insertRows(table, version, used...)}, 3 * len(used)
	case kind == 13: // the statement can span several row events
		return []string{fmt.Sprintf("%s, note = REPEAT('%s', 150)%s", updateRows(table, version), noteText, between(used))}, len(used)
	}
	return []string{fmt.Sprintf("%s, note = '%s'%s", updateRows(table, version), noteText, between(used))}, len(used)
}

// drawIDs returns a few consecutive ones of a table's used or unused ids, or nil if there are none.
func (t traffic) drawIDs(table string, used bool) (ids []int64) {
	for key := range keyRange {
		if t.app.journal.hasRow(table, idAt(key)) == used {
			ids = append(ids, idAt(key))
		}
	}
	n := min(1+t.r.IntN(6), len(ids))
	return ids[t.r.IntN(len(ids)-n+1):][:n]
}
