package binlog

import (
	"hash/crc32"

	"github.com/go-mysql-org/go-mysql/mysql"
)

// eventHead is what stands before an event in a dump: a packet's header, and its mark.
const eventHead = packetHeader + 1

// eventRun is events that have come together, in the buffer of their packets. Their checksums
// are verified together, too: for a small event the beginning and the end of a CRC cost three
// times what its bytes do.
type eventRun struct {
	buf     []byte
	ends    []int // in buf, of the event that was handed out last and of those after it
	start   int   // of that event
	checked bool
	matches bool // valid once checked

	room [129]int // of ends
}

// empty tells whether all events were handed out.
func (r *eventRun) empty() bool { return len(r.ends) <= 1 }

// take begins another run, with the events that p has whole. It does not wait.
func (r *eventRun) take(p *packets) {
	r.buf, r.ends, r.checked = p.buf[p.start:p.end], append(r.room[:0], 0), false
	for rest := r.buf; p.large == nil && len(rest) > eventHead && len(r.ends) < len(r.room); {
		size := packetHeader + packetLength(rest)
		if size <= eventHead || size > len(rest) || rest[3] != p.sequence || rest[packetHeader] != mysql.OK_HEADER {
			break
		}
		p.start, p.sequence, rest = p.start+size, p.sequence+1, rest[size:]
		r.ends = append(r.ends, len(r.buf)-len(rest))
	}
	if r.empty() {
		r.checked, r.matches = true, false
	}
}

// next hands out an event.
func (r *eventRun) next() []byte {
	r.start, r.ends = r.ends[0]+eventHead, r.ends[1:]
	return r.buf[r.start:r.ends[0]:r.ends[0]]
}

// The CRC-32 of any bytes and their own CRC-32 is residue. The bridge after that brings it
// back to where it begins.
const (
	residue = 0x2144df1c
	bridge  = "\x00\x80\xfd\xfb\xab"
)

// intact tells whether the last event and the rest of its run match their checksums. It writes
// the bridge over the heads between them, which makes the CRC of all that of the last one. An
// event that is damaged changes it as surely as it would its own.
func (r *eventRun) intact() bool {
	if !r.checked {
		last := len(r.ends) - 1
		for _, end := range r.ends[:last] {
			copy(r.buf[end:][:eventHead], bridge)
		}
		r.checked, r.matches = true, crc32.ChecksumIEEE(r.buf[r.start:r.ends[last]]) == residue
	}
	return r.matches
}
