package snapshot

import (
	"encoding/binary"
	"fmt"

	"cdcd/event"
	"cdcd/internal/base/largebuf"
)

// packetHeaderSize is the size of the little-endian length that precedes each packet in a
// buffer.
const packetHeaderSize = 4

// appendPacket appends a length-prefixed packet to a row buffer.
func appendPacket(buffer, packet []byte) []byte {
	if len(packet) >= largebuf.Threshold {
		buffer = largebuf.Grow(buffer, packetHeaderSize+len(packet))
	}
	buffer = binary.LittleEndian.AppendUint32(buffer, uint32(len(packet)))
	return append(buffer, packet...)
}

// packetReader is an [event.RowReader] for a buffer built by appendPacket. It fills only the
// after image.
type packetReader struct {
	decoder *decoder
	packets []byte  // the unread part of the buffer
	scratch *[]byte // borrowed from the decoder's pool while rows are read
	read    int     // the number of rows decoded
	exact   bool    // the rows are for a contract
	err     error

	buffer  []byte      // the whole row buffer, kept so that it can be recycled
	buffers *bufferPool // the pool for Recycle; nil if the buffer must not be reused
}

// newPacketReader returns a reader for buffer without copying it.
func newPacketReader(d *decoder, buffer []byte) *packetReader {
	return &packetReader{decoder: d, packets: buffer}
}

// Next decodes one row. See [event.RowReader].
func (r *packetReader) Next(_, after []event.Value) (bool, error) {
	if r.err != nil {
		return false, r.err
	}
	if len(r.packets) == 0 {
		r.packets = nil // even an empty slice would keep a large row in memory
		r.releaseScratch()
		return false, nil
	}
	if r.err = r.decodeNext(after); r.err != nil {
		r.err = fmt.Errorf("row %d of the batch: %w", r.read+1, r.err)
		r.releaseScratch()
		return false, r.err
	}
	r.read++
	return true, nil
}

// Again returns an independent reader of the same rows. It must be called before Next.
func (r *packetReader) Again() event.RowReader {
	r.buffers = nil // the buffer is now shared and cannot be recycled
	return &packetReader{decoder: r.decoder, packets: r.packets, exact: r.exact}
}

// Recycle implements [event.Recycler].
func (r *packetReader) Recycle() {
	if r.buffers != nil {
		r.buffers.put(r.buffer)
		r.buffers = nil
	}
}

func (r *packetReader) decodeNext(after []event.Value) error {
	if len(r.packets) < packetHeaderSize {
		return fmt.Errorf("%w: %w", event.ErrDamaged, errPacketShort)
	}
	n, rest := binary.LittleEndian.Uint32(r.packets), r.packets[packetHeaderSize:]
	if uint64(n) > uint64(len(rest)) {
		return fmt.Errorf("%w: %w", event.ErrDamaged, errPacketShort)
	}
	r.packets = rest[n:]
	if r.scratch == nil {
		r.scratch = r.decoder.scratch.Get().(*[]byte)
	}
	return r.decoder.decodeRowAs(rest[:n], r.scratch, after, r.exact)
}

// releaseScratch returns the scratch space to the pool after the last row.
func (r *packetReader) releaseScratch() {
	if r.scratch != nil {
		r.decoder.scratch.Put(r.scratch)
		r.scratch = nil
	}
}
