package verifytest

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/machine"
)

func shortOrLong(short, long int) int {
	if daemontest.Everything() {
		return long
	}
	return short
}

// createItems creates the table items with the ids 1 to count.
func (f *fixture) createItems(count int) {
	f.t.Helper()
	f.exec("CREATE TABLE items (id BIGINT PRIMARY KEY, n INT, name VARCHAR(64), price DECIMAL(10,2), created DATETIME(3))")
	f.execUnlogged("INSERT INTO items VALUES (1, 0, 'confidential', 1, NOW())")
	for done := 1; done < count; {
		n := min(done, count-done, 200_000)
		f.execUnlogged(fmt.Sprintf("INSERT INTO items SELECT id + %d, 0, CONCAT('confidential ', RAND()), id / 100, NOW(3) FROM items WHERE id <= %d", done, n))
		done += n
	}
}

// damageItems changes the table items outside the binlog, and returns the findings.
func (f *fixture) damageItems() []string {
	f.t.Helper()
	f.execUnlogged("UPDATE items SET n = -1 WHERE id = 1", "DELETE FROM items WHERE id = 2", "INSERT INTO items (id) VALUES (0)")
	return []string{"items different id=1", "items extra id=2", "items missing id=0"}
}

// verifyWithinMemory is like verify, but logs the time and limits the peak RSS. It polls, because
// the rusage of a child includes the memory that its parent had before the exec.
func (f *fixture) verifyWithinMemory(args ...string) *command {
	f.t.Helper()
	c := f.command(append(args, "--json")...)
	started := time.Now()
	check(f.t, c.Start())
	var peak int64
	for range time.Tick(10 * time.Millisecond) {
		rss, err := machine.PeakRSS(c.Process.Pid)
		if err != nil {
			break
		}
		peak = rss
	}
	state := c.wait().ProcessState
	f.t.Logf("verify %v: %s, CPU %s, peak RSS %d MB", args, time.Since(started), state.UserTime()+state.SystemTime(), peak/1e6)
	if peak > 256e6 {
		f.t.Errorf("the peak RSS is %d MB, want at most 256", peak/1e6)
	}
	return c
}

func TestScale_FindsAndRepairsThreeFaults(t *testing.T) {
	t.Parallel()
	f := newFixture(t, setup{})
	count := daemontest.Setting(t, "CDCD_VERIFY_ROWS", shortOrLong(30_000, 5_000_000))
	f.createItems(count)
	f.addConnector("a", nil)
	started := time.Now()
	f.start()
	t.Logf("start and snapshot of %d rows: %s", count, time.Since(started))

	findings := f.damageItems()
	if r := f.verifyWithinMemory().want(1, findings...).results[0]; r.Rows != int64(count) || r.Records != int64(count) {
		t.Errorf("read %d rows and %d records, want %d of each", r.Rows, r.Records, count)
	}
	if r := f.verifyWithinMemory("--repair", "--yes").want(0).results[0]; r.Repaired != 3 {
		t.Errorf("repaired %d keys, want 3", r.Repaired)
	}
	f.verifyWithinMemory().want(0)
}

func TestScale_EveryRowIsAFinding(t *testing.T) {
	t.Parallel()
	f := newFixture(t, setup{})
	count := daemontest.Setting(t, "CDCD_VERIFY_ROWS", shortOrLong(4500, 1_000_000))
	f.createItems(count)
	f.addConnector("a", nil)
	f.start()
	f.exec("ALTER TABLE items ADD stock INT NOT NULL DEFAULT 7")
	if r := f.verifyWithinMemory("--max-findings", "2").wantCode(3).results[0]; r.Counts.Outdated != int64(count) || len(r.Findings) != 2 {
		t.Errorf("got %+v, want %d outdated keys and 2 findings", r, count)
	}
	f.verifyWithinMemory("--repair", "--yes").want(0)
}

