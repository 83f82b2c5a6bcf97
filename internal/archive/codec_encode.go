package archive

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/klauspost/compress/s2"
	"github.com/klauspost/compress/zstd"
)

// A block splits each event into a head and a tail. Heads of one type and size form a group, which
// is stored column by column, as differences. That reduces the GTID, BEGIN and XID events of a
// transaction to a few bytes. Tails contain the rows, and use a faster compression.
const (
	blockSize      = 1 << 20   // the size of records and tails at which a block is cut
	largeEventSize = 256 << 10 // a larger event is the only one in its block
	tailFrameSize  = 256 << 10 // the most that a frame of tails contains
	maxEventSize   = math.MaxInt32
	maxGroups      = 255
	maxHeadSize    = 255
	// A column of this size gets its own zstd frame, and so its own Huffman table.
	minColumnFrame = 512
)

// Offsets in a record, which is an event's position followed by its head.
const (
	recordGap     = 0  // Start minus the previous End
	recordPadding = 8  // End minus Start minus the size
	recordShared  = 16 // 1 if the event has the previous event's offsets
	recordHead    = 17
)

// Offsets in the header of a binlog event.
const (
	eventTypeOffset   = 4
	eventSizeOffset   = 9
	eventLogPosOffset = 13
	eventHeaderSize   = 19
)

// Binlog event types that the encoder distinguishes.
const (
	typeQuery         = 2
	typeFormat        = 15
	typeXID           = 16
	typeGTID          = 33
	typeAnonymousGTID = 34
	typeTaggedGTID    = 42
	typeMariaDBGTID   = 162
)

// recordGroup holds a block's records of one event type and width.
type recordGroup struct {
	eventType byte
	width     int
	records   []byte
}

// blockEncoder collects and compresses events. The zero value is ready to use.
type blockEncoder struct {
	groups     []recordGroup
	lastGroup  [256]byte // by event type; only a hint
	order      []byte    // each event's group
	tails      []byte
	size       int    // the total size of records and tails
	start, end uint64 // the previous event's offsets

	zstd           *zstd.Encoder
	pending, frame []byte // before and after compression
}

func chooseHeadSize(data []byte) int {
	switch data[eventTypeOffset] {
	case typeQuery, typeXID, typeGTID, typeAnonymousGTID, typeTaggedGTID, typeMariaDBGTID:
		if len(data) <= maxHeadSize {
			return len(data)
		}
	}
	return eventHeaderSize
}

// addHead copies an event's position and head, and returns its tail.
func (b *blockEncoder) addHead(e Event) (tail []byte) {
	eventType, headSize := e.Data[eventTypeOffset], chooseHeadSize(e.Data)
	width := recordHead + headSize
	i := b.lastGroup[eventType]
	if int(i) >= len(b.groups) || b.groups[i].width != width || b.groups[i].eventType != eventType {
		i = b.findGroup(eventType, width)
		b.lastGroup[eventType] = i
	}
	b.order = append(b.order, i)
	g := &b.groups[i]
	used := len(g.records)
	g.records = growDoubling(g.records, width)[:used+width]
	record := g.records[used:]

	gap, padding, shared := e.Start-b.end, e.End-e.Start-uint64(len(e.Data)), byte(0)
	if e.Start == b.start && e.End == b.end {
		gap, padding, shared = 0, 0, 1
	}
	binary.LittleEndian.PutUint64(record[recordGap:], gap)
	binary.LittleEndian.PutUint64(record[recordPadding:], padding)
	record[recordShared] = shared
	copy(record[recordHead:], e.Data)
	binary.LittleEndian.PutUint32(record[recordHead+eventSizeOffset:], uint32(len(e.Data)))
	if eventType != typeFormat { // whose checksum covers the field
		binary.LittleEndian.PutUint32(record[recordHead+eventLogPosOffset:], 0)
	}
	b.start, b.end = e.Start, e.End
	b.size += recordHead + len(e.Data)
	return e.Data[headSize:]
}

