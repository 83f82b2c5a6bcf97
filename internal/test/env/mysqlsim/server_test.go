package mysqlsim

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-mysql-org/go-mysql/replication"

	"cdcd/event"
	"cdcd/internal/test/env/virtual"
)

const selectExecuted = "SELECT @@gtid_executed | SELECT @@gtid_binlog_pos"

func TestUnknownInput_Reported(t *testing.T) {
	reports := 0
	r := startRig(t, Options{OnError: func(error) { reports++ }})
	for i, statement := range []string{
		"OPTIMIZE TABLE d.t", "SELECT @@unknown", "SELECT RAND()", "SET autocommit = 0", "SELECT 'unterminated",
		"SELECT 1 FROM information_schema.COLUMNS", "SELECT CREATE_TIME FROM information_schema.TABLES",
		"SHOW VARIABLES WHERE Variable_name IN ('port', 'unknown')",
	} {
		if _, err := r.Session().Query(t.Context(), statement); !errors.Is(err, errors.ErrUnsupported) || reports != i+1 {
			t.Fatalf("%s: error %v, %d reports", statement, err, reports)
		}
	}
}

func TestCommitDelay_StreamedBeforeVisible(t *testing.T) {
	onFlavors(t, func(r *rig, flavor event.Flavor) {
		before := r.log.End()
		r.SetCommitDelay(time.Second)
		first := r.background(r.Session(), "DELETE FROM d.t WHERE id = 1")
		r.SetCommitDelay(0)
		second := r.background(r.Session(), "DELETE FROM d.t WHERE id = 2") // must not overtake
		c := r.connect()
		requestDump(r.t, c, mysql.COM_BINLOG_DUMP, offsetRequest(before.File, uint32(before.Offset), 0))
		r.equal(strconv.Itoa(strings.Count(readDump(r.t, c, replication.UNKNOWN_EVENT), "XIDEvent")), "2")
		r.expect("SELECT id FROM d.t", "1;2")
		r.expect(selectExecuted, "UUID:1-3 | 0-1-5")
		r.expect("SELECT @@GLOBAL.gtid_owned", "UUID:4#2:5#3 | error 1193")
		view := r.exec("START TRANSACTION WITH CONSISTENT SNAPSHOT")
		if flavor == event.MySQL {
			r.expect("SELECT WAIT_FOR_EXECUTED_GTID_SET('"+r.log.State().Set.String()+"', 3)", "0")
		} else {
			r.exec("FLUSH TABLES WITH READ LOCK")
		}
		r.expect("SELECT COUNT(*) FROM d.t", "0")
		r.equal(<-first+<-second, "okok")
		r.equal(r.ask(view, "SHOW STATUS LIKE 'binlog_snapshot_position'"), fmt.Sprint("ok | Binlog_snapshot_position,", before.Offset))
	})
}

func TestMetadataLock_WaitingDDLBlocksReaders(t *testing.T) {
	onFlavors(t, func(r *rig, _ event.Flavor) {
		holder := r.exec("BEGIN", "SELECT * FROM d.t")
		alter := r.background(r.Session(), "ALTER TABLE d.t DROP s")
		reader := r.background(r.Session(), "SELECT * FROM d.t")
		r.exec("SHOW CREATE TABLE d.t")
		r.equal(strconv.Itoa(strings.Count(r.ask(holder, "SHOW PROCESSLIST"), "Waiting for table metadata lock")), "2")
		r.equal(r.ask(holder, "SELECT s FROM d.t"), "a;b")
		r.equal(r.ask(holder, "DELETE FROM d.t"), "error 1213")
		r.equal(<-alter, "ok")
		r.equal(<-reader, "1,10;2,20")
	})
}

