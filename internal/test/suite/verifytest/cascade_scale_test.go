package verifytest

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/machine"
	"cdcd/internal/test/env/mysqltest"
)

const (
	childrenPerParent = 10
	changesPerSecond  = 1000
	changesPerCommit  = 5
)

// cascadeLoad deletes parents of a large table that also has other changes. The connector reads a replica of MySQL.
type cascadeLoad struct {
	*recovery

	primary  *mysqltest.Server
	children int
	changes  atomic.Int64
}

func startCascadeLoad(t *testing.T, version mysqltest.Version, children int) *cascadeLoad {
	t.Helper()
	const pool = "--innodb-buffer-pool-size=1G"
	l := &cascadeLoad{primary: mysqltest.Start(t, version, mysqltest.Own(), mysqltest.Flags(pool)), children: children}
	l.recovery = &recovery{fixture: newFixture(t, setup{server: l.primary})}
	l.exec("CREATE USER cdc", "GRANT SELECT, RELOAD, SHOW DATABASES, REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO cdc", "CREATE TABLE parents (id INT PRIMARY KEY)",
		"CREATE TABLE children (id INT PRIMARY KEY, parent INT, n INT, note VARCHAR(30), FOREIGN KEY (parent) REFERENCES parents (id) ON DELETE CASCADE)")
	servers := []*mysqltest.Server{l.primary}
	if l.primary.Flavor == mysqltest.MariaDB {
		l.exec("SET GLOBAL userstat = 1")
	} else {
		l.server = mysqltest.Start(t, version, mysqltest.Own(), mysqltest.Flags(pool, "--server-id=2", "--performance-schema=ON", "--replica-parallel-workers=0", "--sync-binlog=0"))
		l.server.Follow(t, l.primary)
		l.server.CatchUp(t, l.primary)
		servers = append(servers, l.server)
	}
	parents := children / childrenPerParent
	statements := []string{"USE " + l.db, "SET sql_log_bin = 0, foreign_key_checks = 0", "INSERT INTO parents VALUES (0)"}
	for done := 1; done < parents; done *= 2 {
		statements = append(statements, fmt.Sprintf("INSERT INTO parents SELECT id + %d FROM parents WHERE id < %d", done, parents-done))
	}
	for i := range childrenPerParent { // the children of a parent are far apart
		statements = append(statements, fmt.Sprintf("INSERT INTO children SELECT id + %d, id, 0, CONCAT('confidential ', id) FROM parents", i*parents))
	}
	for _, s := range servers {
		s.Exec(t, append(statements, "INSERT INTO parents VALUES (-1)")...)
	}
	l.startLookups(map[string]string{"cdcd.repair.mode": "auto", "database.user": "cdc", "table.include.list": l.db + ".children"})
	return l
}

// change updates children until ctx ends. It spares the parents with the lowest ids.
func (l *cascadeLoad) change(ctx context.Context, spared int) {
	const writers = 4
	db, parents, began := l.primary.DB(l.t), l.children/childrenPerParent, time.Now()
	var running sync.WaitGroup
	for range writers {
		running.Go(func() {
			for ctx.Err() == nil {
				time.Sleep(time.Until(began.Add(time.Duration(l.changes.Add(changesPerCommit)) * time.Second / changesPerSecond))) //nolint:forbidigo // the rate is the input
				ids := make([]string, changesPerCommit)
				for i := range ids {
					ids[i] = strconv.Itoa(rand.IntN(childrenPerParent)*parents + spared + rand.IntN(parents-spared))
				}
				if _, err := db.ExecContext(ctx, fmt.Sprintf("UPDATE %s.children SET n = n + 1 WHERE id IN (%s)", l.db, strings.Join(ids, ","))); err != nil && ctx.Err() == nil {
					l.t.Error(err)
					return
				}
			}
		})
	}
	running.Wait()
}

// watchDeletes sends the time at which the last tombstone of each parent's children is readable.
func (l *cascadeLoad) watchDeletes(ctx context.Context, client *kgo.Client, readable chan<- time.Time) {
	seen := map[int]int{}
	for ctx.Err() == nil {
		client.PollFetches(ctx).EachRecord(func(r *kgo.Record) {
			var key struct{ ID int }
			if r.Value == nil && json.Unmarshal(r.Key, &key) == nil {
				parent := key.ID % (l.children / childrenPerParent)
				if seen[parent]++; seen[parent] == childrenPerParent {
					readable <- time.Now()
				}
			}
		})
	}
}

// countRead returns the table rows that the connector's account has read.
func (l *cascadeLoad) countRead() int {
	query := "SELECT ROWS_READ FROM information_schema.USER_STATISTICS WHERE USER = 'cdc'"
	if l.server != l.primary {
		query = "SELECT SUM_ROWS_EXAMINED FROM performance_schema.events_statements_summary_by_user_by_event_name WHERE USER = 'cdc' AND EVENT_NAME = 'statement/sql/select'"
	}
	n, err := strconv.Atoi(l.query(query)[0][0])
	check(l.t, err)
	return n
}

