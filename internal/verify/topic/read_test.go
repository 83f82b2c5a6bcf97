package topic

import (
	"bytes"
	"errors"
	"fmt"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"cdcd/internal/test/env/daemontest"
	"cdcd/internal/test/env/kafkatest"
	"cdcd/sink/kafka"
)

// fixture is a client and a cluster with the topic "t".
type fixture struct {
	*Client

	t       *testing.T
	cluster *kafkatest.Cluster
}

func newFixture(t *testing.T, cluster *kafkatest.Cluster, partitions int, config Config) fixture {
	t.Helper()
	cluster.CreateTopic(t, "t", partitions, map[string]string{"cleanup.policy": "compact,delete", "retention.ms": "3600000"})
	config.Kafka = kafka.Config{Brokers: cluster.Brokers()}
	return fixture{open(t, config), t, cluster}
}

func open(t *testing.T, config Config) *Client {
	t.Helper()
	config.Interactive = true
	c, err := Open(t.Context(), config)
	check(t, err)
	t.Cleanup(c.Close)
	return c
}

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Fatalf("got error %v, want %q", err, text)
	}
}

func (f fixture) producer(options ...kgo.Opt) *kgo.Client {
	p, err := kgo.NewClient(append(options, kgo.SeedBrokers(f.cluster.Brokers()...), kgo.DefaultProduceTopic("t"), kgo.RecordPartitioner(kgo.ManualPartitioner()))...)
	check(f.t, err)
	f.t.Cleanup(p.Close)
	return p
}

// produce writes each record in its own batch.
func (f fixture) produce(p *kgo.Client, records ...*kgo.Record) {
	for _, r := range records {
		check(f.t, p.ProduceSync(f.t.Context(), r).FirstErr())
	}
}

func record(s string) *kgo.Record { return kgo.KeyStringRecord(s[:1], s) }

// visits lists records as "offset:value" or "offset:reason".
type visits []string

func (v *visits) add(r *Record) error {
	*v = append(*v, fmt.Sprintf("%d:%s%s", r.Offset, r.Value, r.Unresolved))
	return nil
}

// wantRead reads the consecutive ranges between the bounds of partition 0.
func (f fixture) wantRead(want string, bounds ...int64) {
	f.t.Helper()
	var got visits
	for i := range bounds[1:] {
		check(f.t, f.Read(f.t.Context(), "t", Offsets{bounds[i]}, Offsets{bounds[i+1]}, got.add))
	}
	if strings.Join(got, " ") != want {
		f.t.Errorf("Read(%v): got %q, want %q", bounds, got, want)
	}
}

func (f fixture) wantReadAt(want string, offsets ...int64) {
	f.t.Helper()
	var got visits
	check(f.t, f.ReadAt(f.t.Context(), "t", 0, offsets, got.add))
	if strings.Join(got, " ") != want {
		f.t.Errorf("ReadAt(%v): got %q, want %q", offsets, got, want)
	}
}

func TestRead_Transactions(t *testing.T) {
	clusters := []*kafkatest.Cluster{kafkatest.Fake(t)}
	if daemontest.Everything() {
		clusters = append(clusters, kafkatest.Start(t, kafkatest.Config{}), kafkatest.Start(t, kafkatest.Config{Release: kafkatest.Oldest}))
	}
	for _, cluster := range clusters {
		f := newFixture(t, cluster, 1, Config{})
		p := f.producer(kgo.TransactionalID("p"))
		for i, value := range []string{"a", "b", "c", "d", "e"} {
			check(t, p.BeginTransaction())
			f.produce(p, record(value), record(value))
			check(t, p.EndTransaction(t.Context(), i%2 == 1))
		}
		check(t, p.BeginTransaction())
		f.produce(p, record("open"))
		for split := range int64(16) {
			f.wantRead("3:b 4:b 9:d 10:d", 0, split, 15)
		}
		f.wantReadAt("4:b 10:d", 0, 4, 7, 10, 14)

		end, err := f.EndOffsets(t.Context(), "t")
		check(t, err)
		impatient := open(t, Config{Kafka: f.config.Kafka, Timeout: 2 * time.Second})
		wantError(t, impatient.Read(t.Context(), "t", Offsets{15}, end, nil), "still open at offset 15")
		check(t, p.EndTransaction(t.Context(), true))
		f.wantRead("15:open", 15, end[0])
	}
}

func TestRead_CompactionGaps(t *testing.T) {
	f := newFixture(t, kafkatest.Fake(t), 1, Config{})
	f.produce(f.producer(), record("a"), record("b1"), record("b2"), record("b3"), record("c"))
	f.cluster.Fake().Compact()
	f.wantRead("0:a", 0, 2)
	f.wantRead("3:b3 4:c", 2, 5)
	f.wantReadAt("0:a 3:b3", 0, 1, 2, 3)
}

