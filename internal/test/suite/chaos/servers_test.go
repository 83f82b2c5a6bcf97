package chaos

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/internal/test/env/proxy"
	"cdcd/internal/test/env/wait"
	"cdcd/internal/test/oracle/bank"
	"cdcd/internal/test/oracle/checker"
	"cdcd/internal/test/oracle/watch"
)

// topology is two replicas and their primary, in the order of database.hostname.
type topology struct {
	servers [3]*mysqltest.Server
	kafka   *kafkatest.Cluster
	// hashScan means that the replicas reorder the deletes of a table without a key, so that the
	// checker cannot compare them with the primary's. MySQL 9 has no setting to avoid this.
	hashScan bool
}

const primary = 2

func startTopology(t *testing.T, v mysqltest.Version, kafka *kafkatest.Cluster) *topology {
	t.Helper()
	top := &topology{kafka: kafka, hashScan: v == mysqltest.MySQL97}
	top.servers[primary] = mysqltest.Start(t, v, mysqltest.Own())
	for i := range primary {
		// Each server divides a transaction into row events differently.
		flags := []string{
			fmt.Sprint("--binlog-row-event-max-size=", 3072+i*10240),
			fmt.Sprint("--server-id=", i+2), "--log-slave-updates", "--relay-log-recovery", "--skip-slave-start",
		}
		if v == mysqltest.MySQL80 {
			flags = append(flags, "--slave-rows-search-algorithms=TABLE_SCAN,INDEX_SCAN")
		}
		top.servers[i] = mysqltest.Start(t, v, mysqltest.Flags(flags...))
		top.servers[i].Follow(t, top.servers[primary])
	}
	return top
}

// listRun is a connector that reaches the servers of a topology through proxies.
type listRun struct {
	*topology

	t       *testing.T
	db      string
	proxies [3]*proxy.Proxy
	front   *proxy.Kafka
	d       *daemontest.Daemon

	loaded      bool // another captured table receives inserts from start until check
	stopInserts func()
}

func (r *listRun) exec(statement string) {
	r.t.Helper()
	r.servers[primary].Exec(r.t, "USE "+r.db, statement)
}

func (r *listRun) topic(table string) string { return r.db + "." + r.db + "." + table }

func (r *listRun) start(extra map[string]string, tables ...string) {
	r.t.Helper()
	var hosts []string
	for i, s := range r.servers {
		r.proxies[i] = proxy.Start(r.t, s.Addr())
		hosts = append(hosts, r.proxies[i].Addr())
	}
	for _, table := range tables {
		r.kafka.CreateTopic(r.t, r.topic(table), 3, nil)
	}
	r.catchUp()
	props := daemontest.Capturing(r.servers[primary], r.db, 1)
	maps.Copy(props, map[string]string{"database.hostname": strings.Join(hosts, ", "), "database.server.id": fmt.Sprint(serverID(r.db))})
	maps.Copy(props, extra)
	r.front = proxy.StartKafka(r.t, r.kafka.Brokers()...)
	r.d = daemontest.New(r.t, daemontest.Config{Kafka: r.front.Brokers()[0], Connectors: map[string]map[string]string{r.db: props}})
	r.d.Start()
	r.awaitServer(0)
	if r.loaded {
		r.startInserts()
	}
}

func (r *listRun) startInserts() {
	r.kafka.CreateTopic(r.t, r.topic("busy"), 3, nil)
	r.exec("CREATE TABLE busy (id INT PRIMARY KEY)")
	tap, db := watch.StartArrivalTracker(r.t, r.kafka, r.topic("busy")), r.servers[primary].DB(r.t)
	ctx, cancel := context.WithCancel(r.t.Context())
	rows, done := 0, make(chan error, 1)
	go func() {
		var err error
		for range wait.Ticks(ctx, 5*time.Millisecond) {
			rows++
			if _, err = db.ExecContext(r.t.Context(), "INSERT INTO "+r.db+".busy VALUES (?)", rows); err != nil {
				break
			}
		}
		done <- err
	}()
	r.stopInserts = func() {
		cancel()
		r.must(<-done)
		r.d.Until(time.Minute, "every insert arrived", func() bool { return tap.Complete(rows) })
	}
}

