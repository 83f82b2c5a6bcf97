package snapshot

import (
	"encoding/binary"
	"slices"

	"cdcd/event"
)

// decodedRows holds the values of a [ScanBatch], because a verification reads each batch several times.
type decodedRows struct {
	values  []event.Value // row after row
	scratch []byte
}

func (d *decodedRows) emptied() decodedRows { return decodedRows{d.values[:0], d.scratch} }

// decode returns false if a row is damaged, which a packetReader then reports.
func (d *decodedRows) decode(b *ScanBatch, exact bool) bool {
	columns := len(b.decoder.columns)
	values := slices.Grow(d.values, b.Len*columns)[:b.Len*columns]
	d.scratch = slices.Grow(d.scratch, len(b.packets))
	free, packets := d.scratch, b.packets
	for row := range slices.Chunk(values, columns) {
		end := packetHeaderSize + int(binary.LittleEndian.Uint32(packets))
		if b.decoder.decodeRowAs(packets[packetHeaderSize:end], &free, row, exact) != nil {
			return false
		}
		free, packets = free[len(free):], packets[end:]
	}
	d.values = values
	return true
}

// valueReader is an [event.RowReader] for decodedRows. It fills only the after image.
type valueReader struct {
	values  []event.Value // the unread ones
	columns int
}

func (r *valueReader) Next(_, after []event.Value) (bool, error) {
	if len(r.values) == 0 {
		return false, nil
	}
	if len(after) != r.columns {
		return false, rowBufferError(len(after), r.columns)
	}
	r.values = r.values[copy(after, r.values):]
	return true, nil
}

func (r *valueReader) Again() event.RowReader { return new(*r) }
