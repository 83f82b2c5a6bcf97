package monitor

import (
	"context"
	"errors"
	"math"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/tier"
	"cdcd/schema"
)

// startPrimary returns a fixture whose position is at the end of the binlog.
func startPrimary(t *testing.T, v mysqltest.Version, retention time.Duration) *fixture {
	t.Helper()
	server := mysqltest.Start(t, v, mysqltest.Own())
	if isOld(server) || strings.HasPrefix(server.Version, "10.5") {
		t.Skip("the retention is in whole days")
	}
	if strings.HasPrefix(server.Version, "11.") {
		server.Exec(t, "SET GLOBAL slave_connections_needed_for_purge = 0")
	}
	server.Exec(t, "CREATE DATABASE shop", "CREATE TABLE shop.t (id INT)", "SET GLOBAL binlog_expire_logs_seconds = "+strconv.Itoa(int(retention.Seconds())))
	f := newFixture(t, server, nil)
	f.pos = f.end()
	return f
}

func (f *fixture) write() { f.server.Exec(f.t, "INSERT INTO shop.t VALUES (1)") }

func (f *fixture) rotate() { f.server.Exec(f.t, "FLUSH BINARY LOGS") }

func (f *fixture) has(file string) bool {
	files, err := f.server.Binlogs()
	if err != nil {
		f.t.Fatal(err)
	}
	return slices.Contains(files, file)
}

// TestPurge_DeadlinePrecedesPurge rotates the binlog until the server purges the needed file.
func TestPurge_DeadlinePrecedesPurge(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	retention := 4 * time.Second
	if os.Getenv("CDCD_TEST_ALL") != "" {
		retention = 2 * time.Minute
	}
	for _, v := range mysqltest.Versions() {
		t.Run(string(v), func(t *testing.T) {
			t.Parallel()
			f := startPrimary(t, v, retention)
			for attempt := 1; !f.checkDeadline(retention); attempt++ {
				if attempt == 5 {
					t.Fatal("no warning before any of five purges")
				}
				f.pos = f.end()
			}
		})
	}
}

// checkDeadline compares the deadline and the warning with the purge of the current file. It returns
// false if the test stalled for so long that no check could log the warning.
func (f *fixture) checkDeadline(retention time.Duration) bool {
	t := f.t
	f.write()
	earliest := time.Now().Add(retention)
	if deadline := f.expect().Purge.Deadline; deadline.Before(earliest) {
		t.Errorf("the deadline of the current file is %v too early", earliest.Sub(deadline))
	}
	f.rotate()
	f.monitor = New(f, &Limiter{}, f.monitor.log) // as on another node, which has not seen the rotation
	f.logs.TakeAll()
	var deadline, checked time.Time
	rotated, tick := time.Now(), time.Tick(retention/40)
	kept := rotated // the start of the last rotation that did not purge the file
	for f.has(f.pos.File) {
		<-tick
		f.write()
		checked = time.Now()
		s := f.check()
		if !s.RetentionChecked {
			t.Fatal(s.Problems)
		}
		if s.Purge.file != "" {
			deadline = s.Purge.Deadline
		}
		kept, rotated = rotated, time.Now()
		f.rotate()
	}
	purged := time.Now()
	t.Logf("the deadline was %v before the purge", purged.Sub(deadline))
	if deadline.After(purged) || deadline.Before(kept.Add(-10*time.Second)) {
		t.Error("the deadline is wrong")
	}
	if s := f.expect("the server no longer has the binlog after"); s.Purge.Seconds() != 0 {
		t.Errorf("%v s are left", s.Purge.Seconds())
	}
	warnings := f.logs.FilterMessageSnippet("at any time").Len()
	if warnings == 0 && purged.Sub(checked) > time.Second { // only a check in the last second must warn
		return false
	}
	if warnings != 1 {
		t.Errorf("no single warning before the purge: %v", f.logs.All())
	}
	return true
}

func TestPurge_NeededFile(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for _, v := range mysqltest.Versions() {
		t.Run(string(v), func(t *testing.T) {
			t.Parallel()
			f := startPrimary(t, v, time.Hour)
			needs := func(what string, pos event.Position, want string) {
				t.Helper()
				f.pos = pos
				if s := f.check(); !s.RetentionChecked || s.Purge.file != want {
					t.Errorf("%s: needs %+v, want %q; problems %v", what, s.Purge, want, s.Problems)
				}
			}
			first := f.pos
			f.server.Exec(t, "XA START 'x'", "INSERT INTO shop.t VALUES (1)", "XA END 'x'", "XA PREPARE 'x'", "XA COMMIT 'x'")
			read := f.end()
			f.rotate()
			f.rotate()
			f.write()
			unread := f.end().File
			f.rotate()
			f.write()
			f.rotate()
			current := f.end()

			// The dump of a connector is not interrupted, and does not change the result.
			tailer, err := binlog.Open(t.Context(), binlog.Config{
				Flavor: f.cfg.Source.Flavor, Host: f.cfg.Source.Host, Port: f.cfg.Source.Port, User: "root", ServerID: f.cfg.Source.ServerID, Start: current,
				Tables: schema.New(), Capture: func(schema.ID) bool { return false }, Health: func(err error) { t.Errorf("the dump was interrupted: %v", err) },
			})
			if err != nil {
				t.Fatal(err)
			}
			defer tailer.Close()

			needs("caught up", current, current.File)
			needs("unread transactions", first, first.File)
			needs("files that were read", read, unread)
			elsewhere := read
			elsewhere.Server, elsewhere.File = "other", current.File
			needs("position of another server", elsewhere, unread)
			plain := read
			plain.GTIDs = nil
			needs("no GTIDs", plain, read.File)
			branch := event.Branch{XID: "x", File: first.File, Offset: first.Offset, Before: first.GTIDs.String(), GTID: read.GTIDs.String()}
			if f.server.Flavor == mysqltest.MySQL {
				branch.GTID = read.Server + ":" + read.GTIDs.String()[strings.LastIndexAny(read.GTIDs.String(), ":-")+1:]
			}
			prepared := current
			prepared.Prepared = []event.Branch{branch}
			needs("prepared XA branch", prepared, first.File)
			prepared.GTIDs = nil
			needs("prepared XA branch, no GTIDs", prepared, first.File)

			for f.has(first.File) { // MariaDB waits for a checkpoint
				f.server.Exec(t, "PURGE BINARY LOGS TO '"+unread+"'")
			}
			needs("purged after it was read", read, unread)
			needs("purged before it was read", first, "")
			needs("purged, no GTIDs", plain, "")

			ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
			defer cancel()
			for err == nil {
				_, err = tailer.Next(ctx)
			}
			if !errors.Is(err, context.DeadlineExceeded) {
				t.Error(err)
			}
		})
	}
}