func (r *listRun) catchUp() {
	r.t.Helper()
	for _, s := range r.servers[:primary] {
		s.CatchUp(r.t, r.servers[primary])
	}
}

func (r *listRun) runsOn(i int) bool {
	p := r.d.Part(r.db)
	return p.Phase == "running" && p.Server == r.proxies[i].Addr()
}

func (r *listRun) awaitServer(i int) {
	r.t.Helper()
	r.d.Until(90*time.Second, fmt.Sprint("the connector runs on server ", i), func() bool { return r.runsOn(i) })
}

func (r *listRun) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

// inject causes a fault on server i and returns the function that repairs it.
func (r *listRun) inject(fault string, i int) (repair func()) {
	r.t.Helper()
	s := r.servers[i]
	switch fault {
	case "cut off":
		r.proxies[i].Cut()
		return r.proxies[i].Heal
	case "stopped applying":
		s.Exec(r.t, "STOP REPLICA SQL_THREAD")
		return func() { s.Exec(r.t, "START REPLICA") }
	case "frozen":
		pid := s.PID()
		r.must(syscall.Kill(pid, syscall.SIGSTOP))
		cancel := context.AfterFunc(r.t.Context(), func() { _ = syscall.Kill(pid, syscall.SIGCONT) })
		return func() { cancel(); r.must(syscall.Kill(pid, syscall.SIGCONT)) }
	}
	r.must(s.Kill())
	return func() {
		r.must(s.Resume(r.t.Context()))
		for j, replica := range r.servers[:primary] {
			if i == j || i == primary {
				replica.Exec(r.t, "STOP REPLICA IO_THREAD", "START REPLICA")
			}
		}
	}
}

// check stops the daemon and compares the topics with the primary's binlog.
func (r *listRun) check(sums map[string]string, tables ...string) {
	r.t.Helper()
	if r.loaded {
		r.stopInserts()
		tables = append(tables, "busy")
	}
	r.d.Stop()
	report, err := checker.Run(r.t.Context(), checker.Config{
		Brokers: r.kafka.Brokers(), StateTopic: "__cdcd-state-" + r.db, Server: r.servers[primary], Tables: checker.Tables(r.db, r.db, tables...), Bank: sums,
	})
	r.must(err)
	report.Check(r.t)
}

// TestServerList moves a connector between a primary and two replicas.
func TestServerList(t *testing.T) {
	versions := []mysqltest.Version{mysqltest.MariaDB1011}
	if daemontest.Everything() {
		versions = append(versions, mysqltest.MySQL80, mysqltest.MySQL97)
	}
	kafka := kafkatest.Start(t, kafkatest.Config{})
	for _, v := range versions {
		t.Run(string(v), func(t *testing.T) {
			top := startTopology(t, v, kafka)
			if top.servers[0].PID() == 0 {
				t.Skip("the servers must be local processes")
			}
			run := func(name string, test func(*listRun)) {
				db := top.servers[primary].Database(t)
				if !t.Run(name, func(t *testing.T) { test(&listRun{topology: top, t: t, db: db}) }) {
					t.FailNow()
				}
			}
			run("XA and restart", (*listRun).testPreparedBranch)
			run("split", (*listRun).testSplit)
			if daemontest.Everything() {
				run("XA under load", func(r *listRun) { r.loaded = true; r.testPreparedBranch() })
				run("split under load", func(r *listRun) { r.loaded = true; r.testSplit() })
				run("snapshot", (*listRun).testSnapshot)
				run("load", (*listRun).testLoad)
			}
		})
	}
}

