package mysqlbridge_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/internal/test/env/mysqlbridge"
	"cdcd/internal/test/env/mysqlsim"
	"cdcd/internal/test/env/tier"
	"cdcd/internal/test/env/virtual"
	"cdcd/source"
)

// Each case runs in its own bubble, on the processes that the earlier cases have used.
func TestBridge(t *testing.T) {
	tier.Slow(t)
	cases := []struct {
		name string
		run  func(*bubble)
	}{
		{"Reuse", testReuse},
		{"Stream", testStream},
		{"StreamWithoutGTIDs", func(b *bubble) { b.options.GTIDs = false; testStream(b) }},
		{"LockWait", testLockWait},
		{"LockRelease", testLockRelease},
		{"Timeouts", testTimeouts},
		{"PreparedBranch", testPreparedBranch},
		{"CommitAfterClose", testCommitAfterClose},
		{"Purge", testPurge},
		{"PhysicalRestore", testPhysicalRestore},
		{"Replica", testReplica},
		{"BlockedApplier", testBlockedApplier},
		{"Promotion", testPromotion},
		{"LogicalRestore", testLogicalRestore},
	}
	for _, flavor := range []event.Flavor{event.MySQL, event.MariaDB} {
		t.Run(string(flavor), func(t *testing.T) {
			t.Parallel()
			pool := mysqlbridge.NewPool(t)
			for _, c := range cases {
				t.Run(c.name, func(t *testing.T) {
					synctest.Test(t, func(t *testing.T) {
						c.run(&bubble{t: t, pool: pool, options: mysqlsim.Options{Flavor: flavor, GTIDs: true}})
					})
				})
			}
		})
	}
}

func testReuse(b *bubble) {
	first := b.start()
	port := first.exec("SELECT @@port")
	first.exec("FLUSH BINARY LOGS", "XA START 'x'", insert(2), "XA END 'x'", "XA PREPARE 'x'")
	first.exec("XA START 'empty'", "XA END 'empty'", "XA PREPARE 'empty'")
	first.exec("XA START 'y'", insert(3), "XA END 'y'", "XA PREPARE 'y'")
	b.expect("rows", first.exec("FLUSH BINARY LOGS", "XA COMMIT 'y'", selectIDs), "1 3")
	first.begin(insert(4))
	first.Close()

	b.options.FullMetadata = true
	second := b.startEmpty()
	b.expect("settings", second.exec("SELECT @@port, @@server_id, @@binlog_row_metadata"), port+" 2 FULL")
	b.expect("leftovers", second.exec("XA RECOVER", "SHOW DATABASES LIKE 'd'"), "")
	b.expect("file", second.inspect().Position.File, "binlog.000001")
}

func testStream(b *bubble) {
	virtual.Sleep(35 * 365 * 24 * time.Hour)
	s := b.start()
	start, session := s.inspect().Position, s.Session()
	b.expect("has GTIDs", start.GTIDs != nil, b.options.GTIDs || b.options.Flavor == event.MariaDB)
	stream := s.tail(start)
	var want []int64
	for id := range 3 {
		virtual.Sleep(3*time.Minute + time.Second)
		b.run(session, insert(10+id), "FLUSH BINARY LOGS", "BEGIN", insert(20+id), "COMMIT")
		want = append(want, time.Now().UnixMicro(), time.Now().UnixMicro())
		synctest.Wait()
		b.expect("event times", stream.micros, want)
	}
	b.expect("heartbeats", stream.heartbeats, 9*60/5)
	b.expect("disconnects", stream.disconnects, 0)
	b.expect("server time", b.run(s.dial(), "SELECT UNIX_TIMESTAMP()"), time.Now().Unix())
	s.expectCreated("binlog.000004", time.Now())

	config := s.binlogConfig()
	config.Start = start
	var commits []int64
	_, err := binlog.Survey(b.context(), config, s.dial().Query, s.inspect().Position, func(g *binlog.Group) error {
		commits = append(commits, g.Committed.UnixMicro())
		return nil
	})
	b.check(err)
	b.expect("commit times", commits[3:], want) // the file starts with the three statements of start
}

func (s server) expectCreated(file string, want time.Time) {
	s.t.Helper()
	created, err := binlog.FileCreated(s.context(), s.binlogConfig(), file)
	s.check(err)
	s.expect("creation of "+file, created.Unix(), want.Unix())
}

