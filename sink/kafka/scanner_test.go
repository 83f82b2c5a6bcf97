package kafka

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"cdcd/internal/test/env/kafkatest"
	"cdcd/internal/test/env/tier"
	"cdcd/internal/test/env/wait"
)

// scanFixture is a topic whose records repeat their key in a header.
type scanFixture struct {
	t       *testing.T
	cluster *kafkatest.Cluster
	topic   string
	timeout time.Duration
}

func newScanFixture(t *testing.T, c *kafkatest.Cluster, partitions int) scanFixture {
	t.Helper()
	f := scanFixture{t, c, strings.ReplaceAll(t.Name(), "/", "."), time.Minute}
	c.CreateTopic(t, f.topic, partitions, map[string]string{"max.message.bytes": "100000000"})
	return f
}

func (f scanFixture) check(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f scanFixture) newClient(opts ...kgo.Opt) *kgo.Client {
	cl, err := kgo.NewClient(append([]kgo.Opt{
		kgo.SeedBrokers(f.cluster.Brokers()...), kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.MetadataMinAge(50 * time.Millisecond),
		kgo.ProducerBatchMaxBytes(90 << 20), kgo.ProducerBatchCompression(kgo.NoCompression()),
	}, opts...)...)
	f.check(err)
	f.t.Cleanup(cl.Close)
	return cl
}

func (f scanFixture) produce(cl *kgo.Client, partition, size int, keys ...string) {
	f.t.Helper()
	for _, key := range keys {
		f.check(cl.ProduceSync(f.t.Context(), &kgo.Record{
			Topic: f.topic, Partition: int32(partition), Key: []byte(key), Value: make([]byte, size),
			Headers: []kgo.RecordHeader{{Key: "null"}, {Key: "key", Value: []byte(key)}},
		}).FirstErr())
	}
}

// scan returns the keys. It calls afterFirst, if not nil, after the first record.
func (f scanFixture) scan(afterFirst func()) (string, error) {
	var keys []string
	var left int64
	err := Scanner{
		Config: Config{Brokers: f.cluster.Brokers()}, Timeout: f.timeout,
		Progress: func(done, total int64) { left = total - done },
		Record: func(r ScannedRecord) error {
			if len(r.Headers) != 2 || string(r.Headers[1].Name) != "key" || !slices.Equal(r.Headers[1].Value, r.Key) {
				f.t.Errorf("record %q has the headers %q", r.Key, r.Headers)
			}
			if keys = append(keys, string(r.Key)); len(keys) == 1 && afterFirst != nil {
				afterFirst()
			}
			return nil
		},
	}.Scan(f.t.Context(), f.topic)
	if err == nil && left != 0 {
		f.t.Errorf("progress ended with %d offsets left", left)
	}
	return strings.Join(keys, " "), err
}

func (f scanFixture) expectKeys(want string, afterFirst func()) {
	f.t.Helper()
	if got, err := f.scan(afterFirst); err != nil || got != want {
		f.t.Errorf("scan = %q, %v; want %q", got, err, want)
	}
}

func (f scanFixture) expectError(want string, afterFirst func()) {
	f.t.Helper()
	if _, err := f.scan(afterFirst); err == nil || errors.Is(err, ErrMissingTopic) || !strings.Contains(err.Error(), want) {
		f.t.Errorf("error = %v; want %q", err, want)
	}
}

