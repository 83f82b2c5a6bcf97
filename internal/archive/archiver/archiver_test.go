package archiver

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/position/gtid"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/wait"
)

func forEachServer(t *testing.T, test func(*fixture)) {
	t.Helper()
	t.Parallel()
	t.Run("mysql", func(t *testing.T) { test(newFixture(t, mysqltest.Start(t, mysqltest.MySQL80))) })
	t.Run("mariadb", func(t *testing.T) {
		daemontest.SkipUnlessEverything(t)
		test(startFixture(t))
	})
	t.Run("no_gtids", func(t *testing.T) {
		daemontest.SkipUnlessEverything(t)
		test(newFixture(t, mysqltest.Start(t, mysqltest.MySQL80, mysqltest.Flags("--gtid-mode=OFF"))))
	})
}

func startFixture(t *testing.T) *fixture {
	t.Helper()
	return newFixture(t, mysqltest.Start(t, mysqltest.MariaDB1011))
}

func TestArchiver_CoversNeededPosition(t *testing.T) {
	forEachServer(t, func(f *fixture) {
		t := f.t
		first := f.end()
		f.insert("a", "first-row")
		f.insert("b", "added-table")
		f.start()
		if s := f.await("a segment", func(s *Status) bool { return s.Segments > 0 }); s.File != "" {
			t.Errorf("file %s is reported without a stored position", s.File)
		}
		f.insert("a", "second-row")
		f.store(first)
		f.expectValues(first, "first-row", "second-row")
		archived := f.awaitEnd().To // possibly the end of the first chain
		f.awaitTracker("the last upload of the second chain", func(t *tracker) bool { return reached(t.end, archived) })

		// This node learns of the new filter only when it contacts the leader.
		wider, before := f.parse(map[string]string{"table.include.list": "shop.a,shop.b"}), f.segments()
		f.locked(func() { f.onSync = func() { f.cfg, f.stored.Revision = wider, wider.Revision } })
		f.insert("b", "third-row")
		f.expectValues(first, "first-row", "added-table", "third-row")
		chainOf := func(path string) string { return path[:strings.LastIndexByte(path, '-')] }
		if next := f.segments()[len(before)]; chainOf(next) == chainOf(before[len(before)-1]) {
			t.Errorf("segment %s was uploaded with the old filter", next)
		}

		f.server.Exec(t, "FLUSH BINARY LOGS")
		f.awaitEnd()
		f.stop()
		f.insert("a", "fourth-row")
		f.start()
		f.awaitEnd()
		f.expectValues(first, "first-row", "third-row", "fourth-row")
		end := f.end()
		if pos, _ := f.archiver.Frontier(); !reached(pos, end) {
			t.Errorf("the frontier is %s, want %s", pos, end)
		}

		f.stop()
		f.insert("a", "lost-row")
		f.purge()
		resumed := f.end()
		f.insert("a", "fifth-row")
		f.start()
		s := f.await("the gap", func(s *Status) bool { return s.Gaps == 1 && s.PositionLost })
		if pos, _ := f.archiver.Frontier(); s.File != "" || !reached(end, pos) {
			t.Errorf("file %q or frontier %s is after the gap at %s", s.File, pos, end)
		}
		f.expectValues(f.store(resumed), "fifth-row")
		if s := f.awaitEnd(); s.PositionLost || f.timelines() != 1 {
			t.Errorf("got %d timelines and status %+v", f.timelines(), s)
		}
	})
}

func TestArchiver_ResetBeginsTimeline(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	forEachServer(t, func(f *fixture) {
		t := f.t
		f.server.Exec(t, "RESET MASTER")
		f.insert("a", "old-row-1")
		first := f.store(f.end())
		f.insert("a", "old-row-2")
		f.start()
		f.awaitEnd()
		f.stop()
		wait.NextSecond() // the resolution of a file's creation time
		f.server.Exec(t, "RESET MASTER")
		for _, v := range []string{"new-row-1", "new-row-2", "new-row-3"} { // the same offsets and GTIDs
			f.insert("a", v)
		}
		f.start()
		f.await("the gap", func(s *Status) bool { return s.Gaps == 1 })
		if data := f.readAll(first); f.timelines() != 2 || bytes.Contains(data, []byte("new-row")) {
			t.Errorf("the archive continues across the reset, with %d timelines", f.timelines())
		}
	})
}

