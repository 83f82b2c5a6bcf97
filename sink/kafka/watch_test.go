package kafka

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"cdcd/internal/mark"
	"cdcd/internal/test/env/virtual"
	"cdcd/sink/format"
)

type watchTest = func(t *testing.T, fake *kfake.Cluster, c *watchedConnector)

// runWatched calls f in virtual time, with a running connector that has written to "orders".
func runWatched(t *testing.T, name string, atLeastOnce bool, f watchTest) {
	t.Helper()
	t.Run(fmt.Sprintf("%s/atLeastOnce=%t", name, atLeastOnce), func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			fake, dial := virtualCluster(t, kfake.Ports(9001, 9002, 9003))
			c := newWatched(t, fake.ListenAddrs(), "orders", atLeastOnce)
			c.target.Dial = dial
			c.start(t)
			c.write(t, 2)
			f(t, fake, c)
		})
	})
}

func inBothModes(t *testing.T, name string, f watchTest) {
	t.Helper()
	runWatched(t, name, false, f)
	runWatched(t, name, true, f)
}

// expectOnce requires the causes within a minute, and no others in later sessions.
func (c *watchedConnector) expectOnce(t *testing.T, causes ...string) {
	t.Helper()
	for writes := range 3 {
		virtual.Sleep(time.Minute + time.Millisecond)
		c.expect(t, causes...)
		c.stop(t)
		c.start(t)
		c.write(t, writes)
	}
	c.expect(t, causes...)
}

// falsify changes what the connector believes it has committed, because kfake cannot lose records.
func (c *watchedConnector) falsify(change func(*extent)) {
	c.watch.withLock(func() {
		p := c.watch.topics[c.topic.Name].partitions[0]
		change(&p.committed)
		c.watch.queueEnds(p.topic, time.Now())
	})
}

func TestWatch_Damage(t *testing.T) {
	for _, cause := range []string{causeDeleted, causeRecreated, causeTruncated} {
		for _, paused := range []bool{false, true} {
			inBothModes(t, fmt.Sprintf("%s/paused=%t", cause, paused), func(t *testing.T, fake *kfake.Cluster, c *watchedConnector) {
				t.Helper()
				if cause == causeTruncated {
					c.falsify(func(e *extent) { e.End += 5 })
				}
				if paused {
					c.stop(t)
				}
				if cause != causeTruncated {
					check(t, fake.DeleteTopic("orders"))
				}
				if cause == causeRecreated {
					check(t, fake.CreateTopic("orders", 1, nil))
				}
				if paused {
					c.start(t)
					virtual.Sleep(5 * time.Second)
					c.expect(t, cause)
					if topics := c.recorder.Topics(); cause == causeDeleted && len(topics) > 0 {
						t.Errorf("still stored: %v", topics)
					}
				}
				c.expectOnce(t, cause)
			})
		}
	}
}

func TestWatch_HiddenDamage(t *testing.T) {
	inBothModes(t, "refilled", func(t *testing.T, _ *kfake.Cluster, c *watchedConnector) {
		t.Helper()
		c.falsify(func(e *extent) { e.End += 5 })
		c.write(t, 5)
		c.expectOnce(t, causeTruncated)
	})
	inBothModes(t, "refilled by a halved batch", func(t *testing.T, fake *kfake.Cluster, c *watchedConnector) {
		t.Helper()
		c.falsify(func(e *extent) { e.End += 5 })
		fake.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Produce}, Topic: "orders", Err: kerr.MessageTooLarge, Count: 1})
		c.write(t, 10)
		c.expect(t, causeTruncated)
	})
	inBothModes(t, "refilled by another producer", func(t *testing.T, fake *kfake.Cluster, c *watchedConnector) {
		t.Helper()
		virtual.Sleep(time.Minute)
		c.falsify(func(e *extent) { e.Producer++ })
		check(t, fake.MoveTopicPartition("orders", 0, (fake.LeaderFor("orders", 0)+1)%3))
		c.expectOnce(t, causeTruncated)
	})
	inBothModes(t, "recreated by the next session", func(t *testing.T, fake *kfake.Cluster, c *watchedConnector) {
		t.Helper()
		c.stop(t)
		check(t, fake.DeleteTopic("orders"))
		c.start(t)
		c.write(t, 5)
		c.expectOnce(t, causeRecreated)
	})
	runWatched(t, "recreated by this session", true, func(t *testing.T, fake *kfake.Cluster, c *watchedConnector) {
		t.Helper()
		check(t, fake.DeleteTopic("orders"))
		c.write(t, 5)
		c.expectOnce(t, causeRecreated)
	})
	inBothModes(t, "another cluster", func(t *testing.T, _ *kfake.Cluster, c *watchedConnector) {
		t.Helper()
		c.stop(t)
		other, dial := virtualCluster(t, kfake.ClusterID("other"))
		c.target.Brokers, c.target.Dial = other.ListenAddrs(), dial
		c.open(t)
		c.expectOnce(t, causeCluster)
	})
	inBothModes(t, "written by an earlier release", func(t *testing.T, fake *kfake.Cluster, c *watchedConnector) {
		t.Helper()
		c.stop(t)
		c.stored = mark.Set{}
		c.start(t)
		virtual.Sleep(40 * time.Second)
		check(t, fake.DeleteTopic("orders"))
		c.expectOnce(t, causeDeleted)
	})
}

