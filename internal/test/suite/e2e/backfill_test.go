package e2e

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/klauspost/compress/s2"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/wait"
	"cdcd/sink/target"
)

// A table is added under load, and the node is killed right after the change and midway through
// the backfill. The topic must equal the table, without duplicates.
func TestBackfill_Killed(t *testing.T) { raidOne(t, mysqltest.MySQL97, backfillKilled) }

func backfillKilled(t *testing.T, version mysqltest.Version) {
	t.Helper()
	rows, rate, killAfter := 10_000, "100", 100 // the limit leaves time for the second kill
	if daemontest.Everything() {
		rows, rate, killAfter = 1_000_000, "", 300_000
	}
	r := newRaid(t, version, 1, rows, map[string]string{"table.exclude.list": "load_db.t0", rowLimit: rate})
	d := r.d
	r.write()
	d.Start()
	d.streams("it")
	var props map[string]string
	if _, body := d.Get("/connectors/it/config"); json.Unmarshal([]byte(body), &props) != nil {
		t.Fatal(body)
	}
	props["table.exclude.list"], props[newTables] = "", "true"
	if code, body := d.Configure("it", props); code != http.StatusOK {
		t.Fatal(code, body)
	}
	d.Kill()
	d.Start()
	progress, read := regexp.MustCompile(`"signal":\s*"`+newTables+`",\s*"rows":\s*(\d+)`), 0
	finished := func() bool { return strings.Contains(d.Log.String(), "incremental snapshot of a table finished") }
	d.Until(3*time.Minute, "the backfill has made progress", func() bool {
		_, body := d.Get("/status")
		if match := progress.FindStringSubmatch(body); match != nil {
			read, _ = strconv.Atoi(match[1])
		}
		return read > killAfter
	})
	d.Kill()
	if finished() {
		t.Fatal("the backfill finished before the kill")
	}
	t.Logf("killed after %d of %d rows", read, rows)
	d.Start()
	d.streams("it")
	props[rowLimit] = ""
	if code, body := d.Configure("it", props); code != http.StatusOK {
		t.Fatal(code, body)
	}
	d.Until(3*time.Minute, "the end of the backfill", finished)
	r.rest(t)
	finish(t, d, r.kafka, r.workload)
}

// The short form runs each scenario on one flavor.
func TestBackfill_Scenarios(t *testing.T) {
	t.Parallel()
	for i, scenario := range []struct {
		name string
		run  func(*backfillRig)
		long bool
	}{
		{"lists", backfillLists, false},
		{"renames", backfillRenames, false},
		{"blocking", backfillBlocking, false},
		{"signals", backfillSignals, false},
		{"untracked", backfillUntracked, false},
		{"privileges", backfillPrivileges, false},
		{"many", backfillMany, false},
		{"reference", backfillReference, false},
		{"initial", backfillDuringInitial, true},
		{"failover", backfillFailover, true},
		{"rewind", backfillReset, true},
		{"restarts", backfillRestarts, true},
		{"at-least-once", func(r *backfillRig) { r.set("exactly.once.support", "disabled"); backfillSignals(r) }, true},
		{"failed-start", backfillFailedStart, false},
		{"failed-start-at-least-once", func(r *backfillRig) { r.set("exactly.once.support", "disabled"); backfillFailedStart(r) }, true},
		{"created-in-backlog", backfillCreatedInBacklog, false},
		{"rewind-across-ddl", backfillRewindAcrossDDL, true},
	} {
		for j, version := range bothServers {
			if daemontest.Everything() || (!scenario.long && i%2 == j) {
				t.Run(scenario.name+"/"+string(version), func(t *testing.T) {
					t.Parallel()
					scenario.run(newBackfillRig(t, mysqltest.Start(t, version), 7800+i))
				})
			}
		}
	}
}

