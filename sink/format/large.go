package format

import (
	"cdcd/internal/largebuf"
	"cdcd/sink/shape"
)

// reserve allocates room for n more bytes of a large record. It fails without allocating if the
// batch would exceed maxData.
func (b *Batch) reserve(n int) error {
	if n > maxData-len(b.Data) {
		return errTooLarge
	}
	if n >= largebuf.Threshold { // the margin for a tombstone must not cause a copy of its delete
		b.Data = largebuf.Grow(b.Data, n)
	}
	return nil
}

// reserveCopy allocates room for a copy of a large record with its transaction metadata.
func (b *Batch) reserveCopy(r *Record) error {
	var m largebuf.Meter
	m.AddSize(r.Size())
	return b.reserve(m.Capacity())
}

// isLargeRow reports whether the current row is large. A large event may instead consist of many
// small rows.
func (s *scratch) isLargeRow() bool {
	size := 0
	for _, image := range [...]shape.Image{shape.Before, shape.After} {
		for _, v := range s.row.Images[image] {
			size += len(v.Bytes)
		}
	}
	return size >= largebuf.Threshold
}

// endLargeEvent drops the references to the event's rows, so that they can be freed before the
// records are delivered.
func (s *scratch) endLargeEvent() {
	s.largeEvent, s.before, s.after, s.row, s.room = false, nil, nil, shape.Row{}, shape.Arena{}
}
