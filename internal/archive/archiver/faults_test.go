package archiver

import (
	"bytes"
	"context"
	"errors"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/wait"
)

// archiveRows stores each value in its own segment.
func (f *fixture) archiveRows(values ...string) {
	f.t.Helper()
	for _, v := range values {
		f.insert("a", v)
		f.awaitEnd()
	}
}

// removeSegments deletes n segments, after skipping some from the end.
func (f *fixture) removeSegments(skip, n int) {
	f.t.Helper()
	all := f.segments()
	for _, name := range all[len(all)-skip-n:][:n] {
		if err := os.Remove(name); err != nil {
			f.t.Fatal(err)
		}
	}
	if skip > 0 { // otherwise the next upload must detect the loss
		f.archiver.listing.Lock() // a listing that began before the removal would cancel the request
		defer f.archiver.listing.Unlock()
		f.archiver.tracker.requestListing()
	}
}

func TestArchiver_LosesSegmentsOfRunningChain(t *testing.T) {
	t.Parallel()
	f := startFixture(t)
	first := f.store(f.end())
	f.start()
	f.archiveRows("row-1", "row-2", "row-3")
	f.removeSegments(1, 1)
	f.expectValues(first, "row-1", "row-2", "row-3")
	f.awaitEnd()

	end := f.end()
	f.awaitTracker("the listing that follows the start of a chain", func(t *tracker) bool {
		return reached(t.end, end) && t.covered && !t.detached && !t.listed.IsZero()
	})
	f.removeSegments(0, len(f.segments()))
	f.insert("a", "next")
	f.expectValues(first, "row-1", "row-2", "row-3")

	f.archiveRows("row-4")
	count := len(f.segments())
	f.purge()
	f.archiveRows("row-5")
	f.removeSegments(len(f.segments())-count, 1)
	f.await("the loss", func(s *Status) bool { return s.PositionLost && s.File == "" && errors.Is(s.Err, os.ErrNotExist) })
}