func (b *blockEncoder) addTail(tail []byte) {
	b.tails = append(growDoubling(b.tails, len(tail)), tail...)
}

// growDoubling is like slices.Grow with fewer steps, because the buffers restart after each Flush.
func growDoubling(b []byte, n int) []byte {
	if n <= cap(b)-len(b) {
		return b
	}
	return append(make([]byte, 0, 2*len(b)+n), b...)
}

// findGroup returns the index of a group, which it adds if necessary.
func (b *blockEncoder) findGroup(eventType byte, width int) byte {
	for i := range b.groups {
		if g := &b.groups[i]; g.eventType == eventType && g.width == width {
			return byte(i)
		}
	}
	i := len(b.groups)
	b.groups = slices.Grow(b.groups, 1)[:i+1]
	b.groups[i] = recordGroup{eventType, width, b.groups[i].records[:0]}
	return byte(i)
}

// encode passes the block's frames to emit, and starts a new block.
func (b *blockEncoder) encode(tails []byte, emit func(frame []byte)) (err error) {
	if b.zstd == nil {
		b.zstd, err = zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1),
			zstd.WithWindowSize(64<<10), zstd.WithEncoderCRC(false), zstd.WithAllLitEntropyCompression(true))
		if err != nil {
			return err
		}
	}
	b.frame = b.frame[:0]
	b.pending = binary.LittleEndian.AppendUint32(b.pending[:0], uint32(len(b.order)))
	b.pending = append(b.pending, b.order...)
	b.compressPending(minColumnFrame)
	for _, g := range b.groups {
		b.encodeGroup(g)
	}
	b.compressPending(1)
	emit(b.frame)
	for part := range slices.Chunk(tails, tailFrameSize) {
		b.frame = s2.Encode(b.frame[:cap(b.frame)], part)
		emit(b.frame)
	}
	b.reset()
	return nil
}

func (b *blockEncoder) encodeGroup(g recordGroup) {
	var varies [recordHead + maxHeadSize]byte
	for column := 0; column < g.width; column += 8 {
		word := min(column, g.width-8)
		binary.LittleEndian.PutUint64(varies[word:], changedBits(g.records[word:], g.width))
	}
	b.pending = append(b.pending, byte(g.width-recordHead))
	b.pending = append(b.pending, g.records[:g.width]...)
	for _, bits := range varies[:g.width] {
		b.pending = append(b.pending, min(bits, 1))
	}
	count := len(g.records)/g.width - 1
	for column, bits := range varies[:g.width] {
		if bits != 0 {
			used := len(b.pending)
			b.pending = slices.Grow(b.pending, count)[:used+count]
			subtractColumn(b.pending[used:], g.records[column:], g.width)
			b.compressPending(minColumnFrame)
		}
	}
}

// changedBits returns the bits that vary in the first eight bytes of the records.
func changedBits(records []byte, width int) (bits uint64) {
	first := binary.LittleEndian.Uint64(records)
	for i := width; i+8 <= len(records); i += width {
		bits |= first ^ binary.LittleEndian.Uint64(records[i:i+8])
	}
	return bits
}

// subtractColumn fills dst with the differences between the first bytes of consecutive records.
func subtractColumn(dst, records []byte, width int) {
	previous := records[0]
	for i := range dst {
		value := records[(i+1)*width]
		dst[i], previous = value-previous, value
	}
}

func (b *blockEncoder) compressPending(minSize int) {
	if len(b.pending) >= minSize {
		b.frame, b.pending = b.zstd.EncodeAll(b.pending, b.frame), b.pending[:0]
	}
}

func (b *blockEncoder) reset() {
	retained := 0
	for _, g := range b.groups[:cap(b.groups)] {
		retained += cap(g.records)
	}
	if retained > 8*blockSize { // Over time, every group could grow to the size of a block.
		b.groups = nil
	}
	b.groups, b.order, b.tails = b.groups[:0], b.order[:0], b.tails[:0]
	b.size, b.start, b.end = 0, 0, 0
}