// The binlog of a restored MariaDB server lists the backup's GTIDs only if gtid_binlog_state is set.
func TestArchiver_RestoredMariaDB(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	for _, missed := range []int{0, 5} {
		t.Run(fmt.Sprint("missed_", missed), func(t *testing.T) {
			f := startFixture(t)
			first := f.store(f.end())
			f.insert("a", "old-row")
			f.start()
			f.awaitEnd()
			f.stop()
			for range missed {
				f.insert("a", "missed-row")
			}
			backup, _ := gtid.ParseMariaDB(f.end().GTIDs.String())
			f.server = newFixture(t, mysqltest.Start(t, mysqltest.MariaDB1011, mysqltest.Own(), mysqltest.Flags("--server-id=2"))).server
			f.server.Exec(t, "RESET MASTER")
			if missed == 0 {
				f.server.Exec(t, "SET GLOBAL gtid_binlog_state = '"+backup.String()+"'")
			}
			f.server.Exec(t, fmt.Sprint("SET server_id = 1, gtid_seq_no = ", backup.Seq+1), "INSERT INTO shop.a VALUES ('new-row')")
			f.configure(nil)
			f.start()
			if missed == 0 {
				f.expectValues(first, "old-row", "new-row")
				return
			}
			f.await("the gap", func(s *Status) bool { return s.State == Archiving && s.Gaps == 1 && s.PositionLost })
		})
	}
}

func TestArchiver_Limits(t *testing.T) {
	t.Parallel()
	f := startFixture(t)
	f.settings.MaxBytes = 64 << 10
	f.configure(nil)
	f.store(f.end())
	f.diskFull.Store(true)
	f.insertRandom(30)
	f.start()
	f.await("a full disk", func(s *Status) bool { return s.State == Full && errors.Is(s.Err, errDiskFull) })
	if len(f.segments()) > 0 {
		t.Error("a segment was stored on a full disk")
	}
	f.diskFull.Store(false)
	f.awaitEnd()
	middle, oldest := f.end(), f.segments()[0]

	isFull := func(s *Status) bool { return s.State == Full && errors.Is(s.Err, errFull) }
	f.insertRandom(30)
	if s := f.await("the limit", isFull); s.Bytes > f.settings.MaxBytes || f.segments()[0] != oldest {
		t.Errorf("a needed segment was deleted, or the limit is exceeded: %+v", s)
	}
	f.store(middle)
	if s := f.awaitEnd(); s.Gaps != 0 {
		t.Errorf("got %d gaps", s.Gaps)
	}

	f.insertRandom(200)
	f.await("a transaction above the limit", isFull)
	after := f.store(f.end())
	f.insert("a", "later-row")
	f.expectValues(after, "later-row")
	f.await("the deletion", func(s *Status) bool {
		return s.State == Archiving && s.Bytes <= f.settings.MaxBytes && s.Segments == len(f.segments())
	})
}

func TestArchiver_DeletesOnlyAsConfirmedOwner(t *testing.T) {
	t.Parallel()
	f := startFixture(t)
	first := f.store(f.end())
	f.start()
	for range 3 {
		f.insert("a", "row")
		f.awaitEnd()
	}
	f.stop()
	end, before := f.end(), f.segments()
	f.settings.MaxAge = time.Nanosecond
	f.configure(nil)
	a := f.archiver
	if _, err := a.configure(t.Context()); err != nil {
		t.Fatal(err)
	}
	expire := func(change func()) (deleted bool) {
		f.stored.State, f.stored.Owned, f.onSync = event.State{Position: end}, true, change
		_, _ = a.list(t.Context(), 0)
		return !slices.Equal(f.segments(), before)
	}
	state := &f.stored.State
	for name, change := range map[string]func(){
		"another owner":    func() { f.stored.Owned = false },
		"unknown position": func() { state.Position = event.Position{} },
		"rewind":           func() { state.Position = first },
		"snapshot":         func() { state.Snapshot = &event.Progress{Views: []event.View{{Low: first}}} },
		"XA branch": func() {
			state.Position.Prepared = []event.Branch{{GTID: end.GTIDs.String(), File: first.File, Offset: first.Offset, Before: first.GTIDs.String()}}
		},
	} {
		expire(change)
		if bytes.Count(f.readAll(first), []byte("row")) < 3 {
			t.Fatalf("%s: a needed segment was deleted", name)
		}
	}
	if !expire(nil) || len(f.readAll(first)) > 0 {
		t.Error("expired segments were kept")
	}
}

