package shape

import "cdcd/digits"

// eventField is literal text followed by a value that all rows of an event share. A new field
// must be added to fieldKey.
type eventField struct {
	text []byte
	// The number field reads an integer value, and the word field reads a string. At most one
	// of the two is set.
	number EventInt
	word   EventString
	null   []byte
	digits func(dst []byte, n int64) []byte
	// decimal is true if the number is written as plain decimal digits, so [digits.Replace] can
	// update it in place.
	decimal bool
	quoted  func(dst []byte, text string) []byte
	late    *Gap // where in text to insert transaction metadata, or nil
}

// fieldValue is the value of an eventField for one event, with its offsets in EventCache.text.
type fieldValue struct {
	known   bool
	number  int64
	word    string
	at, end int
}

func (f *eventField) readValue(e *Event) (value fieldValue) {
	switch {
	case f.number != nil:
		value.number, value.known = f.number(e)
	case f.word != nil:
		value.word, value.known = f.word(e)
	}
	return value
}

func (f *eventField) appendValue(dst []byte, value *fieldValue) []byte {
	switch {
	case !value.known:
		return append(dst, f.null...)
	case f.number != nil:
		return f.digits(dst, value.number)
	}
	return f.quoted(dst, value.word)
}

// EventCache holds the encoded parts of a record that are the same for all rows of a binlog
// event. When the cache is reused for the next event, only the changed values are rewritten.
type EventCache struct {
	program *Program
	text    []byte
	parts   [][]byte     // text, split by the program step that writes it
	values  []fieldValue // the cached value of each entry of Program.eventFields
	next    []byte       // scratch buffer for encoding a changed value

	// The fields below record where to insert transaction metadata after encoding. The whole
	// "transaction" struct goes at byte offset late in parts[lateStep]. A transform may also
	// copy single fields of that struct; the lateField entries hold their positions.
	late, lateStep int
	fields         []lateField
}

type lateField struct {
	Gap
	step int
}

// recordGaps appends to r.Gaps the positions at which transaction metadata fields must be
// inserted, for one program step. The start argument is the offset of that step's cached text
// in the record buffer.
func (s *EventCache) recordGaps(step, start int, r *Row) {
	for _, f := range s.fields {
		if f.step == step {
			r.Gaps = append(r.Gaps, Gap{At: start + f.At, Field: f.Field})
		}
	}
}

// Share encodes the values that are the same for every row of event e, and caches them in s.
func (p *Program) Share(s *EventCache, e *Event) {
	if s.program == p && p.updateShared(s, e) {
		return
	}
	dst := s.text[:0]
	s.program, s.values = p, s.values[:0]
	s.parts, s.fields, s.lateStep = s.parts[:0], s.fields[:0], -1
	begin := 0
	for step, end := range p.ends {
		start := len(dst)
		for i := begin; i < end; i++ {
			f := p.eventFields[i]
			if f.late != nil {
				s.addGap(step, Gap{At: len(dst) - start + f.late.At, Field: f.late.Field})
			}
			dst = append(dst, f.text...)
			value := f.readValue(e)
			value.at = len(dst)
			dst = f.appendValue(dst, &value)
			value.end = len(dst)
			s.values = append(s.values, value)
		}
		begin = end
		s.parts = append(s.parts, dst[start:])
	}
	s.text = dst
	for i, start := 0, 0; i < len(s.parts); i++ { // append may have reallocated dst, so slice it again
		end := start + len(s.parts[i])
		s.parts[i], start = dst[start:end], end
	}
}

// updateShared overwrites the values in s that changed since the previous event. It returns
// false if a new value has a different length.
func (p *Program) updateShared(s *EventCache, e *Event) bool {
	fields, values := p.eventFields, s.values[:len(p.eventFields)]
	for i := range fields {
		f, old := fields[i], &values[i]
		switch {
		case f.number != nil:
			n, ok := f.number(e)
			if n == old.number && ok == old.known {
				continue
			}
			replaced := f.decimal && ok && old.known && digits.Replace(s.text[old.at:old.end], old.number, n)
			old.number, old.known = n, ok
			if replaced {
				continue
			}
		case f.word != nil:
			word, ok := f.word(e)
			if word == old.word && ok == old.known {
				continue
			}
			if len(word) != len(old.word) {
				return false
			}
			old.word, old.known = word, ok
		default:
			continue
		}
		if s.next = f.appendValue(s.next[:0], old); len(s.next) != old.end-old.at {
			return false
		}
		copy(s.text[old.at:old.end], s.next)
	}
	return true
}

// addGap records where transaction metadata will be inserted into the cached text of a program
// step.
func (s *EventCache) addGap(step int, g Gap) {
	if g.Field > 0 {
		s.fields = append(s.fields, lateField{Gap: g, step: step})
		return
	}
	s.late, s.lateStep = g.At, step
}
