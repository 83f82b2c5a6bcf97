package kafka

import (
	"bytes"
	"fmt"
	"io"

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
	return None, fmt.Errorf("sink: compression.type %q is not one of %v", name, compressionNames)
}

// String returns the codec's name in compression.type.
func (c Compression) String() string {
	if int(c) < len(compressionNames) {
		return compressionNames[c]
	}
	return fmt.Sprintf("compression(%d)", uint8(c))
}

// compressor appends the compressed form of src to dst. It is used by one
// goroutine at a time, and reuses its encoder.
type compressor interface {
	codec() Compression
	compress(dst, src []byte) []byte
}

// newCompressor returns the compressor for codec c, or nil if c is None.
func newCompressor(c Compression) (compressor, error) {
	switch c {
	case None:
		return nil, nil
	case Gzip:
		return &gzipCompressor{w: gzip.NewWriter(nil)}, nil
	case Snappy:
		return &snappyCompressor{}, nil
	case LZ4:
		return newLZ4()
	case Zstd:
		return newZstd()
	}
	return nil, fmt.Errorf("sink: unknown codec %s", c)
}

type gzipCompressor struct{ w *gzip.Writer }

func (*gzipCompressor) codec() Compression { return Gzip }

func (z *gzipCompressor) compress(dst, src []byte) []byte {
	out := bytes.NewBuffer(dst)
	z.w.Reset(out)
	_, _ = z.w.Write(src) // a bytes.Buffer does not fail
	_ = z.w.Close()
	return out.Bytes()
}

// snappyCompressor writes snappy-java's stream: a header, then blocks of at
// most 32 KiB, each with its compressed length in front.
type snappyCompressor struct{}

func (*snappyCompressor) codec() Compression { return Snappy }

func (*snappyCompressor) compress(dst, src []byte) []byte {
	// xerial.Encode writes the stream header only if its destination is empty, so pass the
	// unused capacity of dst and not dst itself.
	return append(dst, xerial.Encode(dst[len(dst):], src)...)
}

type lz4Compressor struct{ w *lz4.Writer }

func newLZ4() (*lz4Compressor, error) {
	w := lz4.NewWriter(nil)
	err := w.Apply(lz4.BlockSizeOption(lz4.Block256Kb), lz4.ChecksumOption(false))
	return &lz4Compressor{w: w}, err
}

func (*lz4Compressor) codec() Compression { return LZ4 }

func (z *lz4Compressor) compress(dst, src []byte) []byte {
	out := bytes.NewBuffer(dst)
	z.w.Reset(out)
	_, _ = z.w.Write(src) // a bytes.Buffer does not fail
	_ = z.w.Close()
	return out.Bytes()
}

type zstdCompressor struct{ w *zstd.Encoder }

func newZstd() (*zstdCompressor, error) {
	w, err := zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithZeroFrames(true))
	return &zstdCompressor{w: w}, err
}

func (*zstdCompressor) codec() Compression { return Zstd }

func (z *zstdCompressor) compress(dst, src []byte) []byte { return z.w.EncodeAll(src, dst) }

// maxInflated limits the decompressed size of a batch, which another producer may have written.
const maxInflated = 64 << 20

// decompress decodes b with codec c.
func decompress(c Compression, b []byte) ([]byte, error) {
	if c == None {
		return b, nil
	}
	codec := kafkago.Compression(c).Codec()
	if codec == nil {
		return nil, fmt.Errorf("unknown codec %s", c)
	}
	r := codec.NewReader(bytes.NewReader(b))
	defer r.Close()
	out, err := io.ReadAll(io.LimitReader(r, maxInflated+1))
	switch {
	case err != nil:
		return nil, fmt.Errorf("decompress %s: %w", c, err)
	case len(out) > maxInflated:
		return nil, fmt.Errorf("decompress %s: output exceeds %d bytes", c, maxInflated)
	}
	return out, nil
}
