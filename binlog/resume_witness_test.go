package binlog

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/problem"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/wait"
	"cdcd/schema"
)

const pastSeconds = 1700000000

// replica logs the transactions of several primaries.
type replica struct {
	*live

	t       *testing.T
	created int // the time of the binlog's first file
}

// replayed is a transaction of a primary.
type replayed struct {
	source    int // the number of its primary
	seq, time int
	delay     int // added to its commit time
	sql       string
}

// oldRow and newRow return a transaction from before and from after a restore.
func oldRow(seq int) replayed {
	return replayed{seq: seq, time: seq, sql: fmt.Sprintf("INSERT INTO t VALUES (%d)", seq)}
}

func newRow(seq int) replayed {
	return replayed{seq: seq, time: 100 + seq, sql: fmt.Sprintf("INSERT INTO t VALUES (%d)", 100+seq)}
}

// rebuild resets the binlog as a dump with the first transactions does, and logs later ones.
func (r *replica) rebuild(dumped int, txns ...replayed) {
	r.t.Helper()
	r.created++
	reset := fmt.Sprintf("SET timestamp=%d; RESET MASTER", pastSeconds+r.created)
	if r.Version[0] == '9' {
		reset = strings.Replace(reset, "MASTER", "BINARY LOGS AND GTIDS", 1)
	}
	wait.Until(r.t, "the binlog is reset", func() bool { // MariaDB refuses it until the last dump has ended
		db := r.DB(r.t)
		defer db.Close()
		if r.Flavor == mysqltest.MariaDB {
			_, _ = r.KillDumps(r.t.Context(), db)
		}
		_, err := db.ExecContext(r.t.Context(), reset)
		return err == nil
	})
	if dumped > 0 && r.Flavor == mysqltest.MariaDB {
		r.session(r.t, fmt.Sprintf("SET GLOBAL gtid_binlog_state='0-9-%d'", dumped), "FLUSH BINARY LOGS")
		r.purge(r.t, r.position(r.t).File)
	} else if dumped > 0 {
		r.session(r.t, fmt.Sprintf("SET GLOBAL gtid_purged='%s:1-%d'", primaryUUID, dumped))
	}
	r.log(txns...)
}

func (r *replica) log(txns ...replayed) {
	r.t.Helper()
	for _, x := range txns {
		uuid := primaryUUID
		if x.source > 0 {
			uuid = fmt.Sprintf("%s%02d", secondUUID[:34], x.source)
		}
		set := fmt.Sprintf("SET gtid_next='%s:%d'", uuid, x.seq)
		if r.Flavor == mysqltest.MariaDB {
			set = fmt.Sprintf("SET server_id=9, gtid_domain_id=%d, gtid_seq_no=%d", x.source, x.seq)
		} else if r.Version[0] != '5' {
			set = fmt.Sprintf("SET original_commit_timestamp=%d; %s", x.time+x.delay, set)
		}
		r.session(r.t, fmt.Sprintf("SET timestamp=%d", pastSeconds+x.time), set, x.sql)
	}
}

// start returns the settings of a new connector.
func (r *replica) start() Config {
	r.t.Helper()
	return r.withFingerprint(r.config(r.t))
}

func (r *replica) withFingerprint(cfg Config) Config {
	r.t.Helper()
	var err error
	if cfg.Start.Fingerprint, err = Fingerprint(r.t.Context(), cfg, cfg.Start); err != nil {
		r.t.Fatal(err)
	}
	return cfg
}

// read returns the settings of a connector that has read txns.
func (r *replica) read(txns ...replayed) Config {
	r.t.Helper()
	r.rebuild(0, txns[0])
	cfg := r.config(r.t)
	r.log(txns[1:]...)
	s := r.open(r.t, cfg)
	defer s.Close()
	s.until(r.t)
	cfg.Start = s.last
	return cfg
}