func backfillLists(r *backfillRig) {
	r.create(3, "$d.a", "$d.b", "$d.c", "$d.d", "$d.e", "$o.f")
	r.set(newTables, "false")
	r.startFromFile()
	r.include("a")
	r.apply()
	r.Logs("adds tables whose existing rows are not published")
	r.set(newTables, "true")
	r.apply()
	r.expect(0)

	// Only the last of several changes applies.
	r.run("connectors", "pause", "it")
	for _, names := range []string{"c", "b|c", "a|b"} {
		r.include(names)
		r.send()
	}
	r.run("connectors", "resume", "it")
	r.expect(3, "b")

	r.include("a")
	r.apply()
	r.set("table.include.list", "", "table.exclude.list", "$d.d,$d.e", "database.include.list", "", "database.exclude.list", "$o")
	r.apply()
	r.expect(3, "b", "c")
	r.set("table.exclude.list", "", "database.exclude.list", "", "snapshot.include.collection.list", "$d.d,$o.f")
	r.apply()
	r.expect(3, "d", "f")
	r.Logs("snapshot.include.collection.list omits them")
	if n := strings.Count(r.Log.String(), "the configuration adds tables"); n != 1 {
		r.t.Errorf("%d warnings of added tables, want 1", n)
	}
}

func backfillRenames(r *backfillRig) {
	r.create(3, "$d.a", "$d.b", "$d.c", "$d.ghost", "$d.in_swapped")
	r.include("in_.*")
	r.startFromFile()
	r.create(3, "$d.in_created")
	r.exec("RENAME TABLE $d.in_swapped TO $d.in_old, $d.ghost TO $d.in_swapped", "RENAME TABLE $d.in_old TO $d.tmp, $d.tmp TO $d.in_older",
		"RENAME TABLE $d.a TO $d.in_a", "ALTER TABLE $d.b RENAME TO $d.in_b")
	r.expect(3, "in_a", "in_b")

	// The stream reads these statements after the first new name is gone.
	r.create(3, "$d.d")
	r.run("connectors", "pause", "it")
	r.rests("paused")
	r.exec("RENAME TABLE $d.c TO $d.in_first", "RENAME TABLE $d.in_first TO $d.in_second", "RENAME TABLE $d.d TO $d.in_d", "DROP TABLE $d.in_d")
	r.run("connectors", "resume", "it")
	r.expect(3, "in_second")
}

func backfillBlocking(r *backfillRig) {
	const overrides = "snapshot.select.statement.overrides"
	r.create(3, "$d.a", "$d.keyless")
	r.create(9, "$d.filtered")
	r.exec("ALTER TABLE $d.keyless DROP PRIMARY KEY")
	r.startFromFile()
	r.include("a|filtered|keyless")
	r.set(overrides, "$d.filtered", r.expand(overrides+".$d.filtered"), "SELECT * FROM $d.filtered WHERE misspelled < 3")
	r.awaitLog("the blocking snapshot has ended", r.send)
	r.Logs("cannot backfill a table")
	r.catchUp()
	r.set(r.expand(overrides+".$d.filtered"), "SELECT * FROM $d.filtered WHERE id < 3")
	r.apply()
	r.expect(3, "a", "filtered", "keyless")
}

func backfillSignals(r *backfillRig) {
	r.create(3, "$d.manual", "$d.a", "$d.removed", "$d.stopped", "$d.late", "$d.late_stopped")
	r.include("manual")
	r.startFromFile()
	unlock := r.lock("$d.manual")
	r.signal("execute-snapshot", `{"data-collections":["$d.manual"]}`)
	r.include("manual|a|removed|stopped")
	r.apply()
	r.signal("pause-snapshot", "{}")
	r.include("manual|a|stopped|late.*")
	r.apply()
	unlock()
	r.signal("stop-snapshot", `{"data-collections":[".*stopped"]}`)
	r.catchUp()
	if len(r.got) > 0 || !r.statusContains(`"waiting"`) {
		r.t.Fatalf("want a waiting table and no snapshot rows while paused, got %v", r.got)
	}
	r.Stop()
	r.Start()
	r.signal("resume-snapshot", "{}")
	r.expect(3, "manual", "a", "late")
}

func backfillUntracked(r *backfillRig) {
	r.create(3, "$o.moved", "$o.a", "$o.altered")
	r.include(".*")
	r.set("schema.history.internal.store.only.captured.tables.ddl", "true")
	r.startFromFile()
	r.exec("CREATE VIEW $d.v AS SELECT 1", "RENAME TABLE $d.v TO $d.w", "RENAME TABLE $o.moved TO $d.moved")
	r.expect(3, "moved")

	r.Kill()
	r.exec("ALTER TABLE $o.altered ADD w INT")
	r.create(3, "$o.created")
	r.set("database.include.list", "$d,$o")
	r.startFromFile()
	r.expect(3, "a", "altered", "created")
}

