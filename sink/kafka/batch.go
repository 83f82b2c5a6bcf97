package kafka

import (
	"encoding/binary"
	"hash/crc32"
	"math/bits"
	"time"

	"cdcd/sink/format"
)

// The layout of a record batch of magic 2, from Kafka's protocol guide ("Record
// Batch") and KIP-98. Offsets count from the start of the batch.
const (
	offLength      = 8  // int32: bytes after this field
	offLeaderEpoch = 12 // int32: -1 from a producer
	offMagic       = 16
	offCRC         = 17 // uint32: CRC-32C of the bytes from offAttributes on
	offAttributes  = 21 // int16: codec in the low three bits
	offLastDelta   = 23 // int32: number of records - 1
	offBaseTime    = 27 // int64: milliseconds
	offMaxTime     = 35 // int64: milliseconds
	offProducerID  = 43 // int64
	offEpoch       = 51 // int16
	offSequence    = 53 // int32: sequence number of the first record
	offCount       = 57 // int32
	headerSize     = 61
)

// Bit masks for a batch's attributes field.
const (
	attrCodec         = 7
	attrLogAppendTime = 1 << 3
	attrTransactional = 1 << 4
	attrControl       = 1 << 5
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// producer is an ID and epoch from InitProducerID. Brokers detect duplicate batches by producer
// and sequence number.
type producer struct {
	id    int64
	epoch int16
}

var noProducer = producer{id: -1, epoch: -1}

// batch holds records for one partition in wire format. Its buffer starts with space for the
// header, and records are appended after that. The frame method fills in the header. The bytes
// are then final, and are resent unchanged until they are acknowledged.
type batch struct {
	buf []byte
	// stream holds the records before those in buf, if they were compressed to make room.
	stream *compressedStream
	// compressed is the original size of the compressed records, in bytes.
	compressed int
	records    int32
	interval   *interval // the commit interval that contains the first record
	opened     time.Time
	// base and latest are the first and the largest record timestamp, in milliseconds. They are
	// 0 if the records have no explicit timestamps and use the send time.
	base, latest int64

	// boundary identifies the source transaction of the batch's last record. It is the number
	// of Commit calls that preceded the record.
	boundary uint64
	// boundaryLen and boundaryRecords record where the batch's last source transaction starts, as an
	// uncompressed offset and as a record count. The batch can be split there.
	boundaryLen     int
	boundaryRecords int32

	framed   bool // buf is final except for the fields that stampHeader writes
	owner    producer
	sequence int32
	stamped  bool // the timestamps, producer ID, sequence number and CRC are in buf

	minOffset    int64 // the partition's acknowledged end before the first attempt
	attempts     int
	maybeWritten bool // the broker may have stored an earlier attempt
	renewed      bool // the batch has already been retried with a new producer ID
}

// bodySize returns the encoded size of r as the batch's next record, without its length prefix.
func (b *batch) bodySize(r *format.Record) int { return recordBody(b.records, b.timestampDelta(r), r) }

// timestampDelta returns r's timestamp relative to the batch's first record.
func (b *batch) timestampDelta(r *format.Record) int64 {
	if b.base == 0 {
		return 0
	}
	return r.Timestamp - b.base
}

// acceptsTimestamp reports whether r can join b. Either all records of a batch have explicit
// timestamps or none does.
func (b *batch) acceptsTimestamp(r *format.Record) bool {
	return b.records == 0 || (b.base != 0) == (r.Timestamp != 0)
}

// add encodes r, whose key and value are in data, and returns its size without the length
// prefix. The caller must have reserved the capacity.
func (b *batch) add(data []byte, r *format.Record) int {
	if b.records == 0 {
		b.base = r.Timestamp
	}
	b.latest = max(b.latest, r.Timestamp)
	body := b.bodySize(r)
	buf := binary.AppendVarint(b.buf, int64(body))
	buf = binary.AppendVarint(append(buf, 0), b.timestampDelta(r)) // the 0 is the attributes byte
	buf = binary.AppendVarint(buf, int64(b.records))
	buf = binary.AppendVarint(buf, int64(r.KeyLen))
	key := data[r.Start:]
	if r.KeyLen > 0 {
		buf = append(buf, key[:r.KeyLen]...)
		key = key[r.KeyLen:]
	}
	buf = binary.AppendVarint(buf, int64(r.ValueLen))
	if r.ValueLen > 0 {
		buf = append(buf, key[:r.ValueLen]...)
	}
	if len(r.Headers) == 0 {
		buf = append(buf, 0)
	} else {
		buf = append(buf, r.Headers...)
	}
	b.buf = buf
	b.records++
	return body
}

func recordBody(offset int32, delta int64, r *format.Record) int {
	return 1 + varint64Len(delta) + varintLen(offset) +
		varintLen(r.KeyLen) + int(max(r.KeyLen, 0)) +
		varintLen(r.ValueLen) + int(max(r.ValueLen, 0)) +
		max(len(r.Headers), 1)
}

func varint64Len(x int64) int {
	zigzag := uint64(x<<1) ^ uint64(x>>63)
	return (bits.Len64(zigzag|1) + 6) / 7
}

// varintLen is the length of x as a zigzag varint.
func varintLen(x int32) int {
	zigzag := uint32(x<<1) ^ uint32(x>>31)
	return (bits.Len32(zigzag|1) + 6) / 7
}

// frame compresses the records, if that makes them smaller, and fills in the header except for
// the fields that stampHeader writes.
func (b *batch) frame(z *compressor, attributes uint16, bufs *buffers) {
	codec := b.compress(z, bufs)
	h := b.buf[:headerSize]
	binary.BigEndian.PutUint64(h, 0) // the broker assigns the base offset
	binary.BigEndian.PutUint32(h[offLength:], uint32(len(b.buf)-offLeaderEpoch))
	binary.BigEndian.PutUint32(h[offLeaderEpoch:], ^uint32(0))
	h[offMagic] = 2
	binary.BigEndian.PutUint16(h[offAttributes:], attributes|uint16(codec))
	binary.BigEndian.PutUint32(h[offLastDelta:], uint32(b.records-1))
	binary.BigEndian.PutUint32(h[offCount:], uint32(b.records))
	b.framed = true
}

// stampHeader writes the timestamps, the producer, the sequence number and the checksum into
// the header. now is the send time, which never decreases within a partition.
func (b *batch) stampHeader(now time.Time) {
	b.setTimestamps(now)
	h := b.buf[:headerSize]
	binary.BigEndian.PutUint64(h[offProducerID:], uint64(b.owner.id))
	binary.BigEndian.PutUint16(h[offEpoch:], uint16(b.owner.epoch))
	binary.BigEndian.PutUint32(h[offSequence:], uint32(b.sequence))
	b.stamped = true
	binary.BigEndian.PutUint32(h[offCRC:], crc32.Checksum(b.buf[offAttributes:], castagnoli))
}

// setTimestamps writes the header's timestamps, using now unless the records have explicit
// ones.
func (b *batch) setTimestamps(now time.Time) {
	first, latest := b.base, b.latest
	if b.base == 0 {
		first, latest = now.UnixMilli(), now.UnixMilli()
	}
	binary.BigEndian.PutUint64(b.buf[offBaseTime:], uint64(first))
	binary.BigEndian.PutUint64(b.buf[offMaxTime:], uint64(latest))
}

// compress compresses the remaining records and returns the codec used. A small batch stays
// uncompressed if compression would enlarge it.
func (b *batch) compress(z *compressor, bufs *buffers) Compression {
	s, tail := b.stream, b.buf[headerSize:]
	if s == nil {
		if z == nil {
			return None
		}
		s = z.newStream(bufs)
		if len(tail) > defaultLimit { // growing an unpooled buffer would leave much garbage
			s.out = bufs.grow(s.out, maxCompressedLen(len(b.buf)))
		}
	}
	out := s.finish(tail, b.compressed+len(tail))
	if b.stream == nil && len(out) >= len(b.buf) {
		bufs.put(out)
		return None
	}
	bufs.put(b.buf)
	b.buf, b.stream = out, nil
	b.compressed += len(tail)
	return s.codec
}

// compressTail moves the records in b.buf to the compressed stream. More can then be added.
// The function start runs the compression, possibly in another goroutine.
func (b *batch) compressTail(z *compressor, bufs *buffers, start func(func())) {
	if b.stream == nil {
		b.stream = z.newStream(bufs)
	}
	tail := b.buf
	b.compressed += len(tail) - headerSize
	b.buf = bufs.get(min(len(tail), compressionStep))[:headerSize]
	b.stream.add(tail, start)
}

// decompress restores b's uncompressed records, so that it can be split.
func (b *batch) decompress(bufs *buffers) error {
	if !b.framed {
		b.frame(nil, 0, bufs)
	}
	records, err := b.uncompressedRecords()
	if err == nil {
		b.buf, b.compressed, b.framed = append(b.buf[:headerSize], records...), 0, false
	}
	return err
}

// uncompressedSize returns the size that b would have without compression.
func (b *batch) uncompressedSize() int {
	if b.framed && b.compressed > 0 {
		return headerSize + b.compressed
	}
	return len(b.buf) + b.compressed
}

// maxWireSize returns an upper bound on b's final size if n more bytes of records are added.
func (b *batch) maxWireSize(n int) int {
	if b.stream == nil {
		return len(b.buf) + n
	}
	return b.stream.maxLen + maxCompressedLen(len(b.buf)-headerSize+n)
}

// footprint is a batch's share of the sink's byte counts.
type footprint struct{ held, compressed, encoders int }

func (b *batch) footprint() footprint {
	f := footprint{held: cap(b.buf), compressed: b.compressed}
	if s := b.stream; s != nil {
		f.held, f.encoders = f.held+s.held+s.encoderSize, s.encoderSize
	}
	return f
}

// nextSequence returns seq+n, wrapping to 0 after the largest int32 like Kafka's
// DefaultRecordBatch.incrementSequence.
func nextSequence(seq, n int32) int32 {
	return int32((uint32(seq) + uint32(n)) & (1<<31 - 1))
}
