package binlog

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"slices"

	"cdcd/binlog/internal/fields"
)

// pieces are the parts so far of a rows event that a server has cut (MariaDB 12.3,
// binlog_row_event_fragment_threshold).
type pieces struct {
	count, read uint32
	size        int
	raw         []byte // the event, with its own header
	start       uint64 // where the first stands
}

var errPieces = errors.New("a rows event that comes in parts is not whole")

// onPiece handles PARTIAL_ROW_DATA_EVENT: the number of parts, which one this is, flags,
// in the first the size of the whole event, and the part itself.
// Source: MariaDB documentation, "PARTIAL_ROW_DATA_EVENT".
func (r *reader) onPiece(start uint64, body []byte) error {
	const sizeFollows = 1
	f := fields.Reader{Data: body}
	count, number, flags := f.U32(), f.U32(), f.U8()
	if number == 1 && r.pieces == nil && flags&sizeFollows != 0 {
		size := f.U64()
		if size < headerSize || size > math.MaxUint32 {
			return fmt.Errorf("%w: it would have %d bytes", errPieces, size)
		}
		r.pieces = &pieces{count: count, size: int(size), start: start}
	}
	part := f.Rest()
	p := r.pieces
	if f.Err != nil || p == nil || count != p.count || number != p.read+1 || number > count || len(part) > p.size-len(p.raw) {
		return errPieces
	}
	p.raw = append(p.raw, part...)
	if p.read = number; number < count {
		return nil
	}
	r.pieces = nil
	return r.onWhole(p)
}

// onWhole handles the event when all parts are there. Its header may count a checksum
// that only the parts have.
func (r *reader) onWhole(p *pieces) error {
	if len(p.raw) != p.size {
		return errPieces
	}
	if said := binary.LittleEndian.Uint32(p.raw[9:]); uint64(said) == uint64(p.size)+4 {
		binary.LittleEndian.PutUint32(p.raw[9:], uint32(p.size))
	}
	h := new(header)
	if err := h.parse(p.raw); err != nil {
		return err
	}
	if rowsEvents[h.Type].op == 0 {
		return fmt.Errorf("%w: it is of type %d", errPieces, h.Type)
	}
	return r.handle(h, p.start, p.raw[headerSize:])
}

// interrupts reports whether an event cannot stand between the parts of another one.
func (t eventType) interrupts() bool {
	return !slices.Contains([]eventType{typeMariaPartialRows, typeFormatDescription, typeRotate, typeHeartbeat, typeHeartbeatV2}, t)
}
