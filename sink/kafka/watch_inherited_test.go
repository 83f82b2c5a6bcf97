package kafka

import (
	"fmt"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"cdcd/internal/mark"
	"cdcd/internal/test/env/virtual"
)

func failOrders(fake *kfake.Cluster, key kmsg.Key, err *kerr.Error, count int) {
	fake.Fault(kfake.Fault{Keys: []kmsg.Key{key}, Topic: "orders", Err: err, Count: count})
}

func TestWatch_AbortWithoutReadACL(t *testing.T) {
	for name, interrupt := range map[string]watchTest{
		"unavailable leader": func(t *testing.T, fake *kfake.Cluster, c *watchedConnector) {
			t.Helper()
			c.join(t)
			c.crash()
			failOrders(fake, kmsg.ListOffsets, kerr.NotLeaderForPartition, 1)
			c.open(t)
			c.crash()
			virtual.Sleep(2 * time.Minute) // kfake aborts only at the timeout
		},
		"timeout": func(t *testing.T, fake *kfake.Cluster, c *watchedConnector) {
			t.Helper()
			fault := fake.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Produce}, Topic: "orders", Err: kerr.NotEnoughReplicas, Count: -1})
			defer fault.Remove()
			check(t, transact(t.Context(), c.watch.txn, c.topic, 0, 1))
			virtual.Sleep(20 * time.Second)
			c.crash()
			virtual.Sleep(2 * time.Minute)
		},
	} {
		for lost, causes := range [][]string{nil, {causeAborted}} {
			for writes := range 2 {
				runWatched(t, fmt.Sprintf("%s/lost=%d/writes=%d", name, lost, writes), false, func(t *testing.T, fake *kfake.Cluster, c *watchedConnector) {
					t.Helper()
					failOrders(fake, kmsg.Fetch, kerr.TopicAuthorizationFailed, -1)
					c.stop(t)
					c.target.Classic, c.target.Timeout = true, time.Minute
					c.start(t)
					virtual.Sleep(time.Second)
					c.write(t, 1)
					c.falsify(func(e *extent) { e.End += int64(lost) }) // the commit marker counts as a record
					c.mirror(t)
					interrupt(t, fake, c)
					c.takeOver(t)
					c.write(t, writes)
					c.watch.Start(nil)
					c.expectOnce(t, causes...)
				})
			}
		}
	}
}

// forgetCommit stops the session, and stores the extent of the first of its two commits.
func (c *watchedConnector) forgetCommit(t *testing.T) {
	t.Helper()
	c.falsify(func(e *extent) { e.End -= 4 })
	c.stop(t)
}

// startWithoutManifests begins a session as if compaction had removed them.
func (c *watchedConnector) startWithoutManifests(t *testing.T) {
	t.Helper()
	c.takeOver(t)
	c.watch.manifestsFrom = c.watch.manifestsTo
	c.watch.Start(nil)
}

func TestWatch_UnrecordedCommit(t *testing.T) {
	for name, other := range map[string]producer{"own": {}, "another producer's": {id: 1}, "a successor's": {epoch: 100}} {
		causes := map[string][]string{"own": {causeStuck}}[name]
		runWatched(t, name, false, func(t *testing.T, fake *kfake.Cluster, c *watchedConnector) {
			t.Helper()
			c.forgetCommit(t)
			hideMarker(fake, 7)
			open := []kmsg.DescribeProducersResponseTopicPartitionActiveProducer{
				{ProducerID: c.watch.k.owner.id + other.id, ProducerEpoch: int32(other.epoch), CurrentTxnStartOffset: 4},
			}
			fake.ControlKey(int16(kmsg.DescribeProducers), func(kmsg.Request) (kmsg.Response, error, bool) {
				return &kmsg.DescribeProducersResponse{Topics: []kmsg.DescribeProducersResponseTopic{
					{Topic: "orders", Partitions: []kmsg.DescribeProducersResponseTopicPartition{{ActiveProducers: open}}},
				}}, nil, true
			})
			c.target.Timeout = time.Minute
			c.startWithoutManifests(t)
			virtual.Sleep(35 * time.Second)
			c.expect(t, causes...)
			virtual.Sleep(3 * time.Minute)
			c.expect(t, causes...)
			virtual.Sleep(maxForeignTime)
			c.expect(t, causeStuck)
		})
	}
}

func TestWatch_UnrecordedCommitWithoutReadACL(t *testing.T) {
	for _, end := range []string{"hangs", "aborted", "another producer's"} {
		runWatched(t, end, false, func(t *testing.T, fake *kfake.Cluster, c *watchedConnector) {
			t.Helper()
			c.forgetCommit(t)
			failOrders(fake, kmsg.DescribeProducers, kerr.TopicAuthorizationFailed, -1)
			ended := hideMarker(fake, 7)
			c.target.Timeout = time.Minute
			c.startWithoutManifests(t)
			virtual.Sleep(70 * time.Second)
			c.expect(t)
			causes := []string{causeStuck}
			switch end {
			case "aborted":
				failOrders(fake, kmsg.Produce, kerr.NotEnoughReplicas, -1)
				check(t, transact(t.Context(), c.watch.txn, c.topic, 0, 1))
				virtual.Sleep(time.Second)
				c.stop(t)
			case "another producer's":
				ended.Store(true)
				causes = nil
			}
			virtual.Sleep(5 * time.Minute)
			c.expect(t, causes...)
		})
	}
}

func TestWatch_StoresOffsetsAdoptedBeforeTakeover(t *testing.T) {
	inBothModes(t, "lost raft", func(t *testing.T, fake *kfake.Cluster, c *watchedConnector) {
		t.Helper()
		c.stop(t)
		c.stored = mark.Set{}
		c.stored.Apply(mark.Update{Topics: c.recorder.Topics()})
		c.start(t)
		virtual.Sleep(time.Minute)
		c.stop(t)
		overrideOffsets(fake, func(int8) int64 { return 2 })
		c.start(t)
		virtual.Sleep(time.Minute)
		c.expect(t, causeTruncated)
	})
}

func TestWatch_MirrorDoesNotWaitForReport(t *testing.T) {
	runWatched(t, "deleted", true, func(t *testing.T, fake *kfake.Cluster, c *watchedConnector) {
		t.Helper()
		c.watch.withLock(func() {
			damaged := c.watch.cfg.Damaged
			c.watch.cfg.Damaged = func(cause string, topics []string) {
				c.watch.PendingEnds(1) // deadlocks if it needs the lock
				damaged(cause, topics)
			}
		})
		check(t, fake.DeleteTopic("orders"))
		c.expectOnce(t, causeDeleted)
	})
}