// overrideOffsets answers ListOffsets for "orders" with the result of f, unless that is negative.
func overrideOffsets(fake *kfake.Cluster, f func(isolation int8) int64) {
	fake.ControlKey(int16(kmsg.ListOffsets), func(r kmsg.Request) (kmsg.Response, error, bool) {
		fake.KeepControl()
		req := r.(*kmsg.ListOffsetsRequest)
		if req.Topics[0].Topic != "orders" {
			return nil, nil, false
		}
		resp, offset := req.ResponseKind().(*kmsg.ListOffsetsResponse), f(req.IsolationLevel)
		resp.Topics = []kmsg.ListOffsetsResponseTopic{{Topic: "orders", Partitions: []kmsg.ListOffsetsResponseTopicPartition{{Offset: offset}}}}
		return resp, nil, offset >= 0
	})
}

func TestWatch_Harmless(t *testing.T) {
	for name, change := range map[string]func(*kfake.Cluster, *watchedConnector) error{
		"retention": func(fake *kfake.Cluster, _ *watchedConnector) error { return fake.DeleteRecords("orders", 0, 6) },
		"lost broker": func(fake *kfake.Cluster, _ *watchedConnector) error {
			return fake.RemoveNode(fake.LeaderFor("orders", 0))
		},
		"ignored topic": func(fake *kfake.Cluster, c *watchedConnector) error {
			ctx := c.watch.k.ctx
			return errors.Join(c.sink.Append(ctx, batchOf(&format.Topic{Name: "heartbeat"}, "a", "b")), c.sink.Commit(ctx, at(1)), c.sink.Flush(ctx), fake.DeleteTopic("heartbeat"))
		},
		"lagging metadata": func(fake *kfake.Cluster, _ *watchedConnector) error {
			fake.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Metadata}, Nodes: []int32{1}, Topic: "orders", Err: kerr.UnknownTopicOrPartition, Count: 2})
			virtual.Sleep(4 * time.Minute)
			return nil
		},
		"no Read ACL": func(fake *kfake.Cluster, _ *watchedConnector) error {
			fake.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Fetch}, Topic: "orders", Err: kerr.TopicAuthorizationFailed, Count: -1})
			return nil
		},
		"lagging high watermark": func(fake *kfake.Cluster, _ *watchedConnector) error {
			var calls atomic.Int64
			overrideOffsets(fake, func(int8) int64 { return 1 - calls.Add(1) })
			return nil
		},
		"another producer's transaction": func(fake *kfake.Cluster, _ *watchedConnector) error {
			overrideOffsets(fake, func(isolation int8) int64 { return int64(isolation) - 1 })
			return nil
		},
	} {
		inBothModes(t, name, func(t *testing.T, fake *kfake.Cluster, c *watchedConnector) {
			t.Helper()
			check(t, change(fake, c))
			c.expectOnce(t)
		})
	}
}

// hideMarker makes the second transaction, at the offsets 4 to 6, hang until the next EndTxn.
func hideMarker(fake *kfake.Cluster, highWatermark int64) (ended *atomic.Bool) {
	ended = new(atomic.Bool)
	fake.ControlKey(int16(kmsg.EndTxn), func(kmsg.Request) (kmsg.Response, error, bool) {
		ended.Store(true)
		return nil, nil, false
	})
	overrideOffsets(fake, func(isolation int8) int64 {
		if ended.Load() {
			return -1
		}
		return map[int8]int64{committed: 4, uncommitted: highWatermark}[isolation]
	})
	return ended
}

func TestWatch_Hanging(t *testing.T) {
	for highWatermark, causes := range map[int64][]string{7: nil, 9: {causeHanging}} {
		runWatched(t, fmt.Sprint("high watermark ", highWatermark), false, func(t *testing.T, fake *kfake.Cluster, c *watchedConnector) {
			t.Helper()
			ended := hideMarker(fake, highWatermark)
			virtual.Sleep(time.Minute)
			if ended.Load() != (causes == nil) {
				t.Errorf("completed: %t", ended.Load())
			}
			c.expectOnce(t, causes...)
		})
	}
	runWatched(t, "closed connections", false, func(t *testing.T, fake *kfake.Cluster, _ *watchedConnector) {
		t.Helper()
		ended := hideMarker(fake, 7)
		for _, key := range []kmsg.Key{kmsg.FindCoordinator, kmsg.DescribeTransactions} {
			fake.ControlKey(int16(key), func(kmsg.Request) (kmsg.Response, error, bool) { return nil, io.EOF, true })
		}
		virtual.Sleep(40 * time.Second)
		if !ended.Load() {
			t.Error("the transaction still hangs")
		}
	})
	runWatched(t, "before a takeover", false, func(t *testing.T, fake *kfake.Cluster, c *watchedConnector) {
		t.Helper()
		hideMarker(fake, 7)
		c.join(t)
		c.crash()
		c.open(t)
		c.expect(t, causeAborted)
	})
	runWatched(t, "before Close", false, func(t *testing.T, fake *kfake.Cluster, c *watchedConnector) {
		t.Helper()
		hideMarker(fake, 7)
		c.join(t)
		fake.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Produce}, Topic: "orders", Err: kerr.NotEnoughReplicas, Count: -1})
		check(t, transact(t.Context(), c.watch.txn, c.topic, 0, 1))
		virtual.Sleep(time.Second)
		c.stop(t)
		c.expect(t, causeAborted)
	})
	runWatched(t, "crash during the completion", false, func(t *testing.T, fake *kfake.Cluster, c *watchedConnector) {
		t.Helper()
		ended := hideMarker(fake, 7)
		fake.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.AddPartitionsToTxn}, Err: kerr.ConcurrentTransactions, Count: -1})
		virtual.Sleep(32 * time.Second)
		c.crash()
		c.expect(t)
		ended.Store(true)
		c.start(t)
		c.expectOnce(t, causeAborted)
	})
}