func backfillPrivileges(r *backfillRig) {
	account := r.props["database.user"] + "@'%'"
	r.create(3, "$o.hidden")
	r.exec("REVOKE SELECT ON *.* FROM "+account, "GRANT SELECT ON $d.* TO "+account)
	r.startFromFile()
	r.create(3, "$o.denied")
	r.set("database.include.list", "", "table.include.list", "$d.mark,$d.absent,$o.hidden,$o.denied")
	r.catchUp()
	r.apply()
	r.Until(time.Minute, "two failures", func() bool { return strings.Count(r.Log.String(), "cannot backfill a table") == 2 })
	r.catchUp()
	r.exec("GRANT SELECT ON $o.* TO " + account)
	r.run("connectors", "restart", "it")
	r.expect(3, "hidden", "denied")
}

func backfillMany(r *backfillRig) {
	tables := make([]string, 30)
	if daemontest.Everything() {
		tables = make([]string, 3000)
	}
	for i := range tables {
		tables[i] = fmt.Sprint("t", i)
		r.create(2, "$d."+tables[i])
	}
	r.set("snapshot.max.threads", "2", "notification.enabled.channels", "sink", "notification.sink.topic.name", "notes")
	r.startFromFile()
	r.include("t.*")
	started := time.Now()
	r.apply()
	r.expect(2, tables...)
	r.t.Logf("backfilled %d tables in %v", len(tables), time.Since(started))
	counts := map[string]int{}
	for _, record := range r.kafka.Consume(r.t, "notes") {
		var n struct{ ID, Type string }
		if json.Unmarshal(record.Value, &n) == nil && n.ID == newTables {
			counts[n.Type]++
		}
	}
	if counts["STARTED"] != 1 || counts["TABLE_SCAN_COMPLETED"] != len(tables) || counts["COMPLETED"] != 1 {
		r.t.Errorf("notifications: %v", counts)
	}
}

func backfillReference(r *backfillRig) {
	r.create(3, "$d.a")
	r.Write("lists.properties", r.expand("tables=$d.mark|"+secretRow))
	r.set("table.include.list", "${file:"+filepath.Join(r.Dir, "lists.properties")+":tables}")
	r.startFromFile()
	r.Write("lists.properties", r.expand("tables=$d.mark,$d.a,$d."+secretRow))
	r.run("connectors", "restart", "it")
	r.expect(3, "a")
	var stored []byte
	for _, record := range r.kafka.Consume(r.t, target.StateTopic("it")) {
		plain, _ := s2.Decode(nil, record.Value) // not every record is compressed
		stored = slices.Concat(stored, plain, record.Value)
	}
	mentions(r.t, "the state topic", string(stored), `"lists":`, `"backfill":`)
	checkDiscreet(r.t, string(stored))
	checkDiscreet(r.t, r.Log.String())
}

func backfillDuringInitial(r *backfillRig) {
	r.create(3, "$d.slow", "$d.a", "$d.b")
	r.include("slow")
	const overrides = "snapshot.select.statement.overrides"
	r.set("snapshot.mode", "initial", overrides, "$d.slow", r.expand(overrides+".$d.slow"), "SELECT * FROM $d.slow WHERE SLEEP(id + 2) = 0")
	r.Connector("it", r.props)
	r.awaitLog("starting the initial snapshot", r.Start)
	r.include("slow|a")
	r.set(overrides, "")
	r.awaitLog("starting the initial snapshot", r.send)
	r.want["mark"]++
	r.expect(3, "slow", "a")

	// A new initial snapshot includes the added table.
	r.include("b")
	r.set("snapshot.mode", "always")
	r.apply()
	r.want["mark"]++
	r.expect(3, "b")
}

func backfillRestarts(r *backfillRig) {
	r.create(3, "$d.a", "$d.b", "$d.c", "$d.d")
	r.startFromFile()

	// A node without the raft log finds the previous lists in Kafka.
	r.Kill()
	if err := os.RemoveAll(filepath.Join(r.Dir, "data")); err != nil {
		r.t.Fatal(err)
	}
	r.include("a")
	r.startFromFile()
	r.expect(3, "a")

	r.run("connectors", "stop", "it")
	r.include("a|b")
	r.send()
	r.Stop()
	r.run("offsets", "reset", "--connector", "it", "--to", "now", "--yes")
	r.Start()
	r.Ready()
	r.awaitLog(`"streaming"`, func() { r.run("connectors", "resume", "it") })
	r.expect(3, "b")

	r.include("a|b|c")
	r.set("snapshot.mode", "recovery")
	r.apply()
	r.expect(3, "c")

	r.set("snapshot.mode", "no_data")
	rng := rand.New(rand.NewPCG(daemontest.Seed(r.t), 0))
	for i := range 8 {
		table := []string{"d", "a"}[i%2]
		r.include(table)
		r.send()
		pause(r.t.Context(), time.Duration(rng.IntN(80))*time.Millisecond)
		r.Kill()
		r.Start()
		r.expect(3, table)
	}
}