func TestScale_ManyTables(t *testing.T) {
	t.Parallel()
	f := newFixture(t, setup{})
	count := daemontest.Setting(t, "CDCD_VERIFY_TABLES", shortOrLong(8, 2000))
	for i := range count {
		// Three in four tables are empty, and have no topic.
		f.exec(fmt.Sprintf("CREATE TABLE t%d (id INT PRIMARY KEY)", i), fmt.Sprintf("INSERT INTO t%d SELECT 1 FROM DUAL WHERE %t", i, i%4 == 0))
	}
	f.addConnector("a", nil)
	f.start()
	f.execUnlogged("INSERT INTO t1 VALUES (1)")
	if got := len(f.verifyWithinMemory().want(1, "t1 missing id=1").results); got != count {
		t.Errorf("got %d results, want %d", got, count)
	}
}

// changeItems updates, deletes or inserts 1,000 rows per second until the test ends, and counts
// them. It does not change the rows of damageItems.
func (f *fixture) changeItems(count int) *atomic.Int64 {
	db, random := f.server.DB(f.t), rand.New(rand.NewPCG(daemontest.Seed(f.t), 0))
	var changed atomic.Int64
	done := make(chan error, 1)
	f.t.Cleanup(func() { check(f.t, <-done) })
	go func() {
		defer close(done)
		for started := time.Now(); f.t.Context().Err() == nil; {
			time.Sleep(time.Duration(changed.Load())*time.Millisecond - time.Since(started)) //nolint:forbidigo // paces rows, whose number varies by statement
			statement := []string{
				"UPDATE %s.items SET n = n + 1 WHERE id BETWEEN %d AND %[2]d + 19",
				"DELETE FROM %s.items WHERE id BETWEEN %d AND %[2]d + 1",
				"REPLACE INTO %s.items (id, n) VALUES (%d, 0), (%[2]d + 1, 0), (%[2]d + 2, 0), (%[2]d + 3, 0)",
			}[random.IntN(3)]
			// Low ids change most often.
			result, err := db.ExecContext(context.WithoutCancel(f.t.Context()), fmt.Sprintf(statement, f.db, 3+random.IntN(1+count>>random.IntN(8))))
			if err != nil {
				done <- err
				return
			}
			n, _ := result.RowsAffected()
			changed.Add(n)
		}
	}()
	return &changed
}

// watchCompaction writes a tombstone, and returns a function that reports whether the log cleaner
// has removed it. That takes two passes of the cleaner.
func (f *fixture) watchCompaction(topic string) (removed func() bool) {
	tombstone := &kgo.Record{Topic: topic, Key: []byte(`{"id":-1}`)}
	f.produce(tombstone)
	return func() bool {
		client := f.client(kgo.ConsumePartitions(map[string]map[int32]kgo.Offset{topic: {0: kgo.NewOffset().At(tombstone.Offset)}}))
		defer client.Close()
		fetches := client.PollRecords(f.t.Context(), 1)
		check(f.t, fetches.Err())
		return fetches.NumRecords() > 0 && fetches.Records()[0].Offset > tombstone.Offset
	}
}

func TestScale_NoFalseFindingUnderLoadAndCompaction(t *testing.T) {
	t.Parallel()
	f := newFixture(t, setup{})
	count := shortOrLong(3000, 200_000)
	f.createItems(count)
	topic := f.topic(f.addConnector("a", nil), "items")
	f.kafka.CreateTopic(t, topic, 3, map[string]string{
		"cleanup.policy": "compact", "segment.ms": "300", "min.cleanable.dirty.ratio": "0", "delete.retention.ms": "0", "file.delete.delay.ms": "1000",
	})
	f.start()
	started, changed := time.Now(), f.changeItems(count)
	runs, compacted := 0, f.watchCompaction(topic)
	deadline := started.Add(time.Duration(shortOrLong(2, 10)) * time.Minute)
	for ; runs < shortOrLong(3, 20) || !compacted(); runs++ {
		if time.Now().After(deadline) {
			t.Fatal("timed out waiting for the log cleaner")
		}
		f.verify("--rows-per-second", fmt.Sprint(shortOrLong(6000, 100_000))).want(0)
	}
	t.Logf("%d runs at %.0f changes per second", runs, float64(changed.Load())/time.Since(started).Seconds())
	findings := f.damageItems()
	f.verify().want(1, findings...)
}
