package binlog

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/event"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/tier"
	"cdcd/internal/test/env/wait"
)

const (
	primaryUUID = "aaaaaaaa-0000-0000-0000-000000000001"
	secondUUID  = "bbbbbbbb-0000-0000-0000-000000000002"
)

// reloadable is a server that logs transactions with the GTIDs of another server, as a
// replica does. All its inserts have the same size, so offsets repeat after a reload.
type reloadable struct{ *live }

// reload resets the binlog and sets gtid_purged, as loading a dump does.
func (r reloadable) reload(t *testing.T, purged string) {
	t.Helper()
	reset := "RESET MASTER"
	if r.Version[0] == '9' {
		reset = "RESET BINARY LOGS AND GTIDS"
	}
	r.session(t, reset)
	if purged != "" {
		r.session(t, "SET GLOBAL gtid_purged='"+purged+"'")
	}
}

// replicate logs one insert for each number, with that number in its GTID.
func (r reloadable) replicate(t *testing.T, uuid string, numbers ...int) {
	t.Helper()
	var statements []string
	for _, n := range numbers {
		statements = append(statements, fmt.Sprintf("SET gtid_next='%s:%d'; INSERT INTO t VALUES (%[2]d)", uuid, n))
	}
	r.session(t, statements...)
}

// readThree returns the position after transactions 1 to 3, of which the last two are in
// the first binlog file.
func (r reloadable) readThree(t *testing.T) Config {
	t.Helper()
	r.reload(t, primaryUUID+":1")
	r.replicate(t, primaryUUID, 2, 3)
	cfg := r.config(t)
	quick(&cfg)
	return cfg
}

// expectRows opens a Tailer and compares the rows up to the end of the binlog.
func (r reloadable) expectRows(t *testing.T, cfg Config, byOffset bool, ids ...int) {
	t.Helper()
	s := r.open(t, cfg)
	if got := s.reader.stream.(*dumpStream).plan.request.File != ""; got != byOffset {
		t.Errorf("dump by file and offset: %v, want %v", got, byOffset)
	}
	var want []string
	for _, id := range ids {
		want = append(want, fmt.Sprintf("c t %d", id), "commit")
	}
	same(t, "rows", s.until(t), want...)
}

// nextError returns the error that ends a stream, and fails the test on any row before it.
func nextError(t *testing.T, s *tail) error {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), liveDeadline)
	defer cancel()
	for {
		s.checkedAt = time.Time{} // Every heartbeat triggers a check.
		item, err := s.Next(ctx)
		if err != nil {
			return err
		}
		if _, idle := item.(event.Heartbeat); !idle {
			t.Fatalf("got %T, want an error", item)
		}
	}
}

func sequence(first, last int) (numbers []int) {
	for n := first; n <= last; n++ {
		numbers = append(numbers, n)
	}
	return numbers
}

// TestTailer_BinlogReset checks that a file and offset are used only if they are still the
// position that was read.
func TestTailer_BinlogReset(t *testing.T) {
	tier.Slow(t)
	versions := []mysqltest.Version{mysqltest.MySQL97}
	if os.Getenv("CDCD_TEST_ALL") != "" {
		versions = append(versions, mysqltest.MySQL80, mysqltest.MySQL57, mysqltest.MySQL56)
	}
	for _, v := range versions {
		t.Run(string(v), func(t *testing.T) {
			r := reloadable{onServer(t, mysqltest.Start(t, v, mysqltest.Own()))}
			r.session(t, "CREATE TABLE t (id INT)")
			testReloadedReplica(t, r)
			testUnchangedBinlog(t, r)
			testOtherOrder(t, r)
			testVerificationCost(t, r)
			testResetWhileRunning(t, r)
			testReusedPositions(t, r)
			testRestoredPrimary(t, r.live)
		})
	}
}