func TestRead_RetentionAndLeaderChangeDuringRead(t *testing.T) {
	f := newFixture(t, kafkatest.Fake(t, kfake.NumBrokers(2)), 1, Config{})
	f.produce(f.producer(), record("a"), record("b"), record("c"))
	var got visits
	fake := f.cluster.Fake()
	r := f.newReader("t", 1, func(r *Record) error {
		check(t, fake.DeleteRecords("t", 0, 2))
		check(t, fake.MoveTopicPartition("t", 0, 1-fake.LeaderFor("t", 0)))
		return got.add(r)
	})
	check(t, r.readRange(t.Context(), 0, 3))
	if fmt.Sprint(got) != "[0:a 2:c]" {
		t.Errorf("got %v", got)
	}
	f.wantRead("", 0, 1)
	f.wantReadAt("2:c", 0, 2)
	info, err := f.Describe(t.Context(), "t")
	check(t, err)
	if got := fmt.Sprint(info.Start, info.End, info.Policy, info.Retention); got != "[2] [3]compact,delete1h0m0s" || info.ID == [16]byte{} {
		t.Errorf("got %+v", info)
	}
}

func TestRead_EmptyResponseIsNotTheEnd(t *testing.T) {
	f := newFixture(t, kafkatest.Fake(t), 1, Config{})
	f.produce(f.producer(), record("a"))
	f.cluster.Fake().ControlKey(int16(kmsg.Fetch), func(r kmsg.Request) (kmsg.Response, error, bool) {
		response := r.ResponseKind().(*kmsg.FetchResponse)
		response.Topics = []kmsg.FetchResponseTopic{{Partitions: []kmsg.FetchResponseTopicPartition{{HighWatermark: 1, LastStableOffset: 1}}}}
		return response, nil, true
	})
	f.wantRead("0:a", 0, 1)
}

func TestRead_MissingOrRecreatedTopic(t *testing.T) {
	f := newFixture(t, kafkatest.Fake(t, kfake.AllowAutoTopicCreation()), 1, Config{})
	if _, err := f.Describe(t.Context(), "other"); !errors.Is(err, kafka.ErrMissingTopic) {
		t.Errorf("got %v, want ErrMissingTopic", err)
	}
	_, err := f.EndOffsets(t.Context(), "t")
	check(t, err)
	check(t, f.cluster.Fake().DeleteTopic("t"))
	f.cluster.CreateTopic(t, "t", 1, nil)
	err = f.Read(t.Context(), "t", nil, Offsets{1}, nil)
	wantError(t, err, "recreated")
}

func TestOffsetsAt(t *testing.T) {
	f := newFixture(t, kafkatest.Fake(t), 4, Config{})
	p, now := f.producer(), time.Now().UnixMilli()
	for partition, ages := range [][]int64{{2, 0, -1}, {2, 1}, {-1}} {
		for _, age := range ages {
			f.produce(p, &kgo.Record{Partition: int32(partition), Key: []byte("k"), Timestamp: time.UnixMilli(now - age)})
		}
	}
	got, err := f.OffsetsAt(t.Context(), "t", now)
	if want := "[1 2 0 0]"; err != nil || fmt.Sprint(got) != want {
		t.Errorf("got %v, %v, want %s", got, err, want)
	}
}

func TestRead_MemoryIsIndependentOfCompression(t *testing.T) {
	f := newFixture(t, kafkatest.Fake(t), 4, Config{})
	value := bytes.Repeat([]byte("0123456789"), 50_000)
	for i, codec := range []kgo.CompressionCodec{kgo.ZstdCompression(), kgo.Lz4Compression(), kgo.SnappyCompression(), kgo.GzipCompression()} {
		p := f.producer(kgo.ProducerBatchCompression(codec))
		for range 60 {
			f.produce(p, &kgo.Record{Partition: int32(i), Key: value[:1], Value: value})
		}
	}
	liveBytes := func() int64 {
		var stats runtime.MemStats
		runtime.GC()
		runtime.GC() // empties the pools
		runtime.ReadMemStats(&stats)
		return int64(stats.HeapAlloc)
	}
	before, growth, equal := liveBytes(), int64(0), 0
	err := f.Read(t.Context(), "t", nil, Offsets{60, 60, 60, 60}, func(r *Record) error {
		if bytes.Equal(r.Value, value) {
			equal++
		}
		if r.Offset%59 == 0 {
			growth = max(growth, liveBytes()-before)
		}
		return nil
	})
	check(t, err)
	if equal != 240 || growth > 15<<20 {
		t.Errorf("read %d of 240 records with %d more bytes in use", equal, growth)
	}
}

func TestRead_RateLimit(t *testing.T) {
	f := newFixture(t, kafkatest.Fake(t), 1, Config{BytesPerSecond: 100_000})
	f.produce(f.producer(kgo.ProducerBatchCompression(kgo.NoCompression())), record(strings.Repeat("a", 50_000)))
	start := time.Now()
	err := f.Read(t.Context(), "t", nil, Offsets{1}, new(visits).add)
	check(t, err)
	if took := time.Since(start); took < 200*time.Millisecond { //nolint:forbidigo // a lower bound
		t.Errorf("half a second's budget was read in %s", took)
	}
}

func TestRead_ErrorsNameFlags(t *testing.T) {
	f := newFixture(t, kafkatest.Fake(t), 1, Config{Timeout: time.Second})
	wantError(t, f.Read(t.Context(), "t", nil, Offsets{1}, nil), "increase --timeout")
	wantError(t, f.Read(t.Context(), "t", Offsets{5}, Offsets{6}, nil), "with --restart")
}