// resume returns the rows up to the end of the binlog.
func (r *replica) resume(cfg Config) ([]string, error) {
	r.t.Helper()
	tailer, err := Open(r.t.Context(), cfg)
	if err != nil {
		return nil, err
	}
	defer tailer.Close()
	return (&tail{Tailer: tailer, live: r.live}).read(r.t, r.position(r.t))
}

func (r *replica) expectStop(cfg Config, advice string) {
	r.t.Helper()
	if rows, err := r.resume(cfg); len(rows) > 0 || !errors.Is(err, ErrReplaced) || !strings.Contains(problem.Explain(err, "shop").Error(), advice) {
		r.t.Errorf("got %q and %v, want ErrReplaced with %q", rows, err, advice)
	}
}

func (r *replica) expectRows(cfg Config, ids ...int) {
	r.t.Helper()
	var want []string
	for _, id := range ids {
		want = append(want, fmt.Sprintf("c t %d", id), "commit")
	}
	rows, err := r.resume(cfg)
	if err != nil {
		r.t.Fatal(err)
	}
	same(r.t, "rows", rows, want...)
}

// record archives the binlog from start as a new timeline, and returns the archive's end.
func (r *replica) record(a *archive.Archive, start event.Position) (head event.Position) {
	r.t.Helper()
	ctx, stop := context.WithTimeout(r.t.Context(), liveDeadline)
	defer stop()
	cfg, end := r.config(r.t), r.position(r.t)
	cfg.Start = start
	w := a.NewWriter(r.t.Context(), archive.WriterConfig{
		Number: uint64(r.created), Origin: archive.Origin{Timeline: fmt.Sprint(r.created)}, Start: start, Previous: "earlier",
		Stored: func(h archive.Header, _ int64) {
			if Reached(h.End.File, h.End.Offset, end) {
				head = h.End
				stop()
			}
		},
	})
	if err := errors.Join(Record(ctx, cfg, w, nil), w.Close()); !errors.Is(err, context.Canceled) {
		r.t.Fatal(err)
	}
	return head
}

// archived returns the settings of a connector that is paused after transaction 1, and whose
// archive has txns.
func (r *replica) archived(txns ...replayed) Config {
	r.t.Helper()
	r.rebuild(0, oldRow(1))
	cfg := r.start()
	cfg.Archive = openRecordArchive(r.t, 4096)
	r.log(txns...)
	r.record(cfg.Archive, cfg.Start)
	cfg.Start.File, cfg.Start.Offset = "", 0
	return cfg
}

func TestTailer_RestoredMariaDBPrimary(t *testing.T) {
	if os.Getenv("CDCD_TEST_ALL") == "" {
		t.Skip("set CDCD_TEST_ALL")
	}
	for _, v := range []mysqltest.Version{mysqltest.MariaDB1011, mysqltest.MariaDB118} {
		t.Run(string(v), func(t *testing.T) {
			l := onServer(t, mysqltest.Start(t, v, mysqltest.Flags("--innodb-flush-log-at-trx-commit=3", "--loose-slave-connections-needed-for-purge=0")))
			l.session(t, "CREATE TABLE t (id INT)")
			testRestoredPrimary(t, l)
		})
	}
}

