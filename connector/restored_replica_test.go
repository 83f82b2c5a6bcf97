package connector

import (
	"fmt"
	"testing"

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
