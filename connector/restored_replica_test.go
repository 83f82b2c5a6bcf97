package connector

import (
	"fmt"
	"os"
	"testing"

	"cdcd/event"
	"cdcd/internal/testenv/daemontest"
	"cdcd/internal/testenv/mysqltest"
)

// A connector reads a replica. It survives failovers and a rebuild with the same history, and stops
// on both servers after the primary has reused its GTIDs.
func TestRun_ReplicaOfRestoredPrimary(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	t.Parallel()
	for name, c := range map[string]struct {
		version mysqltest.Version
		flag    string // of the replica
	}{
		"MariaDB with the same times": {mysqltest.MariaDB1011, "--log-bin-compress"},
		"MariaDB with the same rows":  {mysqltest.MariaDB118, "--secure-timestamp=YES"},
		"MySQL":                       {mysqltest.MySQL97, "--binlog-transaction-compression"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := pair{
				t: t, source: mysqltest.Start(t, c.version, mysqltest.Own()),
				replica: mysqltest.Start(t, c.version, mysqltest.Flags("--server-id=2", "--log-slave-updates", c.flag)),
			}
			p.replica.Follow(t, p.source)
			p.write("CREATE DATABASE d", "CREATE TABLE d.t (id INT, pad TEXT)", "CREATE TABLE d.other LIKE d.t")
			onPrimary, onReplica := liveConfig(t, p.source, `d\.t`), liveConfig(t, p.replica, `d\.t`)
			primary := &restorable{t: t, server: p.source}
			r := &restorable{t: t, server: p.replica, cfg: onReplica}
			p.write("SET timestamp=1700000000", "ALTER TABLE d.other COMMENT 'the first witness'")
			backup := primary.backup()
			write := func(ids ...int) { // each statement has its own time
				for _, id := range ids {
					p.write(fmt.Sprintf("SET timestamp=%d", 1700000000+10*id), "BEGIN", fmt.Sprintf("INSERT INTO d.other VALUES (%d, REPEAT('x', 500))", id),
						fmt.Sprintf("SET timestamp=%d", 1700000005+10*id), fmt.Sprintf("INSERT INTO d.t VALUES (%d, '')", id), "COMMIT")
				}
			}
			rebuild := func() {
				p.replica.Exec(t, "STOP REPLICA", "RESET REPLICA", "SET sql_log_bin=0", "DELETE FROM d.t")
				r.restore(backup)
				if p.replica.Flavor == mysqltest.MariaDB {
					p.replica.Exec(t, "SET GLOBAL gtid_slave_pos='"+backup+"'", "CHANGE MASTER TO master_use_gtid=slave_pos")
				}
				p.replica.Exec(t, "START REPLICA")
				p.replica.CatchUp(t, p.source)
			}
			r.cfg = onPrimary
			r.begin()
			write(1)
			r.cfg = onReplica
			r.expectRows(1)
			write(2)
			r.cfg = onPrimary
			r.expectRows(1, 2)
			write(3)
			r.cfg = onReplica
			r.expectRows(1, 2, 3)
			rebuild()
			write(4)
			r.expectRows(1, 2, 3, 4)

			p.replica.Exec(t, "STOP REPLICA")
			primary.restore(backup)
			rebuild()
			write(5, 6, 7, 8, 9)
			r.expectStop()
			r.expectStop()
			r.cfg = onPrimary
			r.expectStop()
		})
	}
}

// A position has a witness for an idle primary, even if the connector has read none of its transactions.
func TestRun_RestoredIdlePrimary(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	t.Parallel()
	for _, version := range []mysqltest.Version{mysqltest.MariaDB1011, mysqltest.MySQL97} {
		t.Run(string(version), func(t *testing.T) {
			server := mysqltest.Start(t, version, mysqltest.Own())
			server.Exec(t, "CREATE DATABASE d", "CREATE TABLE d.t (id INT, pad TEXT)")
			r := &restorable{t: t, server: server, cfg: liveConfig(t, server, `d\.t`)}
			for _, upgraded := range []bool{false, true} {
				r.restore("")
				r.replicate(1, 2)
				server.Exec(t, "FLUSH BINARY LOGS")
				r.begin()
				if upgraded {
					r.dropFingerprint(t)
					r.run(t, r.cfg, 0, "streaming", nil)
				}
				r.restore("")
				r.replicate(1)
				set := "SET gtid_next='aaaaaaaa-0000-0000-0000-000000000001:2'"
				if server.Flavor == mysqltest.MariaDB {
					set = "SET server_id=9, gtid_seq_no=2"
				}
				server.Exec(t, set, "SET timestamp=2000000000", "INSERT INTO d.t VALUES (102, '')")
				r.replicate(3)
				r.expectStop()
			}
		})
	}
}

// A binlog file that was deleted without PURGE BINARY LOGS does not prevent a start after it.
func TestRun_DeletedOlderFile(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	t.Parallel()
	for _, version := range []mysqltest.Version{mysqltest.MariaDB1011, mysqltest.MySQL97} {
		t.Run(string(version), func(t *testing.T) {
			server := mysqltest.Start(t, version, mysqltest.Own())
			server.Exec(t, "CREATE DATABASE d", "CREATE TABLE d.t (id INT, pad TEXT)", "FLUSH BINARY LOGS")
			r := &restorable{t: t, server: server, cfg: liveConfig(t, server, `d\.t`)}
			r.begin()
			earlier := r.live
			if err := os.Remove(r.value("SELECT @@log_bin_basename") + ".000001"); err != nil {
				t.Skip("the server's files are not accessible: ", err)
			}
			expectWarning := func() {
				t.Helper()
				if r.logs.FilterMessageSnippet("may go undetected").Len() != 1 {
					t.Errorf("got %v, want a warning", r.logs.All())
				}
			}
			r.live = newLive()
			r.run(t, r.cfg, 1, "", func() { r.insert(1) })
			r.wrote(t, `{"id":1,"pad":""}`)
			expectWarning()

			// After a failover, the witness in that file cannot be compared.
			state := earlier.state()
			state.Position.Server = "another"
			earlier.store.Mirror(state)
			r.live = earlier
			r.expectRows(1)
			expectWarning()

			// The start adds a fingerprint, and keeps the offset in a purged file for the archive.
			r.dropFingerprint(t)
			before := r.state().Position
			server.Exec(t, "FLUSH BINARY LOGS")
			r.await("the purge", func() bool {
				_, _ = server.KillDumps(t.Context(), server.DB(t))
				server.Exec(t, "PURGE BINARY LOGS TO 'binlog.000003'")
				_, err := os.Stat(r.value("SELECT @@log_bin_basename") + ".000002")
				return err != nil
			})
			var first event.Position
			r.run(t, r.cfg, 1, "", func() { first = r.state().Position })
			if before.File == "" || first.String() != before.String() || first.Fingerprint == "" {
				t.Errorf("got %s with fingerprint %q, want %s with one", first, first.Fingerprint, before)
			}
		})
	}
}