// testLoad kills and stalls each server in turn, while the connector reads from it.
func (r *listRun) testLoad() {
	t := r.t
	b, err := bank.Open(t.Context(), r.servers[primary].DB(t), r.db)
	r.must(err)
	b.Big, b.Pace, b.Beside = 500, 50*time.Millisecond, r.servers[primary].Database(t)
	tables, props := bank.Tables(), map[string]string{"cdcd.failover.stall.ms": "5000"}
	if r.hashScan {
		tables, props["table.exclude.list"] = slices.DeleteFunc(tables, func(name string) bool { return name == "note" }), r.db+".note"
	}
	r.start(props, tables...)
	tap, tally := watch.StartArrivalTracker(t, r.kafka, r.topic("ledger")), watch.NewTally()
	defer tally.Print(t)
	r.must(b.Fill(t.Context()))
	stop := startLoad(t, b, daemontest.Seed(t))
	arrival := func(id int) (at time.Time) {
		r.d.Until(90*time.Second, "a new transaction arrived", func() (ok bool) { at, ok = tap.Arrived(id); return ok })
		return at
	}
	for n := range 20 {
		current, next := n%3, (n+1)%3
		fault, role := []string{"killed", "stopped applying", "killed", "frozen"}[n/3%4], "replica "
		if current == primary {
			fault, role = strings.Replace(fault, "stopped applying", "frozen", 1), "primary "
		}
		r.catchUp()
		arrival(b.Upcoming())
		if !r.runsOn(current) {
			t.Fatalf("the connector left server %d without a fault", current)
		}
		admit := r.inject("cut off", (n+2)%3) // leaves one choice, so that every server has its turn
		began := time.Now()
		repair := r.inject(fault, current)
		tally.Fault(role + fault)
		if current == primary {
			// The primary may have sent its last transaction only to the connector.
			r.d.Until(90*time.Second, "the connector moved or waits", func() bool {
				return r.runsOn(next) || strings.Contains(r.d.Part(r.db).Error, "missing GTIDs")
			})
			heal := r.inject("cut off", primary)
			repair()
			repair = heal
		} else {
			tally.Outage(role+fault, arrival(b.Upcoming()).Sub(began))
		}
		r.awaitServer(next)
		repair()
		admit()
	}
	stop()
	r.d.Until(3*time.Minute, "every transaction arrived", func() bool { return tap.Complete(b.Entries()) })
	if got := r.d.Metric("cdcd_server_failovers_total"); got != 20 {
		t.Errorf("%v failovers, want 20", got)
	}
	r.check(map[string]string{r.topic("account"): "balance"}, tables...)
}

// testPreparedBranch moves twice between XA PREPARE and XA COMMIT, and restarts the node.
func (r *listRun) testPreparedBranch() {
	r.exec("CREATE TABLE a (id INT PRIMARY KEY)")
	r.start(map[string]string{"cdcd.failover.stall.ms": "1000"}, "a")
	tap := watch.StartArrivalTracker(r.t, r.kafka, r.topic("a"))
	insert := func(id int) {
		r.exec(fmt.Sprintf("INSERT INTO a VALUES (%d)", id))
		r.d.Until(time.Minute, fmt.Sprint("row ", id, " arrived"), func() bool { return tap.Complete(id) })
	}
	branch, err := r.servers[primary].DB(r.t).Conn(r.t.Context())
	r.must(err)
	defer branch.Close()
	_, err = branch.ExecContext(r.t.Context(), "XA START 'x'; INSERT INTO "+r.db+".a VALUES (3); XA END 'x'; XA PREPARE 'x'")
	r.must(err)
	defer func() { _, _ = branch.ExecContext(r.t.Context(), "XA ROLLBACK 'x'") }() // after a failure
	insert(1)
	r.catchUp()
	repair := r.inject("killed", 0)
	r.awaitServer(1)
	repair()
	r.d.Kill()
	r.d.Start()
	r.awaitServer(1) // even if nothing was read from it

	repair = r.inject("stopped applying", 1)
	insert(2)
	heal := []func(){r.inject("cut off", primary), r.inject("cut off", 0)}
	r.d.Until(time.Minute, "the missing GTIDs are reported", func() bool {
		return strings.Contains(r.d.Part(r.db).Error, r.proxies[1].Addr()+": missing GTIDs")
	})
	repair()
	r.awaitServer(1)
	heal[0]()
	heal[1]()
	_, err = branch.ExecContext(r.t.Context(), "XA COMMIT 'x'")
	r.must(err)
	insert(4)
	r.check(nil, "a")
}

// numbers selects the integers from 1 to 1000 times thousands, as column i.
func numbers(thousands int) string {
	return fmt.Sprintf("(WITH RECURSIVE n AS (SELECT 0 AS i UNION ALL SELECT i+1 FROM n WHERE i<999) SELECT a.i*1000+b.i+1 AS i FROM n a, n b WHERE a.i<%d) numbers", thousands)
}

