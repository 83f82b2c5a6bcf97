package archiver

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"cdcd/event"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/mysqltest"
)

// The restored server lacks the archive's last file, and has passed its GTIDs.
func TestArchiver_RestoredPrimaryBeginsTimeline(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	t.Parallel()
	f := startFixture(t)
	backup := f.server.Backup(t)
	f.server.Exec(t, "FLUSH BINARY LOGS")
	first := f.store(f.end())
	f.insert("a", "old-row")
	f.start()
	f.awaitEnd()
	f.stop()
	f.server.Restore(t, backup)
	f.insert("a", "new-row-1")
	f.insert("a", "new-row-2")
	f.start()
	continues := func() bool { return bytes.Contains(f.readAll(first), []byte("new-row")) }
	if s := f.await("the next chain", func(s *Status) bool { return s.Gaps > 0 || continues() }); continues() || !s.PositionLost {
		t.Errorf("the archive continues across the restore: %+v", s)
	}
}

func TestArchiver_GaleraWithLocalGTIDs(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	t.Parallel()
	a, b := mysqltest.StartGalera(t)
	f := newFixture(t, a)
	a.Exec(t, "CREATE TABLE shop.local (id INT) ENGINE=MyISAM", "INSERT INTO shop.local VALUES (1)")
	first := f.store(f.end())
	f.insert("a", "row-1")
	f.start()
	f.awaitEnd()
	f.stop()
	f.insert("a", "row-2")
	f.insert("a", "row-3")
	b.Exec(t, "SET wsrep_sync_wait=1", "SELECT 1 FROM shop.a")

	f.server = b
	f.configure(nil)
	f.start()
	const refusal = "the position is from another Galera node"
	if s := f.await("the first attempt", func(s *Status) bool { return s.State != Starting }); !strings.Contains(fmt.Sprint(s.Err), refusal) {
		t.Fatalf("the archiver changed nodes: %+v", s)
	}

	f.server = a
	f.configure(map[string]string{"database.hostname": b.Addr() + "," + a.Addr()})
	f.expectValues(first, "row-1", "row-2", "row-3")
	f.awaitEnd()

	// After an offset reset, the connector starts on the other node.
	f.store(event.Position{})
	f.await("the reset", func(s *Status) bool { return s.File == "" })
	f.server = b
	f.store(f.end())
	f.await("the other node", func(s *Status) bool { return s.Server == b.Addr() })
	f.insert("a", "row-4")
	f.awaitEnd()
	if f.timelines() != 2 || bytes.Contains(f.readAll(first), []byte("row-4")) {
		t.Errorf("the archive continues on the other node, with %d timelines", f.timelines())
	}
}
