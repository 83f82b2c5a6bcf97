package connector

import (
	"testing"

	"go.uber.org/zap"

	"cdcd/event"
	"cdcd/internal/archive/fallback"
	"cdcd/schema"
)

// A table is created while the lists exclude it, and the lists of the last run are then restored.
func (g *archiveRig) testCreatedTable() {
	wide := []string{"table.include.list", `d\.[tn]`, "cdcd.snapshot.new.tables", "true"}
	g.configure(wide...)
	g.insert(1)
	g.expect(1)
	g.record()
	g.query("CREATE TABLE d.n (id INT PRIMARY KEY); INSERT INTO d.n VALUES (7)")
	g.configure()
	g.moveToArchive()
	g.configure(wide...)
	g.query("INSERT INTO d.u VALUES (1)") // closes the backfill's window before the next heartbeat
	g.expect(1, 7)
	g.expectLog("has no rows of tables", "tables", "[d.n]")
}

// The older chain has the connector's lists, and the newer one lacks only a table that it creates.
func (g *archiveRig) testCreatedTableInOlderChain() {
	g.configure("table.include.list", `d\.[tn]`)
	start := g.next.Start
	g.query("CREATE TABLE d.n (id INT PRIMARY KEY); INSERT INTO d.n VALUES (7)")
	g.insert(1)
	g.record()
	g.configure()
	g.next.Start, g.next.Previous = start, ""
	g.moveToArchive()
	g.configure("table.include.list", `d\.[tn]`)
	g.expect(7, 1)
}

func TestAddedTables_ReportsUnreadTable(t *testing.T) {
	cfg := parsed(t, "table.include.list", `d\..*`)
	filter, chain := cfg.Filter, parsed(t, "table.include.list", `d\.a`).Filter.Origin()
	added := fallback.AddedTables{Marks: New(cfg, Deps{}).marks}
	tracker := schema.New()
	added.Switch(zap.NewNop(), filter, tracker, &chain, event.Position{})
	id := schema.ID{Database: "d", Name: "n"}
	if err := tracker.Restore([]*schema.Table{{ID: id, Version: 1, Dropped: true, Unread: "unsupported"}}, 1); err != nil {
		t.Fatal(err)
	}
	added.Switch(zap.NewNop(), filter, tracker, nil, event.Position{})
	if got := added.Marks.List(); len(got) != 1 || got[0].Output.Table != id {
		t.Errorf("reported %v, want d.n", got)
	}
}
