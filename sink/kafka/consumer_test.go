package kafka

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"

	"cdcd/internal/test/env/kafkatest"
)

func (f scanFixture) newConsumer() *Consumer {
	c, err := NewConsumer(Config{Brokers: f.cluster.Brokers()}, f.timeout)
	f.check(err)
	f.t.Cleanup(c.Close)
	return c
}

// answerFetches makes the broker return the given topics for every fetch.
func (f scanFixture) answerFetches(topics ...kmsg.FetchResponseTopic) {
	f.cluster.Fake().ControlKey(kmsg.Fetch.Int16(), func(req kmsg.Request) (kmsg.Response, error, bool) {
		f.cluster.Fake().KeepControl()
		resp := req.ResponseKind().(*kmsg.FetchResponse)
		resp.Topics = topics
		return resp, nil, true
	})
}

func TestConsumer_OldBrokers(t *testing.T) {
	for name, versions := range map[string]*kversion.Versions{"1.0": kversion.V1_0_0(), "2.1": kversion.V2_1_0(), "2.3": kversion.V2_3_0(), "2.8": kversion.V2_8_0()} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := scanFixture{t, kafkatest.Fake(t, kfake.MaxVersions(versions), kfake.SeedTopics(1, "t")), "t", 10 * time.Second}
			f.produce(f.newClient(), 0, 1, "a", "b")
			_, err := f.newConsumer().Describe(t.Context(), f.topic)
			f.check(err)
			f.expectKeys("a b", nil)
		})
	}
}

func TestConsumer_ZeroTimeoutAndNilCallback(t *testing.T) {
	f := newScanFixture(t, kafkatest.Fake(t), 1)
	f.produce(f.newClient(), 0, 1, "a")
	f.timeout = 0
	if r, err := f.newConsumer().NewCursor(f.topic, 0, nil).Next(t.Context(), 0, 1); r == nil {
		t.Errorf("no record: %v", err)
	}
}

func legacyMessage(magic int8, codec Compression, offset int64, value []byte) []byte {
	b := (&kmsg.MessageV0{Offset: offset, Attributes: int8(codec), Value: value}).AppendTo(nil)
	if magic == 1 {
		b = (&kmsg.MessageV1{Offset: offset, Magic: 1, Attributes: int8(codec), Timestamp: 100, Value: value}).AppendTo(nil)
	}
	binary.BigEndian.PutUint32(b[offLength:], uint32(len(b)-offLeaderEpoch))
	binary.BigEndian.PutUint32(b[offLeaderEpoch:], crc32.ChecksumIEEE(b[offMagic:]))
	return b
}

func TestCursor_LegacyMessages(t *testing.T) {
	for magic := range int8(2) {
		f := newScanFixture(t, kafkatest.Fake(t), 1)
		f.timeout = 10 * time.Second
		// Compaction has removed offset 12. Inner offsets are absolute in v0, and relative in v1.
		first := 11 * int64(1-magic)
		var inner bytes.Buffer
		w := gzip.NewWriter(&inner)
		_, err := w.Write(slices.Concat(legacyMessage(magic, None, first, []byte("b")), legacyMessage(magic, None, first+2, []byte("c"))))
		f.check(err)
		f.check(w.Close())
		corrupt := legacyMessage(magic, None, 15, []byte("d"))
		corrupt[len(corrupt)-1]++
		f.answerFetches(kmsg.FetchResponseTopic{Partitions: []kmsg.FetchResponseTopicPartition{{RecordBatches: slices.Concat(
			legacyMessage(magic, None, 10, []byte("a")), legacyMessage(magic, Gzip, 13, inner.Bytes()), legacyMessage(magic, None, 14, nil), corrupt,
		)}}})
		for from, want := range map[int64]string{0: "10a 11b 13c 14 ", 12: "13c 14 "} {
			c := f.newConsumer().NewCursor(f.topic, 0, nil)
			var got []byte
			r, err := c.Next(t.Context(), from, 15)
			for ; r != nil; r, err = c.Next(t.Context(), from, 15) {
				got = fmt.Appendf(got, "%d%s ", r.Offset, r.Value)
				if (r.Value == nil) != (r.Offset == 14) || r.Timestamp != []int64{-1, 100}[magic] {
					t.Errorf("v%d: record = %+v", magic, r)
				}
			}
			if err != nil || string(got) != want {
				t.Fatalf("v%d: got %q, %v; want %q", magic, got, err, want)
			}
			if _, err := c.Next(t.Context(), from, 16); err == nil {
				t.Errorf("v%d: a wrong checksum was accepted", magic)
			}
		}
	}
}

func TestScanner_ThrottledFetch(t *testing.T) {
	t.Parallel()
	f := newScanFixture(t, kafkatest.Fake(t), 1)
	f.produce(f.newClient(), 0, 1, "a")
	f.answerFetches()
	f.timeout = 2 * time.Second
	if _, err := f.scan(nil); err == nil || !strings.Contains(err.Error(), "quota") || strings.Contains(err.Error(), "--timeout") {
		t.Errorf("error = %v; want one that names the quota and no flag", err)
	}
}

func TestScanner_ProgressFollowsEachFetch(t *testing.T) {
	f := newScanFixture(t, kafkatest.Fake(t), 3)
	f.produce(f.newClient(), 0, readBytes/2, "a", "b")
	f.produce(f.newClient(), 2, 1, "c", "d")
	var got []byte
	f.check(Scanner{
		Config: Config{Brokers: f.cluster.Brokers()}, Timeout: f.timeout,
		Progress: func(done, total int64) { got = fmt.Appendf(got, " %d/%d ", done, total) },
		Record:   func(r ScannedRecord) error { got = append(got, r.Key...); return nil },
	}.Scan(t.Context(), f.topic))
	if want := "a 1/4 b 2/4 cd 4/4 "; string(got) != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
