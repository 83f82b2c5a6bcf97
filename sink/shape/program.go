package shape

import "cdcd/event"

// Program is a list of steps that encodes a key, value or header for each row. A [Printer]
// compiles it from a [Node]. It is immutable.
type Program struct {
	steps       []step
	eventFields []*eventField // values that are the same for all rows of an event
	// ends divides eventFields into groups, one for each step that writes event fields. Each
	// element is the end index of a group.
	ends []int
}

// step is one instruction of a [Program]. It writes, in order:
//   - the literal step.text
//   - the row-specific output that step.kind selects
//   - any values that all rows of the event share
//   - the literal step.end
type step struct {
	text   []byte
	kind   stepKind
	image  Image // the row image that the columns are read from
	cells  []Cell
	number func(dst []byte, n int64) []byte
	whole  func(dst []byte, r *Row) ([]byte, error)
	// shared selects the values that this step writes for every row of an event. It is a
	// 1-based index into Program.ends, or 0 if there are no such values.
	shared int
	end    []byte
}

type stepKind uint8

const (
	stepText      stepKind = iota
	stepCells              // writes columns of a row image
	stepFirst              // writes an update's first image and remembers each column's offset
	stepSecond             // writes its second image, reusing the bytes of unchanged columns
	stepRowNumber          // writes the row number
	stepWholeRow           // calls step.whole
	stepOpen               // starts a length-prefixed section
	stepClose              // ends a length-prefixed section
)

// Row is the input of a program. Only the images that the program reads need to be set.
type Row struct {
	Images [imageCount][]event.Value
	Number int64
	Event  *Event
	Room   *Arena
	// Given holds the key and value of a record that has no table row, such as a heartbeat.
	Given [2]Value
	// Whole holds the value that a [Builder.Whole] step is writing. Late is the byte offset in
	// the output at which the transaction metadata will be inserted, or 0 if there is none.
	Whole Value
	Late  int
	// Gaps marks where individual transaction metadata fields will be inserted into the output.
	Gaps []Gap
	// Null is set by the program if the whole key or value is a Kafka null.
	Null bool
}

// Gap marks where transaction metadata will be inserted into an encoded record. At is the byte
// offset. Field is 1 + the index of a metadata field, or 0 for the whole struct.
type Gap struct{ At, Field int }

// Append encodes a row and appends it to dst. Call [Program.Share] first, to fill s with the
// values that all rows of the event share. The second result is the offset in dst at which to
// insert the transaction metadata, or 0 if there is none.
func (p *Program) Append(dst []byte, s *EventCache, r *Row) (out []byte, late int, err error) {
	r.Late = 0
	steps := p.steps
	for i := range steps {
		t := &steps[i]
		if len(t.text) > 0 {
			dst = appendText(dst, t.text)
		}
		switch t.kind {
		case stepText:
		case stepCells:
			dst, err = appendCells(dst, t.cells, r.Images[t.image], nil)
		case stepFirst:
			dst, err = r.appendFirst(dst, t.cells, t.image)
		case stepSecond:
			dst, err = r.appendSecond(dst, t.cells, t.image)
		case stepRowNumber:
			dst = t.number(dst, r.Number)
		case stepWholeRow:
			dst, err = t.whole(dst, r)
		case stepOpen:
			dst = r.Room.openSection(dst)
		case stepClose:
			dst = r.Room.closeSection(dst)
		}
		if err != nil {
			return dst, 0, err
		}
		if t.shared > 0 {
			part := t.shared - 1
			if part == s.lateStep {
				r.Late = len(dst) + s.late
			}
			if len(s.fields) > 0 {
				s.recordGaps(part, len(dst), r)
			}
			dst = append(dst, s.parts[part]...)
		}
		if len(t.end) > 0 {
			dst = appendText(dst, t.end)
		}
	}
	return dst, r.Late, nil
}

// copyWidth is the number of bytes that the CPU copies in one instruction.
const copyWidth = 16

// clonePadded returns a copy of text with a capacity of at least copyWidth, so that appendText
// can read past its end.
func clonePadded(text []byte) []byte {
	if len(text) == 0 {
		return nil
	}
	return append(make([]byte, 0, max(len(text), copyWidth)), text...)
}

// appendText appends text to dst. It avoids a memmove call for short text from clonePadded.
func appendText(dst, text []byte) []byte {
	if n := len(dst); cap(text) == copyWidth && cap(dst)-n >= copyWidth {
		*(*[copyWidth]byte)(dst[n : n+copyWidth]) = [copyWidth]byte(text[:copyWidth])
		return dst[:n+len(text)]
	}
	return append(dst, text...)
}

// Unknown appends the comma-separated names of the fields that a row image omits and whose
// values are unknown.
//
// Deprecated: Unknown misses columns that a [Builder.Whole] step writes. Use [Column.Omits].
func (p *Program) Unknown(dst []byte, image Image, row []event.Value) []byte {
	for i := range p.steps {
		if p.steps[i].image != image {
			continue
		}
		for k := range p.steps[i].cells {
			if c := &p.steps[i].cells[k]; isUnknown(row[c.index].Kind, c.fallback.serverDefault != nil) {
				if len(dst) > 0 {
					dst = append(dst, ',')
				}
				dst = append(dst, c.fallback.name...)
			}
		}
	}
	return dst
}
