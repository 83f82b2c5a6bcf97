package shape

import (
	"slices"

	"cdcd/digits"
)

// Builder puts a program together.
type Builder struct {
	text   []byte // after all steps and facts
	late   *Gap   // in that text
	facts  []fact // after all steps
	steps  []step
	shared []fact // of the steps
	ends   []int
}

// Text adds what every record has.
func (b *Builder) Text(text ...byte) { b.text = append(b.text, text...) }

// Begin begins with text that other programs have, too. It is not copied.
func (b *Builder) Begin(text []byte) {
	if len(text) > 0 {
		b.steps = append(b.steps, step{text: text})
	}
}

// FactNumber adds an integer that all rows of an event have. Null is written where it is
// not known.
func (b *Builder) FactNumber(from Number, null []byte, write func(dst []byte, n int64) []byte) {
	b.addFact(fact{number: from, null: null, digits: write})
}

// FactDecimal is FactNumber for one that is written in decimal digits.
func (b *Builder) FactDecimal(from Number, null []byte) {
	b.addFact(fact{number: from, null: null, digits: digits.AppendInt, decimal: true})
}

// FactWord adds such a text.
func (b *Builder) FactWord(from Word, null []byte, write func(dst []byte, text string) []byte) {
	b.addFact(fact{word: from, null: null, quoted: write})
}

// Cells adds columns of an image.
func (b *Builder) Cells(of Image, cells []Cell) { b.add(step{kind: ofImage, image: of, cells: cells}) }

// Number adds the number of the row.
func (b *Builder) Number(f func(dst []byte, n int64) []byte) { b.add(step{kind: ofNumber, number: f}) }

// Whole adds what is made of a whole row at once. Where a value is missing that is known
// late, f says so in the row.
func (b *Builder) Whole(f func(dst []byte, r *Row) ([]byte, error)) {
	b.add(step{kind: ofWholeRow, whole: f})
}

// Computed adds what a function makes of a row.
func (b *Builder) Computed(from Computed, write Writer) {
	b.Whole(func(dst []byte, r *Row) (_ []byte, err error) {
		if r.Whole, err = from(r); err != nil {
			return dst, err
		}
		return write(dst, &r.Whole), nil
	})
}

// Late adds the text that stands for a value that is known late.
func (b *Builder) Late(text []byte, of Late) {
	if b.late != nil {
		b.addFact(fact{})
	}
	b.late = &Gap{At: len(b.text), Field: of.Field}
	b.text = append(b.text, text...)
}

func (b *Builder) addFact(f fact) {
	if b.facts == nil {
		b.facts = make([]fact, 0, 12) // enough for an envelope
	}
	f.text, f.late = b.take(), b.late
	b.facts, b.late = append(b.facts, f), nil
}

// Program returns what was put together.
func (b *Builder) Program() *Program {
	b.end()
	return &Program{steps: slices.Clip(b.steps), facts: slices.Clip(b.shared), ends: slices.Clip(b.ends)}
}

func (b *Builder) add(t step) {
	b.group()
	t.text = b.take()
	b.steps = append(b.steps, t)
}

// end puts the text that is left behind the last step.
func (b *Builder) end() {
	if b.group(); len(b.text) == 0 {
		return
	}
	if len(b.steps) == 0 {
		b.add(step{})
		return
	}
	b.steps[len(b.steps)-1].end = b.take()
}

// copied is how long a text may be that is written for each event, and with its facts for
// each row: a longer one, as a schema, is a step of its own.
const copied = 256

// group puts the facts after the last step.
func (b *Builder) group() {
	if len(b.facts) == 0 && b.late == nil {
		return
	}
	if len(b.text) > 0 || b.late != nil {
		b.addFact(fact{})
	}
	first := &b.facts[0]
	long := len(first.text) > copied && first.late == nil
	if long || len(b.steps) == 0 || b.steps[len(b.steps)-1].shared > 0 {
		b.steps = append(b.steps, step{})
	}
	last := &b.steps[len(b.steps)-1]
	if last.shared = len(b.ends) + 1; long {
		last.text, first.text = first.text, nil
	}
	b.shared = append(b.shared, b.facts...)
	b.facts, b.ends = b.facts[:0], append(b.ends, len(b.shared))
}

// take returns the text, padded, without the room that was made for more of it: there may be
// thousands of programs.
func (b *Builder) take() []byte {
	text := padded(b.text)
	b.text = b.text[:0]
	return text
}
