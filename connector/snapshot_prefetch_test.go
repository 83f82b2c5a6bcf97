package connector

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"cdcd/connector/config"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/sink/stdout"
	"cdcd/sink/target"
	"cdcd/snapshot"
	"cdcd/source"
)

const smallTableCount = 110 // three prefetch groups

// smallTables snapshots the tables d.t000, d.t001, ... through a relay. Each table has one row,
// whose id is the table's number.
type smallTables struct {
	*copied
	roundTrips atomic.Int64
}

// newSmallTables calls intercept once, with the first query that reads the rows of d.t070, and
// sends the result instead of that query. intercept may be nil.
func newSmallTables(t *testing.T, server *mysqltest.Server, intercept func(query string) string, properties ...string) *smallTables {
	t.Helper()
	s := &smallTables{copied: &copied{t: t, db: server.DB(t), live: newLive()}}
	s.live.limit = 30 * time.Second
	s.relay = startRelay(t, server.Addr(), func(string) { s.roundTrips.Add(1) })
	var once sync.Once
	s.relay.rewrite = func(query string) string {
		if intercept != nil && strings.Contains(query, "`t070` FORCE INDEX") {
			once.Do(func() { query = intercept(query) })
		}
		return query
	}
	t.Cleanup(func() {
		if intercept != nil {
			once.Do(func() { t.Error("no query was intercepted") })
		}
	})
	_, port, _ := net.SplitHostPort(s.relay.listener.Addr().String())
	s.cfg = liveConfig(t, server, `d\.t.*`, append([]string{"database.port", port, "snapshot.mode", "initial_only"}, properties...)...)
	return s
}

// finish runs the snapshot to its end, and checks that it published each of the rows once.
func (s *smallTables) finish(rows int) {
	s.t.Helper()
	s.live.until(s.t, s.cfg, func() bool { return s.live.state().Snapshot.IsComplete() })
	reads := s.reads()
	if len(reads) != rows {
		s.t.Errorf("got %d rows, want %d", len(reads), rows)
	}
	for id, n := range reads {
		if n != 1 {
			s.t.Errorf("row %d was published %d times", id, n)
		}
	}
}

func (s *smallTables) wantRestarts(want int) {
	s.t.Helper()
	if got := s.live.logs.FilterMessage("starting the initial snapshot").Len() - 1; got != want {
		s.t.Errorf("got %d restarts, want %d; log %v", got, want, s.live.logs.All())
	}
}

// markers returns the table and the source.snapshot value of each record.
func (s *smallTables) markers() (markers []string) {
	for line := range strings.Lines(s.live.out.String()) {
		var r struct {
			Value struct {
				Source struct{ Table, Snapshot string }
			}
		}
		if err := json.Unmarshal([]byte(line), &r); err != nil {
			s.t.Fatal(err)
		}
		markers = append(markers, r.Value.Source.Table+" "+r.Value.Source.Snapshot)
	}
	return markers
}

func TestSnapshot_SmallTables(t *testing.T) {
	t.Parallel()
	for _, v := range daemontest.Variants(mysqltest.Versions()...) {
		t.Run(string(v), func(t *testing.T) {
			server := mysqltest.Start(t, v)
			statements := []string{"CREATE DATABASE d"}
			for i := range smallTableCount {
				statements = append(statements, fmt.Sprintf("CREATE TABLE d.t%03d (id INT PRIMARY KEY, v LONGTEXT); INSERT INTO d.t%03d VALUES (%d,'')", i, i, i))
			}
			server.Exec(t, statements...)
			run := func(name string, test func(*testing.T, *mysqltest.Server)) {
				t.Run(name, func(t *testing.T) { test(t, server) })
			}
			run("round trips and connections", testSmallTablesCost)
			run("resume", testSmallTablesResume)
			run("server errors", testSmallTablesErrors)
			run("failing table", testSmallTablesFailure)
			run("empty last tables", testSmallTablesEmptyLast)
			run("DDL", testSmallTablesDDL)
			run("larger than estimated", testSmallTablesOversized) // last, because it adds rows
		})
	}
}