func TestWatch_RequestBudget(t *testing.T) {
	inBothModes(t, "30 partitions", func(t *testing.T, fake *kfake.Cluster, c *watchedConnector) {
		t.Helper()
		check(t, fake.CreateTopic("wide", 30, nil))
		c.topic = &format.Topic{Name: "wide"}
		c.write(t, 1)
		virtual.Sleep(30 * time.Second)
		var mu sync.Mutex
		last, total := map[int32]time.Time{}, 0
		fake.Control(func(r kmsg.Request) (kmsg.Response, error, bool) {
			if m, ok := r.(*kmsg.MetadataRequest); (ok && len(m.Topics) == 0) || // sent by kafka-go
				slices.Contains([]kmsg.Key{kmsg.ApiVersions, kmsg.Produce, kmsg.AddPartitionsToTxn, kmsg.EndTxn, kmsg.DescribeTransactions}, kmsg.Key(r.Key())) {
				return nil, nil, false
			}
			mu.Lock()
			defer mu.Unlock()
			if pause := virtual.Since(last[fake.CurrentNode()]); pause < 10*time.Second {
				t.Errorf("%T follows another request after %s", r, pause)
			}
			last[fake.CurrentNode()] = time.Now()
			total++
			return nil, nil, false
		})
		count := func(writes int) (n int) {
			for range 24 {
				c.write(t, writes)
				virtual.Sleep(5 * time.Second)
			}
			mu.Lock()
			defer mu.Unlock()
			n, total = total, 0
			return n
		}
		busy, idle := count(1), count(0)
		t.Logf("requests to three brokers in two minutes: %d busy, %d idle", busy, idle)
		if idle == 0 || idle >= busy {
			t.Error("an idle connector must check, but less often")
		}
	})
}

func TestWatch_CommitAllocatesNothing(t *testing.T) {
	w := &watch{k: &Kafka{}, txn: &Transactional{}, unstored: map[*watchedTopic]time.Time{}}
	p := &partition{topic: &topic{watched: &watchedTopic{stored: true}}}
	write, in := partitionWrite{partition: p, batch: &batch{records: 1}}, &interval{parts: []*partition{p}}
	allocs := testing.AllocsPerRun(100, func() {
		write.baseOffset += 2
		w.recordWrite(write, time.Now())
		w.recordCommit(in)
	})
	if end := p.watched().committed.End; allocs > 0 || end != write.baseOffset+1 {
		t.Errorf("%v allocations, end offset %d", allocs, end)
	}
}

func TestFilterUsed(t *testing.T) {
	runWatched(t, "topics", true, func(t *testing.T, fake *kfake.Cluster, c *watchedConnector) {
		t.Helper()
		for _, name := range []string{"expired", "denied"} {
			c.topic = &format.Topic{Name: name}
			c.write(t, 1)
		}
		check(t, errors.Join(fake.CreateTopic("empty", 3, nil), fake.DeleteRecords("expired", 0, 3)))
		fake.Fault(kfake.Fault{Topic: "denied", Err: kerr.TopicAuthorizationFailed, Count: -1})
		fake.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.ListOffsets}, Topic: "orders", Err: kerr.NotLeaderForPartition, Count: 1})
		for before, want := range map[time.Time][]string{{}: {"orders"}, time.Now().Add(time.Hour): {"orders"}, time.Now().Add(-time.Hour): nil} {
			used, err := c.watch.k.FilterUsed(t.Context(), []string{"orders", "absent", "empty", "expired", "denied", "orders"}, before)
			if err != nil || !slices.Equal(used, want) {
				t.Errorf("before %s: got %v, %v", before, used, err)
			}
		}
		empty, err := c.watch.FilterEmpty(t.Context(), []string{"orders", "absent", "expired", "denied"})
		if err != nil || len(empty) != 2 || !empty["absent"] || !empty["expired"] {
			t.Errorf("got the empty topics %v, %v", empty, err)
		}
	})
}
