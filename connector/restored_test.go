package connector

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"cdcd/binlog"
	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/tier"
	"cdcd/internal/test/env/wait"
	"cdcd/source"
)

// restorable is a connector on a server whose binlog the test replaces.
type restorable struct {
	*live

	t      *testing.T
	server *mysqltest.Server
	cfg    config.Config
	gtids  bool
	resets int
}

func (r *restorable) value(query string) string {
	r.t.Helper()
	return pair{t: r.t}.value(r.server, query)
}

// backup returns the GTIDs that a backup would contain.
func (r *restorable) backup() string {
	if r.server.Flavor == mysqltest.MariaDB {
		return r.value("SELECT @@GLOBAL.gtid_binlog_state")
	}
	return r.value("SELECT @@GLOBAL.gtid_executed")
}

// restore resets the binlog, as loading a backup does. Each new file gets another creation time.
func (r *restorable) restore(gtids string) {
	r.t.Helper()
	r.resets++
	reset, variable := "RESET MASTER", "gtid_purged"
	if r.server.Flavor == mysqltest.MariaDB {
		variable = "gtid_binlog_state"
	} else if r.server.Version[0] == '9' {
		reset = "RESET BINARY LOGS AND GTIDS"
	}
	clock := fmt.Sprintf("SET timestamp=%d; ", 1700000000+r.resets)
	if r.server.Flavor == mysqltest.MariaDB && r.value("SELECT @@secure_timestamp") == "YES" {
		clock = "DO SLEEP(1); "
	}
	wait.Until(r.t, "the binlog is reset", func() bool { // MariaDB refuses it until the last dump has ended
		db := r.server.DB(r.t)
		defer db.Close()
		_, _ = r.server.KillDumps(r.t.Context(), db)
		statements := clock + reset
		if gtids != "" {
			statements += fmt.Sprintf("; SET GLOBAL %s='%s'", variable, gtids)
		}
		_, err := db.ExecContext(r.t.Context(), statements)
		return err == nil
	})
}

// insert commits one transaction for each id. All have the same size.
func (r *restorable) insert(ids ...int) {
	r.t.Helper()
	for _, id := range ids {
		r.server.Exec(r.t, fmt.Sprintf("INSERT INTO d.t VALUES (%d, '')", id))
	}
}

// replicate is insert with the GTIDs of another server, whose numbers are the ids.
func (r *restorable) replicate(ids ...int) {
	r.t.Helper()
	for _, id := range ids {
		set := fmt.Sprintf("SET original_commit_timestamp=%d, gtid_next='aaaaaaaa-0000-0000-0000-000000000001:%[1]d'", id)
		if r.server.Flavor == mysqltest.MariaDB {
			set = fmt.Sprintf("SET server_id=9, gtid_seq_no=%d, timestamp=1700000000+%[1]d", id)
		}
		r.server.Exec(r.t, set, fmt.Sprintf("INSERT INTO d.t VALUES (%d, '')", id))
	}
}

// begin starts a new connector at the end of the binlog, and stops it.
func (r *restorable) begin() {
	r.live = newLive()
	r.run(r.t, r.cfg, 0, "", nil)
}

// expectRows runs the connector, and compares the rows of all runs.
func (r *restorable) expectRows(ids ...int) {
	r.t.Helper()
	var want []string
	for _, id := range ids {
		want = append(want, fmt.Sprintf(`{"id":%d,"pad":""}`, id))
	}
	r.run(r.t, r.cfg, len(ids), "", nil)
	r.wrote(r.t, want...)
}

// expectStop runs the connector, which must fail before it publishes a row.
func (r *restorable) expectStop() {
	r.t.Helper()
	var err error
	r.failure = &err
	before := bytes.Count(r.out.Bytes(), []byte("\n"))
	r.run(r.t, r.cfg, before+1, "", nil)
	r.failure = nil
	if (!errors.Is(err, binlog.ErrPurged) && !errors.Is(err, source.ErrReset)) || bytes.Count(r.out.Bytes(), []byte("\n")) != before {
		r.t.Fatalf("got error %v, want a stop; records:\n%s", err, r.out.String())
	}
}

// dropFingerprint leaves the state that raft stores before cdcd cluster finalize.
func (l *live) dropFingerprint(t *testing.T) {
	t.Helper()
	state := l.state()
	stored, err := json.Marshal(state.Position)
	if err == nil {
		err = json.Unmarshal(regexp.MustCompile(`,"fingerprint":"[^"]*"`).ReplaceAll(stored, nil), &state.Position)
	}
	if err != nil {
		t.Fatal(err)
	}
	l.store.Mirror(state)
}