func testLockWait(b *bubble) {
	s, start := b.start(), time.Now()
	time.AfterFunc(time.Minute, s.begin(selectIDs).Close)
	go s.exec("ALTER TABLE d.t ADD COLUMN c INT")
	synctest.Wait()
	go s.Backup()
	var table string
	ctx := source.WithLockWatch(b.context(), &source.LockWatch{OnWait: func(name, _ string) { table = name }})
	rows, err := s.dial().Ask(ctx, "SELECT 1", "SELECT id FROM `d`.`t`")
	b.check(err)
	b.expect("rows", len(rows), 2)
	b.expect("locked table", table, "d.t")
	b.expect("wait", virtual.Since(start), time.Minute)
	virtual.Sleep(2 * time.Second) // for the backup
}

// A statement must finish at the virtual time at which its lock is released.
func testLockRelease(b *bubble) {
	s := b.start()
	for range 5 {
		for _, statement := range []string{"UPDATE d.t SET v = 'a'", "ALTER TABLE d.t COMMENT 'a'"} {
			holder, start := s.begin("DELETE FROM d.t"), time.Now()
			time.AfterFunc(time.Second, func() { b.run(holder, "ROLLBACK") })
			s.exec(statement)
			b.expect(statement, virtual.Since(start), time.Second)
		}
	}
	synctest.Wait()
}

func testTimeouts(b *bubble) {
	s := b.start()
	holder, waiter := s.begin("DELETE FROM d.t WHERE id = 1"), s.Session()
	expectTimeout := func(statement string, want time.Duration) {
		start := time.Now()
		_, err := waiter.Query(b.context(), statement)
		b.expect(statement, err, mysql.NewDefaultError(mysql.ER_LOCK_WAIT_TIMEOUT))
		b.expect(statement, virtual.Since(start), want)
	}
	b.run(waiter, "SET SESSION lock_wait_timeout = 700, innodb_lock_wait_timeout=300")
	expectTimeout("DROP TABLE d.t", 700*time.Second)
	b.run(waiter, "BEGIN", insert(2))
	expectTimeout("DELETE FROM d.t", 300*time.Second)
	b.expect("the transaction's rows", b.run(waiter, selectIDs), "1 2")

	ctx, cancel := context.WithTimeout(b.context(), time.Second)
	defer cancel()
	_, err := waiter.Query(ctx, "DROP TABLE d.t")
	b.expect("canceled statement", err, context.DeadlineExceeded)
	s.exec("KILL " + b.run(holder, "SELECT CONNECTION_ID()"))
	b.expect("rows", s.exec(selectIDs+" FOR UPDATE"), "1 2")

	wait, want := "SELECT WAIT_FOR_EXECUTED_GTID_SET('11111111-1111-1111-1111-111111111111:1', 60)", "0 1"
	if b.options.Flavor == event.MariaDB {
		wait, want = "SELECT MASTER_GTID_WAIT('7-7-7', 60)", "0 -1"
	}
	start := time.Now()
	b.expect("results", b.run(s.dial(), "SELECT SLEEP(120)", wait), want)
	b.expect("duration", virtual.Since(start), 3*time.Minute)
}

func testPreparedBranch(b *bubble) {
	s, start := b.start(), time.Now()
	s.exec("XA START 'x'", insert(2), "XA END 'x'", "XA PREPARE 'x'")
	session := s.Session()
	b.run(session, "SET SESSION lock_wait_timeout = 60, innodb_lock_wait_timeout = 60")
	_, err := session.Query(b.context(), "TRUNCATE d.t")
	b.expect("DDL", err, mysql.NewDefaultError(mysql.ER_LOCK_WAIT_TIMEOUT))
	b.expect("wait", virtual.Since(start), time.Minute)
	b.expect("rows", s.exec("XA COMMIT 'x'", selectIDs), "1 2")
}

func testPurge(b *bubble) {
	s := b.start()
	start := s.inspect().Position
	s.exec(insert(2), "FLUSH BINARY LOGS", "PURGE BINARY LOGS TO 'binlog.000002'")
	if err := s.tail(start).err; !errors.Is(err, binlog.ErrPurged) {
		b.t.Errorf("got %v, want ErrPurged", err)
	}
}

func testReplica(b *bubble) {
	primary, replica := b.start(), b.startEmpty()
	replica.Follow(primary.Server)
	stream := replica.tail(replica.inspect().Position)
	primary.exec(insert(2))
	synctest.Wait()
	want := []int64{time.Now().UnixMicro()}
	b.expect("event times", stream.micros, want)

	replica.SetApplying(false)
	primary.exec("XA START 'x'", insert(3), "XA END 'x'", "XA PREPARE 'x'")
	primary.exec("FLUSH BINARY LOGS", "XA COMMIT 'x'")
	virtual.Sleep(time.Minute)
	b.expect("rows while stopped", replica.exec(selectIDs), "1 2")
	replica.SetApplying(true)
	synctest.Wait()
	b.expect("events", len(stream.micros), 2)
	b.expect("rows", replica.exec(selectIDs), "1 2 3")
}

