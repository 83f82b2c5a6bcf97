package format

import (
	"cdcd/internal/base/largebuf"
	"cdcd/sink/shape"
)

// reserve allocates room for n more bytes of a large record. It fails without allocating if the
// batch would exceed maxData.
func (b *Batch) reserve(n int) error {
	if n > maxData-len(b.Data) {
		return errTooLarge
	}
	b.Data = largebuf.Grow(b.Data, n)
	return nil
}

// reserveRecord allocates room for the current row's record, if the row is large.
func (b *Batch) reserveRecord(state *formState) error {
	s, size := &b.scratch, 0
	if !s.isLargeRow() {
		return nil
	}
	if p := state.form.key.program; p != nil {
		size += p.Capacity(&state.key, &s.row)
	}
	if p := state.form.value.program; p != nil {
		size += p.Capacity(&state.value, &s.row)
	}
	return b.reserve(size)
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
	s.fork = nil
}