func testSmallTablesCost(t *testing.T, server *mysqltest.Server) {
	t.Helper()
	measure := func(properties ...string) (int, *smallTables) {
		s := newSmallTables(t, server, nil, properties...)
		var views atomic.Int64
		s.relay.rewrite = func(query string) string {
			views.Add(int64(strings.Count(query, "WITH CONSISTENT SNAPSHOT")))
			return query
		}
		s.live.until(t, s.cfg, func() bool { return s.live.state().Snapshot.IsComplete() })
		if got := int(views.Load()); got != s.cfg.Snapshot.Threads {
			t.Errorf("%d connections opened a view, want %d", got, s.cfg.Snapshot.Threads)
		}
		// Other connections: the main one, two that load definitions, the search for concurrent DDL,
		// the binlog scan or the lock, and the foreign key check.
		const others = 6
		s.relay.mu.Lock()
		defer s.relay.mu.Unlock()
		if got := len(s.relay.conns) / 2; got > s.cfg.Snapshot.Threads+others {
			t.Errorf("got %d connections for %d threads", got, s.cfg.Snapshot.Threads)
		}
		return int(s.roundTrips.Load()), s
	}
	for _, threads := range []string{"1", "3"} {
		base, _ := measure("snapshot.max.threads", threads, "snapshot.include.collection.list", "d.t000")
		total, s := measure("snapshot.max.threads", threads)
		if total-base > smallTableCount/4 {
			t.Errorf("%s threads: %d round trips for all tables, and %d for one", threads, total, base)
		}
		got := s.markers()
		if len(got) != smallTableCount || got[0] != "t000 first" || !strings.HasSuffix(got[len(got)-1], " last") ||
			strings.Count(strings.Join(got, ","), "last_in_data_collection") != smallTableCount-2 || (threads == "1" && !slices.IsSorted(got)) {
			t.Errorf("%s threads: got records %v", threads, got)
		}
	}
}

// The last row is marked even if it is in a keyless table that empty tables follow.
func testSmallTablesEmptyLast(t *testing.T, server *mysqltest.Server) {
	t.Helper()
	server.Exec(t, "CREATE TABLE d.tx1 (id INT)", "CREATE TABLE d.tx2 (id INT)", "CREATE TABLE d.tx3 (id INT)", "INSERT INTO d.tx1 VALUES (1), (2)")
	defer server.Exec(t, "DROP TABLE d.tx1, d.tx2, d.tx3")
	s := newSmallTables(t, server, nil, "snapshot.include.collection.list", "d.tx.*")
	s.live.until(t, s.cfg, func() bool { return s.live.state().Snapshot.IsComplete() })
	if got, want := s.markers(), []string{"tx1 first", "tx1 last"}; !slices.Equal(got, want) {
		t.Errorf("got records %v, want %v", got, want)
	}
}

func testSmallTablesResume(t *testing.T, server *mysqltest.Server) {
	t.Helper()
	for _, threads := range []string{"1", "3"} {
		s := newSmallTables(t, server, injectStatement("KILL CONNECTION_ID()"), "snapshot.max.threads", threads)
		s.finish(smallTableCount)
		s.wantRestarts(1)
	}
}

// injectStatement runs a statement after the SELECT of d.t070.
func injectStatement(statement string) func(string) string {
	const next = "SHOW CREATE TABLE `d`.`t070`"
	return func(query string) string { return strings.Replace(query, next, statement+";"+next, 1) }
}

func testSmallTablesErrors(t *testing.T, server *mysqltest.Server) {
	t.Helper()
	const interrupted = "SIGNAL SQLSTATE '70100' SET MYSQL_ERRNO = 1317"
	s := newSmallTables(t, server, injectStatement(interrupted))
	s.finish(smallTableCount)
	s.wantRestarts(0)

	// If the error ends the transaction, further reads would be inconsistent.
	s = newSmallTables(t, server, injectStatement("ROLLBACK;"+interrupted))
	s.finish(smallTableCount)
	s.wantRestarts(1)
}

