package kafka

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"io"
	"slices"
	"sync"

	"github.com/klauspost/compress/gzip"
	"github.com/klauspost/compress/snappy/xerial"
	"github.com/klauspost/compress/zstd"
	"github.com/pierrec/lz4/v4"
	kafkago "github.com/segmentio/kafka-go"
)

// Compression is a record batch codec. Its values match the batch attributes field.
type Compression uint8

// The codecs that every Kafka consumer reads.
const (
	None Compression = iota
	Gzip
	Snappy // snappy-java ("xerial") framing, as Kafka requires
	LZ4    // the LZ4 frame format
	Zstd
)

var compressionNames = [...]string{"none", "gzip", "snappy", "lz4", "zstd"}

// ParseCompression parses a compression.type value. The empty string means None.
func ParseCompression(name string) (Compression, error) {
	if name == "" {
		return None, nil
	}
	for i, n := range compressionNames {
		if n == name {
			return Compression(i), nil
		}
	}
	return None, failure().Errorf("sink: compression.type %q is not one of %v", name, compressionNames)
}

// String returns the codec's name in compression.type.
func (c Compression) String() string {
	if int(c) < len(compressionNames) {
		return compressionNames[c]
	}
	return fmt.Sprintf("compression(%d)", uint8(c))
}

// encoder writes one compressed stream. Its methods cannot fail, because it writes to memory.
type encoder interface {
	io.WriteCloser
	Flush() error
	Reset(w io.Writer)
}

// compressor pools the encoders of one codec. It is safe for concurrent use.
type compressor struct {
	codec Compression
	// encoderSize is the approximate memory of one encoder, in bytes.
	encoderSize int
	encoders    sync.Pool
	// large compresses a record that exceeds its topic's limit. It uses more memory, to find
	// repetitions such as an unchanged value in both images of an update.
	large *compressor
}

// newCompressor returns the compressor for codec c, or nil if c is None.
func newCompressor(c Compression) (*compressor, error) {
	z := &compressor{codec: c}
	z.large = z
	switch c {
	case None:
		return nil, nil
	case Gzip:
		z.encoderSize, z.encoders.New = 1<<20, func() any { return gzip.NewWriter(nil) }
	case Snappy:
		z.encoderSize, z.encoders.New = 64<<10, func() any { return &snappyEncoder{scratch: make([]byte, 0, z.encoderSize)} }
	case LZ4:
		z.encoderSize, z.encoders.New = 128<<10, lz4Encoders(lz4.Block64Kb) // as in the Java client
		z.large = &compressor{codec: c, encoders: sync.Pool{New: lz4Encoders(lz4.Block256Kb)}}
	case Zstd:
		z.encoderSize, z.encoders.New = 1<<20, zstdEncoders(256<<10)
		z.large = &compressor{codec: c, encoders: sync.Pool{New: zstdEncoders(4 << 20)}}
	default:
		return nil, failure().Errorf("sink: unknown codec %s", c)
	}
	return z, nil
}

func lz4Encoders(block lz4.BlockSize) func() any {
	return func() any {
		w := lz4.NewWriter(nil)
		_ = w.Apply(lz4.BlockSizeOption(block), lz4.ChecksumOption(false)) // the options are valid
		return w
	}
}

func zstdEncoders(window int) func() any {
	return func() any {
		w, _ := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithEncoderLevel(zstd.SpeedFastest), // the options are valid
			zstd.WithWindowSize(window), zstd.WithLowerEncoderMem(true))
		return w
	}
}

// snappyEncoder writes snappy-java's stream: a header, then blocks of at most 32 KiB, each with
// its compressed length in front.
type snappyEncoder struct {
	w       io.Writer
	scratch []byte
	skip    int // length of the header, once it has been written
}

func (z *snappyEncoder) Reset(w io.Writer) { z.w, z.skip = w, 0 }
func (*snappyEncoder) Flush() error        { return nil }
func (*snappyEncoder) Close() error        { return nil }

func (z *snappyEncoder) Write(src []byte) (int, error) {
	const headerLen, blockLen = 16, 32 << 10
	for block := range slices.Chunk(src, blockLen) {
		z.scratch = xerial.Encode(z.scratch[:0], block)
		_, _ = z.w.Write(z.scratch[z.skip:])
		z.skip = headerLen
	}
	return len(src), nil
}

