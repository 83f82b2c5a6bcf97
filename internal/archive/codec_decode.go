package archive

import (
	"encoding/binary"
	"slices"

	"github.com/klauspost/compress/s2"
	"github.com/klauspost/compress/zstd"

	"cdcd/internal/base/largebuf"
)

// blockDecoder decodes what a blockEncoder has emitted.
type blockDecoder struct {
	frames [][]byte // not yet decoded

	zstd    *zstd.Decoder // starts no goroutine, so it needs no Close
	columns []byte
	records []byte
	groups  []recordGroup // slices of records
	tails   []byte
	joined  []byte // the events that have a tail
	events  []Event
}

func (d *blockDecoder) decodeBlock() (events []Event, err error) {
	if len(d.frames) == 0 {
		return nil, damageError("it contains fewer events than its header declares")
	}
	if d.zstd == nil {
		d.zstd, err = zstd.NewReader(nil, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxMemory(maxFrameSize))
		if err != nil {
			return nil, err
		}
	}
	// DecodeAll copies its whole output for each zstd frame that does not fit, so reserve an estimate.
	frame := d.takeFrame()
	d.columns = slices.Grow(d.columns[:0], min(32*len(frame), blockSize+blockSize/8))
	if d.columns, err = d.zstd.DecodeAll(frame, d.columns); err != nil {
		return nil, damageError("cannot decompress a block")
	}
	order, ok := d.decodeGroups(d.columns)
	if !ok {
		return nil, damageError("invalid columns in a block")
	}
	tailSize, ok := d.decodeHeads(order)
	if !ok || !d.hasTails(tailSize) {
		return nil, damageError("invalid event size in a block")
	}
	if len(d.events) == 1 {
		e := d.events[0] // a copy, so that the decoder does not retain a large event
		e.Data, err = d.appendTails(append(largebuf.Make(len(e.Data)+tailSize), e.Data...), tailSize)
		return []Event{e}, err
	}
	if d.tails, err = d.appendTails(d.tails[:0], tailSize); err != nil {
		return nil, err
	}
	d.joinTails()
	return d.events, nil
}

func (d *blockDecoder) takeFrame() []byte {
	frame := d.frames[0]
	d.frames[0], d.frames = nil, d.frames[1:]
	return frame
}

// decodeGroups restores the records, and returns each event's group.
func (d *blockDecoder) decodeGroups(src []byte) (order []byte, ok bool) {
	if len(src) < 4 {
		return nil, false
	}
	events, src := binary.LittleEndian.Uint32(src), src[4:]
	if events == 0 || events > uint32(len(src)) {
		return nil, false
	}
	order, src = src[:events], src[events:]
	var counts [256]int
	for _, group := range order {
		counts[group]++
	}
	d.groups, d.records = d.groups[:0], d.records[:0]
	for _, count := range counts[:int(slices.Max(order))+1] {
		if src, ok = d.decodeGroup(src, count); !ok {
			return nil, false
		}
	}
	return order, len(src) == 0
}

func (d *blockDecoder) decodeGroup(src []byte, count int) (rest []byte, ok bool) {
	if count == 0 || len(src) == 0 || src[0] < eventHeaderSize {
		return nil, false
	}
	width, src := recordHead+int(src[0]), src[1:]
	used, size := len(d.records), count*width
	if len(src) < 2*width || used+size > maxFrameSize {
		return nil, false
	}
	first, varies, src := src[:width], src[width:2*width], src[2*width:]
	d.records = slices.Grow(d.records, size)[:used+size]
	records := d.records[used:]
	for n := copy(records, first); n < size; {
		n += copy(records[n:], records[:n])
	}
	for column, flag := range varies {
		if flag == 0 {
			continue
		}
		if len(src) < count-1 {
			return nil, false
		}
		addColumn(records[column:], src[:count-1], width)
		src = src[count-1:]
	}
	d.groups = append(d.groups, recordGroup{width: width, records: records})
	return src, true
}

// addColumn is the inverse of subtractColumn.
func addColumn(records, differences []byte, width int) {
	value := records[0]
	for i, difference := range differences {
		value += difference
		records[(i+1)*width] = value
	}
}

// decodeHeads lists the events without their tails, and returns the total size of the tails.
func (d *blockDecoder) decodeHeads(order []byte) (tailSize int, ok bool) {
	eventLimit, tailLimit := uint64(largeEventSize), maxFrameSize
	if len(order) == 1 {
		eventLimit, tailLimit = maxEventSize, maxEventSize
	}
	d.events = slices.Grow(d.events[:0], len(order))[:len(order)]
	var start, end uint64
	for i, group := range order {
		g := &d.groups[group]
		record := g.records[:g.width:g.width]
		g.records = g.records[g.width:]
		head := record[recordHead:]
		size := uint64(binary.LittleEndian.Uint32(head[eventSizeOffset:]))
		tailSize += int(size) - len(head)
		if size < uint64(len(head)) || size > eventLimit || tailSize > tailLimit {
			return 0, false
		}
		if record[recordShared] == 0 {
			start = end + binary.LittleEndian.Uint64(record[recordGap:])
			end = start + size + binary.LittleEndian.Uint64(record[recordPadding:])
		}
		e := &d.events[i]
		e.Start, e.End, e.Data = start, end, head
	}
	return tailSize, true
}

// hasTails reports whether the next frames declare exactly size bytes.
func (d *blockDecoder) hasTails(size int) bool {
	for i := 0; size > 0 && i < len(d.frames); i++ {
		n, err := s2.DecodedLen(d.frames[i])
		if err != nil || n > tailFrameSize {
			return false
		}
		size -= n
	}
	return size == 0
}

func (d *blockDecoder) appendTails(dst []byte, size int) (_ []byte, err error) {
	dst = slices.Grow(dst, size)
	for end := len(dst) + size; len(dst) < end && err == nil; {
		dst, err = appendS2(dst, d.takeFrame(), tailFrameSize)
	}
	return dst, err
}

func (d *blockDecoder) joinTails() {
	tails := d.tails
	d.joined = slices.Grow(d.joined[:0], len(tails)+len(d.events)*eventHeaderSize)
	for i := range d.events {
		e := &d.events[i]
		if n := int(binary.LittleEndian.Uint32(e.Data[eventSizeOffset:])) - len(e.Data); n > 0 {
			start := len(d.joined)
			d.joined = append(append(d.joined, e.Data...), tails[:n]...)
			e.Data, tails = slices.Clip(d.joined[start:]), tails[n:]
		}
	}
}

// appendS2 decompresses a frame of at most limit bytes.
func appendS2(dst, frame []byte, limit int) ([]byte, error) {
	if n, err := s2.DecodedLen(frame); err == nil && n <= limit {
		used := len(dst)
		dst = slices.Grow(dst, n)[:used+n]
		if _, err := s2.Decode(dst[used:], frame); err == nil {
			return dst, nil
		}
	}
	return nil, damageError("cannot decompress a frame")
}