// testSplit moves between two parts of a split transaction.
func (r *listRun) testSplit() {
	const rows = 80_000
	r.exec("CREATE TABLE a (id INT PRIMARY KEY, note VARCHAR(300))")
	r.start(map[string]string{
		"cdcd.transaction.oversize": "split", "producer.override.transaction.timeout.ms": "2000", "producer.override.buffer.memory": "2097152",
	}, "a")
	tap := watch.StartArrivalTracker(r.t, r.kafka, r.topic("a"))
	r.front.Broker(0).Delay(100 * time.Millisecond)
	r.exec("INSERT INTO a SELECT i, REPEAT('x', 200) FROM " + numbers(rows/1000))
	r.d.Until(time.Minute, "the first part arrived", func() bool { return tap.Records() > 0 })
	defer r.inject("killed", 0)()
	r.d.Logs("failing over")
	if tap.Records() == rows {
		r.t.Error("the transaction was complete before the failover")
	}
	r.front.Heal()
	r.exec(fmt.Sprintf("INSERT INTO a VALUES (%d, '')", rows+1))
	r.d.Until(time.Minute, "the next transaction arrived", func() bool { _, ok := tap.Arrived(rows + 1); return ok })
	r.check(nil, "a")
}

// testSnapshot moves twice during an initial snapshot of counters that are being incremented.
func (r *listRun) testSnapshot() {
	const rows = 200_000
	r.exec("CREATE TABLE a (id INT PRIMARY KEY, n INT); INSERT INTO a SELECT i, 0 FROM " + numbers(rows/1000))
	r.start(map[string]string{"snapshot.mode": "initial", "cdcd.snapshot.max.rows.per.second": "8000", "cdcd.failover.timeout.ms": "1000"}, "a")
	tap, db := watch.StartArrivalTracker(r.t, r.kafka, r.topic("a")), r.servers[primary].DB(r.t)
	want, updates := make([]int, rows+2), 0
	underLoad := func(what string, cond func() bool) {
		r.d.Until(2*time.Minute, what, func() bool {
			updates++
			id := 1 + updates%100*(rows/100)
			want[id]++
			_, err := db.ExecContext(r.t.Context(), "UPDATE "+r.db+".a SET n=n+1 WHERE id=?", id)
			r.must(err)
			return cond()
		})
	}
	move := func(fault string, i int) (repair func()) {
		before := tap.Records()
		underLoad("snapshot rows arrived", func() bool { return tap.Records() > before+10_000 })
		repair = r.inject(fault, i)
		underLoad("the connector moved", func() bool { return !r.runsOn(i) && (r.runsOn(i+1) || r.runsOn(primary)) })
		return repair
	}
	defer move("killed", 0)()
	defer move("frozen", 1)()
	if tap.Records() >= rows {
		r.t.Error("the snapshot was complete before the failovers")
	}
	underLoad("the snapshot completed", func() bool { return tap.Records() > rows })
	r.exec(fmt.Sprintf("INSERT INTO a VALUES (%d, 0)", rows+1))
	r.d.Until(time.Minute, "every row arrived", func() bool { return tap.Complete(rows + 1) })
	r.d.Stop()
	got := slices.Repeat([]int{-1}, len(want))
	for _, record := range r.kafka.Consume(r.t, r.topic("a")) {
		var e struct {
			Op    string
			After struct{ ID, N int }
		}
		r.must(json.Unmarshal(record.Value, &e))
		// On MySQL, an update that commits while a view opens replaces the snapshot row.
		last, isUpdate := got[e.After.ID], e.Op == "u"
		if (last >= 0 && (!isUpdate || e.After.N != last+1)) || (last < 0 && isUpdate && r.servers[primary].Flavor == mysqltest.MariaDB) {
			r.t.Fatalf("%+v follows the value %d", e, last)
		}
		got[e.After.ID] = e.After.N
	}
	if !slices.Equal(got[1:], want[1:]) {
		r.t.Error("the topic differs from the table")
	}
}
