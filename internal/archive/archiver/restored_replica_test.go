package archiver

import (
	"bytes"
	"fmt"
	"testing"

	"cdcd/internal/test/env/daemontest"
)

// The archiver reads a replica, which is rebuilt from a restored primary and passes the archive's end.
func TestArchiver_ReplicaOfRestoredPrimary(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	t.Parallel()
	f := startFixture(t)
	replicate := func(seq, time int, table, value string) {
		f.server.Exec(t, fmt.Sprintf("SET server_id=9, gtid_seq_no=%d, timestamp=%d", seq, 1700000000+time), fmt.Sprintf("INSERT INTO shop.%s VALUES ('%s')", table, value))
	}
	replicate(101, 1, "a", "common")
	backup := f.server.Backup(t)
	f.server.Exec(t, "FLUSH BINARY LOGS")
	first := f.store(f.end())
	replicate(102, 2, "b", "old-row")
	f.start()
	f.awaitEnd()
	f.stop()
	f.server.Restore(t, backup)
	replicate(102, 12, "a", "new-row-1")
	replicate(103, 13, "a", "new-row-2")
	f.start()
	continues := func() bool { return bytes.Contains(f.readAll(first), []byte("new-row")) }
	if s := f.await("the next chain", func(s *Status) bool { return s.Gaps > 0 || continues() }); continues() || !s.PositionLost {
		t.Errorf("the archive continues across the restore: %+v", s)
	}
}
