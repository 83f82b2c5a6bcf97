package simulation

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"cdcd/internal/test/env/virtual"
)

// With the option foreign-key, the key of one table refers to a parent that has a row for every id.
const (
	parentTable = "shop.parents"
	childTable  = contractTable
)

func cascadeActions() []action {
	hasParent := func(s settings) bool { return s.isOn("foreign-key") }
	key := []argument{oneOf(childTable), numberBelow(keyRange)}
	anyPace := oneOf("at-once", "at-once", "stalled", "prepared", "spaced")
	return []action{
		{name: "cascade-delete", weight: 1, args: key, needs: hasParent, run: inApplication(deleteParent)},
		{name: "cascade-update", weight: 1, args: key, needs: hasParent, run: inApplication(moveParent)},
		{name: "cascade-chain", weight: 1, args: append(slices.Clip(key), anyLink(), anyLink(), anyPace), needs: hasParent, run: inApplication(runChain)},
		{name: "cascade-churn", weight: 1, args: append(slices.Clip(key), anyInterval()), needs: hasParent, run: inApplication(churnParents)},
		{name: "slow-dump", weight: 4, needs: func(s settings) bool { return s.looksUpCascades() && !s.hasReplica() }, run: slowDump},
	}
}

func (a *application) createParents(version stamp) {
	var ids []int64
	for key := range keyRange {
		ids = append(ids, idAt(key))
	}
	a.exec(a.createTable(parentTable), a.insertRows(parentTable, version, ids...),
		"ALTER TABLE "+childTable+" ADD FOREIGN KEY (id) REFERENCES "+parentTable+" (id) ON DELETE CASCADE ON UPDATE CASCADE")
}

// findChild returns the current name of the child, or "" if a copy without the foreign key has replaced it.
func findChild(w *world) string {
	for _, table := range []string{childTable, movedName(childTable)} {
		if strings.Contains(w.app.definitions[table], "FOREIGN KEY") {
			w.app.finish(table, "COMMIT")
			return table
		}
	}
	return ""
}

func deleteParent(w *world, args arguments) {
	child := findChild(w)
	if id := findID(w, child, args.number(1), true); id != 0 {
		link{world: w, child: child}.run("delete", id)
	}
}

func moveParent(w *world, args arguments) {
	l := link{world: w, child: findChild(w)}
	if id := findID(w, l.child, args.number(1), true); id != 0 {
		l.run("move", l.run("update", id)) // a new version keeps the states of each row distinct
	}
}

func anyLink() argument { return oneOf("insert", "rekey", "move", "move", "move-twice", "delete") }

// runChain changes one child twice, and then deletes its parent unless the second change was a cascade.
// The pace "stalled" keeps the first change invisible while a view opens.
func runChain(w *world, args arguments) {
	first, second, pace := args[2], args[3], args[4]
	l := link{world: w, child: findChild(w), prepares: pace == "prepared"}
	id := findID(w, l.child, args.number(1), true)
	if id == 0 {
		return
	}
	id = l.run("update", id)
	visibility := must(time.ParseDuration(w.scenario.settings["visibility"]))
	if pace == "stalled" {
		w.ledger.touch("stall", childTable)
		w.db.source().SetCommitDelay(viewInterval + viewInterval/4)
	}
	id = l.run(first, id)
	w.db.source().SetCommitDelay(visibility)
	switch {
	case pace == "spaced":
		virtual.Sleep(2 * viewInterval)
	case pace == "stalled" && strings.HasPrefix(first, "move"): // its repair ends first
		virtual.Sleep(viewInterval / 4)
	}
	id = l.run(second, id)
	if second == "insert" || second == "rekey" {
		l.run("delete", id)
	}
}

// churnParents runs cascades for some time, so that the next steps meet their lookups and repairs.
func churnParents(w *world, args arguments) {
	for i := range 6 {
		key := fmt.Sprint(args.number(1) + 5*i)
		runChain(w, arguments{childTable, key, []string{"insert", "move"}[i%2], []string{"delete", "move", "rekey"}[i%3], "at-once"})
		virtual.Sleep(3 * args.duration(2))
	}
}

