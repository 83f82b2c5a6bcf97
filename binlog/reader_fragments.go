package binlog

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"cdcd/binlog/internal/fields"
	"cdcd/internal/problem"
)

// fragmentedEvent reassembles a rows event that the server split into fragments (MariaDB 12.3,
// binlog_row_event_fragment_threshold).
type fragmentedEvent struct {
	count, read uint32
	size        int
	raw         []byte // the bytes reassembled so far, including the event header
	start       uint64 // binlog offset of the first fragment
}

var errFragments = problem.New("binlog.undecodable", "incomplete or invalid fragmented rows event")

// onFragment handles PARTIAL_ROW_DATA_EVENT. Its fields are the fragment count, the fragment
// number, flags, the total event size (first fragment only) and the data. Source: MariaDB
// documentation, "PARTIAL_ROW_DATA_EVENT".
func (r *reader) onFragment(start uint64, body []byte) error {
	const sizeFollows = 1
	f := fields.Reader{Data: body}
	count, number, flags := f.U32(), f.U32(), f.U8()
	if number == 1 && r.fragments == nil && flags&sizeFollows != 0 {
		size := f.U64()
		if size < headerSize || size > math.MaxUint32 {
			return fmt.Errorf("%w: the first fragment declares an invalid event size of %d bytes", errFragments, size)
		}
		r.fragments = &fragmentedEvent{count: count, size: int(size), start: start}
	}
	part := f.Rest()
	p := r.fragments
	if f.Err != nil || p == nil || count != p.count || number != p.read+1 || number > count || len(part) > p.size-len(p.raw) {
		return errFragments
	}
	p.raw = append(p.raw, part...)
	p.read = number
	if number < count {
		return nil
	}
	r.fragments = nil
	return r.onReassembled(p)
}

// onReassembled handles a rows event after its last fragment has arrived. The size in the
// event's header may count a four-byte checksum that the reassembled event lacks, so the size
// is corrected first.
func (r *reader) onReassembled(p *fragmentedEvent) error {
	if len(p.raw) != p.size {
		return errFragments
	}
	if declared := binary.LittleEndian.Uint32(p.raw[9:]); uint64(declared) == uint64(p.size)+4 {
		binary.LittleEndian.PutUint32(p.raw[9:], uint32(p.size))
	}
	h := new(header)
	if err := h.parse(p.raw); err != nil {
		return err
	}
	if rowsEvents[h.Type].op == 0 {
		return fmt.Errorf("%w: unexpected event type %d", errFragments, h.Type)
	}
	return r.handleEvent(h, p.start, p.raw[headerSize:])
}

// interruptsFragments reports whether an event of type t is an error if it arrives between two
// fragments of a rows event.
func (t eventType) interruptsFragments() bool {
	return !slices.Contains([]eventType{typeMariaPartialRows, typeFormatDescription, typeRotate, typeHeartbeat, typeHeartbeatV2}, t)
}
