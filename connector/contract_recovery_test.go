package connector

import (
	"errors"
	"strings"
	"testing"

	"cdcd/event"
	"cdcd/internal/contract/contractcheck"
	"cdcd/internal/test/env/mysqltest"
)

func TestContractRecovery(t *testing.T) {
	t.Parallel()
	server := mysqltest.Start(t, mysqltest.MariaDB1011)
	for name, scenario := range map[string]func(*foldRig){
		"reverted": foldReverted, "recreated": foldRecreated, "lagging": foldLagging, "unrepaired": foldUnrepaired,
	} {
		t.Run(name, func(t *testing.T) { scenario(newFoldRig(t, server)) })
	}
}

// expectBroken runs the connector until a contract stops it.
func (r *foldRig) expectBroken(want string) {
	r.t.Helper()
	if err := r.run(func(event.State) bool { return false }); !errors.Is(err, contractcheck.ErrBroken) || !strings.Contains(err.Error(), want) {
		r.t.Fatalf("got %v, want a broken contract with %q", err, want)
	}
}

// No compatible edit exists, so the migration is reverted. The backfill is still running.
func foldReverted(r *foldRig) {
	r.publish(foldContract("v1", "d.u"))
	r.interrupt("v1")
	r.exec("ALTER TABLE d.u MODIFY v BIGINT NULL", "DELETE FROM d.u WHERE id = 1", "UPDATE d.u SET v = 5 WHERE id = 2")
	r.expectBroken("revert the statement")
	r.exec("ALTER TABLE d.u DROP KEY code", "ALTER TABLE d.u ADD UNIQUE (code)", "DELETE FROM d.u WHERE id = 3", "ALTER TABLE d.u MODIFY v INT NOT NULL")
	r.until(func(event.State) bool { return r.folded["v1"][2].V == 5 })
	r.finish()
	r.expectFolded("d.u", "v1")
}

func foldRecreated(r *foldRig) {
	r.publish(foldContract("v1", "d.u", "backfill: false"))
	r.finish()
	r.exec("DROP TABLE d.u")
	r.expectBroken("no longer exists")
	r.exec("CREATE TABLE d.u LIKE d.t", "INSERT INTO d.u SELECT * FROM d.t")
	r.finish()
	r.expectFolded("d.u", "v1")
}

// The contracts are written for definitions that the connector has not reached.
func foldLagging(r *foldRig) {
	withField := func(from string) string {
		return strings.Replace(foldContract("v1", "d.u"), "}]", "}, {name: n, type: int32, optional: true, from: "+from+"}]", 1)
	}
	r.finish()
	r.exec("ALTER TABLE d.u ADD other INT", "ALTER TABLE d.u ADD a INT")
	r.publish(withField("a"))
	r.finish()
	r.expectSnapshots(map[string]int{"v1": foldedRows})
	r.exec("DELETE FROM d.u WHERE id = 1", "ALTER TABLE d.u CHANGE a b INT", "DELETE FROM d.u WHERE id = 2", "ALTER TABLE d.u CHANGE b c INT")
	r.publish(withField("[c, a]"))
	r.expectBroken("hits, other, b")
	r.publish(withField("[c, b]")) // the rows before the stop were delivered
	r.finish()
	r.expectFolded("d.u", "v1")
}

// Passing these statements would miss the changes under another name, or mix two tables.
func foldUnrepaired(r *foldRig) {
	r.publish(foldContract("v1", "d.u", "backfill: false"))
	r.finish()
	r.exec("RENAME TABLE d.u TO d.x", "RENAME TABLE d.x TO d.u", "CREATE TABLE d.x LIKE d.u", "DROP TABLE d.x")
	r.expectBroken("no longer exists")
	r.publish(foldContract("v1", "[d.u, d.x]", "backfill: false"))
	r.expectBroken("both exist")
}
