package kafka

import (
	"bytes"
	"crypto/rand"
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	"cdcd/internal/test/env/kafkatest"
	"cdcd/sink/target"
)

// A second cached copy of a topic would repeat sequence numbers, and the broker would drop
// records as duplicates.
func TestCheckSize_ConcurrentWithAppend(t *testing.T) {
	brokers := kafkatest.Fake(t).Brokers()
	k, topic := open(t, brokers, func(c *Config) { c.Compression = None }), unique(t)
	large := batchOf(topic, "a", strings.Repeat("x", 2<<20))
	var wg sync.WaitGroup
	for range 4 {
		wg.Go(func() {
			err := k.CheckSize(t.Context(), large, 0)
			if _, ok := errors.AsType[*target.TooLargeError](err); !ok {
				t.Errorf("got %v, want a TooLargeError", err)
			}
		})
	}
	numbered(t, k, topic, 0, 2000, 7)
	wg.Wait()
	flush(t, k)
	checkNumbered(t, consume(t, brokers, 2000, topic.Name), 2000)
}

func TestMeasure_AgreesWithAppend(t *testing.T) {
	brokers, noise := kafkatest.Fake(t).Brokers(), make([]byte, 3<<20)
	_, _ = rand.Read(noise)
	for codec := range Zstd + 1 {
		k, topic := open(t, brokers, func(c *Config) { c.Compression = codec }), unique(t)
		first, err := k.Measure(t.Context(), batchOf(topic, "k", "v"), 0)
		if err != nil || first.MayCompact || first.Limit < defaultLimit-100 {
			t.Fatalf("%s: got %+v, %v", codec, first, err)
		}
		var want [][]byte
		for _, tt := range []struct {
			value    []byte
			tooLarge bool
		}{{noise[:first.Limit-1], false}, {noise[:defaultLimit], true}, {noise, true}, {bytes.Repeat([]byte("abc"), 1<<20), codec == None}} {
			b := batchOf(topic, "k", string(tt.value))
			m, err := k.Measure(t.Context(), b, 0)
			e, rejected := errors.AsType[*target.TooLargeError](k.Append(t.Context(), b))
			if err != nil || m.TooLarge != tt.tooLarge || rejected != tt.tooLarge || (rejected && e.Size < len(tt.value)) {
				t.Fatalf("%s, %d bytes: Measure returned %+v, %v; Append returned %v", codec, len(tt.value), m, err, e)
			}
			if !rejected {
				want = append(want, tt.value)
			}
		}
		flush(t, k)
		for i, r := range consume(t, brokers, len(want), topic.Name) {
			if string(r.Key) != "k" || !bytes.Equal(r.Value, want[i]) {
				t.Errorf("%s: record %d differs", codec, i)
			}
		}
	}
}

// The sink sends incompressible data uncompressed, so the broker's codec enlarges it.
func TestMeasure_LimitFitsInTopicCodec(t *testing.T) {
	brokers, noise := kafkatest.Start(t, kafkatest.Config{}).Brokers(), make([]byte, defaultLimit)
	_, _ = rand.Read(noise)
	for _, codec := range []Compression{Gzip, Snappy, LZ4, Zstd} {
		k, topic := open(t, brokers, func(c *Config) {
			c.Compression, c.Topics.Configs = codec, map[string]string{"compression.type": codec.String()}
		}), unique(t)
		m, err := k.Measure(t.Context(), batchOf(topic, "k", string(noise[:defaultLimit-80])), 0)
		if err != nil || !m.TooLarge {
			t.Errorf("%s, just below the limit: got %+v, %v", codec, m, err)
		}
		if err := k.Append(t.Context(), batchOf(topic, "k", string(noise[:m.Limit-1]))); err != nil {
			t.Fatal(err)
		}
		flush(t, k)
	}
}

func TestMeasure_HugeRecordIsAlwaysTooLarge(t *testing.T) {
	m := newGroupModel()
	m.k.codec, _ = newCompressor(Zstd)
	b, topic := batchOf(m.topics[0], "k", strings.Repeat("x", maxInflated)), m.k.topics["a"]
	for _, limit := range []int{defaultLimit, 1<<31 - 1} {
		topic.limit, topic.described = limit, time.Now()
		if got, err := m.k.Measure(t.Context(), b, 0); err != nil || !got.TooLarge || got.Limit > maxInflated {
			t.Errorf("limit %d: got %+v, %v", limit, got, err)
		}
	}
}