// Without GTIDs, MySQL 5.6 logs no event before BEGIN, and 5.7 logs no commit time.
func TestTailer_RevertedMachineWithoutGTIDs(t *testing.T) {
	if os.Getenv("CDCD_TEST_ALL") == "" {
		t.Skip("set CDCD_TEST_ALL")
	}
	for _, v := range []mysqltest.Version{mysqltest.MySQL56, mysqltest.MySQL57, mysqltest.MySQL97} {
		t.Run(string(v), func(t *testing.T) {
			r := &replica{live: onServer(t, mysqltest.Start(t, v, mysqltest.Own(), mysqltest.Flags("--gtid-mode=OFF"))), t: t}
			r.session(t, "CREATE TABLE t (id INT)", "CREATE TABLE skip (id INT)")
			log := func(seconds int, sql string) { r.session(t, fmt.Sprint("SET timestamp=", pastSeconds+seconds), sql) }
			for _, last := range []string{oldRow(2).sql, "TRUNCATE skip"} {
				r.rebuild(0)
				log(1, oldRow(1).sql)
				first := r.config(t)
				log(2, last)
				started, read, archived := r.start(), first, first
				s := r.open(t, first)
				s.until(t)
				read.Start = s.last
				_ = s.Close()
				archived.Start = r.record(openRecordArchive(t, 4096), first.Start)

				log(3, oldRow(3).sql)
				for _, cfg := range []Config{started, read, archived} {
					r.expectRows(cfg, 3)
				}
				r.created--
				r.rebuild(0)
				log(1, oldRow(1).sql)
				log(102, last)
				log(103, oldRow(4).sql)
				for _, cfg := range []Config{started, read, archived} {
					r.expectStop(cfg, "--to now")
				}
			}
		})
	}
}

