package kafka

import (
	"errors"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"

	"cdcd/sink/format"
)

func TestCompression_BatchSize(t *testing.T) {
	t.Parallel()
	checkBatchSizes(t, fakeCluster(t).ListenAddrs())
}

// checkBatchSizes verifies that batches fill up to max.message.bytes after compression, and
// that the broker rejects none.
func checkBatchSizes(t *testing.T, brokers []string) {
	t.Helper()
	const limit, records = 20_000, 1000
	f := func(name string, codec Compression, topicCodec string, padding, minFirstBatch int) {
		t.Run(name+"-"+codec.String(), func(t *testing.T) {
			m, topic := newWireMonitor(t), unique(t)
			k := open(t, brokers, func(c *Config) {
				c.Compression, c.Dial, c.Topics.Partitions = codec, m.dial, 1
				c.Topics.Configs = map[string]string{"max.message.bytes": itoa(limit), "compression.type": topicCodec}
				c.Events.Failed = func(f Failure) {
					if tooLarge(f.Err) {
						t.Error(f.Err)
					}
				}
			})
			b, random, noise := &format.Batch{}, rand.NewChaCha8([32]byte{}), make([]byte, 985-padding)
			for i := range records {
				_, _ = random.Read(noise)
				addRecord(b, topic, "k", itoa(i)+strings.Repeat(" ", padding)+string(noise))
			}
			if err := errors.Join(k.Append(t.Context(), b), k.Flush(t.Context()), k.Close()); err != nil {
				t.Fatal(err)
			}
			checkNumbered(t, consume(t, brokers, records, topic.Name), records)
			if first := m.batches[topic.Name][0]; int(first.NumRecords) < minFirstBatch {
				t.Errorf("the first batch has %d records in %d bytes, want at least %d", first.NumRecords, first.Length, minFirstBatch)
			}
			if k.held != 0 || k.compressed != 0 || k.encoders != 0 {
				t.Errorf("an empty sink counts %d bytes, %d compressed, %d for encoders", k.held, k.compressed, k.encoders)
			}
		})
	}
	for codec := Gzip; codec <= Zstd; codec++ {
		f("compressible", codec, "producer", 900, 100)
		f("random", codec, "producer", 1, 18)
	}
	f("recompressed", LZ4, "uncompressed", 900, 18)
}

func TestCompression_Stream(t *testing.T) {
	noise := make([]byte, 3<<20)
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise)
	for codec := Gzip; codec <= Zstd; codec++ {
		z, _ := newCompressor(codec)
		for _, tail := range []int{0, 1, 100, 70_000, 2 << 20} {
			var bufs buffers
			want := noise[:1000+tail]
			b := &batch{buf: append(make([]byte, headerSize), want[:1000]...)}
			b.compressTail(z, &bufs)
			bound := b.maxWireSize(tail)
			b.buf = append(b.buf, want[1000:]...)
			b.frame(z, 0, b.opened, &bufs)
			if got, err := b.uncompressedRecords(); err != nil || string(got) != string(want) || len(b.buf) > bound {
				t.Errorf("%s, tail of %d: %d bytes with a bound of %d decompress to %d: %v", codec, tail, len(b.buf), bound, len(got), err)
			}
			var h zstd.Header
			if codec == Zstd && (h.Decode(b.buf[headerSize:]) != nil || h.FrameContentSize != uint64(len(want))) {
				t.Errorf("the zstd header states %d bytes, want %d", h.FrameContentSize, len(want))
			}
		}
	}
}