func TestPurge_Settings(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for _, v := range mysqltest.Versions() {
		t.Run(string(v), func(t *testing.T) {
			t.Parallel()
			f := startPrimary(t, v, 0)
			f.write()
			f.rotate()
			if left := f.expect().Purge.Seconds(); !math.IsInf(left, 1) {
				t.Errorf("%v s are left without a retention", left)
			}
			if strings.HasPrefix(f.server.Version, "11.") {
				f.server.Exec(t, "INSERT INTO shop.t SELECT seq FROM shop.seq_1_to_2000", "SET GLOBAL max_binlog_total_size = 20000")
				f.expect("the binlog files that the connector needs take", "the server may purge binlog file "+f.pos.File+" at any time")
				f.server.Exec(t, "SET GLOBAL max_binlog_total_size = 0")
			}

			// RDS ignores the variable, and has a procedure.
			rds := func(hours string) {
				f.server.Exec(t, "SET sql_log_bin = 0", "DROP PROCEDURE IF EXISTS mysql.rds_show_configuration",
					"CREATE PROCEDURE mysql.rds_show_configuration() SELECT 'binlog retention hours' AS name, "+hours+" AS value, '' AS description",
					"GRANT EXECUTE ON PROCEDURE mysql.rds_show_configuration TO cdcd")
			}
			f.server.Exec(t, "SET GLOBAL binlog_expire_logs_seconds = 2592000")
			rds("2")
			if left := f.expect().Purge.Seconds(); left < 7100 || left > 7200 {
				t.Errorf("%v s are left of two hours", left)
			}
			rds("NULL")
			f.expect("the server may purge binlog file " + f.pos.File + " at any time")
			f.pos = f.end()
			f.expect("the server may purge each binlog file as soon as it is complete")
			f.server.Exec(t, "SET sql_log_bin = 0", "REVOKE EXECUTE ON PROCEDURE mysql.rds_show_configuration FROM cdcd")
			if s := f.expect("cannot read 'binlog retention hours'"); s.Purge != nil {
				t.Errorf("the variable is used: %+v", s.Purge)
			}
			f.server.Exec(t, "SET sql_log_bin = 0", "DROP PROCEDURE mysql.rds_show_configuration")
		})
	}
}

// A file that ends with a shutdown is older than the next one by the downtime.
func TestPurge_Restart(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for _, v := range []mysqltest.Version{mysqltest.MySQL97, mysqltest.MariaDB1011} {
		t.Run(string(v), func(t *testing.T) {
			t.Parallel()
			f := startPrimary(t, v, time.Hour)
			f.write()
			before := f.expect().Purge.Deadline
			if err := f.server.Stop(t.Context()); err != nil {
				t.Fatal(err)
			}
			stopped := time.Now()
			if s := f.expect("cannot check replication and binlog retention"); s.RetentionChecked || !s.Purge.Deadline.Equal(before) {
				t.Errorf("while the server is down: %+v", s)
			}
			time.Sleep(3 * time.Second) //nolint:forbidigo // the server's downtime is the test's input
			if err := f.server.Resume(t.Context(), "--binlog-expire-logs-seconds=3600"); err != nil {
				t.Fatal(err)
			}
			if deadline := f.expect().Purge.Deadline; deadline.After(stopped.Add(time.Hour)) || deadline.Before(before.Add(-10*time.Second)) {
				t.Errorf("the server stopped at %v, and the deadline is %v", stopped, deadline)
			}
		})
	}
}

// A replica dates a new binlog file by its source's clock, as SET timestamp does here.
func TestPurge_SkewedClock(t *testing.T) {
	t.Parallel()
	for _, skew := range []string{"+ 600", "- 600"} {
		f := startPrimary(t, mysqltest.MariaDB1011, time.Hour)
		f.write()
		before := f.expect().Purge.Deadline
		latest := time.Now().Add(time.Hour) // the check reads the server's clock after its own
		f.server.Exec(t, "SET timestamp = UNIX_TIMESTAMP() "+skew, "FLUSH BINARY LOGS")
		if deadline := f.expect().Purge.Deadline; deadline.After(latest) || deadline.Before(before.Add(-5*time.Second)) {
			t.Errorf("skew %s: the deadline moved by %v", skew, deadline.Sub(before))
		}
	}
}
