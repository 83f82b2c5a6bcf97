package connector

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"

	"cdcd/binlog"
	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/problem"
	"cdcd/internal/reset/rewind"
	"cdcd/internal/test/env/pipelinetest"
	"cdcd/schema"
)

// insertWide inserts rows of 4 KiB with the ids 0 to count-1, in transactions of the given size.
func (g *archiveRig) insertWide(count, size int) {
	statements := []string{"ALTER TABLE d.t ADD v TEXT"}
	for id := range count {
		if id%size == 0 {
			statements = append(statements, "BEGIN") // commits the previous transaction
		}
		statements = append(statements, fmt.Sprintf("INSERT INTO d.t VALUES (%d, REPEAT('v', 4096))", id))
	}
	g.query(strings.Join(append(statements, "COMMIT"), ";"))
}

// expectSequence runs the connector until it has published the ids 0 to count-1.
func (g *archiveRig) expectSequence(count int) {
	g.t.Helper()
	g.run(g.t, g.cfg, count, "", nil)
	rows := regexp.MustCompile(`"after":\{"id":(\d+)`).FindAllStringSubmatch(g.out.String(), -1)
	for i, row := range rows {
		if row[1] != strconv.Itoa(i) {
			g.t.Fatalf("record %d has row %s", i, row[1])
		}
	}
	if len(rows) != count {
		g.t.Fatalf("got %d rows, want %d; log %v", len(rows), count, g.logs.All())
	}
}

// moveStore makes every request to the configured store fail, as revoked credentials do.
func (g *archiveRig) moveStore(to string) {
	if err := errors.Join(os.Rename(g.dir, to), os.Symlink(g.dir, g.dir)); err != nil {
		g.t.Error(err)
	}
}

func (g *archiveRig) testStoreFailsBetweenTransactions() {
	g.insertWide(100, 5)
	g.moveToArchive()
	moved, reloaded, store := filepath.Join(g.t.TempDir(), "moved"), g.cfg, *g.cfg.Archive
	store.Store.URL, reloaded.Archive = "file://"+moved, &store
	g.reread = func() (config.Config, error) { return reloaded, nil }
	fail := sync.OnceFunc(func() { g.moveStore(moved) })
	g.onLog = func(message string) {
		if message == logEntersArchive {
			fail()
		}
	}
	g.expectSequence(100)
	g.expectLog(logSessionEnded, "error", archive.ErrUnavailable.Error())
}

func (g *archiveRig) testStoreFailsInTransaction() {
	g.insertWide(100, 100)
	g.moveToArchive()
	cfg, tracker := g.dumpConfig(g.state().Position), schema.New()
	_, err := tracker.Apply(schema.DDL{Database: "d", Statement: "CREATE TABLE t (id INT PRIMARY KEY) CHARSET utf8mb4"})
	g.check(err)
	cfg.Tables = tracker
	ctx, stop := context.WithTimeout(g.t.Context(), g.limit)
	defer stop()
	tailer, err := binlog.Open(ctx, cfg)
	g.check(err)
	defer tailer.Close()
	for item := event.Item(nil); err == nil; item, err = tailer.Next(ctx) {
		if _, begins := item.(event.Begin); begins {
			g.moveStore(filepath.Join(g.t.TempDir(), "moved"))
		}
	}
	if retryable := problem.IsRetryable(err); !retryable || !errors.Is(err, binlog.ErrInterrupted) {
		g.t.Fatalf("got %v, want a retryable interruption", err)
	}
}

// The archiver has reloaded the keys, and the connector has not.
func (g *archiveRig) testRotatedKey() {
	g.insert(0)
	g.moveToArchive()
	current, stale := g.cfg, *g.cfg.Archive
	stale.Keys, g.cfg.Archive = []string{"A" + stale.Keys[0][1:]}, &stale
	g.reread = func() (config.Config, error) { return g.cfg, nil }
	g.expectFailure(archive.ErrUnknownKey)
	g.reread = func() (config.Config, error) { return current, nil }
	g.expectSequence(1)
}

// splittingSink commits one part of a source transaction, and nothing after it.
type splittingSink struct {
	Sink
	pipelinetest.NoHistory
	split bool
}

func (s *splittingSink) Commit(ctx context.Context, state event.State) error {
	if s.split {
		return nil
	}
	return s.Sink.Commit(ctx, state)
}

func (s *splittingSink) CommitWithNext(ctx context.Context, state event.State) error {
	return s.Commit(ctx, state)
}

func (s *splittingSink) Offer(state event.State) bool {
	s.split = errors.Join(s.Commit(context.Background(), state), s.Flush(context.Background())) == nil
	return s.split
}

// Its parts come from the server, from the archive, and from the archive of a replaced binlog.
func (g *archiveRig) testSplitTransaction() {
	g.insertWide(150, 150)
	g.wrap = func(s Sink) Sink { return &splittingSink{Sink: s} }
	publishPart := func(part int) {
		g.until(g.t, g.cfg, func() bool { return g.state().Split != nil && g.state().Split.Part == part })
	}
	publishPart(1)
	g.moveToArchive()
	publishPart(2)
	if g.end().GTIDs != nil {
		g.reload(g.end())
		publishPart(3)
	}
	g.wrap = nil
	g.insert(150)
	g.expectSequence(151)
}

// After a restore from a backup, the server logs other transactions with archived GTIDs.
func (g *archiveRig) testReusedGTIDs() {
	g.insert(1)
	backup := g.end()
	g.insert(2, 3, 4)
	g.record()
	g.reload(backup)
	restored := g.end()
	g.next.Previous = ""
	g.insert(5, 6)
	g.moveToArchive()
	g.insert(7, 8)
	g.expectFailure(archive.ErrAmbiguous)
	g.published(1)
	found, err := rewind.Locate(g.t.Context(), g.cfg.Source(), g.cfg.Archive, fmt.Sprintf("%s:%d", restored.File, restored.Offset))
	g.check(err)
	state := g.state()
	state.Position = found.Position
	g.store.Mirror(state)
	g.expect(1, 5, 6, 7, 8)
}

// After a failover and a reload, MariaDB cannot show which sequence numbers of the old primary it has.
func (g *archiveRig) testDivergedDomain() {
	g.replicate(1, "INSERT INTO d.t VALUES (1)")
	common := g.end()
	g.replicate(2, "INSERT INTO d.t VALUES (2)")
	g.record()
	g.reload(common)
	g.insert(3, 4, 5)
	g.record()
	g.reload(g.end())
	g.expect(1, 3, 4, 5)
}