func TestScanner_RealBroker(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	c := authorizing(t, 2)
	t.Run("codecs", func(t *testing.T) {
		f := newScanFixture(t, c, 6)
		for i, codec := range []kgo.CompressionCodec{kgo.NoCompression(), kgo.GzipCompression(), kgo.SnappyCompression(), kgo.Lz4Compression(), kgo.ZstdCompression()} {
			f.produce(f.newClient(kgo.ProducerBatchCompression(codec)), i+1, 100_000, itoa(i))
		}
		f.expectKeys("0 1 2 3 4", nil)
	})
	t.Run("transactions", func(t *testing.T) {
		f := newScanFixture(t, c, 2)
		cl := f.newClient(kgo.TransactionalID("scan"))
		for _, key := range []string{"committed", "aborted"} {
			f.check(cl.BeginTransaction())
			f.produce(cl, 0, 1, key)
			f.check(cl.EndTransaction(t.Context(), key == "committed"))
		}
		f.check(cl.BeginTransaction())
		f.produce(cl, 1, 1, "open")
		f.produce(f.newClient(), 1, 1, "later")
		f.expectKeys("committed aborted open later", nil)
	})
	t.Run("large", func(t *testing.T) {
		f := newScanFixture(t, c, 1)
		f.produce(f.newClient(kgo.ProducerBatchCompression(kgo.Lz4Compression())), 0, maxInflated+1, "compressed")
		f.produce(f.newClient(), 0, maxResponse+1, "plain")
		f.expectKeys("compressed plain", nil)
	})
	t.Run("retention", func(t *testing.T) {
		f := newScanFixture(t, c, 3)
		cl := f.newClient()
		for partition := range 3 {
			f.produce(cl, partition, 1, "a", "b")
		}
		f.expectKeys("a b b", func() {
			f.produce(cl, 2, 1, "c", "d")
			deleted, err := kadm.NewClient(cl).DeleteRecords(t.Context(), kadm.OffsetsList{{Topic: f.topic, Partition: 1, At: 1}, {Topic: f.topic, Partition: 2, At: 3}}.Offsets())
			f.check(errors.Join(err, deleted.Error()))
		})
		f.expectKeys("a b b d", nil)
	})
	t.Run("acls", func(t *testing.T) {
		f := newScanFixture(t, c, 1)
		f.produce(f.newClient(), 0, 1, "a")
		setACL(t, c, kmsg.ACLResourceTypeTopic, f.topic, kmsg.ACLOperationRead, kmsg.ACLPermissionTypeDeny)
		f.expectError("ACL Read", nil)
		setACL(t, c, kmsg.ACLResourceTypeTopic, f.topic, kmsg.ACLOperationDescribe, kmsg.ACLPermissionTypeDeny)
		f.expectError("ACL Describe", nil)
	})
	t.Run("killed", func(t *testing.T) {
		f := newScanFixture(t, c, 1)
		f.produce(f.newClient(), 0, readBytes, "a", "b")
		f.timeout = time.Second
		f.expectError("timed out", func() { f.check(c.Kill(0)) })
	})
}

func TestScanner_CompactedTopic(t *testing.T) {
	if os.Getenv("CDCD_TEST_ALL") == "" {
		t.Skip("set CDCD_TEST_ALL=1")
	}
	for _, release := range []kafkatest.Release{kafkatest.Oldest, kafkatest.Newest} {
		t.Run(string(release), func(t *testing.T) {
			c := kafkatest.Start(t, kafkatest.Config{Release: release, Properties: map[string]string{"log.cleaner.enable": "true", "log.cleaner.backoff.ms": "100"}})
			f := newScanFixture(t, c, 1)
			c.Configure(t, f.topic, map[string]string{"cleanup.policy": "compact", "segment.ms": "1", "min.cleanable.dirty.ratio": "0", "delete.retention.ms": "0"})
			for i, key := range []string{"a", "b", "b", "c", "b", "d", "aborted"} { // each producer's last batch remains, even if empty
				cl := f.newClient(kgo.ProducerBatchCompression(kgo.GzipCompression()), kgo.TransactionalID(itoa(i)))
				f.check(cl.BeginTransaction())
				f.produce(cl, 0, 1000, key)
				time.Sleep(100 * time.Millisecond) //nolint:forbidigo // exceeds the broker's segment.ms, so the marker starts a new segment
				f.check(cl.EndTransaction(t.Context(), key != "aborted"))
			}
			if !wait.Within(wait.Timeout, func() bool {
				keys, err := f.scan(nil)
				f.check(err)
				return keys == "a c b d"
			}) {
				f.expectKeys("a c b d", nil)
			}
		})
	}
}

