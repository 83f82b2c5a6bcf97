package kafka

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/wait"
)

// cutBatches removes the last n batches of a topic's partition from a stopped broker.
func cutBatches(t *testing.T, dataDir, topic string, n int) {
	t.Helper()
	dir := filepath.Join(dataDir, topic+"-0")
	segment := filepath.Join(dir, "00000000000000000000.log")
	data, err := os.ReadFile(segment)
	check(t, err)
	var starts []int
	for h, rest, ok := cutBatch(data); ok; h, rest, ok = cutBatch(rest) {
		starts = append(starts, len(data)-len(rest)-len(h))
	}
	check(t, os.Truncate(segment, int64(starts[len(starts)-n])))
	for _, pattern := range []string{"*index", "*.snapshot"} { // the broker rebuilds them
		files, _ := filepath.Glob(filepath.Join(dir, pattern))
		for _, file := range files {
			check(t, os.Remove(file))
		}
	}
}

func TestWatch_Broker(t *testing.T) {
	if os.Getenv("CDCD_TEST_ALL") == "" {
		t.Skip("takes minutes; runs only with CDCD_TEST_ALL=1 (make test-all)")
	}
	for name, config := range map[string]kafkatest.Config{"tv=1": {TransactionVersion: 1}, "tv=2": {TransactionVersion: 2}, "oldest": {Release: kafkatest.Oldest}} {
		t.Run(name, func(t *testing.T) {
			config.Properties = map[string]string{"transaction.abort.timed.out.transaction.cleanup.interval.ms": "500"}
			cluster := kafkatest.Start(t, config)
			if cluster.DataDir(0) == "" {
				t.Skip("needs the broker's files; set CDCD_TEST_DOCKER=0")
			}
			t.Run("cut", func(t *testing.T) { checkCutLogs(t, cluster) })
			t.Run("unrecorded", func(t *testing.T) { checkUnrecorded(t, cluster) })
			t.Run("late", func(t *testing.T) { checkLateRequest(t, cluster) })
			if config.TransactionVersion == 2 {
				t.Run("restored", func(t *testing.T) { checkRestored(t, cluster) })
			}
		})
	}
}

func checkLateRequest(t *testing.T, cluster *kafkatest.Cluster) {
	t.Helper()
	c := newWatched(t, cluster.Brokers(), "late", true)
	c.takeOver(t)
	c.write(t, 1)
	earlier := c.sink
	c.start(t)
	c.write(t, 1)
	check(t, errors.Join(earlier.Append(t.Context(), batchOf(c.topic, "a", "0")), earlier.Flush(t.Context())))
	wait.Within(time.Minute, func() bool { return len(c.reported()) > 0 })
	c.expect(t, causeLate)
}

func checkCutLogs(t *testing.T, cluster *kafkatest.Cluster) {
	t.Helper()
	cuts := map[string]int{}
	prepare := func(name string, atLeastOnce bool, batches int) *watchedConnector {
		c := newWatched(t, cluster.Brokers(), name, atLeastOnce)
		c.takeOver(t)
		c.write(t, 2)
		if batches > 0 {
			cuts[name] = batches
		}
		return c
	}
	intact, tail, refilled := prepare("intact", false, 0), prepare("tail", false, 2), prepare("refilled", true, 1)
	idle, paused, busy := prepare("idle", false, 1), prepare("paused", false, 1), prepare("busy", false, 1)
	closed, fenced, expired := prepare("closed", false, 1), prepare("fenced", false, 1), prepare("expired", false, 1)
	unrecorded := prepare("unrecorded", false, 1)
	cluster.Settle(t)
	check(t, cluster.Stop(t.Context(), 0))
	for name, n := range cuts {
		cutBatches(t, cluster.DataDir(0), name, n)
	}
	check(t, cluster.Resume(t.Context(), 0))
	for _, c := range []*watchedConnector{intact, tail, idle} {
		c.watch.Start(nil)
	}
	closed.target.BufferBytes, expired.target.Timeout = 4096, 5*time.Second
	for _, c := range []*watchedConnector{refilled, paused, busy, closed, fenced, expired} {
		c.stop(t)
		c.takeOver(t)
		c.expect(t)
	}
	unrecorded.forgetCommit(t)
	unrecorded.target.Timeout = 10 * time.Minute // only DescribeProducers reports it in time
	unrecorded.startWithoutManifests(t)
	paused.watch.Start(nil)
	busy.write(t, 1)
	refilled.write(t, 3)

	check(t, closed.sink.Append(t.Context(), batchOf(closed.topic, "large", string(make([]byte, 3000)))))
	awaitStreamed(t, closed.watch.txn)
	closed.stop(t)

	fenced.join(t)
	fenced.crash()
	fenced.takeOver(t)

	expired.join(t)
	expired.crash()
	awaitStable := func(c *watchedConnector) {
		reader := partitionReader{client: intact.watch.k.client, topic: c.topic.Name, leader: 1}
		if !wait.Within(90*time.Second, func() bool { _, _, err := reader.offsetRange(t.Context()); return err == nil }) {
			t.Fatalf("topic %s still has an open transaction", c.topic.Name)
		}
	}
	awaitStable(expired)
	expired.start(t)

	// countMarkers relies on these offsets. Both topics have records up to offset 6.
	intact.join(t)
	intact.crash()
	intact.start(t)
	for c, want := range map[*watchedConnector]int64{intact: 9, expired: 8} {
		r := &probe{topicPartition: topicPartition{c.topic.Name, 0}, leader: 1}
		c.watch.k.client.probeOffsets(t.Context(), []*probe{r}, latest, committed)
		if r.offset != want {
			t.Errorf("topic %s ends at %d after an abort, want %d: %v", c.topic.Name, r.offset, want, r.err)
		}
	}

	for c, records := range map[*watchedConnector]int{idle: 9, paused: 9, busy: 12, intact: 9} {
		awaitStable(c)
		c.write(t, 1)
		if got := len(committedRecords(t, cluster.Brokers(), c.topic.Name, records)); got != records {
			t.Errorf("topic %s has %d records, want %d", c.topic.Name, got, records)
		}
	}
	for c, cause := range map[*watchedConnector]string{
		unrecorded: causeStuck, tail: causeTruncated, refilled: causeTruncated, closed: causeAborted, fenced: causeAborted, expired: causeAborted,
	} {
		wait.Within(90*time.Second, func() bool { return c.reported() != nil })
		c.expect(t, cause)
		if cause == causeAborted && len(committedRecords(t, cluster.Brokers(), c.topic.Name, 3)) != 3 {
			t.Errorf("topic %s has lost no records", c.topic.Name)
		}
	}
	for _, c := range []*watchedConnector{idle, paused, busy, intact} {
		c.stop(t)
		c.takeOver(t)
		c.watch.readRecords(t.Context())
		c.expect(t)
	}
}

