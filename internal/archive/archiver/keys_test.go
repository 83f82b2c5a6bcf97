package archiver

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"cdcd/binlog"
	"cdcd/internal/archive"
	"cdcd/internal/test/env/wait"
)

const otherKey = "BBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBBA="

// restartWithKeys starts an archiver that has only the given keys.
func (f *fixture) restartWithKeys(keys ...string) {
	f.stop()
	f.settings.Keys = keys
	f.configure(nil)
	f.start()
}

// archiveWithoutKey archives the server's binlog with another key, and then restores the first.
func (f *fixture) archiveWithoutKey() {
	f.t.Helper()
	old, end := f.settings.Keys[0], f.end()
	f.restartWithKeys(otherKey)
	f.await("the new chain", func(s *Status) bool { return reached(s.To, end) })
	if err := f.archiver.ReadError(); !errors.Is(err, archive.ErrUnknownKey) {
		f.t.Errorf("the read error is %v", err)
	}
	f.restartWithKeys(otherKey, old)
}

func TestArchiver_RestoredKeyLeavesNoGap(t *testing.T) {
	forEachServer(t, func(f *fixture) {
		first := f.store(f.end())
		f.start()
		f.archiveRows("row-1")
		f.purge()
		f.awaitEnd()
		f.stop()
		f.insert("a", "row-2")
		f.archiveWithoutKey()
		if s := f.await("a listing", func(s *Status) bool { return s.Listed }); s.Gaps != 0 || !reached(first, s.From) {
			f.t.Fatalf("got %+v", s)
		}
		f.archiveRows("row-3")
		f.expectValues(first, "row-1", "row-2", "row-3")
		var out bytes.Buffer
		err := binlog.ExportArchive(f.t.Context(), f.open(), &out, archive.Limit{}, archive.Limit{})
		if rows := strings.Count(out.String(), "\x00row-"); err != nil || rows != 3 || f.timelines() != 1 {
			f.t.Errorf("exported %d rows of %d timelines, error %v", rows, f.timelines(), err)
		}
	})
}

func TestArchiver_ResetWithoutKeyIsGap(t *testing.T) {
	forEachServer(t, func(f *fixture) {
		f.server.Exec(f.t, "RESET MASTER")
		f.store(f.end())
		f.start()
		f.archiveRows("old-row")
		f.stop()
		wait.NextSecond() // the resolution of a file's creation time
		f.server.Exec(f.t, "RESET MASTER")
		f.insert("a", "new-row") // the same offsets and GTID
		f.archiveWithoutKey()
		if s := f.await("a listing", func(s *Status) bool { return s.Listed }); s.Gaps != 1 || f.archiver.ReadError() != nil {
			f.t.Errorf("got %+v", s)
		}
	})
}
