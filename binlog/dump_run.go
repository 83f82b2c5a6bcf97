package binlog

import (
	"hash/crc32"

	"cdcd/internal/mysqlpacket"
)

// eventHead is what stands before an event in a dump: a packet's header, and its mark.
const eventHead = mysqlpacket.HeaderSize + 1

// eventRun is events that have come together, in the buffer of their packets. Their checksums
// are verified together, too: for a small event the beginning and the end of a CRC cost three
// times what its bytes do.
type eventRun struct {
	buf    []byte      // from the head of the first event to the end of the last one
	events [128][]byte // slices of buf
	count  int
}

// The CRC-32 of any bytes and their own CRC-32 is residue. The bridge after that brings it back
// to where it begins. With the bridge in place of each head, the CRC of a run is that of its last
// event. One that is damaged changes it as surely as it would its own.
const (
	residue = 0x2144df1c
	bridge  = "\x00\x80\xfd\xfb\xab"
)

// intact tells whether there are events, all of which match their checksums.
func (r *eventRun) intact() bool {
	at := 0
	for _, raw := range r.events[:r.count] {
		copy(r.buf[at:][:eventHead], bridge)
		at += eventHead + len(raw)
	}
	return r.count > 0 && crc32.ChecksumIEEE(r.buf[eventHead:]) == residue
}