func TestRowLock_WaitEnds(t *testing.T) {
	onFlavors(t, func(r *rig, _ event.Flavor) {
		const first, second = "UPDATE d.t SET v = v + 1 WHERE id = 1", "UPDATE d.t SET v = v + 1 WHERE id = 2"
		a, b := r.exec("BEGIN", first), r.exec("BEGIN", second)
		killed := r.background(a, second)
		r.exec(fmt.Sprint("KILL QUERY ", a.id))
		r.equal(<-killed, "error 1317")

		survivor := r.background(a, second)
		r.equal(r.ask(b, first), "error 1213")
		r.equal(<-survivor, "ok")

		ctx, cancel := context.WithTimeout(r.t.Context(), time.Second)
		defer cancel()
		r.equal(formatResult(b.Query(ctx, first)), context.DeadlineExceeded.Error())
		r.equal(r.ask(b, "SELECT 1"), mysql.ErrBadConn.Error())

		r.background(r.Session(), first)
		r.ask(a, "COMMIT")
		r.expect("SELECT v FROM d.t", "12;21")
	})
}

func TestDump_PinsFileUntilSuperseded(t *testing.T) {
	onFlavors(t, func(r *rig, _ event.Flavor) {
		r.exec("CREATE TABLE d.big (x LONGTEXT)", "INSERT INTO d.big VALUES (NULL)"+strings.Repeat(", (REPEAT('x', 100000))", 20), "FLUSH BINARY LOGS")
		slow, next := r.connect(), r.connect()
		requestDump(r.t, slow, mysql.COM_BINLOG_DUMP, offsetRequest("", 4, 9))
		r.expect("PURGE BINARY LOGS TO 'binlog.000002'", "ok")
		r.equal(r.log.Files[0].Name, "binlog.000001")
		start := time.Now()
		readDump(r.t, slow, replication.HEARTBEAT_EVENT)
		r.equal(virtual.Since(start).String(), "5s")
		r.expect("PURGE BINARY LOGS TO 'binlog.000002'", "ok")
		r.equal(r.log.Files[0].Name, "binlog.000002")
		requestDump(r.t, next, mysql.COM_BINLOG_DUMP, offsetRequest("", 4, 9))
		r.equal(readDump(r.t, slow, replication.HEARTBEAT_EVENT), "error 1236 | error 4052")
	})
}

// expectThreads checks the state and error code of the receiver and the applier.
func (r *rig) expectThreads(want string) {
	r.t.Helper()
	synctest.Wait()
	rows, err := r.Session().Query(r.t.Context(), "SHOW REPLICA STATUS")
	check(r.t, err)
	r.equal(formatResult([][]sql.NullString{{rows[0][10], rows[0][34], rows[0][11], rows[0][36]}}, nil), want)
}

func TestReplica_LagErrorAndPromotion(t *testing.T) {
	onFlavors(t, func(r *rig, flavor event.Flavor) {
		follower := startRig(r.t, Options{Flavor: flavor, GTIDs: true, ServerID: 2})
		follower.Follow(r.Server)
		follower.expectThreads("Yes,0,Yes,0")
		follower.SetApplying(false)
		r.exec("UPDATE d.t SET id = 3 WHERE id = 1")
		written := time.Now()
		virtual.Sleep(time.Minute)
		follower.expect("SELECT id FROM d.t", "1;2")
		follower.exec("SET sql_log_bin = 0", "DELETE FROM d.t WHERE id = 1")
		follower.SetApplying(true)
		follower.expectThreads("Yes,0,No,1032")
		follower.exec("SET sql_log_bin = 0", "INSERT INTO d.t (id) VALUES (1)")
		follower.SetApplying(true)
		follower.expect(selectExecuted, "UUID:1-4 | 0-1-4")
		events := follower.log.Files[0].Events
		var header replication.EventHeader
		check(r.t, header.Decode(events[len(events)-1].Encode(nil)))
		r.equal(fmt.Sprint(header.ServerID, header.Timestamp), fmt.Sprint(1, written.Unix()))

		r.exec("XA START 'x'", "DELETE FROM d.t WHERE id = 2", "XA END 'x'", "XA PREPARE 'x'").Close()
		synctest.Wait()
		follower.Follow(nil)
		r.Follow(follower.Server)
		follower.exec("XA COMMIT 'x'")
		r.expect("SELECT * FROM d.t", "3,10,a")
		follower.Close()
		r.expectThreads("Connecting,2003,Yes,0")
	})
}