// checkUnrecorded cuts a commit that raft lacks, as after a power failure.
func checkUnrecorded(t *testing.T, cluster *kafkatest.Cluster) {
	t.Helper()
	tests := []struct {
		name    string
		cut     int  // the last batches of the partition: the marker, then the records
		aborts  bool // a transaction is open at the crash
		shared  bool // another connector writes before the commit, and after the loss
		causes  []string
		records int
		c       *watchedConnector
	}{
		{name: "kept", records: 6},
		{name: "kept-abort", aborts: true, records: 6},
		{name: "marker", cut: 1, causes: []string{causeShort}, records: 6},
		{name: "marker-abort", cut: 1, aborts: true, causes: []string{causeShort}, records: 3},
		{name: "records", cut: 2, causes: []string{causeShort}, records: 3},
		{name: "records-abort", cut: 2, aborts: true, causes: []string{causeShort}, records: 3},
		{name: "kept-shared", shared: true, records: 15},
		{name: "records-shared", cut: 2, shared: true, causes: []string{causeShort}, records: 12},
	}
	for i := range tests {
		c := newWatched(t, cluster.Brokers(), "unrecorded-"+tests[i].name, false)
		tests[i].c, c.target.BufferBytes = c, 4096
		c.takeOver(t)
		c.write(t, 1)
		if tests[i].shared {
			c.writeAsOther(t, 1)
		}
		c.commit(t)
		c.crash()
	}
	cluster.Settle(t)
	check(t, cluster.Stop(t.Context(), 0))
	for _, test := range tests {
		if test.cut > 0 {
			cutBatches(t, cluster.DataDir(0), test.c.topic.Name, test.cut)
		}
	}
	check(t, cluster.Resume(t.Context(), 0))
	for _, test := range tests {
		c := test.c
		if test.shared {
			c.writeAsOther(t, 2)
		}
		if test.aborts {
			c.takeOver(t)
			c.crashInTransaction(t)
		}
		for range 2 {
			c.takeOver(t)
			c.watch.checkTopics(t.Context())
			c.watch.checkInherited(t.Context())
			wait.Until(t, "the missing markers are written", func() (written bool) {
				c.watch.withLock(func() { written = c.watch.selectPartitions((*watchedPartition).isHanging) == nil })
				return written
			})
			c.expect(t, test.causes...)
			c.stop(t)
		}
		if got := len(committedRecords(t, cluster.Brokers(), c.topic.Name, test.records)); got != test.records {
			t.Errorf("topic %s has %d records, want %d", c.topic.Name, got, test.records)
		}
	}
}

func checkRestored(t *testing.T, cluster *kafkatest.Cluster) {
	t.Helper()
	unchanged := newWatched(t, cluster.Brokers(), "unchanged", false)
	changed := []*watchedConnector{newWatched(t, cluster.Brokers(), "atomic", false), newWatched(t, cluster.Brokers(), "plain", true)}
	writeAndStop := func(all ...*watchedConnector) {
		for _, c := range all {
			c.start(t)
			c.write(t, 2)
			c.stop(t)
		}
		cluster.Settle(t)
		check(t, cluster.Stop(t.Context(), 0))
	}
	dir := cluster.DataDir(0)
	writeAndStop(unchanged, changed[0], changed[1])
	check(t, os.CopyFS(dir+".copy", os.DirFS(dir)))
	check(t, cluster.Resume(t.Context(), 0))
	writeAndStop(changed...)
	check(t, errors.Join(os.RemoveAll(dir), os.Rename(dir+".copy", dir), cluster.Resume(t.Context(), 0)))
	unchanged.start(t)
	for _, c := range changed {
		c.start(t)
		wait.Within(90*time.Second, func() bool { return c.reported() != nil })
		c.write(t, 3)
		c.expect(t, causeTruncated)
	}
	unchanged.expect(t)
}
