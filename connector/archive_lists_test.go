package connector

import (
	"strings"
	"testing"

	"cdcd/offsets"
)

// An edit that omits the table starts a newer chain at the connector's position, and is reverted.
func (g *archiveRig) testRestoredList() {
	start := g.next.Start
	g.insert(1, 2)
	g.record()
	g.configure("table.include.list", `d\.u`)
	g.next.Start, g.next.Previous = start, ""
	g.moveToArchive()
	g.configure()
	g.insert(3)
	g.run(g.t, g.cfg, 3, logLeavesArchive, nil)
	g.run(g.t, g.cfg, 3, logSessionEnded, nil)
	g.published(1, 2, 3)
}

// Only a chain without the table has a part of the binlog, and the connector never ran with its lists.
func (g *archiveRig) testOmittedTable() {
	g.configure("cdcd.snapshot.new.tables", "true")
	g.insert(1)
	g.expect(1)
	g.record()
	g.insert(2)
	g.configure("table.include.list", `d\.u`)
	g.moveToArchive()
	g.configure("cdcd.snapshot.new.tables", "true")
	g.query("INSERT INTO d.u VALUES (1)") // closes the backfill's window before the next heartbeat
	g.expect(1, 1, 2)
	g.expectLog("has no rows of tables", "fix", "wait for their backfill")
}

func (g *archiveRig) testMovedTopics() {
	g.configure("cdcd.snapshot.new.tables", "true") // records the routing
	g.insert(1)
	g.expect(1)

	g.configure("topic.prefix", "second", "cdcd.snapshot.new.tables", "true")
	g.query("INSERT INTO d.u VALUES (1)")
	g.expect(1, 1)
	if last := strings.Split(g.out.String(), "\n")[1]; !strings.Contains(last, "second.d.t") {
		g.t.Errorf("the backfill wrote %s", last)
	}
	g.expectWarningBeforeLevel4()
}

func TestListsRecord_OmitsUnencryptedTransforms(t *testing.T) {
	cfg := parsed(t, "transforms", "h", "transforms.h.type", "org.apache.kafka.connect.transforms.InsertHeader", "transforms.h.header", "h", "transforms.h.value.literal", "hunter2")
	if text, err := testSession(cfg, Deps{Store: struct{ Store }{}}).reconfigure(&startPoint{}).encodeLists(); err != nil || strings.Contains(text, "hunter2") {
		t.Errorf("got %q, %v", text, err)
	}
}

// A node of release 0.3 would not backfill the moved table.
func (g *archiveRig) expectWarningBeforeLevel4() {
	g.configure("topic.prefix", "other", "cdcd.snapshot.new.tables", "true")
	history, err := testSession(g.cfg, Deps{Store: g.store}).out.loadHistory(g.t.Context(), g.state().Schema)
	g.check(err)
	for level, want := range map[offsets.Level]string{offsets.Level3: "d.t", offsets.Level4: ""} {
		tables, _, err := TopicChange{Config: g.cfg, History: history, Stored: g.state(), Level: level}.MovedTables(g.t.Context())
		if err != nil || strings.Join(tables, " ") != want {
			g.t.Errorf("level %d: got %v, %v; want %q", level, tables, err, want)
		}
	}
}
