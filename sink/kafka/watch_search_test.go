package kafka

import (
	"crypto/rand"
	"fmt"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"cdcd/internal/test/env/virtual"
	"cdcd/sink/format"
)

// crashInTransaction ends a session whose open transaction has a record. It needs a BufferBytes of 4096.
func (c *watchedConnector) crashInTransaction(t *testing.T) {
	t.Helper()
	check(t, c.sink.Append(t.Context(), batchOf(c.topic, "large", string(make([]byte, 3000)))))
	awaitStreamed(t, c.watch.txn)
	c.crash()
}

// commitAndCrash aborts a transaction after a commit that raft lacks, and begins the next session. If lost
// is true, the manifest includes the aborted record, because kfake cannot lose a marker.
func (c *watchedConnector) commitAndCrash(t *testing.T, lost bool) {
	t.Helper()
	c.stop(t)
	c.target.BufferBytes = 4096
	c.takeOver(t)
	c.commit(t)
	c.crashInTransaction(t)
	aborted := c.watch.k.owner
	virtual.Sleep(time.Second)
	c.target.BufferBytes = 0
	c.takeOver(t)
	c.watch.readManifests(t.Context())
	if lost {
		c.expectCommit(aborted, 1)
	}
}

// expectCommit makes the session search for another commit of n records after its last manifest.
func (c *watchedConnector) expectCommit(owner producer, n int32) {
	p := c.watch.topics[c.topic.Name].partitions[0]
	e := &p.manifest
	e.owner, e.minEnd = owner, e.minEnd+int64(n)+1
	if c.target.Classic {
		n += e.sequence
	}
	e.sequence = n
	p.search = newCommitSearch(*e, p.recorded)
}

func TestWatch_AbortOfUnrecordedCommit(t *testing.T) {
	for _, classic := range []bool{false, true} {
		for lost, causes := range map[bool][]string{false: nil, true: {causeShort}} {
			for writes := range 2 {
				runWatched(t, fmt.Sprintf("classic=%t/lost=%t/writes=%d", classic, lost, writes), false, func(t *testing.T, _ *kfake.Cluster, c *watchedConnector) {
					t.Helper()
					c.target.Classic = classic
					c.commitAndCrash(t, lost)
					c.write(t, writes)
					c.watch.Start(nil)
					c.expectOnce(t, causes...)
				})
			}
		}
	}
}

func TestWatch_WarnsOfUncheckedCommit(t *testing.T) {
	runWatched(t, "no Read ACL", false, func(t *testing.T, fake *kfake.Cluster, c *watchedConnector) {
		t.Helper()
		core, logs := observer.New(zap.WarnLevel)
		c.target.Logger = zap.New(core)
		failOrders(fake, kmsg.Fetch, kerr.TopicAuthorizationFailed, -1)
		c.commitAndCrash(t, false)
		c.write(t, 1)
		c.watch.Start(nil)
		c.expectOnce(t)
		if n := logs.FilterMessageSnippet("grant the Read ACL").Len(); n != 1 {
			t.Errorf("got %d warnings, want 1", n)
		}
	})
}

// writeAsOther is like write, for another connector with the same topic.
func (c *watchedConnector) writeAsOther(t *testing.T, n int) {
	t.Helper()
	other := &watchedConnector{target: c.target, topic: c.topic}
	other.target.Connector += "-other"
	other.takeOver(t)
	other.write(t, n)
	other.stop(t)
}

func TestWatch_AbortBeforeOtherRecords(t *testing.T) {
	runWatched(t, "shared", false, func(t *testing.T, _ *kfake.Cluster, c *watchedConnector) {
		t.Helper()
		c.commitAndCrash(t, true)
		c.writeAsOther(t, 100)
		c.watch.Start(nil)
		c.expectOnce(t, causeShort)
	})
}

