package verifytest

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"cdcd/internal/mark"
	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/verify/repair"
)

func automatic() map[string]string {
	return map[string]string{"cdcd.repair.mode": "auto", "cdcd.repair.explained.deletes": "allow"}
}

func (f *fixture) wantRecords(name, table string, want int) {
	f.t.Helper()
	if got := f.countRecords(name, table); got != want {
		f.t.Errorf("the topic of %s has %d records, want %d", table, got, want)
	}
}

func TestAuto_CascadeAfterHarmlessDDL(t *testing.T) {
	t.Parallel()
	count := daemontest.Variants(5_000, 100_000)
	rows := count[len(count)-1]
	r := &recovery{fixture: newFixture(t, setup{server: mysqltest.Start(t, mysqltest.MariaDB1011, mysqltest.Own())})}
	r.createCounted(2, "parent")
	r.exec("SET GLOBAL userstat = 1", "CREATE TABLE child (id INT PRIMARY KEY, parent INT, old INT, FOREIGN KEY (parent) REFERENCES parent (id) ON DELETE CASCADE)",
		fmt.Sprintf("INSERT INTO child SELECT seq, IF(seq = 7, 1, 2), seq FROM seq_1_to_%d", rows))
	name := r.addConnector("a", automatic())
	r.start()
	started := time.Now()
	r.exec("ALTER TABLE child ADD note TEXT NULL", "ALTER TABLE child DROP old", "DELETE FROM parent WHERE id = 1")
	wantVerdict(t, r.awaitIdle(name, started, "child")["child"], repair.Repaired, 1)
	r.AwaitMarks(name)
	r.wantRecords(name, "child", rows+2)

	r.exec("FLUSH LOCAL TABLE_STATISTICS")
	r.verify(name, r.db+".child").want(0)
	read, err := strconv.Atoi(r.query("SELECT ROWS_READ FROM information_schema.TABLE_STATISTICS WHERE TABLE_NAME = 'child'")[0][0])
	check(t, err)
	if read < rows-1 || read > rows+rows/100 {
		t.Errorf("the verification read %d rows of %d", read, rows-1)
	}
	t.Logf("the verification read %d rows of %d", read, rows-1)
}

func TestAuto_ExplainedWritesNeedNoApproval(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	t.Parallel()
	r := &recovery{fixture: newFixture(t, setup{})}
	r.createCounted(200, "defaulted", "lost", "skipped", "reloaded", "renamed")
	properties := automatic()
	properties["cdcd.snapshot.new.tables"] = "true"
	r.name = r.addConnector("a", properties)
	r.start()
	r.stop()
	r.exec("UPDATE skipped SET note = 'x'", "INSERT INTO skipped SELECT id + 200, note FROM skipped")
	started := time.Now()
	r.markTime()
	r.exec("UPDATE lost SET note = 'x' WHERE id = 1")
	r.resetOffsets(r.since.Format(time.RFC3339))
	r.start()
	wantVerdict(t, r.awaitIdle(r.name, started, "skipped", "lost", "defaulted", "reloaded", "renamed")["skipped"], repair.Repaired, 400)

	started = time.Now()
	r.kafka.DeleteTopics(t, r.topic(r.name, "lost"))
	r.exec("ALTER TABLE defaulted ADD n INT NOT NULL DEFAULT 7", "TRUNCATE reloaded", "INSERT INTO reloaded (id) VALUES (1)", "RENAME TABLE renamed TO successor")
	results := r.awaitIdle(r.name, started, "defaulted", "lost", "reloaded")
	wantVerdict(t, results["defaulted"], repair.Repaired, 200)
	wantVerdict(t, results["lost"], repair.Repaired, 200)
	wantVerdict(t, results["reloaded"], repair.Repaired, 199)
	r.AwaitMarksExcept(r.name, []string{"renamed removed"})
	r.verify(r.name).want(0)
	r.wantRecords(r.name, "successor", 200)
}

func TestAuto_OtherTenantChangesNothing(t *testing.T) {
	t.Parallel()
	r := &recovery{fixture: newFixture(t, setup{server: mysqltest.Start(t, mysqltest.MariaDB1011)})}
	r.createCounted(5, "same_keys", "more_keys")
	r.name = r.addConnector("a", automatic())
	r.start()
	r.stop()
	r.resetOffsets("now")
	r.server = mysqltest.Start(t, mysqltest.MariaDB1011, mysqltest.Own())
	r.server.Exec(t, "CREATE DATABASE "+r.db)
	r.createCounted(5, "same_keys")
	r.createCounted(8, "more_keys")
	r.exec("UPDATE same_keys SET note = 'other tenant'")
	r.Connector(r.name, r.properties(r.name, map[string]string{"cdcd.repair.mode": "auto", "snapshot.mode": "no_data"}))
	started := time.Now()
	r.Start()
	wantWait(t, r.awaitIdle(r.name, started, "same_keys", "more_keys")["same_keys"], "another database", 0)
	r.wantRecords(r.name, "same_keys", 5)
	r.wantRecords(r.name, "more_keys", 5)
}

