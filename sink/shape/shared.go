package shape

import "cdcd/digits"

// fact is text, and a value after it that all rows of an event share.
type fact struct {
	text    []byte
	number  Number // one of these two, or nothing
	word    Word
	null    []byte
	digits  func(dst []byte, n int64) []byte
	decimal bool // digits writes only decimal digits, which [digits.Replace] can update
	quoted  func(dst []byte, text string) []byte
	late    *Gap // where in the text a [Late] is missing
}

// said is what a fact was for an event, and where it stands.
type said struct {
	known   bool
	number  int64
	word    string
	at, end int
}

func (f *fact) of(e *Event) (now said) {
	switch {
	case f.number != nil:
		now.number, now.known = f.number(e)
	case f.word != nil:
		now.word, now.known = f.word(e)
	}
	return now
}

func (f *fact) append(dst []byte, now *said) []byte {
	switch {
	case !now.known:
		return append(dst, f.null...)
	case f.number != nil:
		return f.digits(dst, now.number)
	}
	return f.quoted(dst, now.word)
}

// Shared is what a program writes for all rows of an event. It keeps its memory, and what
// it has written: of the next event it writes only what is new.
type Shared struct {
	of    *Program
	text  []byte
	parts [][]byte // of the text, for each step
	facts []said   // of all steps
	next  []byte   // what is new of one of them

	// late is where in its part a [Late] is missing, which the step of that index writes.
	// There are fields by themselves only after transforms.
	late, lateStep int
	fields         []lateField
}

type lateField struct {
	Gap
	step int
}

// missing tells a row where the fields are that a step leaves out, whose part begins there.
func (s *Shared) missing(step, start int, r *Row) {
	for _, f := range s.fields {
		if f.step == step {
			r.Gaps = append(r.Gaps, Gap{At: start + f.At, Field: f.Field})
		}
	}
}

// Share writes what all rows of an event share.
func (p *Program) Share(s *Shared, e *Event) {
	if s.of == p && p.renew(s, e) {
		return
	}
	dst := s.text[:0]
	s.of, s.facts = p, s.facts[:0]
	s.parts, s.fields, s.lateStep = s.parts[:0], s.fields[:0], -1
	begin := 0
	for step, end := range p.ends {
		start := len(dst)
		for i := begin; i < end; i++ {
			f := &p.facts[i]
			if f.late != nil {
				s.leave(step, Gap{At: len(dst) - start + f.late.At, Field: f.late.Field})
			}
			dst = append(dst, f.text...)
			now := f.of(e)
			now.at = len(dst)
			dst = f.append(dst, &now)
			now.end = len(dst)
			s.facts = append(s.facts, now)
		}
		begin = end
		s.parts = append(s.parts, dst[start:])
	}
	s.text = dst
	for i, start := 0, 0; i < len(s.parts); i++ { // the text may have moved while it grew
		end := start + len(s.parts[i])
		s.parts[i], start = dst[start:end], end
	}
}

// renew writes what is new into what was written for another event. It returns false where
// that does not have the room.
func (p *Program) renew(s *Shared, e *Event) bool {
	facts, known := p.facts, s.facts[:len(p.facts)]
	for i := range facts {
		f, old := &facts[i], &known[i]
		switch {
		case f.number != nil:
			n, ok := f.number(e)
			if n == old.number && ok == old.known {
				continue
			}
			replaced := f.decimal && ok && old.known && digits.Replace(s.text[old.at:old.end], old.number, n)
			if old.number, old.known = n, ok; replaced {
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
		if s.next = f.append(s.next[:0], old); len(s.next) != old.end-old.at {
			return false
		}
		copy(s.text[old.at:old.end], s.next)
	}
	return true
}

// leave keeps what the text of a step leaves out.
func (s *Shared) leave(step int, g Gap) {
	if g.Field > 0 {
		s.fields = append(s.fields, lateField{Gap: g, step: step})
		return
	}
	s.late, s.lateStep = g.At, step
}