// TestRun_RestoredServer uses a new Connector for each run, as a restart or another node does.
func TestRun_RestoredServer(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	type variant struct {
		version mysqltest.Version
		flags   []string
	}
	flushed := []string{"--innodb-flush-log-at-trx-commit=3"} // a reset waits until the redo log is flushed
	for _, v := range daemontest.Variants(variant{mysqltest.MariaDB1011, flushed}, variant{mysqltest.MySQL97, nil}, variant{mysqltest.MariaDB118, flushed},
		variant{mysqltest.MySQL80, []string{"--gtid-mode=OFF"}}) {
		t.Run(string(v.version), func(t *testing.T) {
			server := mysqltest.Start(t, v.version, mysqltest.Flags(v.flags...))
			server.Exec(t, "CREATE DATABASE d", "CREATE TABLE d.t (id INT, pad TEXT)")
			for _, c := range []struct {
				name string
				test func(*restorable)
			}{
				{"restart without a fingerprint", testStopSurvivesRestart},
				{"same sizes", testRestoreWithSameSizes},
				{"idle connector", testRestoreOfIdleConnector},
				{"same history", testSameHistoryContinues},
				{"data directory", testRestoredDataDirectory},
			} {
				t.Run(c.name, func(t *testing.T) {
					r := &restorable{t: t, server: server, cfg: liveConfig(t, server, `d\.t`), gtids: v.version != mysqltest.MySQL80}
					r.restore("")
					c.test(r)
				})
			}
		})
	}
}

func testStopSurvivesRestart(r *restorable) {
	r.insert(1)
	backup := r.backup()
	r.begin()
	r.insert(2, 3)
	r.expectRows(2, 3)
	r.dropFingerprint(r.t)
	r.restore(backup)
	r.expectStop()
	r.server.Exec(r.t, "INSERT INTO d.t VALUES (4, REPEAT('x', 5000))")
	r.insert(5, 6, 7)
	r.expectStop()
}

func testRestoreWithSameSizes(r *restorable) {
	r.insert(1)
	backup := r.backup()
	r.restore(backup)
	r.begin()
	r.insert(2, 3)
	r.expectRows(2, 3)
	r.restore(backup)
	r.insert(4, 5, 6)
	r.expectStop()
	r.cfg = liveConfig(r.t, r.server, `d\.t`, "snapshot.mode", "recovery") // it reloads the tables, but keeps the position
	r.expectStop()
}

// The first position was not read from the binlog, and has no offset on MySQL with GTIDs.
func testRestoreOfIdleConnector(r *restorable) {
	r.insert(1, 2)
	r.begin()
	r.restore("")
	r.insert(3, 4, 5)
	r.expectStop()
}

func testSameHistoryContinues(r *restorable) {
	r.begin()
	if !r.gtids {
		r.server.Exec(r.t, "FLUSH BINARY LOGS")
		r.insert(1)
		r.expectRows(1)
		return
	}
	r.replicate(1, 2)
	r.expectRows(1, 2)

	r.restore("") // a rebuilt replica, with the same offsets
	r.replicate(1, 2, 3)
	r.expectRows(1, 2, 3)

	r.restore("") // with other offsets
	r.server.Exec(r.t, "FLUSH BINARY LOGS")
	r.replicate(1, 2, 3, 4)
	r.insert(5)
	r.expectRows(1, 2, 3, 4, 5)

	r.restore(r.backup()) // a primary that lost nothing
	r.insert(6)
	r.expectRows(1, 2, 3, 4, 5, 6)

	r.server.Exec(r.t, "FLUSH BINARY LOGS")
	if strings.HasPrefix(r.server.Version, "11.") {
		r.server.Exec(r.t, "SET GLOBAL slave_connections_needed_for_purge=0")
	}
	wait.Until(r.t, "the files are purged", func() bool {
		db := r.server.DB(r.t)
		defer db.Close()
		_, _ = r.server.KillDumps(r.t.Context(), db)
		r.server.Exec(r.t, "PURGE BINARY LOGS TO 'binlog.000002'")
		files, err := mysqltest.Query(r.t.Context(), db, "SHOW BINARY LOGS")
		return err == nil && len(files) == 1
	})
	r.insert(7)
	r.expectRows(1, 2, 3, 4, 5, 6, 7)
}