// testRestoredPrimary reads a replica whose primary assigns GTIDs again, or whose binlog only looks so.
func testRestoredPrimary(t *testing.T, l *live) {
	t.Helper()
	l.session(t, "CREATE TABLE IF NOT EXISTS skip (id INT)")
	r := &replica{live: l}
	f := func(name string, short bool, test func()) {
		t.Run("restore: "+name, func(t *testing.T) {
			if !short && os.Getenv("CDCD_TEST_ALL") == "" {
				t.Skip("set CDCD_TEST_ALL")
			}
			r.t = t
			test()
		})
	}
	mysqlOnly := func() {
		if r.Flavor == mysqltest.MariaDB {
			r.t.Skip("only MySQL behaves so")
		}
	}
	uncaptured := func(seq int) replayed { return replayed{seq: seq, time: seq, sql: "INSERT INTO skip VALUES (1)"} }
	empty := replayed{seq: 2, time: 50, sql: "BEGIN; COMMIT"}

	f("nothing was read", true, func() {
		r.rebuild(0, oldRow(1), oldRow(2))
		r.session(r.t, "FLUSH BINARY LOGS")
		cfg := r.start()
		r.rebuild(0, oldRow(1), oldRow(2), oldRow(3))
		r.expectRows(cfg, 3)
		r.rebuild(0, oldRow(1), newRow(2), newRow(3))
		r.expectStop(cfg, "--to now")
	})
	f("rows", false, func() {
		cfg := r.read(oldRow(1), oldRow(2))
		r.rebuild(0, oldRow(1), newRow(2), newRow(3))
		r.expectStop(cfg, "--to now")
	})
	f("the same rows later", false, func() {
		cfg := r.read(oldRow(1), oldRow(2))
		r.rebuild(0, oldRow(1), replayed{seq: 2, time: 102, sql: oldRow(2).sql}, newRow(3))
		r.expectStop(cfg, "--to now")
	})
	f("DDL was read last", false, func() {
		ddl := replayed{seq: 3, time: 3, sql: "TRUNCATE skip"}
		cfg := r.read(oldRow(1), oldRow(2), ddl)
		r.rebuild(0, oldRow(1), oldRow(2), ddl, oldRow(4))
		r.expectRows(cfg, 4)
		r.rebuild(0, oldRow(1), oldRow(2), newRow(3), newRow(4))
		r.expectStop(cfg, "--to now")
	})
	f("another source was read last", false, func() {
		other := replayed{source: 1, seq: 1, time: 9, sql: oldRow(9).sql}
		cfg := r.read(oldRow(1), oldRow(2), other)
		r.rebuild(0, oldRow(1), newRow(2), other, newRow(3))
		r.expectStop(cfg, "--to now")
	})
	f("many other sources were read last", true, func() {
		var others []replayed
		for source := 1; source <= 5; source++ {
			others = append(others, replayed{source: source, seq: 1, time: 9, sql: oldRow(9).sql})
		}
		cfg := r.read(append([]replayed{oldRow(1), oldRow(2)}, others...)...)
		r.rebuild(0, append(others, oldRow(1), newRow(2), newRow(3))...)
		r.expectStop(cfg, "--to now")
	})
	f("nothing was read, and the source is in an earlier file", false, func() {
		other := replayed{source: 1, seq: 1, time: 9, sql: oldRow(9).sql}
		r.rebuild(0, oldRow(1), oldRow(2))
		r.session(r.t, "FLUSH BINARY LOGS")
		r.log(other)
		cfg := r.start()
		r.expectRows(cfg)
		r.rebuild(0, oldRow(1), oldRow(2), other, oldRow(3))
		r.expectRows(cfg, 3)
		r.rebuild(0, oldRow(1), newRow(2), other, newRow(3))
		r.expectStop(cfg, "--to now")
	})
	f("reverted machine without GTIDs, and nothing was read", true, func() {
		r.rebuild(0, oldRow(1), oldRow(2))
		cfg := r.config(r.t)
		cfg.Start.GTIDs = nil
		cfg = r.withFingerprint(cfg)
		r.log(oldRow(3))
		r.expectRows(cfg, 3)
		r.created--
		r.rebuild(0, oldRow(1), replayed{seq: 2, time: 102, sql: oldRow(7).sql}, newRow(3))
		r.expectStop(cfg, "--to now")
	})
	f("reverted machine", true, func() {
		cfg := r.read(oldRow(1), oldRow(2))
		r.created--
		r.rebuild(0, oldRow(1), replayed{seq: 2, time: 102, sql: oldRow(7).sql}, newRow(3))
		r.expectStop(cfg, "--to now")
		cfg.Start.GTIDs = nil
		r.expectStop(cfg, "--to now")
	})
	f("reverted machine that is behind", false, func() {
		cfg := r.read(oldRow(1), oldRow(2))
		r.created--
		r.rebuild(0, oldRow(1))
		cfg.Start.GTIDs = nil
		r.expectStop(cfg, "--to now")
	})
	f("replication filter", false, func() {
		captured := fmt.Sprintf("SET timestamp=%d; INSERT INTO t VALUES (2); COMMIT", pastSeconds+7)
		cfg := r.read(oldRow(1), replayed{seq: 2, time: 2, sql: "BEGIN; INSERT INTO skip VALUES (5); " + captured})
		r.rebuild(0, oldRow(1), replayed{seq: 2, time: 2, sql: "BEGIN; " + captured}, oldRow(3))
		r.expectRows(cfg, 3)
	})
	f("each node logs its own commit time", true, func() {
		mysqlOnly()
		cfg, applied := r.read(oldRow(1), oldRow(2)), oldRow(2)
		applied.delay = 300
		r.rebuild(0, oldRow(1), applied, oldRow(3))
		r.expectRows(cfg, 3)
	})
	f("empty transactions", true, func() {
		mysqlOnly()
		cfg := r.read(oldRow(1), uncaptured(2))
		r.rebuild(0, oldRow(1), empty, oldRow(3))
		r.expectRows(cfg, 3)

		cfg = r.read(oldRow(1), oldRow(2))
		r.rebuild(0, oldRow(1), empty, oldRow(3))
		r.expectStop(cfg, "--to '"+primaryUUID+":1-2'")

		cfg = r.read(oldRow(1), empty)
		r.rebuild(0, oldRow(1), uncaptured(2), oldRow(3))
		r.expectRows(cfg, 3)
		r.rebuild(0, oldRow(1), newRow(2), newRow(3))
		r.expectStop(cfg, "--to now")
	})
	f("one search", false, func() {
		other := replayed{source: 1, seq: 1, time: 9, sql: oldRow(9).sql}
		cfg := r.read(oldRow(1), oldRow(2), other)
		r.rebuild(0, oldRow(1))
		r.session(r.t, "FLUSH BINARY LOGS", "FLUSH BINARY LOGS")
		r.log(other, oldRow(2))
		r.session(r.t, "FLUSH BINARY LOGS", "FLUSH BINARY LOGS")
		core, logs := observer.New(zap.InfoLevel)
		cfg.Logger, cfg.Start.File, cfg.Start.Offset = zap.New(core), "", 0
		s := r.open(r.t, cfg)
		if err := errors.Join(s.disconnect(), s.connect(r.t.Context())); err != nil {
			r.t.Fatal(err)
		}
		if all := logs.FilterMessageSnippet("searching").All(); len(all) != 1 || !strings.HasSuffix(fmt.Sprint(all[0].ContextMap()["file"]), ".000003") {
			r.t.Errorf("got %v, want one search of the third file", all)
		}
	})
	f("a failover keeps the witnesses", false, func() {
		cfg := r.read(oldRow(1), oldRow(2))
		r.rebuild(0, oldRow(1), newRow(2), newRow(3))
		end := r.position(r.t)
		end.Fingerprint = cfg.Start.Fingerprint
		var err error
		if cfg.Start.Fingerprint, err = Fingerprint(r.t.Context(), cfg, end); err != nil {
			r.t.Fatal(err)
		}
		r.expectStop(cfg, "--to now")
	})
	f("the last transaction is unreadable", true, func() {
		r.rebuild(0, oldRow(1))
		cfg, end := r.config(r.t), r.position(r.t)
		end.GTIDs = event.GTIDText("malformed")
		if f, err := Fingerprint(r.t.Context(), cfg, end); f == "" || !errors.Is(err, ErrIncompleteFingerprint) {
			r.t.Errorf("got %q and %v, want an incomplete fingerprint", f, err)
		}
	})
	f("from the archive to the server", true, func() {
		cfg := r.archived(oldRow(2), oldRow(3), oldRow(4))
		r.rebuild(3, oldRow(4), oldRow(5))
		r.expectRows(cfg, 2, 3, 4, 5)
		r.rebuild(3, newRow(4), newRow(5))
		r.expectStop(cfg, "archive")
	})
	f("from the archive without rows", false, func() {
		cfg := r.archived(oldRow(2), oldRow(3), uncaptured(4))
		r.rebuild(3, uncaptured(4), oldRow(5))
		r.expectRows(cfg, 2, 3, 5)
		r.rebuild(3, newRow(4), newRow(5))
		r.expectStop(cfg, "archive")
	})
	f("from the archive without rows of one source", false, func() {
		other := replayed{source: 1, seq: 1, time: 9, sql: oldRow(9).sql}
		cfg := r.archived(oldRow(2), oldRow(3), other, uncaptured(4))
		r.rebuild(3, other, newRow(4), newRow(5))
		r.expectStop(cfg, "archive")
	})
	f("an excluded transaction only in the archive", true, func() {
		mysqlOnly()
		cfg := r.archived(oldRow(2), replayed{source: 1, seq: 1, time: 9, sql: oldRow(9).sql})
		cfg.Fallback.Required = func(source string) bool { return source == primaryUUID }
		r.rebuild(0)
		r.session(r.t, fmt.Sprintf("SET GLOBAL gtid_purged='%s:1-2,%s01:2'", primaryUUID, secondUUID[:34]))
		ctx, cancel := context.WithTimeout(r.t.Context(), 10*time.Second)
		defer cancel()
		if _, err := SurveyFrom(ctx, cfg, r.position(r.t), func(*Group) error { return nil }); !errors.Is(err, ErrPurged) {
			r.t.Errorf("got %v, want ErrPurged", err)
		}
	})
	f("within the archive", false, func() {
		for _, row := range []func(int) replayed{oldRow, newRow} {
			cfg := r.archived(oldRow(2), oldRow(3), oldRow(4))
			r.rebuild(3)
			start := r.position(r.t)
			r.log(row(4), row(5))
			r.record(cfg.Archive, start)
			r.rebuild(5, oldRow(6))
			if row(4) == oldRow(4) {
				r.expectRows(cfg, 2, 3, 4, 5, 6)
			} else {
				r.expectStop(cfg, "archive")
			}
		}
	})
	f("within the archive long after the seam", false, func() {
		var others []replayed
		for seq := 1; seq <= 3*maxSeamSegments; seq++ {
			others = append(others, replayed{source: 1, seq: seq, time: 9, sql: "INSERT INTO t VALUES (0)" + strings.Repeat(", (RAND()*2e9)", 1500)})
		}
		cfg := r.archived(oldRow(2), oldRow(3), oldRow(4))
		r.rebuild(3)
		start := r.position(r.t)
		r.log(append(others, newRow(4))...)
		r.record(cfg.Archive, start)
		r.rebuild(5, oldRow(6))
		r.expectStop(cfg, "archive")
	})
	f("two witnesses are in different chains", true, func() {
		other := replayed{source: 1, seq: 1, time: 9, sql: oldRow(9).sql}
		cfg := r.read(oldRow(1), oldRow(2), other)
		for _, second := range []replayed{oldRow(2), newRow(2)} {
			cfg.Archive = openRecordArchive(r.t, 4096)
			r.rebuild(0, oldRow(1))
			for _, x := range []replayed{second, other} {
				start := r.position(r.t)
				r.log(x)
				r.record(cfg.Archive, start)
				r.created++
			}
			tailer := &Tailer{cfg: cfg.withDefaults(), last: cfg.Start}
			if got, err := tailer.compareWithRanges(r.t.Context()); got != (second == oldRow(2)) || err != nil {
				r.t.Errorf("got %t and %v after %q", got, err, second.sql)
			}
		}
	})
	f("one of two witnesses is in a deleted file", true, func() {
		other := replayed{source: 1, seq: 1, time: 9, sql: oldRow(9).sql}
		cfg := r.read(oldRow(1), other, oldRow(2))
		r.rebuild(0, oldRow(1), other)
		first := r.position(r.t).File
		r.session(r.t, "FLUSH BINARY LOGS")
		r.log(oldRow(2))
		db := r.DB(r.t)
		defer db.Close()
		var base string
		if err := db.QueryRowContext(r.t.Context(), "SELECT @@log_bin_basename").Scan(&base); err != nil {
			r.t.Fatal(err)
		}
		path := filepath.Join(filepath.Dir(base), first)
		if err := os.Rename(path, path+".moved"); err != nil {
			r.t.Fatal(err)
		}
		_, err := searchWitnesses(r.t.Context(), cfg.withDefaults(), cfg.Start)
		if err := errors.Join(err, os.Rename(path+".moved", path)); !errors.Is(err, errUncompared) {
			r.t.Errorf("got %v for %q, want errUncompared", err, cfg.Start.Fingerprint)
		}
	})
	f("a deleted file is being read", false, func() {
		mysqlOnly()
		r.session(r.t, "CREATE TABLE wide (v LONGBLOB)")
		r.rebuild(0, oldRow(1))
		cfg := r.config(r.t)
		cfg.Start.GTIDs = nil
		for range 40 { // more than the sockets buffer
			r.session(r.t, "INSERT INTO wide VALUES (REPEAT('x', 1000000))")
		}
		r.session(r.t, "FLUSH BINARY LOGS")
		cfg.Capture = func(id schema.ID) bool { return id.Name == "t" }
		s := r.open(r.t, cfg)
		if _, err := s.item(r.t); err != nil {
			r.t.Fatal(err)
		}
		r.rebuild(0, newRow(1))
		r.session(r.t, fmt.Sprintf("SET timestamp=%d", time.Now().Unix()+5), "FLUSH BINARY LOGS")
		r.log(newRow(2))
		if rows, err := s.read(r.t, r.position(r.t)); len(rows) > 0 || !errors.Is(err, ErrReplaced) {
			r.t.Errorf("got %q and %v, want ErrReplaced", rows, err)
		}
	})
}