func TestWatch_SharedPartition(t *testing.T) {
	for _, classic := range []bool{false, true} {
		for _, end := range []string{"stop", "crash", "lost", "no manifest"} {
			runWatched(t, fmt.Sprintf("classic=%t/%s", classic, end), false, func(t *testing.T, _ *kfake.Cluster, c *watchedConnector) {
				t.Helper()
				c.stop(t)
				c.target.Classic = classic
				c.takeOver(t)
				c.write(t, 1)
				c.writeAsOther(t, 5)
				c.commit(t)
				if end == "no manifest" {
					c.watch.withLock(func() { c.watch.writesManifests = false })
					c.commit(t)
				}
				if end == "stop" || end == "no manifest" {
					c.stop(t)
				}
				c.crash()
				owner := c.watch.k.owner
				c.writeAsOther(t, 5)
				c.takeOver(t)
				c.watch.readManifests(t.Context())
				var causes []string
				if end == "lost" {
					c.expectCommit(owner, 3)
					causes = []string{causeShort}
				}
				c.write(t, 1)
				c.watch.Start(nil)
				virtual.Sleep(time.Second)
				if left := c.watch.newProbes(c.watch.needsSearch); len(left) > 0 {
					t.Errorf("the search has not ended: %+v", left[0].search)
				}
				c.expectOnce(t, causes...)
			})
		}
	}
}

// The partition is too short at the start, but no longer when that is to be confirmed.
func TestWatch_RefilledAfterStart(t *testing.T) {
	runWatched(t, "unrecorded", false, func(t *testing.T, _ *kfake.Cluster, c *watchedConnector) {
		t.Helper()
		c.stop(t)
		owner := c.watch.k.owner
		c.takeOver(t)
		c.watch.readBaselines(t.Context())
		c.watch.readManifests(t.Context())
		c.watch.topics["orders"].partitions[0].manifest.minEnd = 8 // raft has that commit, so it was 0
		c.expectCommit(owner, 3)
		c.watch.Start(nil)
		virtual.Sleep(time.Second)
		c.writeAsOther(t, 5)
		virtual.Sleep(deletionGracePeriod)
		c.expect(t, causeShort)
		c.expectOnce(t, causeShort)
	})
	inBothModes(t, "recorded", func(t *testing.T, _ *kfake.Cluster, c *watchedConnector) {
		t.Helper()
		c.falsify(func(e *extent) { e.End += 5 })
		c.stop(t)
		c.start(t)
		virtual.Sleep(time.Second)
		c.writeAsOther(t, 5)
		virtual.Sleep(deletionGracePeriod)
		c.expect(t, causeTruncated)
	})
	inBothModes(t, "recorded, but unchecked at the start", func(t *testing.T, fake *kfake.Cluster, c *watchedConnector) {
		t.Helper()
		c.falsify(func(e *extent) { e.End += 5 })
		c.stop(t)
		failOrders(fake, kmsg.ListOffsets, kerr.NotLeaderForPartition, 1)
		c.start(t)
		virtual.Sleep(time.Second)
		c.writeAsOther(t, 5)
		c.expectOnce(t, causeTruncated)
	})
}

// The fetch has the size of the lost batch, which a broker exceeds only for the first partition.
func TestWatch_RefilledByLargerBatch(t *testing.T) {
	inBothModes(t, "12 topics", func(t *testing.T, _ *kfake.Cluster, c *watchedConnector) {
		t.Helper()
		large := make([]byte, 200<<10)
		_, _ = rand.Read(large) // it cannot fail
		for i := range 12 {
			check(t, c.sink.Append(t.Context(), batchOf(&format.Topic{Name: "t" + strconv.Itoa(i)}, "a", string(large))))
		}
		c.commit(t)
		c.watch.withLock(func() {
			for _, p := range c.watch.selectPartitions(func(p *watchedPartition) bool { return p.topic.name != "orders" }) {
				p.committed.Producer, p.committed.Bytes = p.committed.Producer+1, 100
			}
		})
		c.stop(t)
		c.takeOver(t)
		var marked atomic.Int32
		c.watch.cfg.Damaged = func(_ string, topics []string) { marked.Add(int32(len(topics))) }
		c.watch.Start(nil)
		virtual.Sleep(time.Second)
		if marked.Load() != 12 {
			t.Errorf("marked %d of 12 topics", marked.Load())
		}
	})
}

func TestWatch_LeaderChangeBeforeFetch(t *testing.T) {
	inBothModes(t, "refilled", func(t *testing.T, fake *kfake.Cluster, c *watchedConnector) {
		t.Helper()
		c.stop(t)
		c.takeOver(t)
		c.write(t, 1)
		c.falsify(func(e *extent) { e.Producer++ })
		check(t, fake.MoveTopicPartition("orders", 0, (fake.LeaderFor("orders", 0)+1)%3))
		c.watch.checkTopics(t.Context())
		c.watch.Start(nil)
		virtual.Sleep(time.Minute)
		c.expect(t, causeTruncated)
	})
}

