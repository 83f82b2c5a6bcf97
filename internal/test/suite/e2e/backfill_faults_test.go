package e2e

import (
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/wait"
)

// A start that reloads the definitions fails after it has written the schema history. The next
// start must still find the added table.
func backfillFailedStart(r *backfillRig) {
	r.create(3, "$d.a", "$d.b")
	r.kafka.CreateTopic(r.t, "tiny", 1, map[string]string{"max.message.bytes": "100"})
	r.startFromFile()
	failAndRetry := func(table string) {
		r.include(table)
		r.set("notification.enabled.channels", "sink", "notification.sink.topic.name", "tiny")
		r.Connector("it", r.props)
		r.awaitLog(`"level":"error"`, r.Start)
		r.Stop()
		r.set("notification.enabled.channels", "")
		r.startFromFile()
		r.expect(3, table)
	}
	r.Stop()
	r.run("offsets", "reset", "--connector", "it", "--to", "now", "--yes")
	failAndRetry("a")
	r.Stop()
	r.set("snapshot.mode", "recovery")
	failAndRetry("b")
}

// The stream reads the CREATE TABLE of an added table, but none of the table's rows.
func backfillCreatedInBacklog(r *backfillRig) {
	r.create(3, "$d.staging")
	r.startFromFile()
	r.Stop()
	r.exec("CREATE TABLE $d.a LIKE $d.staging", "RENAME TABLE $d.a TO $d.old, $d.staging TO $d.a")
	r.include("a")
	r.startFromFile()
	r.expect(3, "a")
}

// A rewind that undoes DDL rewrites the schema history, which must keep the lists. It repeats the
// backfill of a renamed table, like every other result of the replayed transactions.
func backfillRewindAcrossDDL(r *backfillRig) {
	r.create(3, "$d.a", "$d.b", "$d.staging")
	r.startFromFile()
	to := wait.NextSecond().Format(time.RFC3339)
	r.exec("ALTER TABLE $d.b ADD w INT")
	r.include("a|renamed")
	r.apply()
	r.exec("RENAME TABLE $d.staging TO $d.renamed")
	r.expect(3, "a", "renamed")
	r.Stop()
	r.run("offsets", "reset", "--connector", "it", "--to", to, "--yes")
	r.include("a|b|renamed")
	r.startFromFile()
	r.expect(3, "b", "renamed")
}

func TestBackfill_ServerList(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	raidBoth(t, func(t *testing.T, version mysqltest.Version) {
		t.Helper()
		primary := mysqltest.Start(t, version, mysqltest.Own())
		replica := mysqltest.Start(t, version, mysqltest.Own(), mysqltest.Flags("--server-id=2", "--log-slave-updates"))
		replica.Follow(t, primary)
		r := newBackfillRig(t, primary, 7822)
		r.create(300, "$d.a", "$d.keyless")
		r.exec("ALTER TABLE $d.keyless DROP PRIMARY KEY", "GRANT ALL ON *.* TO "+r.props["database.user"])
		replica.CatchUp(t, primary)
		r.set("database.hostname", primary.Addr()+","+replica.Addr(), "cdcd.snapshot.max.rows.per.second", "100", "incremental.snapshot.chunk.size", "10")
		r.startFromFile()
		r.include("a|keyless")
		r.apply()
		r.Until(time.Minute, "the first rows", func() bool { r.consume(); return r.got["a"] > 0 })
		r.awaitLog(`"streaming"`, func() {
			if err := primary.Kill(); err != nil {
				t.Fatal(err)
			}
		})
		r.server = replica
		r.expect(300, "a", "keyless")
	})
}

// The name of a hidden table comes from the include list, whose case may differ from the server's.
func TestBackfill_LowerCaseNames(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	t.Parallel()
	r := newBackfillRig(t, mysqltest.Start(t, mysqltest.MariaDB1011, mysqltest.Flags("--lower-case-table-names=1")), 7823)
	account := r.props["database.user"] + "@'%'"
	r.create(3, "$o.hidden")
	r.exec("REVOKE SELECT ON *.* FROM "+account, "GRANT SELECT ON $d.* TO "+account)
	r.startFromFile()
	r.set("database.include.list", "", "table.include.list", "$d.mark,$o.Hidden")
	r.awaitLog("cannot backfill a table", r.send)
	r.exec("GRANT SELECT ON $o.* TO " + account)
	r.run("connectors", "restart", "it")
	r.expect(3, "hidden")
}