// A ${...} reference can change the keys or the store without a new revision.
func TestArchiver_FollowsReferences(t *testing.T) {
	t.Parallel()
	f := startFixture(t)
	resolve := func() {
		f.locked(func() {
			f.cfg = new(*f.cfg)
			f.cfg.Archive = f.settings
		})
	}
	first := f.store(f.end())
	f.start()
	f.archiveRows("row-1")

	f.settings.Keys = []string{strings.Repeat("B", 42) + "A=", f.settings.Keys[0]}
	resolve()
	want, _ := archive.KeyID(f.settings.Keys[0])
	f.await("the new key", func(*Status) bool {
		f.archiveRows("row-2")
		catalog, err := f.open().List(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		head, _ := catalog.Head()
		return head.KeyID == want && len(catalog.Gaps()) == 0
	})
	f.expectValues(first, "row-1", "row-2")

	f.settings.Store.URL = "file://" + t.TempDir()
	resolve()
	f.expectValues(first, "row-1", "row-2")
}

func TestArchiver_StopsWhileDiskHangs(t *testing.T) {
	daemontest.SkipUnlessEverything(t) // it waits for flushTimeout
	t.Parallel()
	f := startFixture(t)
	hung, stopped := make(chan struct{}), make(chan struct{})
	f.onDisk = sync.OnceFunc(func() { close(hung); <-t.Context().Done() })
	f.start()
	<-hung
	// An upload that lists a hung store holds this lock until it is cancelled.
	f.archiver.listing.Lock()
	unlock := sync.OnceFunc(f.archiver.listing.Unlock)
	defer unlock()
	f.archiver.tracker.requestListing()
	polls := f.polls.Load()
	wait.Within(3*pollInterval, func() bool { return f.polls.Load() > polls }) // unless the watcher is already blocked
	go func() { f.stop(); close(stopped) }()
	time.Sleep(flushTimeout) //nolint:forbidigo // the archiver's real timeout is the test's input
	unlock()
	select {
	case <-stopped:
	case <-time.After(flushTimeout - time.Second):
		t.Error("the archiver did not stop")
	}
}

func TestArchiver_ExcludedSourceIsNoGap(t *testing.T) {
	t.Parallel()
	const excluded = "aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaaa"
	f := newFixture(t, mysqltest.Start(t, mysqltest.MySQL80))
	f.configure(map[string]string{"gtid.source.excludes": excluded})
	first := f.store(f.end())
	f.start()
	f.archiveRows("row-1")
	f.stop()
	f.server.Exec(t, "SET gtid_next = '"+excluded+":1'", "INSERT INTO shop.a VALUES ('excluded')", "SET gtid_next = AUTOMATIC")
	f.purge()
	f.start()
	f.archiveRows("row-2")
	f.stop()
	f.purge()
	f.start()
	if s := f.awaitEnd(); s.Gaps != 0 || s.PositionLost || !reached(first, s.From) {
		t.Errorf("got %+v", s)
	}
	const value = "\x00row-" // follows its length in a row, but not in the SQL text
	var out bytes.Buffer
	if err := binlog.ExportArchive(t.Context(), f.open(), &out, archive.Limit{}, archive.Limit{}); err != nil || strings.Count(out.String(), value) != 2 {
		t.Errorf("exported %d rows, error %v", strings.Count(out.String(), value), err)
	}
}

// Two archivers with one server id end each other's dumps. They must back off, and lose nothing.
func TestArchiver_ServerIDConflict(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	t.Parallel()
	f := startFixture(t) // MySQL distinguishes replicas by their random UUIDs
	first := f.store(f.end())
	rival := &fixture{t: t, server: f.server, settings: f.settings, stored: Stored{Owned: true, State: event.State{Position: first}}}
	rival.settings.Store.URL = "file://" + t.TempDir()
	rival.configure(nil)
	f.start()
	rival.start()
	f.await("the conflict", func(s *Status) bool { return s.State == Retrying && errors.Is(s.Err, binlog.ErrServerID) })
	conflict, cancel := context.WithTimeout(t.Context(), 6*time.Second)
	defer cancel()
	for range wait.Ticks(conflict, 50*time.Millisecond) {
		f.insert("a", "row")
	}
	rival.stop()
	f.archiveRows("last-row")
	f.expectValues(first, "row", "last-row")
	if catalog, err := f.open().List(t.Context()); err != nil {
		t.Error(err)
	} else if n := len(catalog.Ranges()); n > 8 {
		t.Errorf("got %d chains", n)
	}
}

func TestArchiver_SegmentRate(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	forEachServer(t, func(f *fixture) {
		f.settings.SegmentAge, f.settings.SegmentBytes = 500*time.Millisecond, 1<<20
		f.configure(nil)
		f.store(f.end())
		began := time.Now()
		f.start()
		tick := time.Tick(25 * time.Millisecond)
		for range 40 {
			f.insert("b", "uncaptured")
			<-tick
		}
		n := f.awaitEnd().Segments
		if elapsed := time.Since(began); n > int(elapsed/f.settings.SegmentAge) { //nolint:forbidigo // a lower bound
			f.t.Errorf("got %d segments in %v", n, elapsed)
		}
		f.stop()
		f.start()
		var last time.Time
		for range 3 {
			f.awaitTracker("a heartbeat", func(t *tracker) bool {
				if !t.idle || !t.readUpTo.After(last) {
					return false
				}
				last = t.readUpTo
				return true
			})
		}
		if now := f.awaitEnd().Segments; now != n {
			f.t.Errorf("an idle server added %d segments", now-n)
		}
	})
}

func TestFailureCounts_LoginAfterOutage(t *testing.T) {
	failures := failureCounts{}
	var delay time.Duration
	for range 100 {
		failures.add(archive.ErrUnavailable, false, false)
	}
	if _, delay = failures.add(binlog.ErrLogin, false, false); delay > time.Second {
		t.Errorf("the first rejected login is retried after %v", delay)
	}
	for range 100 {
		_, delay = failures.add(binlog.ErrServerID, true, true)
	}
	if delay < 5*time.Second || delay > 10*time.Second {
		t.Errorf("a lasting server id conflict is retried after %v", delay)
	}
}

func TestCheckDisk_Hung(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var calls atomic.Int32
		mount, repair := context.WithCancel(t.Context())
		a := New(nil, nil)
		a.cfg = &Config{}
		a.cfg.Archive.Store.URL = "file:///archive"
		a.diskSpace = func(string) (free, total uint64, err error) {
			calls.Add(1)
			<-mount.Done()
			return 100, 100, nil
		}
		for range 3 {
			if err := a.checkDisk(t.Context(), 1); !errors.Is(err, archive.ErrUnavailable) || calls.Load() != 1 {
				t.Errorf("got %v after %d calls", err, calls.Load())
			}
		}
		repair()
		if err := a.checkDisk(t.Context(), 1); err != nil {
			t.Error(err)
		}
	})
}