func TestArchiver_RecoversAndFlushes(t *testing.T) {
	t.Parallel()
	f := startFixture(t)
	first := f.store(f.end())
	f.insert("a", "first-row")
	f.start()
	f.awaitEnd()

	f.locked(func() { f.onSync = func() { panic("bug") } })
	f.insert("a", "second-row")
	f.await("the panic", func(s *Status) bool { return s.State == Failed })
	f.locked(func() { f.onSync = nil })
	f.awaitEnd()

	if err := os.Rename(f.dir, f.dir+"-unmounted"); err != nil {
		t.Fatal(err)
	}
	f.insert("a", "third-row")
	f.await("the outage", func(s *Status) bool { return s.State == Retrying && errors.Is(s.Err, archive.ErrUnavailable) })
	if err := os.Rename(f.dir+"-unmounted", f.dir); err != nil {
		t.Fatal(err)
	}
	f.awaitEnd()
	f.stop()

	if err := os.Remove(f.segments()[1]); err != nil {
		t.Fatal(err)
	}
	f.settings.SegmentAge = time.Hour
	f.configure(nil)
	f.insert("a", "fourth-row")
	f.start()
	f.await("the end", func(s *Status) bool { return s.State == Archiving && s.LagSeconds == 0 })
	f.locked(func() { f.stored.Owned = false })
	f.stop()
	f.expectValues(first, "first-row", "second-row", "third-row", "fourth-row")
}

func TestArchiver_ServerList(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	for _, v := range []mysqltest.Version{mysqltest.MySQL80, mysqltest.MariaDB1011} {
		t.Run(string(v), func(t *testing.T) {
			primary := mysqltest.Start(t, v, mysqltest.Own())
			replica := mysqltest.Start(t, v, mysqltest.Own(), mysqltest.Flags("--server-id=2", "--log-slave-updates"))
			replica.Follow(t, primary)
			f := newFixture(t, primary)
			replica.CatchUp(t, primary)
			f.configure(map[string]string{"database.hostname": replica.Addr() + "," + primary.Addr()})
			f.cfg.Source.List.StallTimeout = 300 * time.Millisecond
			f.server = replica
			first := f.store(f.end())
			primary.Exec(t, "INSERT INTO shop.a VALUES ('replicated-row')")
			replica.CatchUp(t, primary)
			f.start()
			f.awaitEnd()

			replica.Exec(t, "STOP REPLICA")
			f.server = primary
			f.insert("a", "unreplicated-row")
			f.awaitEnd()
			f.expectValues(first, "replicated-row", "unreplicated-row")

			if err := primary.Kill(); err != nil {
				t.Fatal(err)
			}
			f.server = replica
			f.insert("a", "diverged-row")
			f.awaitEnd()
			f.expectValues(first, "replicated-row", "diverged-row")
			if n := f.timelines(); n != 3 {
				t.Errorf("got %d timelines, want 3", n)
			}
		})
	}
}

// The replica has purged a transaction of its own that the connector knows to be harmless.
func TestArchiver_SkipsHarmlessTransactions(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	t.Run("same history", func(t *testing.T) { testSkipsHarmless(t, false) })
	t.Run("rebuilt replica", func(t *testing.T) { testSkipsHarmless(t, true) })
}

func testSkipsHarmless(t *testing.T, rebuilt bool) {
	t.Helper()
	primary := mysqltest.Start(t, mysqltest.MySQL97, mysqltest.Own())
	replica := mysqltest.Start(t, mysqltest.MySQL97, mysqltest.Flags("--server-id=2"))
	replica.Follow(t, primary)
	f := newFixture(t, primary)
	f.configure(map[string]string{"database.hostname": primary.Addr() + "," + replica.Addr()})
	first := f.end()
	replica.CatchUp(t, primary)
	replica.Exec(t, "FLUSH PRIVILEGES")
	f.server = replica
	id := f.end().Server + ":1"
	if rebuilt {
		id = f.end().Server + ":1-2" // the replica has another transaction under the second GTID
	}
	first.Fingerprint = fmt.Sprintf("\n=[{\"gtids\":%q,\"last\":%[1]q}]", id)
	f.server = primary
	f.store(first)
	f.start()
	f.insert("a", "first-row")
	f.awaitEnd()
	replica.CatchUp(t, primary)
	f.server = replica
	f.purge()
	f.insert("a", "second-row")
	if err := primary.Kill(); err != nil {
		t.Fatal(err)
	}
	if rebuilt {
		f.await("the gap", func(s *Status) bool { return s.Gaps == 1 && s.PositionLost })
		return
	}
	f.awaitEnd()
	catalog, err := f.open().List(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if last, _, err := catalog.Reach(t.Context(), first); err != nil || !reached(last.End, f.end()) {
		t.Errorf("a reader gets only to %s: %v", last.End, err)
	}
}

func TestDiskSpace(t *testing.T) {
	if free, total, err := diskSpace(t.TempDir()); err != nil || free == 0 || free > total {
		t.Errorf("got %d of %d bytes, error %v", free, total, err)
	}
}
