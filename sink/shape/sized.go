package shape

import (
	"encoding/binary"
	"slices"
)

// Open starts a section that is prefixed with its length as a varint. The section must not
// contain transaction metadata ([Late]), because inserting it after encoding would change the
// length.
func (b *Builder) Open() { b.addStep(step{kind: stepOpen}) }

// Close ends the section that Open started.
func (b *Builder) Close() { b.addStep(step{kind: stepClose}) }

func (r *Arena) openSection(dst []byte) []byte {
	r.opened = append(r.opened, len(dst))
	return append(dst, 0)
}

func (r *Arena) closeSection(dst []byte) []byte {
	last := len(r.opened) - 1
	start := r.opened[last]
	r.opened = r.opened[:last]
	return Sized(dst, start)
}

// Sized fills in the varint length prefix of the data in dst[start+1:]. The caller must have
// reserved dst[start] for the prefix. If the prefix needs more than one byte, Sized moves the
// data to make room.
func Sized(dst []byte, start int) []byte {
	n := len(dst) - start - 1
	if n < 0x80 {
		dst[start] = byte(n)
		return dst
	}
	var length [binary.MaxVarintLen64]byte
	size := binary.PutUvarint(length[:], uint64(n))
	dst = slices.Grow(dst, size-1)[:len(dst)+size-1]
	copy(dst[start+size:], dst[start+1:start+1+n])
	copy(dst[start:], length[:size])
	return dst
}