func TestReplica_UnchangedRowsNotLogged(t *testing.T) {
	onFlavors(t, func(r *rig, flavor event.Flavor) {
		follower := startRig(r.t, Options{Flavor: flavor, GTIDs: true, ServerID: 2})
		follower.Follow(r.Server)
		r.exec("SET sql_log_bin = 0", "ALTER TABLE d.t ADD unlogged INT")
		r.exec("UPDATE d.t SET unlogged = 1", "ALTER TABLE d.t CHANGE unlogged w INT")
		follower.expect(selectExecuted, "UUID:1-4 | 0-1-3")
		follower.expectThreads("Yes,0,No,1054")
	})
}

func TestReplica_Cascades(t *testing.T) {
	onFlavors(t, func(r *rig, flavor event.Flavor) {
		follower := startRig(r.t, Options{Flavor: flavor, GTIDs: true, ServerID: 2})
		follower.Follow(r.Server)
		r.exec("CREATE TABLE d.c (id INT PRIMARY KEY, FOREIGN KEY (id) REFERENCES t (id) ON DELETE CASCADE ON UPDATE CASCADE)",
			"INSERT INTO d.c VALUES (1), (2)", "DELETE FROM d.t WHERE id = 1", "UPDATE d.t SET id = 3",
			"SET foreign_key_checks = 0", "DELETE FROM d.t", "INSERT INTO d.c VALUES (4)")
		follower.expect("SELECT id FROM d.c", "3;4")
	})
}

func TestRestore(t *testing.T) {
	onFlavors(t, func(r *rig, flavor event.Flavor) {
		r.exec("XA START 'x'", "DELETE FROM d.t WHERE id = 2", "XA END 'x'", "XA PREPARE 'x'").Close()
		backup := r.Backup()
		old := r.exec("XA ROLLBACK 'x'", "DROP TABLE d.t")
		follower := startRig(r.t, Options{Flavor: flavor, GTIDs: true, ServerID: 2})
		follower.Follow(r.Server)
		synctest.Wait()

		r.Restore(backup, true)
		r.equal(r.ask(old, "SELECT 1"), mysql.ErrBadConn.Error())
		follower.expectThreads("No,13114,Yes,0 | No,1236,Yes,0")
		r.equal(r.log.End().File, "binlog.000002")
		r.exec("XA COMMIT 'x'")
		r.expect("SELECT id FROM d.t", "1")
		r.expect(selectExecuted, "UUID:1-5 | 0-1-5")

		r.Restore(backup, false)
		r.expect("SELECT id FROM d.t", "1;2")
		r.expect("XA RECOVER", "ok")
		r.expect("SELECT @@gtid_purged | SELECT BINLOG_GTID_POS('binlog.000001', 4)", "UUID:1-4 | 0-1-4")
	})
}

// BenchmarkRun measures 100 connections and 1,500 statements on 300 rows, including the client.
func BenchmarkRun(b *testing.B) {
	for b.Loop() {
		r := startRig(b, Options{GTIDs: true})
		r.exec(fixture()...)
		for i := range 100 {
			c := r.connect()
			for id := 3 * (i + 1); id < 3*(i+2); id++ {
				for _, statement := range []string{
					"SET NAMES utf8mb4, SESSION sql_mode = ''", "SHOW BINARY LOG STATUS",
					fmt.Sprintf("INSERT INTO d.t VALUES (%d, 0, 'x')", id),
					fmt.Sprintf("UPDATE d.t SET v = v + 1 WHERE id = %d", id),
					fmt.Sprintf("SELECT * FROM d.t WHERE id > %d ORDER BY id LIMIT 10", id/2),
				} {
					result, err := c.Execute(statement)
					if err != nil {
						b.Fatal(err)
					}
					result.Close()
				}
			}
			check(b, c.Close())
		}
		r.Close()
	}
}
