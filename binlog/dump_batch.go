package binlog

import (
	"hash/crc32"

	"cdcd/internal/mysqlpacket"
)

// eventPrefixSize is the size of the packet header and OK byte that precede each event in a
// dump.
const eventPrefixSize = mysqlpacket.HeaderSize + 1

// eventBatch holds consecutive events in the packet buffer. Their checksums are verified in one
// pass, because for a small event, starting and finishing a CRC costs three times as much as
// processing the bytes.
type eventBatch struct {
	buf    []byte      // the events, each preceded by its packet header and OK byte
	events [128][]byte // slices of buf
	count  int
}

// These constants let one CRC-32 pass verify a whole batch of events. The CRC-32 of any data
// followed by its own CRC-32 is always crcResidue, and appending the bytes of crcReset then
// returns the CRC to its initial state. So if the packet prefix between events is overwritten
// with crcReset, the CRC of an intact batch is crcResidue too. This detects a corrupt event as
// reliably as checking each event separately.
const (
	crcResidue = 0x2144df1c
	crcReset   = "\x00\x80\xfd\xfb\xab"
)

// verifyChecksums reports whether the batch is non-empty and all its checksums are correct.
func (r *eventBatch) verifyChecksums() bool {
	at := 0
	for _, raw := range r.events[:r.count] {
		copy(r.buf[at:][:eventPrefixSize], crcReset)
		at += eventPrefixSize + len(raw)
	}
	return r.count > 0 && crc32.ChecksumIEEE(r.buf[eventPrefixSize:]) == crcResidue
}