func testReloadedReplica(t *testing.T, r reloadable) {
	t.Helper()
	t.Run("offset of a later transaction", func(t *testing.T) {
		cfg := r.readThree(t)
		r.reload(t, primaryUUID+":1-3")
		r.replicate(t, primaryUUID, 4, 5, 6, 7)
		r.expectRows(t, cfg, false, 4, 5, 6, 7)
	})
	t.Run("offset of an earlier transaction", func(t *testing.T) {
		cfg := r.readThree(t)
		r.reload(t, "")
		r.replicate(t, primaryUUID, 1, 2, 3, 4)
		r.expectRows(t, cfg, false, 4)
	})
	t.Run("another source before the offset", func(t *testing.T) {
		cfg := r.readThree(t)
		r.reload(t, primaryUUID+":1-3")
		r.replicate(t, secondUUID, 1, 2)
		r.replicate(t, primaryUUID, 4)
		r.expectRows(t, cfg, false, 1, 2, 4)
	})
	t.Run("commits out of order", func(t *testing.T) {
		cfg := r.readThree(t)
		r.reload(t, primaryUUID+":1-3")
		r.replicate(t, primaryUUID, 5, 6, 4, 7)
		r.expectRows(t, cfg, false, 5, 6, 4, 7)
	})
	t.Run("offset inside an event", func(t *testing.T) {
		cfg := r.readThree(t)
		r.reload(t, primaryUUID+":1-3")
		r.session(t, "SET gtid_next='"+primaryUUID+":4'; INSERT INTO t VALUES (4444)")
		r.replicate(t, primaryUUID, 5, 6)
		r.expectRows(t, cfg, false, 4444, 5, 6)
	})
	t.Run("shorter file", func(t *testing.T) {
		cfg := r.readThree(t)
		r.reload(t, primaryUUID+":1-3")
		r.replicate(t, primaryUUID, 4)
		r.expectRows(t, cfg, false, 4)
	})
	t.Run("unread transactions are gone", func(t *testing.T) {
		cfg := r.readThree(t)
		r.reload(t, primaryUUID+":1-4")
		r.replicate(t, primaryUUID, 5, 6, 7)
		final(t, "later transaction", cfg, ErrPurged, "#purged-binlog")
		r.reload(t, primaryUUID+":1-3")
		cfg = r.config(t)
		r.reload(t, primaryUUID+":1-4")
		r.replicate(t, primaryUUID, 5)
		final(t, "start of the file", cfg, ErrPurged, "#purged-binlog")
	})
}

// testUnchangedBinlog checks that a binlog that was not reset is read by file and offset.
func testUnchangedBinlog(t *testing.T, r reloadable) {
	t.Helper()
	t.Run("backlog of two sources in two files", func(t *testing.T) {
		cfg := r.readThree(t)
		first := append([]int{5, 4}, sequence(6, 80)...) // more than one page of events
		r.replicate(t, primaryUUID, first...)
		r.replicate(t, secondUUID, 1)
		r.session(t, "FLUSH BINARY LOGS")
		r.replicate(t, primaryUUID, 81)
		r.expectRows(t, cfg, true, append(first, 1, 81)...)
	})
	t.Run("tagged, compressed and uncommitted transactions", func(t *testing.T) {
		if r.Version[0] != '9' {
			t.Skip("the server has no tagged GTIDs")
		}
		cfg := r.readThree(t)
		inserts := strings.Repeat("INSERT INTO skip VALUES (1);", windowEvents)
		r.session(t, "SET gtid_next='"+primaryUUID+":tag:1'; CREATE TABLE skip (id INT)",
			"SET binlog_transaction_compression=ON; SET gtid_next='"+primaryUUID+":4'; BEGIN;"+inserts+"COMMIT")
		r.replicate(t, secondUUID, 1)
		for _, id := range []string{":tag:7", ":tag:9", ":8"} { // They stay in gtid_owned.
			conn, err := r.DB(t).Conn(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = conn.Close() })
			if _, err := conn.ExecContext(t.Context(), "SET gtid_next='"+secondUUID+id+"'"); err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _, _ = conn.ExecContext(context.WithoutCancel(t.Context()), "ROLLBACK") })
		}
		if valid, err := VerifyOffset(t.Context(), func(ctx context.Context, statement string) ([][]sql.NullString, error) {
			return r.Ask(ctx, statement)
		}, cfg.Start); !valid || err != nil {
			t.Errorf("got %v, %v, want a valid offset", valid, err)
		}
	})
	t.Run("gtid_purged was extended", func(t *testing.T) {
		r.beyond5(t, "adding to gtid_purged")
		cfg := r.readThree(t)
		r.session(t, "SET GLOBAL gtid_purged='+"+secondUUID+":1-9'")
		r.replicate(t, primaryUUID, 4)
		r.expectRows(t, cfg, true, 4)

		r.session(t, "FLUSH BINARY LOGS")
		cfg.Start = r.position(t)
		cfg.Start.GTIDs = event.GTIDText(primaryUUID + ":1-4")
		r.purge(t, cfg.Start.File)
		r.replicate(t, primaryUUID, 5)
		r.expectRows(t, cfg, true, 5)
	})
}