func testBlockedApplier(b *bubble) {
	primary, replica := b.start(), b.startEmpty()
	replica.Follow(primary.Server)
	holder := replica.begin(selectIDs)
	primary.exec("TRUNCATE d.t", insert(2))
	virtual.Sleep(time.Minute)
	b.expect("lag", replica.replicaStatus("Seconds_Behind_Source").String, 60)
	replica.SetApplying(false)
	b.expect("rows while stopped", replica.exec(selectIDs), "1")
	replica.SetApplying(true)
	holder.Close()
	b.expect("rows", replica.exec(selectIDs), "2")
}

func testPromotion(b *bubble) {
	old, promoted := b.start(), b.startEmpty()
	promoted.Follow(old.Server)
	read := event.Position{Flavor: b.options.Flavor, GTIDs: old.inspect().Position.GTIDs}
	promoted.Follow(nil)
	b.expect("channels", promoted.exec("SHOW REPLICA STATUS"), "")
	old.Follow(promoted.Server)
	stream := promoted.tail(read)
	promoted.exec(insert(2))
	synctest.Wait()
	b.check(stream.err)
	b.expect("events", len(stream.micros), 1)
	b.expect("rows", old.exec(selectIDs), "1 2")
}

func testLogicalRestore(b *bubble) {
	primary, replica := b.start(), b.startEmpty()
	primary.exec("UPDATE d.t SET v = 'é''s'")
	backup, gtids := primary.Backup(), primary.inspect().Position.GTIDs
	primary.exec(insert(2), "CREATE DATABASE later")
	replica.Restore(backup, false)
	replica.Follow(primary.Server)
	b.expect("the replica's rows", replica.exec(selectIDs), "1 2")

	virtual.Sleep(time.Minute)
	session := primary.begin(insert(3))
	primary.Restore(backup, false)
	if _, err := session.Query(b.context(), "COMMIT"); err == nil {
		b.t.Error("a session survived the restore")
	}
	b.expect("data", primary.exec("SELECT * FROM d.t", "SHOW DATABASES LIKE 'later'"), "1 é's")
	b.expect("GTIDs", primary.inspect().Position.GTIDs, gtids)
	primary.expectCreated("binlog.000001", time.Now())
	b.expect("the error of a replica that is ahead", replica.replicaStatus("Last_IO_Errno").String != "0", true)
}

func testPhysicalRestore(b *bubble) {
	s, created := b.start(), time.Now()
	start := s.inspect().Position
	s.exec("XA START 'x'", insert(7), "UPDATE d.t SET id = 2 WHERE id = 7", "XA END 'x'", "XA PREPARE 'x'")
	s.exec("FLUSH BINARY LOGS", "XA START 'y'", insert(6), "XA END 'y'", "XA PREPARE 'y'")
	backup, before := s.Backup(), s.inspect()
	s.exec("XA ROLLBACK 'x'", insert(3), "FLUSH BINARY LOGS", insert(4), "FLUSH BINARY LOGS", "PURGE BINARY LOGS TO 'binlog.000002'")
	virtual.Sleep(time.Minute)
	s.Restore(backup, true)

	describe := func(i source.ServerInfo) string { return fmt.Sprintln(i.ServerID, i.Position.GTIDs, i.Purged) }
	b.expect("server", describe(s.inspect()), describe(before))
	b.expect("rows", s.exec("XA COMMIT 'x'", "XA COMMIT 'y'", insert(5), selectIDs), "1 2 5 6")
	s.expectCreated("binlog.000001", created)
	s.expectCreated("binlog.000003", time.Now())
	stream := s.tail(start)
	b.check(stream.err)
	b.expect("events", len(stream.micros), 4)
}

func testCommitAfterClose(b *bubble) {
	const rows = 50
	s := b.start()
	other := s.Session()
	defer other.Close()
	for id := 2; id <= rows; id++ {
		xid := fmt.Sprintf("'x%d'", id)
		s.exec("XA START "+xid, insert(id), "XA END "+xid, "XA PREPARE "+xid)
		b.run(other, "XA COMMIT "+xid)
	}
	b.expect("rows", b.run(other, "SELECT COUNT(*) FROM d.t"), rows)
}