// Each of these cascades leaves a record that only looks like one that needs no row.
func TestAuto_CascadeKeepsLiveRows(t *testing.T) {
	t.Parallel()
	r := &recovery{fixture: newFixture(t, setup{version: mysqltest.MariaDB1011})}
	r.createCounted(3, "parent")
	const reference = "p INT, FOREIGN KEY (p) REFERENCES parent (id)"
	r.exec("CREATE TABLE renamed (id INT PRIMARY KEY, "+reference+" ON DELETE SET NULL)", "CREATE TABLE nulled (id INT PRIMARY KEY, "+reference+" ON DELETE SET NULL)",
		"CREATE TABLE dismissed (id INT, "+reference+" ON UPDATE CASCADE, PRIMARY KEY (p, id))",
		"CREATE TABLE removed (id INT, "+reference+" ON UPDATE CASCADE ON DELETE CASCADE, PRIMARY KEY (p, id))",
		"INSERT INTO removed VALUES (9, 2)", "INSERT INTO dismissed VALUES (9, 2)")
	r.name = r.addConnector("a", map[string]string{"snapshot.mode": "no_data", "message.key.columns": r.db + ".nulled:p,id"})
	r.start()
	r.exec("INSERT INTO renamed VALUES (1, 1)", "INSERT INTO nulled VALUES (1, 1)", "INSERT INTO removed VALUES (1, 1)", "INSERT INTO dismissed VALUES (1, 3)",
		"ALTER TABLE renamed RENAME COLUMN p TO owner", "DELETE FROM parent WHERE id = 1")
	r.awaitCommit(r.name)
	results := r.post(r.name, "", `{"repair":true}`)
	wantVerdict(t, results["renamed"], repair.Repaired, 1)
	wantVerdict(t, results["removed"], repair.Repaired, 1)
	wantWait(t, results["nulled"], "may have moved", 1)

	r.exec("UPDATE parent SET id = 4 WHERE id = 3")
	r.awaitCommit(r.name)
	r.mustRun("cdcd marks dismiss " + r.name + " --reason cascade --table " + r.db + ".dismissed")
	wantWait(t, r.post(r.name, "", `{"repair":true}`)["dismissed"], "may have moved", 1)
}

func TestMarks_RenameWithinTopicAddsNoKeys(t *testing.T) {
	t.Parallel()
	r := &recovery{fixture: newFixture(t, setup{})}
	r.createCounted(3, "t_1")
	r.name = r.addConnector("a", map[string]string{
		"cdcd.snapshot.new.tables": "true", "transforms": "r", "transforms.r.type": "io.debezium.transforms.ByLogicalTableRouter",
		"transforms.r.topic.regex": `(.*)\.t_\d`, "transforms.r.topic.replacement": "$1.all",
	})
	r.start()
	r.exec("RENAME TABLE t_1 TO t_2")
	if m := r.AwaitMarks(r.name, "t_1 removed", "t_2 incomplete").Marks[1]; m.Remedy() != mark.ByRebuild {
		t.Errorf("got %+v, want a rebuild", m)
	}
	r.command(r.name, "--marked", "--repair", "--yes").wait().wantOutput("the record keys have changed")
	r.wantRecords(r.name, "all", 3)

	r.mustRun("cdcd connectors pause " + r.name)
	r.kafka.DeleteTopics(t, r.topic(r.name, "all"))
	r.mustRun("cdcd connectors resume " + r.name)
	r.AwaitMarks(r.name, "t_1 removed", "t_2 incomplete", "t_2 target")
	r.command(r.name, "--marked", "--repair", "--yes").wait()
	r.AwaitMarks(r.name, "t_1 removed")
	r.wantRecords(r.name, "all", 3)
}

func TestMarks_RenamedOutboxRepeatsNoEvents(t *testing.T) {
	t.Parallel()
	f := newFixture(t, setup{})
	f.exec("CREATE TABLE outbox (id CHAR(9) PRIMARY KEY, aggregatetype TEXT, aggregateid TEXT, type TEXT, payload TEXT)")
	topic := f.topic(f.db+"-a", "events")
	name := f.addConnector("a", map[string]string{
		"cdcd.snapshot.new.tables": "true", "transforms": "o", "transforms.o.type": "io.debezium.transforms.outbox.EventRouter",
		"transforms.o.route.topic.replacement": strings.TrimSuffix(topic, "events") + "${routedByValue}",
	})
	f.start()
	f.exec("INSERT INTO outbox VALUES ('1', 'events', '1', 'made', '{}')", "RENAME TABLE outbox TO successor")
	f.AwaitMarks(name, "successor incomplete")
	f.awaitCommit(name)
	f.wantRecords(name, "events", 1)
}