// testOtherOrder resumes on a server that logged transactions in another order than the server
// from which they were read.
func testOtherOrder(t *testing.T, r reloadable) {
	t.Helper()
	// afterFirstCommit fails over with transactions 1 to 3 read, and reads one more.
	afterFirstCommit := func(t *testing.T) Config {
		t.Helper()
		cfg := r.config(t)
		cfg.Start = event.Position{Flavor: event.MySQL, GTIDs: event.GTIDText(primaryUUID + ":1-3")}
		s := r.open(t, cfg)
		defer s.Close()
		for {
			item, err := s.item(t)
			if err != nil {
				t.Fatal(err)
			}
			if c, ok := item.(event.Commit); ok {
				cfg.Start = c.Position
				return cfg
			}
		}
	}
	t.Run("a read transaction follows the offset", func(t *testing.T) {
		r.reload(t, "")
		r.replicate(t, primaryUUID, 1)
		r.session(t, "INSERT INTO t VALUES (100)")
		r.replicate(t, primaryUUID, 2, 3, 4)
		r.expectRows(t, afterFirstCommit(t), false, 4)
	})
	t.Run("read transactions follow much later", func(t *testing.T) {
		r.reload(t, "")
		r.replicate(t, primaryUUID, 1)
		r.replicate(t, secondUUID, sequence(1001, 1070)...)
		r.replicate(t, primaryUUID, 2, 3)
		r.replicate(t, secondUUID, 1071)
		r.expectRows(t, afterFirstCommit(t), true, sequence(1002, 1071)...)
	})
}

func testVerificationCost(t *testing.T, r reloadable) {
	t.Helper()
	verify := func(t *testing.T, p event.Position, before func(statement string)) (valid bool, bytes int, err error) {
		t.Helper()
		valid, err = VerifyOffset(t.Context(), func(ctx context.Context, statement string) ([][]sql.NullString, error) {
			before(statement)
			rows, err := r.Ask(ctx, statement)
			for _, cell := range slices.Concat(rows...) {
				bytes += len(cell.String)
			}
			return rows, err
		}, p)
		return valid, bytes, err
	}
	local := slices.Repeat([]string{"INSERT INTO t VALUES (0)"}, 300)
	t.Run("a rare source", func(t *testing.T) {
		cfg, queries := r.readThree(t), 0
		r.session(t, local...)
		r.replicate(t, secondUUID, 1)
		if valid, _, err := verify(t, cfg.Start, func(string) { queries++ }); valid || err != nil || queries > 7 {
			t.Errorf("valid %v after %d queries: %v", valid, queries, err)
		}
	})
	t.Run("own GTIDs reused before a long backlog", func(t *testing.T) {
		r.reload(t, "")
		r.session(t, "INSERT INTO t VALUES (1), (1), (1), (1)")
		p := r.position(t)
		r.reload(t, "")
		r.session(t, local[:2]...)
		p.Offset = r.position(t).Offset
		r.session(t, local...)
		if _, _, err := verify(t, p, func(string) {}); !errors.Is(err, ErrPurged) {
			t.Errorf("got %v, want ErrPurged", err)
		}
	})
	t.Run("long statements", func(t *testing.T) {
		cfg := r.readThree(t)
		long := "INSERT INTO t VALUES (LENGTH('" + strings.Repeat("x", 1<<20) + "'))"
		r.session(t, append([]string{"SET binlog_rows_query_log_events=ON"}, slices.Repeat([]string{long}, 30)...)...)
		if valid, bytes, err := verify(t, cfg.Start, func(string) {}); !valid || err != nil || bytes > 2*maxListedBytes {
			t.Errorf("valid %v after %d bytes: %v", valid, bytes, err)
		}
	})
	t.Run("a purge during the check", func(t *testing.T) {
		r.reload(t, "")
		r.session(t, "INSERT INTO t VALUES (1)")
		p := r.position(t)
		r.session(t, "FLUSH BINARY LOGS")
		valid, _, err := verify(t, p, func(statement string) {
			if statement == "SHOW BINARY LOGS" {
				r.purge(t, r.position(t).File)
			}
		})
		if valid || err != nil {
			t.Errorf("valid %v: %v; want a dump by GTIDs", valid, err)
		}
	})
}

