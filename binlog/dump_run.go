package binlog

import (
	"hash/crc32"

	"github.com/go-mysql-org/go-mysql/mysql"
)

// eventHead is what stands before an event in a dump: a packet's header, and its mark.
const eventHead = packetHeader + 1

// eventRun is events that have come together, in the buffer of their packets. Their checksums
// are verified together, too: for a small event the beginning and the end of a CRC cost three
// times what its bytes do. A nil run has no events.
type eventRun struct {
	buf   []byte     // from the head of the first event to the end of the last one
	ends  [128]int32 // of the events, in buf
	count int
	taken int // how many were handed out
	start int // of the next one's head

	checked, matches bool
}

// The CRC-32 of any bytes and their own CRC-32 is residue. The bridge after that brings it back
// to where it begins. With the bridge in place of each head, the CRC of a run is that of its last
// event. One that is damaged changes it as surely as it would its own.
const (
	residue = 0x2144df1c
	bridge  = "\x00\x80\xfd\xfb\xab"
)

// empty tells whether all events were handed out.
func (r *eventRun) empty() bool { return r == nil || r.taken == r.count }

// take begins another run, with the events that p has whole. It does not wait.
func (r *eventRun) take(p *packets) {
	buf, at, count := p.buf[p.start:p.end], 0, 0
	for ; p.large == nil && at+eventHead < len(buf) && count < len(r.ends); count++ {
		head := (*[eventHead]byte)(buf[at : at+eventHead])
		end := at + packetHeader + packetLength(head[:])
		if end <= at+eventHead || end > len(buf) || head[3] != p.sequence+byte(count) || head[packetHeader] != mysql.OK_HEADER {
			break
		}
		copy(head[:], bridge)
		at, r.ends[count] = end, int32(end)
	}
	p.start, p.sequence = p.start+at, p.sequence+byte(count)
	r.buf, r.count, r.taken, r.start = buf[:at], count, 0, 0
	r.checked, r.matches = count == 0, false
}

// next hands out an event.
func (r *eventRun) next() []byte {
	start, end := r.start+eventHead, int(r.ends[r.taken])
	r.start = end
	r.taken++
	return r.buf[start:end:end]
}

// intact tells whether there are events, all of which match their checksums.
func (r *eventRun) intact() bool { return r != nil && (r.matches || r.check()) }

func (r *eventRun) check() bool {
	if !r.checked {
		r.checked, r.matches = true, crc32.ChecksumIEEE(r.buf[eventHead:]) == residue
	}
	return r.matches
}
