package clustertest

import (
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/suite/released"
)

// upgraded is a finalized cluster under load, whose connector was created by an earlier release.
type upgraded struct {
	*rig
	parent    *testing.T // owns the servers that outlive a step
	side      string     // a database that the connector does not capture at first
	serverID  int        // the last database.server.id
	afterLoad []func()   // checks that need idle tables and running nodes
}

// TestUpgrade_NewFeatures upgrades and finalizes a cluster of each release, and then uses every
// new feature. The load never stops. Each subtest can run alone.
func TestUpgrade_NewFeatures(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	for _, release := range released.All() {
		t.Run(string(release), func(t *testing.T) { testNewFeatures(t, release) })
	}
}

func testNewFeatures(t *testing.T, release released.Release) {
	t.Helper()
	mockAWS(t)
	r := newRig(t, options{binary: daemontest.Released(t, release), timing: "wan", flags: []string{"--binlog-rows-query-log-events=ON"}})
	u, seed := &upgraded{rig: r, parent: t, side: r.server.Database(t), serverID: 7001}, daemontest.Seed(t)
	// A light load leaves CPU for the additional servers. Only the invoice load runs DDL.
	r.bank.Pace, r.bank.Big, r.bank.Beside = 200*time.Millisecond, 20, ""
	stop := r.load(seed)
	r.addFeatures()
	maps.Copy(r.features.props, map[string]string{
		"cdcd.context.headers": "requestId", "cdcd.revision.headers": "true",
		"cdcd.key.compatibility": "debezium", "cdcd.commit.interval.ms": "50",
	})
	for _, n := range r.Nodes {
		r.awaitNextTransaction()
		r.exchange(n, "")
	}
	if release < released.V03 {
		u.match(r.setProperties(r.Leader(), r.db, r.features.props, http.StatusBadRequest), "cdcd cluster finalize")
	}
	u.command(0, "cluster", "finalize")
	stopInvoices := r.enableFeatures(seed)

	u.step("server list", u.failOverServer) // first, because a new replica needs the whole binlog
	r.purgeUnreadBinlog()
	r.Ready()
	u.step("headers", u.checkHeaders)
	u.step("monitoring", u.checkMonitoring)
	u.step("contract commands", u.runContractCommands)
	u.step("archive commands", u.runArchiveCommands)
	u.step("store gc", u.collectGarbage)
	u.step("backfill and repair", u.backfillAndRepair)
	r.features.invoices.pauseDDL.Store(true) // any DDL makes a new connector reload the table definitions
	u.step("snapshot", u.throttleSnapshot)
	u.step("chunks", u.publishChunks)
	u.step("rewind", u.rewindServerFile)
	u.step("watch", u.watchDirectory)
	u.step("OAuth", u.logInToRegistry)
	u.step("AWS", u.logInWithIAM)
	u.step("Apicurio", u.useApicurio)
	u.step("migrate", u.migrateFromDebezium)
	u.step("Pulsar", u.publishToPulsar)
	r.features.invoices.pauseDDL.Store(false)

	r.failover()
	r.caughtUp()
	stopInvoices()
	stop()
	for _, check := range u.afterLoad {
		check()
	}
	report := r.judge()
	report.Check(t)
	r.checkFeatures(report)
}

// step runs f as a subtest, to which the rig reports meanwhile.
func (u *upgraded) step(name string, f func()) {
	defer func() { u.t, u.Cluster.t = u.parent, u.parent }()
	u.parent.Run(name, func(t *testing.T) {
		u.t, u.Cluster.t = t, t
		f()
	})
}

// command runs cdcd on the first node, checks the exit code and returns the output.
func (u *upgraded) command(code int, args ...string) string {
	u.t.Helper()
	out, err := u.Nodes[0].CommandWithin(featureTimeout, args...)
	if (err != nil || code != 0) && fmt.Sprint(err) != fmt.Sprint("exit status ", code) {
		u.t.Fatalf("cdcd %s: %v, want exit code %d:\n%s", args, err, code, out)
	}
	return out
}

// writeFile writes a file for a command and returns its path.
func (u *upgraded) writeFile(name, text string) string {
	u.Nodes[0].Write(name, text)
	return filepath.Join(u.Nodes[0].Dir, name)
}

func (u *upgraded) match(text, pattern string) {
	u.t.Helper()
	if !regexp.MustCompile(pattern).MatchString(text) {
		u.t.Errorf("no match for %s in:\n%.3000s", pattern, text)
	}
}

// awaitResponse waits until the response of a connector's owner matches a pattern.
func (u *upgraded) awaitResponse(connector, path, pattern string) {
	u.t.Helper()
	re := regexp.MustCompile(pattern)
	u.Until(featureTimeout, path+" matches "+pattern, func() bool {
		_, body := u.Owner(connector).Get(path)
		return re.MatchString(body)
	})
}

// awaitRecords returns a topic's records once there are at least n.
func (u *upgraded) awaitRecords(topic string, n int) (records []kafkatest.Record) {
	u.t.Helper()
	u.Until(featureTimeout, fmt.Sprint(n, " records in ", topic), func() bool {
		records, _ = u.kafka.Read(u.t.Context(), topic) // the first record creates the topic
		return len(records) >= n
	})
	return records
}

// awaitRows waits for one record of each of n rows.
func (u *upgraded) awaitRows(topic string, n int) {
	u.t.Helper()
	records, keys := u.awaitRecords(topic, n), map[string]bool{}
	for _, r := range records {
		keys[string(r.Key)] = true
	}
	if len(records) != n || len(keys) != n {
		u.t.Errorf("%s has %d records with %d keys, want %d", topic, len(records), len(keys), n)
	}
}