func testSmallTablesFailure(t *testing.T, server *mysqltest.Server) {
	t.Helper()
	fail := func(column string) error {
		s := newSmallTables(t, server, nil)
		s.relay.rewrite = func(query string) string {
			return strings.ReplaceAll(query, " FROM `d`.`t070` FORCE", " IS NULL OR "+column+" FROM `d`.`t070` FORCE")
		}
		ctx, cancel := context.WithTimeout(t.Context(), s.live.limit)
		defer cancel()
		err := New(s.cfg, Deps{Store: s.live.store, Metrics: NewMetrics(s.cfg.Name, nil), OpenSink: func(_ context.Context, _ config.Config, h target.Hooks) (Sink, error) {
			return stdout.New(io.Discard, stdout.Options{OnCommit: h.Committed}), nil
		}}).Run(ctx)
		if e, ok := errors.AsType[*snapshot.TableError](err); !ok || e.ID.Name != "t070" {
			t.Errorf("got %v, want an error for d.t070", err)
		}
		return err
	}
	_ = fail("d.missing_function()")
	if err := fail("LENGTH(REPEAT(id, 1 << 30))"); !errors.Is(err, source.ErrTruncated) {
		t.Errorf("got %v, want ErrTruncated", err)
	}
}

// The old SELECT remains valid after ADD COLUMN, so only the definition check detects it.
func testSmallTablesDDL(t *testing.T, server *mysqltest.Server) {
	t.Helper()
	var s *smallTables
	s = newSmallTables(t, server, func(query string) string {
		s.exec("ALTER TABLE d.t070 ADD COLUMN w INT DEFAULT 7", "DROP TABLE d.t072")
		return query
	})
	s.finish(smallTableCount - 1)
	if !strings.Contains(s.live.out.String(), `{"id":70,"v":"","w":7}`) {
		t.Error("the row of d.t070 lacks the new column")
	}
	s.exec("CREATE TABLE d.t072 LIKE d.t000", "INSERT INTO d.t072 VALUES (72,'')")
}

func testSmallTablesOversized(t *testing.T, server *mysqltest.Server) {
	t.Helper()
	s := newSmallTables(t, server, nil)
	var wideQueries atomic.Int64
	s.relay.rewrite = func(query string) string {
		wideQueries.Add(int64(strings.Count(query, "`t030` FORCE")))
		return strings.ReplaceAll(query, "TABLE_ROWS > 0", "FALSE")
	}
	var ids []string
	for i := range 150 {
		ids = append(ids, "("+strconv.Itoa(1000+i)+")")
	}
	s.exec("INSERT INTO d.t010 (id) VALUES "+strings.Join(ids, ","),
		"ALTER TABLE d.t020 DROP PRIMARY KEY", "ALTER TABLE d.t021 DROP PRIMARY KEY", "DELETE FROM d.t022",
		"INSERT INTO d.t020 SELECT id + 1000, v FROM d.t010 WHERE id >= 1000",
		"INSERT INTO d.t030 SELECT id + 7000, REPEAT('x', 1 << 19) FROM d.t010 LIMIT 9")
	const rows = smallTableCount + 2*150 - 1 + 9
	s.finish(rows)
	if !slices.IsSortedFunc(s.markers(), func(a, b string) int { return strings.Compare(a[:4], b[:4]) }) {
		t.Error("the tables are out of order")
	}
	if n := wideQueries.Load(); n != 2 {
		t.Errorf("d.t030 exceeds the prefetch buffer, but was queried %d times, want 2", n)
	}

	server.Exec(t, "ANALYZE TABLE d.t030")
	s = newSmallTables(t, server, nil)
	wideQueries.Store(0)
	s.relay.rewrite = func(query string) string {
		wideQueries.Add(int64(strings.Count(query, "`t030` FORCE")))
		return query
	}
	s.finish(rows)
	if n := wideQueries.Load(); n != 1 {
		t.Errorf("d.t030 has a correct size estimate, but was queried %d times, want 1", n)
	}
}
