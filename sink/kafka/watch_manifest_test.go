package kafka

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"cdcd/internal/mark"
	"cdcd/internal/test/env/fuzztest"
	"cdcd/internal/test/env/virtual"
	"cdcd/sink/format"
)

// listManifests returns the committed entries.
func (c *watchedConnector) listManifests(t *testing.T) (entries []manifestEntry) {
	t.Helper()
	reader, err := c.watch.txn.openStateReader(t.Context())
	check(t, err)
	start, end, err := reader.offsetRange(t.Context())
	check(t, err)
	check(t, reader.read(t.Context(), start, end, func(r record) error {
		if string(r.key) == manifestKey {
			for e, rest, ok := cutManifestEntry(r.value); ok; e, rest, ok = cutManifestEntry(rest) {
				e.owner = r.producer
				entries = append(entries, e)
			}
		}
		return nil
	}))
	return entries
}

// Transactions are closed while they are queued, in flight or acknowledged, and in the middle of a batch.
func TestManifest_PredictsEachCommit(t *testing.T) {
	for _, classic := range []bool{false, true} {
		runWatched(t, fmt.Sprint("classic=", classic), false, func(t *testing.T, fake *kfake.Cluster, c *watchedConnector) {
			t.Helper()
			c.stop(t)
			check(t, fake.CreateTopic("wide", 3, nil))
			c.topic, c.target.Classic, c.target.Size, c.target.BatchSize = &format.Topic{Name: "wide"}, classic, 2000, 500
			c.takeOver(t)
			random := rand.New(rand.NewPCG(1, 1))
			for range 1000 {
				check(t, c.sink.Append(t.Context(), batchOf(c.topic, strconv.Itoa(random.Int()), string(make([]byte, random.IntN(300))))))
				switch n := random.IntN(30); {
				case n == 0:
					fake.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Produce}, Topic: "wide", Err: kerr.NotEnoughReplicas, Count: 1})
				case n < 3:
					virtual.Sleep(time.Duration(random.IntN(20)) * time.Millisecond)
				case n < 12:
					check(t, c.sink.Commit(t.Context(), at(1)))
				}
			}
			c.commit(t)
			entries := c.listManifests(t)
			for index := range int32(3) {
				reader := partitionReader{client: c.watch.k.client, topic: "wide", partition: index, leader: fake.LeaderFor("wide", index)}
				part, err := reader.fetch(t.Context(), 0, 0, uncommitted)
				check(t, err)
				left := slices.DeleteFunc(slices.Clone(entries), func(e manifestEntry) bool {
					return e.index != index || e.fingerprint != c.watch.topics["wide"].fingerprint()
				})
				if len(left) < 20 {
					t.Fatalf("partition %d has only %d commits", index, len(left))
				}
				var last fetchedBatch
				for h, rest, ok := cutBatch(part.RecordBatches); ok; h, rest, ok = cutBatch(rest) {
					if !h.isCommitMarker() {
						last = h
						continue
					}
					e := left[0]
					left = left[1:]
					if e.minEnd != h.baseOffset()+1 || !e.endsWith(last) {
						t.Fatalf("partition %d: the entry %+v belongs to the marker at %d", index, e, h.baseOffset())
					}
					if s := newCommitSearch(e, extent{}); s.advance(fetchFrom(part.RecordBatches, s.next), e, part.HighWatermark) || s.pending || s.next != e.minEnd {
						t.Fatalf("partition %d: the search for %+v ends with %+v", index, e, s)
					}
				}
				if len(left) > 0 {
					t.Errorf("partition %d has no markers for %+v", index, left)
				}
			}
		})
	}
}

// commitTooMany crashes after a commit whose manifest has n more offsets than the partition, because kfake
// cannot lose records.
func (c *watchedConnector) commitTooMany(t *testing.T, n int64) {
	t.Helper()
	c.watch.withLock(func() {
		p := c.watch.topics[c.topic.Name].partitions[0]
		p.baseline = p.committed.next() + n
	})
	c.commit(t)
	c.crash()
}

