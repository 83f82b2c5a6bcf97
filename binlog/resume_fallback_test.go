package binlog

import (
	"errors"
	"testing"

	"cdcd/event"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/tier"
)

// TestTailer_DeletesWhatWasRead: a server at rest rotates, and deletes files from which
// nothing is missing.
func TestTailer_DeletesWhatWasRead(t *testing.T) {
	tier.Slow(t)
	for _, v := range lanes {
		t.Run(string(v), func(t *testing.T) {
			l := onShared(t, v)
			s := l.tail(t, func(c *Config) { c.Heartbeat = liveDeadline }) // no heartbeat moves the position
			l.session(t, "CREATE TABLE t (id INT PRIMARY KEY)", "INSERT INTO t VALUES (1)")
			same(t, "before", s.until(t), "ddl 1:t", "commit", "c t 1", "commit")
			stored := s.Tailer.last
			l.session(t, "FLUSH BINARY LOGS", "FLUSH BINARY LOGS")
			end := l.position(t)
			l.killDumps(t)
			l.purge(t, end.File)
			l.session(t, "INSERT INTO t VALUES (2)")
			if got, err := s.read(t, l.position(t)); (err != nil && !errors.Is(err, ErrMoved)) || (err == nil && len(got) != 2) {
				t.Errorf("while it runs: %q, %v", got, err)
			}
			s = l.tail(t, func(c *Config) { c.Start = stored })
			same(t, "after a start", s.until(t), "c t 2", "commit")
		})
	}
}

// TestTailer_LeavesGTIDs: a session that was opened by GTIDs goes on by file and offset
// when the server goes back from gtid_mode=ON. And the file of a position that is gone
// because the server was reset is not taken for one that was deleted.
func TestTailer_LeavesGTIDs(t *testing.T) {
	l := onServer(t, mysqltest.Start(t, mysqltest.MySQL97, mysqltest.Own()))
	l.session(t, "CREATE TABLE t (id INT PRIMARY KEY)")
	s := l.tail(t, quick, func(c *Config) { c.Start.File, c.Start.Offset = "", 0 })
	l.session(t, "INSERT INTO t VALUES (1)")
	same(t, "with GTIDs", s.until(t), "c t 1", "commit")
	l.session(t, "SET GLOBAL gtid_mode=ON_PERMISSIVE", "SET GLOBAL gtid_mode=OFF_PERMISSIVE", "INSERT INTO t VALUES (2)")
	same(t, "without", s.until(t), "c t 2", "commit")

	l.session(t, "SET GLOBAL gtid_mode=ON_PERMISSIVE", "SET GLOBAL gtid_mode=ON", "FLUSH BINARY LOGS", "INSERT INTO t VALUES (3)")
	cfg := l.config(t)
	l.session(t, "RESET BINARY LOGS AND GTIDS", "INSERT INTO t VALUES (4)", "INSERT INTO t VALUES (5)", "INSERT INTO t VALUES (6)", "INSERT INTO t VALUES (7)")
	if cfg.Start.File == l.position(t).File {
		t.Fatalf("the server still has %s", cfg.Start.File)
	}
	final(t, "reset", cfg, ErrPurged, cfg.Start.File)
}

// The server refuses to send the transaction that the fingerprint names, which is not a reset.
func TestTailer_GTIDModeChangedWhileStopped(t *testing.T) {
	tier.Slow(t)
	l := onServer(t, mysqltest.Start(t, mysqltest.MySQL97, mysqltest.Own()))
	r := replica{live: l, t: t}
	const set = "SET GLOBAL gtid_mode="
	l.session(t, "CREATE TABLE t (id INT)", set+"ON_PERMISSIVE", set+"OFF_PERMISSIVE")
	write := func(id string) Config {
		l.session(t, "INSERT INTO t VALUES ("+id+")")
		cfg := l.config(t)
		cfg.Start.GTIDs = nil
		return r.withFingerprint(cfg)
	}
	for _, modes := range [][2]string{{"ON_PERMISSIVE", "ON"}, {"OFF_PERMISSIVE", "OFF"}} {
		lagging, current := write("1"), write("2")
		l.session(t, set+modes[0], set+modes[1], "INSERT INTO t VALUES (3)")
		for _, cfg := range []Config{lagging, current} {
			if _, err := r.resume(cfg); !errors.Is(err, errGTIDMode) || errors.Is(err, ErrPurged) {
				t.Errorf("%s: got %v, want an error about gtid_mode", modes[1], err)
			}
		}
		l.session(t, set+modes[0])
		r.expectRows(lagging, 2, 3)
		r.expectRows(current, 3)
	}
}

// TestReader_Repeated: what lies before the position is not yielded, whoever sends it; and
// numbers that are lower by right stop nothing.
func TestReader_Repeated(t *testing.T) {
	f := func(what, read string, repeated bool, h *history) {
		t.Helper()
		p := of(h).from(event.Position{Flavor: event.MariaDB, GTIDs: event.GTIDText(read)})
		got, err := p.run(t)
		if errors.Is(err, ErrRepeated) != repeated || (!repeated && err != nil) || (repeated && len(got) > 0) {
			t.Errorf("%s: %q, %v", what, got, err)
		}
	}
	group := func(h *history, domain, seq uint64) *history { return h.mariaGTID(domain, seq, 0).insert("t", 1).xid() }
	maria := func() *history { return byGTID(event.MariaDB) }
	f("the last one", "0-7-8", true, group(maria(), 0, 8))
	f("one before", "0-7-8", true, group(maria(), 0, 7))
	f("of the second domain", "0-1-8,5-7-3", true, group(maria(), 5, 3))
	f("the next one", "0-7-8", false, group(maria(), 0, 9))
	f("another domain", "0-7-8", false, group(maria(), 1, 1))
	f("another server, without gtid_strict_mode", "0-1-8", false, group(maria(), 0, 5))
	f("numbers that were set by hand", "0-7-8", false, group(group(maria(), 0, 9), 0, 4))
}