func TestMarks_DeleteExtraBehindFilter(t *testing.T) {
	t.Parallel()
	r := &recovery{fixture: newFixture(t, setup{})}
	r.createCounted(5, "truncated", "defaulted")
	r.exec("UPDATE defaulted SET note = 'draft' WHERE id = 1")
	r.name = r.addConnector("a", map[string]string{
		"transforms": "live", "transforms.live.type": "io.debezium.transforms.Filter", "transforms.live.language": "jsr223.groovy",
		"transforms.live.condition": "value.after?.note != 'draft'",
	})
	r.start()
	r.exec("TRUNCATE truncated", "ALTER TABLE defaulted ADD n INT NOT NULL DEFAULT 7")
	for _, m := range r.AwaitMarks(r.name, "truncated removed", "defaulted values").Marks {
		r.run(strings.Fields(m.Fix + " --yes"))
	}
	r.AwaitMarks(r.name)
	r.wantRecords(r.name, "truncated", 15)
	r.wantRecords(r.name, "defaulted", 8)
}

func TestMarks_DeleteExtraAfterMove(t *testing.T) {
	t.Parallel()
	f := newFixture(t, setup{})
	f.createCounted(2, "parent")
	f.exec("CREATE TABLE child (id INT PRIMARY KEY, FOREIGN KEY (id) REFERENCES parent (id) ON UPDATE CASCADE)", "INSERT INTO child VALUES (1), (2)")
	name := f.addConnector("a", map[string]string{"skipped.operations": "u"})
	f.start()
	f.exec("UPDATE parent SET id = 3 WHERE id = 1")
	f.AwaitMarks(name, "child cascade")
	deleteExtra := []string{name, f.db + ".child", "--repair", "--delete-extra", "--yes"}
	f.command(append(deleteExtra, "--marked")...).wait().wantOutput("omit --marked")
	f.wantRecords(name, "child", 2)
	f.command(deleteExtra...).wait()
	f.wantRecords(name, "child", 4)
}

func TestAuto_ExtraKeyAfterUnwrapping(t *testing.T) {
	t.Parallel()
	f := newFixture(t, setup{})
	f.createCounted(5, "t")
	name := f.addConnector("a", nil)
	f.start()
	f.Kill()
	f.Connector(name, f.properties(name, map[string]string{
		"transforms": "u", "transforms.u.type": "io.debezium.transforms.ExtractNewRecordState", "transforms.u.delete.tombstone.handling.mode": "tombstone",
	}))
	f.start()
	f.execUnlogged("DELETE FROM t WHERE id = 1")
	if v := f.post(name, "", `{"repair":true}`)["t"]; !v.Verdict.IsEqual() || v.Repaired == 0 {
		t.Errorf("got %+v with the wait %+v", v, v.Wait)
	}
}

func TestRepair_KeepsExcludedSourceOut(t *testing.T) {
	t.Parallel()
	const source = "0a1b2c3d-0000-4000-8000-000000000001"
	f := newFixture(t, setup{server: mysqltest.Start(t, mysqltest.MySQL80, mysqltest.Own())})
	f.createCounted(5, "t")
	name := f.addConnector("a", map[string]string{"gtid.source.excludes": source})
	f.start()
	f.exec("SET gtid_next = '"+source+":1'", "INSERT INTO t (id) VALUES (6)", "SET gtid_next = AUTOMATIC", "ALTER TABLE t ADD n INT NOT NULL DEFAULT 7")
	f.AwaitMarks(name, "t values")
	f.command(name, "--marked", "--repair", "--yes").wait().wantOutput("gtid.source.excludes omits")
	f.wantRecords(name, "t", 5)
	if m := f.AwaitMarks(name, "t values").Marks[0]; m.Remedy() != mark.ByDismissal {
		t.Errorf("got the command %s, want a dismissal", m.Fix)
	}
	f.Kill()
	f.Connector(name, f.properties(name, map[string]string{"gtid.source.excludes": source, "gtid.source.filter.dml.events": "false"}))
	f.start()
	f.Until(time.Minute, "the mark advises a repair", func() bool { return f.AwaitMarks(name, "t values").Marks[0].Remedy() == mark.ByRepair })
}