// createTable creates a table in the side database, and returns its qualified name.
func (u *upgraded) createTable(name string, rows int) string {
	u.t.Helper()
	table := u.side + "." + name
	u.server.Exec(u.t, "CREATE TABLE "+table+" (id INT AUTO_INCREMENT PRIMARY KEY, note MEDIUMTEXT)",
		"INSERT INTO "+table+" VALUES ()"+strings.Repeat(",()", rows-1))
	return table
}

// failOverServer moves the connector to a replica, lists both servers and kills the replica.
func (u *upgraded) failOverServer() {
	// The bank's transactions conflict, so parallel workers would only wait for each other.
	replica := mysqltest.Start(u.t, mysqltest.MySQL97, mysqltest.Own(),
		mysqltest.Flags("--server-id=2", "--binlog-rows-query-log-events=ON", "--replica-parallel-workers=1"))
	replica.Follow(u.t, u.server)
	replica.CatchUp(u.t, u.server)
	u.reconfigure(map[string]string{"database.hostname": replica.Host, "database.port": fmt.Sprint(replica.Port)})
	u.reconfigure(map[string]string{
		"database.hostname": replica.Addr() + "," + u.server.Addr(), "cdcd.failover.timeout.ms": "4000", "cdcd.failover.stall.ms": "60000",
	})
	u.Until(featureTimeout, "the connector reads the replica", func() bool { return u.owner().Part(u.db).Server == replica.Addr() })
	if err := replica.Kill(); err != nil {
		u.t.Fatal(err)
	}
	u.awaitNextTransaction()
}

// checkHeaders requires the request's id in each inserted invoice, also after a read from the archive.
func (u *upgraded) checkHeaders() {
	u.awaitNextTransaction()
	amount, checked := regexp.MustCompile(`"(?:after|data)":\{[^}]*"(?:amount|total)":(\d+)`), 0
	for _, r := range u.kafka.Consume(u.t, u.topic("invoice"), u.contractTopic("invoice")) {
		if m := amount.FindSubmatch(r.Value); m != nil {
			checked++
			if r.Header("requestId") != "step-"+string(m[1]) || r.Header("cdcd.revision") == "" {
				u.t.Fatalf("the record of step %s has the headers %q", m[1], r.Headers)
			}
		}
	}
	if checked == 0 {
		u.t.Error("no invoice was published")
	}
}

func (u *upgraded) checkMonitoring() {
	u.awaitOverview()
	for _, n := range u.Nodes {
		_, page := n.Do(http.MethodGet, "/ui")
		u.match(page, `/ui/connector\?name=`+u.db)
	}
	u.awaitResponse(u.db, "/ui/connector?name="+u.db, u.db+`\.invoice`)
	u.server.Exec(u.t, "CREATE TABLE "+u.db+".truncated (id INT PRIMARY KEY)", "INSERT INTO "+u.db+".truncated VALUES (1)", "TRUNCATE "+u.db+".truncated")
	for name := range strings.FieldsSeq(`end_to_end_latency_seconds_count table_changes_total last_event_timestamp_seconds
		connector_state connector_ready node_ready binlog_time_until_purge_seconds unlogged_changes_total
		archive_segments dead_letters_total large_values_total`) {
		u.awaitResponse(u.db, "/metrics", `\ncdcd_`+name+`(\{.*\})? [1-9+]`)
	}
}

func (u *upgraded) runContractCommands() {
	contract := u.writeFile("counter.yaml", u.command(0, "contract", "init", u.db+".counter"))
	u.match(u.command(0, "contract", "schema", contract), `"note"`)
	migration := u.writeFile("V1__drop.sql", "ALTER TABLE account DROP balance;")
	u.match(u.command(1, "contract", "check", migration, "--database", u.db), u.contractTopic("account"))
}

func (u *upgraded) runArchiveCommands() {
	u.match(u.command(0, "archive", "ls", "--connector", u.db), "binlog-archive/test/"+u.db)
	u.command(0, "archive", "verify", "--connector", u.db)
	u.match(u.command(0, "archive", "cat", "--connector", u.db), `poison \{"id"`)
}

// collectGarbage deletes an old orphan. The checker later resolves every reference.
func (u *upgraded) collectGarbage() {
	u.awaitRecords(u.topic("invoice"), 1)
	old, store := time.Now().AddDate(0, -1, 0), strings.TrimPrefix(u.features.props["cdcd.large.store.url"], "file://")
	orphan := filepath.Join(store, u.db, u.topic("invoice"), old.Format(time.DateOnly), strings.Repeat("0", 64))
	for _, err := range []error{os.MkdirAll(filepath.Dir(orphan), 0o755), os.WriteFile(orphan, []byte("{}"), 0o600), os.Chtimes(orphan, old, old)} {
		if err != nil {
			u.t.Fatal(err)
		}
	}
	u.match(u.command(0, "store", "gc", "--connector", u.db), `deleted: +1 object,`)
}

// backfillAndRepair captures an existing table, and then changes a row outside the binlog.
func (u *upgraded) backfillAndRepair() {
	table := u.createTable("added", 200)
	u.reconfigure(map[string]string{
		"cdcd.snapshot.new.tables": "true", "database.include.list": u.db + "," + u.side, "table.include.list": u.db + `\..*,` + table,
	})
	u.awaitRows(u.db+"."+table, 200)
	u.server.Exec(u.t, "SET sql_log_bin=0", "UPDATE "+table+" SET note='unlogged' WHERE id=7")
	work := "--work-dir=" + u.t.TempDir()
	u.match(u.command(1, "verify", u.db, table, work), `different +id=7 `)
	u.command(0, "verify", u.db, table, work, "--repair", "--yes")
	u.match(u.command(0, "verify", u.db, table, u.db+".ledger", work), u.contractTopic("ledger"))
}