func testResetWhileRunning(t *testing.T, r reloadable) {
	t.Helper()
	for name, ids := range map[string][]int{"shorter file": {4}, "longer file": {4, 5, 6}, "another file": {4}} {
		t.Run("reset during a dump, "+name, func(t *testing.T) {
			cfg := r.readThree(t)
			if name == "another file" {
				r.session(t, "FLUSH BINARY LOGS")
			}
			s := r.open(t, cfg)
			s.until(t)
			if strings.HasPrefix(r.Version, "5.6") { // Only the creation time reveals a longer file.
				r.session(t, "DO SLEEP(1)")
			}
			r.reload(t, primaryUUID+":1-3")
			r.replicate(t, primaryUUID, ids...)
			if err := nextError(t, s); !errors.Is(err, ErrMoved) {
				t.Fatalf("got %v, want ErrMoved", err)
			}
			cfg.Start = s.Tailer.last
			r.expectRows(t, cfg, false, ids...)
		})
	}
	for _, byGTID := range []bool{false, true} {
		t.Run(fmt.Sprintf("reset before a reconnect, by GTID=%v", byGTID), func(t *testing.T) {
			cfg := r.readThree(t)
			purged := primaryUUID + ":1-3"
			if byGTID { // The dump is still being loaded.
				cfg.Start.File, cfg.Start.Offset, purged = "", 0, ""
			}
			s := r.open(t, cfg)
			if err := s.disconnect(); err != nil {
				t.Fatal(err)
			}
			r.reload(t, purged)
			r.replicate(t, primaryUUID, 4, 5, 6)
			if err := nextError(t, s); !errors.Is(err, ErrMoved) {
				t.Errorf("got %v, want ErrMoved", err)
			}
		})
	}
}

// testReusedPositions checks the resets after which no dump can resume.
func testReusedPositions(t *testing.T, r reloadable) {
	t.Helper()
	t.Run("the server reuses its own GTIDs", func(t *testing.T) {
		r.reload(t, "")
		r.session(t, "INSERT INTO t VALUES (1)", "INSERT INTO t VALUES (2)")
		cfg := r.config(t)
		r.reload(t, "")
		r.session(t, "INSERT INTO t VALUES (33)", "INSERT INTO t VALUES (44)", "INSERT INTO t VALUES (55)")
		final(t, "reused", cfg, ErrPurged, "was reset")
	})
	t.Run("the server reuses its own GTIDs and offsets during a dump", func(t *testing.T) {
		const insert = "INSERT INTO t VALUES (1)"
		r.reload(t, "")
		r.session(t, insert, insert)
		cfg := r.config(t)
		quick(&cfg)
		s := r.open(t, cfg)
		if _, err := s.Next(t.Context()); err != nil { // a heartbeat: the dump is running
			t.Fatal(err)
		}
		r.reload(t, "")
		r.session(t, insert)
		if err := nextError(t, s); !errors.Is(err, ErrPurged) {
			t.Errorf("got %v, want ErrPurged", err)
		}
	})
	t.Run("no GTIDs", func(t *testing.T) {
		cfg := r.readThree(t)
		cfg.Start.GTIDs = nil
		r.replicate(t, primaryUUID, 4)
		s := r.open(t, cfg)
		same(t, "before the reset", s.until(t), "c t 4", "commit")
		if err := s.disconnect(); err != nil {
			t.Fatal(err)
		}
		opened := r.row(t, "SELECT UNIX_TIMESTAMP() AS now")["now"]
		wait.Until(t, "the next second begins", func() bool { return r.row(t, "SELECT UNIX_TIMESTAMP() AS now")["now"] != opened })
		r.reload(t, primaryUUID+":1")
		r.replicate(t, primaryUUID, 5, 6, 7, 8)
		if err := nextError(t, s); !errors.Is(err, ErrPurged) {
			t.Errorf("reconnect: got %v, want ErrPurged", err)
		}
		cfg.Start.Offset += 3
		final(t, "inside an event", cfg, ErrPurged, "was reset")
	})
}

func TestParseOwned(t *testing.T) {
	const numeric = "12345678-0000-0000-0000-000000000003"
	got := parseOwned(primaryUUID + ":8#11:9#12" + numeric + ":tag:7#13").String()
	if want := numeric + ":tag:7," + primaryUUID + ":8-9"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestVerifyOffset_KilledQuery(t *testing.T) {
	killed := mysql.NewDefaultError(mysql.ER_QUERY_INTERRUPTED)
	query := func(context.Context, string) ([][]sql.NullString, error) { return nil, killed }
	if valid, err := VerifyOffset(t.Context(), query, event.Position{Flavor: event.MySQL, File: "binlog.000001", Offset: 4}); valid || !errors.Is(err, killed) {
		t.Errorf("got %v, %v; want the query's error", valid, err)
	}
}