// findLongestApplierWait returns the longest time for which the replica has waited for a metadata lock.
func (l *cascadeLoad) findLongestApplierWait() time.Duration {
	nanoseconds, err := strconv.Atoi(l.query("SELECT MAX_TIMER_WAIT DIV 1000 FROM performance_schema.events_waits_summary_by_thread_by_event_name JOIN performance_schema.threads USING (THREAD_ID) " +
		"WHERE NAME = 'thread/sql/replica_sql' AND EVENT_NAME = 'wait/lock/metadata/sql/mdl'")[0][0])
	check(l.t, err)
	return time.Duration(nanoseconds)
}

func (l *cascadeLoad) awaitReplica() {
	if l.server != l.primary {
		l.server.CatchUp(l.t, l.primary)
	}
}

func (l *cascadeLoad) deleteParent(id int) time.Time {
	_, err := l.primary.DB(l.t).ExecContext(l.t.Context(), fmt.Sprintf("DELETE FROM %s.parents WHERE id = %d", l.db, id))
	check(l.t, err)
	return time.Now()
}

func TestCascade_LargeTableUnderLoad(t *testing.T) {
	daemontest.SkipUnlessEverything(t)
	for _, version := range []mysqltest.Version{mysqltest.MariaDB1011, mysqltest.MySQL80} {
		t.Run(string(version), func(t *testing.T) {
			const alters = 20
			deletes := daemontest.Setting(t, "CDCD_CASCADE_PARENTS", 100)
			l := startCascadeLoad(t, version, daemontest.Setting(t, "CDCD_CASCADE_CHILDREN", 1_000_000))
			topic, keys := l.topic(l.name, "children"), func() float64 { return l.Metric("cdcd_repaired_keys_total") }
			l.deleteParent(-1)
			l.awaitReplica()
			l.awaitCommit(l.name)
			l.AwaitMarks(l.name)
			if keys() != 0 {
				t.Errorf("a parent without children has %v repaired keys", keys())
			}

			ctx, cancel := context.WithCancel(t.Context())
			var background sync.WaitGroup
			defer background.Wait()
			defer cancel()
			readable := make(chan time.Time, deletes+alters)
			client := l.client(kgo.ConsumeTopics(topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtEnd()), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
			background.Go(func() { l.change(ctx, deletes+alters) })
			background.Go(func() { l.watchDeletes(ctx, client, readable) })
			l.awaitNewView()

			read, changes, began := l.countRead(), l.changes.Load(), time.Now()
			cpu, _ := machine.CPU(l.PID())
			var latencies []time.Duration
			tick := time.Tick(time.Second)
			for id := range deletes {
				<-tick
				deleted := l.deleteParent(id)
				select {
				case at := <-readable:
					latencies = append(latencies, at.Sub(deleted))
				case <-time.After(time.Minute):
					t.Fatalf("the children of parent %d are not deleted", id)
				}
			}
			took := time.Since(began) //nolint:forbidigo // a measurement
			used, _ := machine.CPU(l.PID())
			perChild := float64(l.countRead()-read) / float64(deletes*childrenPerParent)
			slices.Sort(latencies)
			median, p99 := latencies[deletes/2], latencies[(deletes*99-1)/100]
			t.Logf("%d children, %.0f changes/s: median %s, p99 %s, maximum %s, %.2f rows read per child, node CPU %s per second",
				l.children, float64(l.changes.Load()-changes)/took.Seconds(), median, p99, latencies[deletes-1], perChild, (used-cpu)*1000/time.Duration(took.Milliseconds()))
			if median >= 2*time.Second || p99 >= 10*time.Second || perChild >= 20 || perChild < 1 {
				t.Error("want a median below 2 s, a p99 below 10 s, and 1 to 20 rows per child")
			}
			if log := l.Log.String(); strings.Contains(log, needsScan) || strings.Contains(log, "verified a topic") || l.Metric("cdcd_verification_running") > 0 {
				t.Errorf("a scan has started:\n%s", log)
			}

			var slowest time.Duration
			for i := range alters { // each meets another step of the lookup
				<-tick
				l.deleteParent(deletes + i)
				time.Sleep(time.Duration(i*i) * time.Millisecond / 4) //nolint:forbidigo // the delay is the input
				began := time.Now()
				l.primary.Exec(t, fmt.Sprintf("ALTER TABLE %s.children ADD c%d INT, ALGORITHM=INSTANT", l.db, i))
				l.awaitReplica()
				slowest = max(slowest, time.Since(began)) //nolint:forbidigo // a measurement
			}
			waited := slowest
			if l.server != l.primary { // the time includes the primary, to which cdcd has no connection
				waited = l.findLongestApplierWait()
			}
			t.Logf("the slowest of %d ALTER TABLE statements took %s; none waited for more than %s", alters, slowest, waited)
			if waited >= time.Second {
				t.Error("want less than a second")
			}
		})
	}
}