// testRestoredDataDirectory restores a physical copy, which includes the binlog.
func testRestoredDataDirectory(r *restorable) {
	daemontest.SkipUnlessEverything(r.t)
	if r.server.PID() == 0 {
		r.t.Skip("the server's files are not on this machine")
	}
	data, saved := r.value("SELECT @@datadir"), r.t.TempDir()+"/data"
	restart := func(whileStopped func() error) {
		if err := errors.Join(r.server.Stop(r.t.Context()), whileStopped(), r.server.Resume(r.t.Context())); err != nil {
			r.t.Fatal(err)
		}
	}
	copyDirectory := func(from, to string) error {
		return errors.Join(os.RemoveAll(to), exec.CommandContext(r.t.Context(), "cp", "-a", from, to).Run())
	}
	r.begin()
	r.insert(1)
	r.expectRows(1)
	restart(func() error { return copyDirectory(data, saved) })
	r.insert(2, 3)
	r.expectRows(1, 2, 3)
	created := r.value("SELECT UNIX_TIMESTAMP()")
	wait.Until(r.t, "the next second begins", func() bool { return r.value("SELECT UNIX_TIMESTAMP()") != created })
	restart(func() error { return copyDirectory(saved, data) })
	r.insert(4, 5, 6)
	r.expectStop()
}

// A copy with a new identity differs from a lagging replica only in having no source.
func TestRun_RestoredCopy(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for _, v := range daemontest.Variants(mysqltest.MariaDB1011, mysqltest.MySQL97) {
		t.Run(string(v), func(t *testing.T) {
			p := newPair(t, v)
			p.write("CREATE DATABASE d", "CREATE TABLE d.t (id INT, pad TEXT)")
			p.replica.Exec(t, "STOP REPLICA")
			r := &restorable{t: t, server: p.source, cfg: liveConfig(t, p.source, `d\.t`)}
			r.begin()
			r.insert(1, 2)
			r.expectRows(1, 2)
			r.server, r.cfg = p.replica, liveConfig(t, p.replica, `d\.t`)
			r.insert(3)

			const marked = "marked topics that may differ from their tables"
			r.run(t, r.cfg, 3, "session ended; restarting from the last stored state", nil)
			if len(r.logged(marked)) > 0 {
				t.Error("a stopped replica has set a mark")
			}
			p.replica.Exec(t, "RESET REPLICA ALL")
			r.expectStop()
			if errs := r.logged("connector failed"); len(r.logged(marked)) != 1 || len(errs) != 1 || !strings.Contains(errs[0], "--to now") {
				t.Errorf("got %d marks and the errors %q, want one mark and the restore procedure", len(r.logged(marked)), errs)
			}

			gone := liveConfig(t, p.replica, `d\.t`, "database.hostname", daemontest.Address(t)+","+p.replica.Addr())
			r.run(t, gone, 3, marked, nil)
		})
	}
}

// A replica of a restored primary has the reused GTIDs too, so it must not replace the primary.
func TestRun_RestoredPrimaryInList(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	t.Parallel()
	p := newPair(t, mysqltest.MariaDB1011)
	p.write("CREATE DATABASE d", "CREATE TABLE d.t (id INT, pad TEXT)")
	r := &restorable{t: t, server: p.source, cfg: liveConfig(t, p.source, `d\.t`, "database.hostname", p.source.Addr()+","+p.replica.Addr())}
	backup := r.backup()
	r.begin()
	r.insert(1, 2)
	r.expectRows(1, 2)
	p.replica.Exec(t, "STOP REPLICA", "RESET MASTER", "SET GLOBAL gtid_binlog_state='"+backup+"'", "SET GLOBAL gtid_slave_pos='"+backup+"'")
	r.restore(backup)
	r.insert(3, 4, 5)
	p.replica.Exec(t, "START REPLICA")
	p.replica.CatchUp(t, p.source)
	r.expectStop()
}

// After a failover, a position can be ahead of its offset in one domain. That is not a reset.
func TestTranslate_DomainAheadOfOffset(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	t.Parallel()
	server := mysqltest.Start(t, mysqltest.MariaDB1011, mysqltest.Own())
	cfg := liveConfig(t, server, `d\.t`)
	srv := open(t, cfg)
	inspect := func() source.ServerInfo {
		info, err := srv.Inspect(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return info
	}
	server.Exec(t, "CREATE DATABASE d", "SET gtid_domain_id=7", "CREATE DATABASE e")
	stored := inspect().Position
	server.Exec(t, "CREATE DATABASE f")
	stored.GTIDs = inspect().Position.GTIDs
	got, err := testSession(cfg, Deps{}).translator.translatePosition(t.Context(), srv, inspect(), stored)
	if want := (event.Position{GTIDs: stored.GTIDs}); err != nil || got.String() != want.String() {
		t.Errorf("got %s, %v, want %s", got, err, want)
	}
}