func backfillFailover(r *backfillRig) {
	r.create(300, "$d.a")
	r.set("cdcd.snapshot.max.rows.per.second", "100", "incremental.snapshot.chunk.size", "10")
	peers := map[string]string{"n1": daemontest.Address(r.t), "n2": daemontest.Address(r.t), "n3": daemontest.Address(r.t)}
	var nodes []*daemontest.Daemon
	for id, address := range peers {
		r.Daemon = daemontest.New(r.t, daemontest.Config{
			Kafka: r.kafka.Bootstrap(), Node: id, Listen: address, Peers: peers, Cluster: map[string]string{"secret": strings.Repeat("s3cr3t", 8)},
		})
		r.Start()
		nodes = append(nodes, r.Daemon)
	}
	r.Ready()
	r.send()
	findOwner := func() (i int) {
		r.Until(time.Minute, "an owner", func() bool {
			i = slices.IndexFunc(nodes, func(n *daemontest.Daemon) bool { return strings.Contains(n.Log.String(), `"streaming"`) })
			return i >= 0
		})
		return i
	}
	owner := findOwner()
	r.Daemon = nodes[(owner+1)%len(nodes)]
	r.include("a")
	r.send()
	r.Until(time.Minute, "the first rows", func() bool { r.consume(); return r.got["a"] > 0 })
	nodes[owner].Kill()
	r.expect(300, "a")
}

// A reset to an earlier position keeps an unfinished backfill, and does not repeat a finished one.
func backfillReset(r *backfillRig) {
	r.create(3, "$d.a", "$d.b")
	r.startFromFile()
	to := wait.NextSecond().Format(time.RFC3339)
	r.exec("UPDATE $d.b SET v = 1")
	r.include("a")
	r.apply()
	r.Until(time.Minute, "the first table", func() bool { r.consume(); return r.got["a"] == 3 })
	unlock := r.lock("$d.b")
	r.include("a|b")
	r.apply()
	r.Stop()
	unlock()
	r.run("offsets", "reset", "--connector", "it", "--to", to, "--yes")
	r.Start()
	r.expect(3, "a", "b")
}

func TestBackfill_ReadOnlyReplica(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	raidBoth(t, func(t *testing.T, version mysqltest.Version) {
		t.Helper()
		primary := mysqltest.Start(t, version, mysqltest.Own())
		replica := mysqltest.Start(t, version, mysqltest.Own(), mysqltest.Flags("--server-id=2", "--log-slave-updates", "--read-only"))
		replica.Follow(t, primary)
		r := newBackfillRig(t, primary, 7820)
		r.create(3, "$d.a", "$d.keyless")
		r.exec("ALTER TABLE $d.keyless DROP PRIMARY KEY")
		replica.CatchUp(t, primary)
		r.set("database.port", fmt.Sprint(replica.Port))
		r.startFromFile()
		r.include("a|keyless")
		r.apply()
		r.expect(3, "a", "keyless")
	})
}

func TestBackfill_WithoutGTIDs(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	t.Parallel()
	r := newBackfillRig(t, mysqltest.Start(t, mysqltest.MySQL97, mysqltest.Flags("--gtid-mode=OFF", "--enforce-gtid-consistency=OFF")), 7821)
	r.create(3, "$d.a")
	r.exec("CREATE TABLE $d.signals (id VARCHAR(64) PRIMARY KEY, type VARCHAR(32), data TEXT)", "GRANT INSERT ON $d.signals TO cdcd7821@'%'")
	r.Connector("it", r.props)
	r.Start()
	r.fails("it", newTables, "signal.data.collection")
	r.set("signal.data.collection", "$d.signals")
	r.apply()
	r.include("a")
	r.apply()
	r.expect(3, "a")
}