// maxCompressedLen bounds the output of every codec for n more bytes, including the stream's
// header and trailer.
func maxCompressedLen(n int) int { return n + n/256 + 64 }

// compressedStream is the compressed part of a batch that can still grow.
type compressedStream struct {
	*compressor
	encoder encoder
	bufs    *buffers
	out     []byte // space for the batch header, then the encoder's output

	// While a step runs, it owns encoder and out, and only these fields may be read.
	done   chan struct{} // closed when the step ends; nil without a step
	maxLen int           // upper bound on len(out) after the step
	held   int           // capacity of out and of the step's input
}

func (z *compressor) newStream(bufs *buffers) *compressedStream {
	s := &compressedStream{compressor: z, encoder: z.encoders.Get().(encoder), bufs: bufs, out: bufs.get(headerSize)[:headerSize]}
	s.encoder.Reset(s)
	return s
}

// add starts a step that compresses the records of a batch buffer, and then frees the buffer.
func (s *compressedStream) add(buf []byte, start func(func())) {
	s.wait()
	done := make(chan struct{})
	s.done, s.maxLen, s.held = done, s.maxLen+maxCompressedLen(len(buf)-headerSize), s.held+cap(buf)
	start(func() {
		defer close(done)
		_, _ = s.encoder.Write(buf[headerSize:])
		_ = s.encoder.Flush()
		s.bufs.put(buf)
	})
}

// wait waits for the running step, if any.
func (s *compressedStream) wait() {
	if s.done != nil {
		<-s.done
	}
	s.done, s.maxLen, s.held = nil, len(s.out), cap(s.out)
}

// Write receives the encoder's output.
func (s *compressedStream) Write(b []byte) (int, error) {
	if need := len(s.out) + len(b); need > cap(s.out) {
		s.out = s.bufs.grow(s.out, max(need, cap(s.out)*5/4))
	}
	s.out = append(s.out, b...)
	return len(b), nil
}

// finish ends the stream with the records in tail, and returns the batch's buffer. total is the
// uncompressed size of all records.
func (s *compressedStream) finish(tail []byte, total int) []byte {
	s.wait()
	_, _ = s.encoder.Write(tail)
	_ = s.encoder.Close()
	s.encoders.Put(s.encoder)
	out := s.out
	s.out = nil // the pooled encoder still refers to s
	if s.codec == Zstd {
		return addZstdContentSize(out, total)
	}
	return out
}

// addZstdContentSize adds Frame_Content_Size (RFC 8878, 3.1.1.1) to a batch's zstd frame if it
// has none. Without the field, some consumers decompress at most 1 MiB.
func addZstdContentSize(batch []byte, size int) []byte {
	const descriptor, hasSize, fourBytes = headerSize + 4, 0xe0, 0x80
	if batch[descriptor]&hasSize != 0 {
		return batch
	}
	batch[descriptor] |= fourBytes
	return slices.Insert(batch, descriptor+2, binary.LittleEndian.AppendUint32(nil, uint32(size))...)
}

// maxInflated limits the decompressed size of a batch, which another producer may have written.
const maxInflated = 64 << 20

// decompressor decompresses batches into a reused buffer.
type decompressor struct {
	limit int // on the size of a result; 0 for maxInflated
	out   bytes.Buffer
}

// decompress decodes b with codec c. The result is valid until the next call.
func (d *decompressor) decompress(c Compression, b []byte) ([]byte, error) {
	if c == None {
		return b, nil
	}
	codec := kafkago.Compression(c).Codec()
	if codec == nil {
		return nil, fmt.Errorf("unknown codec %s", c)
	}
	r := codec.NewReader(bytes.NewReader(b))
	defer r.Close()
	d.out.Reset()
	limit := int64(cmp.Or(d.limit, maxInflated))
	switch n, err := d.out.ReadFrom(io.LimitReader(r, limit+1)); {
	case err != nil:
		return nil, fmt.Errorf("decompress %s: %w", c, err)
	case n > limit:
		return nil, fmt.Errorf("decompress %s: output exceeds %d bytes", c, limit)
	}
	return d.out.Bytes(), nil
}