// A broker exceeds the size of a fetch only for the first partition, and returns no records for the others.
func TestWatch_SearchesLargeBatches(t *testing.T) {
	runWatched(t, "120 topics", false, func(t *testing.T, _ *kfake.Cluster, c *watchedConnector) {
		t.Helper()
		for i := range 120 {
			large := make([]byte, minSearchBytes+1000)
			_, _ = rand.Read(large) // it cannot fail
			check(t, c.sink.Append(t.Context(), batchOf(&format.Topic{Name: "t" + strconv.Itoa(i)}, "a", string(large), "b", "2")))
		}
		c.commit(t)
		c.crash()
		c.start(t)
		virtual.Sleep(2 * time.Second)
		scanned := c.watch.newProbes(func(p *watchedPartition) bool { return p.search.complete && !p.search.pending })
		c.expect(t)
		if len(scanned) != 121 {
			t.Errorf("found %d of 121 commits", len(scanned))
		}
	})
}

// encodeLog returns batches that start at offset 0. A batch is "EPOCH:SEQUENCE" for two records of producer 1,
// "EPOCH:commit", "EPOCH:abort", "EPOCH:empty" for an emptied marker, "other", or "gap" for a removed one.
func encodeLog(t *testing.T, batches string) (log []byte, end int64) {
	t.Helper()
	for text := range strings.FieldsSeq(batches) {
		b := kmsg.RecordBatch{FirstOffset: end, Magic: 2, ProducerID: 2, NumRecords: 1}
		if epoch, kind, ok := strings.Cut(text, ":"); ok {
			b.ProducerID, b.ProducerEpoch = 1, int16(epoch[0]-'0')
			if sequence, err := strconv.Atoi(kind); err == nil {
				b.FirstSequence, b.NumRecords, b.LastOffsetDelta = int32(sequence), 2, 1
			} else if kind == "empty" {
				b.Attributes, b.NumRecords = attrControl, 0
			} else {
				b.Attributes = attrControl
				r := kmsg.Record{Key: []byte{0, 0, 0, map[string]byte{"commit": 1}[kind]}}
				r.Length = int32(len(r.AppendTo(nil)) - 1)
				b.NumRecords, b.Records = 1, r.AppendTo(nil)
			}
		}
		b.Length = int32(len(b.AppendTo(nil)) - offLeaderEpoch)
		end += int64(b.LastOffsetDelta) + 1
		if text != "gap" {
			log = b.AppendTo(log)
		}
	}
	return log, end
}

// fetchFrom returns the batches from the one that contains an offset.
func fetchFrom(log []byte, offset int64) *kmsg.FetchResponseTopicPartition {
	for h, rest, ok := cutBatch(log); ok && h.lastOffset() < offset; h, rest, ok = cutBatch(rest) {
		log = rest
	}
	return &kmsg.FetchResponseTopicPartition{RecordBatches: log}
}

// The last commit has the epoch 5, and ends before the sequence number 4.
func TestCommitSearch_Advance(t *testing.T) {
	for batches, want := range map[string]bool{
		"5:0 5:commit 5:2 other 5:commit 5:4 6:abort":      false,
		"4:0 5:commit other 5:0 5:2 6:commit 6:0 7:abort":  false, // KIP-890
		"4:0 5:commit other 5:0 5:2 6:commit 6:0 7:commit": false,
		"5:0 5:commit gap other":                           false,
		"5:2 5:empty 6:0":                                  false,
		"5:0 5:commit other other other":                   true,
		"5:0 5:commit other 6:0 6:commit":                  true,
		"5:0 6:commit other other":                         true,
		"4:2 other other other 5:commit 5:0 5:2 6:abort":   true,
		"5:2 other 6:abort":                                true,
		"5:2 5:4 6:abort":                                  true,
		"5:2 6:0 7:commit":                                 true,
		"5:2 other":                                        true,
	} {
		log, end := encodeLog(t, batches)
		e := manifestEntry{owner: producer{1, 5}, sequence: 4}
		for _, size := range []int{len(log), 100} { // a fetch may end within a batch
			for _, stored := range []extent{{}, {End: end - 1}} {
				s, lost := newCommitSearch(e, stored), false
				for i := 0; s.pending && i < 20; i++ {
					f := fetchFrom(log, s.next)
					f.RecordBatches = f.RecordBatches[:min(size, len(f.RecordBatches))]
					lost = s.advance(f, e, end)
				}
				if lost != want || s.pending {
					t.Errorf("%s, %d bytes at a time from %d: got %t and %+v", batches, size, stored.End, lost, s)
				}
			}
		}
	}
}