// link is one change in a chain.
type link struct {
	*world

	child    string
	prepares bool // a cascade is an XA branch
}

// run changes the child with an id, or inserts one near it. It returns the new id, or 0 if there is no child.
func (l link) run(kind string, id int64) int64 {
	change := func(why cause, build func(stamp) string) {
		l.app.change(why, l.child, func(version stamp) []string { return []string{build(version)} })
	}
	to := l.findUnused(id, 0)
	switch {
	case id == 0 && kind != "insert":
		return 0
	case kind == "delete":
		l.cascade(written, []int64{id}, fmt.Sprintf("DELETE FROM %s WHERE id = %d", parentTable, id))
		return 0
	case kind == "update":
		change(written, func(v stamp) string { return fmt.Sprintf("%s WHERE id = %d", updateRows(l.child, v), id) })
		return id
	case to == 0:
		return id
	case kind == "insert":
		change(written, func(v stamp) string { return l.app.insertRows(l.child, v, to) })
	case kind == "rekey":
		moveKey(l.world, arguments{l.child, fmt.Sprint(id - firstID)})
		return l.findNewest()
	case kind == "move-twice" && l.findUnused(id, to) != 0 && !l.scenario.settings.logsCascades(): // the journal lacks the state in between
		via := l.findUnused(id, to)
		l.cascade(updated, []int64{id, via}, slices.Concat(moveStatements(id, via), moveStatements(via, to))...)
	default:
		l.cascade(updated, []int64{id}, moveStatements(id, to)...)
	}
	return to
}

// findUnused returns an id in the other half of the table, or 0. The row with the given id has not had it
// since its last update, so the states of each key remain distinct.
func (l link) findUnused(id, except int64) int64 {
	histories := l.journal.histories(l.child)
	version := lastOf(histories[id]).row.Version
	for i := range keyRange {
		to := idAt(int(max(id, firstID)-firstID) + keyRange/2 + i)
		repeats := slices.ContainsFunc(histories[to], func(c change) bool { return c.row.exists() && c.row.Version == version })
		if to != except && !lastOf(histories[to]).row.exists() && !repeats {
			return to
		}
	}
	return 0
}

// findNewest returns the id of the child that the last operation has written, or 0.
func (l link) findNewest() int64 {
	for id, history := range l.journal.histories(l.child) {
		if lastOf(history).row.Version == l.journal.stamp() {
			return id
		}
	}
	return 0
}

func moveStatements(from, to int64) []string {
	return []string{fmt.Sprintf("DELETE FROM %s WHERE id = %d", parentTable, to), fmt.Sprintf("UPDATE %s SET id = %d WHERE id = %d", parentTable, to, from)}
}

// cascade runs statements that remove the ids of some parents, and adds those ids again.
func (l link) cascade(why cause, removed []int64, statements ...string) {
	if !l.scenario.settings.logsCascades() {
		why = unlogged
	}
	l.app.operate(why, []string{l.child}, func(version stamp) {
		if why == unlogged {
			for range removed {
				l.trace.count("effect", "cascade")
			}
			l.ledger.touch("cascade", childTable)
			l.ledger.declareUnlogged("cascade", missing|stale|extra, l.child)
		}
		statements = append(statements, l.app.insertRows(parentTable, version, removed...))
		if !l.prepares || why != unlogged {
			l.app.exec(slices.Concat([]string{"BEGIN"}, statements, []string{"COMMIT"})...)
			return
		}
		l.trace.count("action", "prepare")
		l.ledger.touch("prepare", "")
		xid := transaction{prepared: version}.xid()
		l.app.exec(slices.Concat([]string{"XA START " + xid}, statements, []string{"XA END " + xid, "XA PREPARE " + xid})...)
		virtual.Sleep(viewInterval + viewInterval/4)
		l.app.exec("XA COMMIT " + xid)
	})
}