func TestWatch_TailOfUnrecordedCommit(t *testing.T) {
	for name, start := range map[string]watchTest{
		"idle": func(t *testing.T, _ *kfake.Cluster, c *watchedConnector) { t.Helper(); c.start(t) },
		"write before the manifests": func(t *testing.T, _ *kfake.Cluster, c *watchedConnector) {
			t.Helper()
			c.takeOver(t)
			c.write(t, 2)
			c.watch.Start(nil)
		},
		"write after the manifests": func(t *testing.T, _ *kfake.Cluster, c *watchedConnector) {
			t.Helper()
			c.takeOver(t)
			c.watch.readManifests(t.Context())
			c.write(t, 2)
		},
		"unavailable state topic": func(t *testing.T, fake *kfake.Cluster, c *watchedConnector) {
			t.Helper()
			c.takeOver(t)
			fake.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Fetch}, Topic: c.watch.txn.stateTopic, Err: kerr.NotLeaderForPartition, Count: 1})
			c.watch.Start(nil)
		},
		"no Read ACL": func(t *testing.T, fake *kfake.Cluster, c *watchedConnector) {
			t.Helper()
			failOrders(fake, kmsg.Fetch, kerr.TopicAuthorizationFailed, -1)
			c.start(t)
		},
		"lost raft": func(t *testing.T, _ *kfake.Cluster, c *watchedConnector) {
			t.Helper()
			c.stored = mark.Set{}
			c.stored.Apply(mark.Update{Topics: c.recorder.Topics()}) // from the backup
			c.start(t)
		},
	} {
		for lost, causes := range [][]string{nil, {causeShort}} {
			runWatched(t, fmt.Sprintf("%s/lost=%d", name, lost), false, func(t *testing.T, fake *kfake.Cluster, c *watchedConnector) {
				t.Helper()
				c.commitTooMany(t, int64(lost))
				start(t, fake, c)
				virtual.Sleep(5 * time.Second)
				c.expectOnce(t, causes...)
			})
		}
	}
	runWatched(t, "recorded after a completed transaction", false, func(t *testing.T, _ *kfake.Cluster, c *watchedConnector) {
		t.Helper()
		c.commitTooMany(t, 1)
		c.mirror(t)
		c.start(t)
		c.expectOnce(t)
	})
}

func TestWatch_CompletesUnrecordedCommit(t *testing.T) {
	runWatched(t, "lost marker", false, func(t *testing.T, fake *kfake.Cluster, c *watchedConnector) {
		t.Helper()
		c.forgetCommit(t)
		ended := hideMarker(fake, 7)
		c.start(t)
		virtual.Sleep(5 * time.Second)
		if !ended.Load() {
			t.Error("the transaction still hangs")
		}
		c.expectOnce(t, causeShort)
	})
	runWatched(t, "one partition has no leader", false, func(t *testing.T, fake *kfake.Cluster, c *watchedConnector) {
		t.Helper()
		c.watch.withLock(func() {
			topic := c.watch.topics["orders"]
			topic.partitions[0].leader = fake.LeaderFor("orders", 0)
			topic.ensurePartition(1)
			c.watch.report(damage{topic: causeShort})
		})
		c.watch.completeShort(t.Context())
		c.watch.withLock(func() {
			if p := c.watch.topics["orders"].partitions; p[0].marker != markerMissing || p[1].marker != markerDoubtful {
				t.Errorf("marker states: %d and %d", p[0].marker, p[1].marker)
			}
		})
	})
}

func TestManifest_NeedsLevel(t *testing.T) {
	runWatched(t, "finalize", false, func(t *testing.T, _ *kfake.Cluster, c *watchedConnector) {
		t.Helper()
		c.stop(t)
		c.unfinalized.Store(true)
		c.start(t)
		for _, want := range []int{2, 3} {
			c.write(t, 1)
			if entries := c.listManifests(t); len(entries) != want {
				t.Errorf("got %d entries, want %d", len(entries), want)
			}
			c.unfinalized.Store(false)
			virtual.Sleep(idleRoundDelay + time.Second)
		}
	})
}

func TestManifest_ManyPartitions(t *testing.T) {
	const count = 10000
	w := &watch{txn: &Transactional{protocol: protocolV1{}}, writesManifests: true}
	wide, in := &topic{watched: &watchedTopic{name: "wide", stored: true}}, &interval{}
	for index := range int32(count) {
		in.parts = append(in.parts, &partition{topic: wide, index: index})
	}
	var next int32
	w.writeManifest(in, func(_, value []byte) {
		if len(value) > maxManifest+32 {
			t.Errorf("a record has %d bytes", len(value))
		}
		for e, rest, ok := cutManifestEntry(value); ok && e.index == next; e, rest, ok = cutManifestEntry(rest) {
			next++
		}
	})
	if next != count {
		t.Errorf("partition %d is missing", next)
	}
}

func FuzzManifestEntry(f *testing.F) {
	largest := manifestEntry{fingerprint: math.MaxUint64, index: math.MaxInt32, minEnd: math.MaxInt64, sequence: math.MaxInt32}
	fuzztest.Run(f, func(t *testing.T, input string) {
		t.Helper()
		e, rest, ok := cutManifestEntry([]byte(input))
		if !ok {
			return
		}
		if again, _, _ := cutManifestEntry(e.appendTo(nil)); again != e || len(rest) >= len(input) || min(int64(e.index), e.minEnd, int64(e.sequence)) < 0 {
			t.Errorf("got %+v, then %+v", e, again)
		}
	}, string(largest.appendTo(nil)), string(manifestEntry{minEnd: 4, sequence: 3}.appendTo(nil)))
}