func TestScanner_MissingTopicIsNotCreated(t *testing.T) {
	t.Parallel()
	f := scanFixture{t, kafkatest.Fake(t, kfake.AllowAutoTopicCreation()), "missing", time.Minute}
	if _, err := f.scan(nil); !errors.Is(err, ErrMissingTopic) {
		t.Errorf("error = %v", err)
	}
}

func TestScanner_LeaderChangeAndEmptyFetch(t *testing.T) {
	t.Parallel()
	c := kafkatest.Fake(t, kfake.NumBrokers(3))
	f := newScanFixture(t, c, 2)
	f.produce(f.newClient(), 0, 1, "a")
	f.produce(f.newClient(), 1, 1, "b")
	f.expectKeys("a b", func() { f.check(c.Fake().MoveTopicPartition(f.topic, 1, (c.Fake().LeaderFor(f.topic, 1)+1)%3)) })

	c.Fake().ControlKey(kmsg.Fetch.Int16(), func(req kmsg.Request) (kmsg.Response, error, bool) {
		c.Fake().KeepControl()
		resp := req.ResponseKind().(*kmsg.FetchResponse)
		resp.Topics = []kmsg.FetchResponseTopic{{Topic: f.topic, Partitions: []kmsg.FetchResponseTopicPartition{{HighWatermark: 1}}}}
		return resp, nil, true
	})
	f.timeout = time.Second
	f.expectError("timed out", nil)
}

func TestScanner_EmptyBatchAfterGap(t *testing.T) {
	b := (&kmsg.RecordBatch{FirstOffset: 5, LastOffsetDelta: 2, Length: headerSize - offLeaderEpoch, Magic: 2, Attributes: 1}).AppendTo(nil)
	c := Cursor{response: kmsg.FetchResponseTopicPartition{RecordBatches: b}}
	if _, err := c.Next(t.Context(), 0, 8); err == nil {
		t.Error("a wrong checksum was accepted")
	}
	binary.BigEndian.PutUint32(b[offCRC:], crc32.Checksum(b[offAttributes:], castagnoli))
	if _, err := c.Next(t.Context(), 0, 8); err != nil || c.offset != 8 {
		t.Errorf("next offset = %d, %v; want 8", c.offset, err)
	}
}

func TestCursor_Timestamps(t *testing.T) {
	for attributes, want := range map[int16]int64{0: 103, attrLogAppendTime: 200} {
		r := (&kmsg.Record{Length: 6, TimestampDelta64: 3}).AppendTo(nil)
		b := (&kmsg.RecordBatch{
			Length: int32(headerSize - offLeaderEpoch + len(r)), Magic: 2, Attributes: attributes, FirstTimestamp: 100, MaxTimestamp: 200, NumRecords: 1, Records: r,
		}).AppendTo(nil)
		binary.BigEndian.PutUint32(b[offCRC:], crc32.Checksum(b[offAttributes:], castagnoli))
		c := Cursor{response: kmsg.FetchResponseTopicPartition{RecordBatches: b}}
		if got, err := c.Next(t.Context(), 0, 1); got == nil || got.Timestamp != want {
			t.Errorf("record = %+v, %v; want the timestamp %d", got, err, want)
		}
	}
}

func FuzzScannedHeaders(f *testing.F) {
	f.Add([]byte{4, 2, 'a', 1, 2, 'b', 2, 'c'})
	f.Fuzz(func(t *testing.T, b []byte) {
		if headers, _ := appendScannedHeaders(nil, b); len(headers) > len(b) {
			t.Errorf("%d headers from %d bytes", len(headers), len(b))
		}
	})
}
