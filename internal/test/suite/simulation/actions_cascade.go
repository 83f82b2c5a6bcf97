package simulation

import (
	"fmt"
	"slices"
	"strings"

	"cdcd/event"
)

// With the option foreign-key, the key of one table refers to a parent that has a row for every id.
const (
	parentTable = "shop.parents"
	childTable  = contractTable
)

func cascadeActions() []action {
	hasParent := func(s settings) bool { return s.isOn("foreign-key") }
	key := []argument{oneOf(childTable), numberBelow(keyRange)}
	return []action{
		{name: "cascade-delete", weight: 1, args: key, needs: hasParent, run: inApplication(deleteParent)},
		{name: "cascade-update", weight: 1, args: key, needs: hasParent, run: inApplication(moveParent)},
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
		cascade(w, written, child, id, fmt.Sprintf("DELETE FROM %s WHERE id = %d", parentTable, id))
	}
}

func moveParent(w *world, args arguments) {
	child := findChild(w)
	from, to := findID(w, child, args.number(1), true), findID(w, child, args.number(1)+keyRange/2, false)
	if from == 0 || to == 0 {
		return
	}
	// A new version keeps the states of each row distinct.
	w.app.change(written, child, func(version stamp) []string {
		return []string{fmt.Sprintf("%s WHERE id = %d", updateRows(child, version), from)}
	})
	cascade(w, updated, child, from, fmt.Sprintf("DELETE FROM %s WHERE id = %d", parentTable, to), fmt.Sprintf("UPDATE %s SET id = %d WHERE id = %d", parentTable, to, from))
}

// cascade runs statements that remove the id of a parent, and adds that id again. MariaDB does not log the
// change of the child.
func cascade(w *world, why cause, child string, id int64, statements ...string) {
	if w.db.flavor == event.MariaDB {
		why = unlogged
	}
	w.app.change(why, child, func(version stamp) []string {
		if why == unlogged {
			w.ledger.touch("cascade", childTable)
			w.ledger.declareUnlogged("cascade", missing|stale|extra, child)
		}
		return slices.Concat([]string{"BEGIN"}, statements, []string{w.app.insertRows(parentTable, version, id), "COMMIT"})
	})
}
