package shape

import (
	"slices"

	"cdcd/digits"
)

// Builder assembles a [Program].
type Builder struct {
	text    []byte       // literal text that belongs to no step or event field yet
	late    *Gap         // the gap in text, if any
	pending []eventField // event fields that belong to no step yet
	steps   []step
	shared  []eventField // the event fields of all steps
	ends    []int
}

// Text adds literal text that is the same in every record.
func (b *Builder) Text(text ...byte) { b.text = append(b.text, text...) }

// Begin starts the program with text that other programs share. It does not copy the text.
func (b *Builder) Begin(text []byte) {
	if len(text) > 0 {
		b.steps = append(b.steps, step{text: text})
	}
}

// FactNumber adds an integer that all rows of an event share. If the integer is unknown, the
// program writes null.
func (b *Builder) FactNumber(from EventInt, null []byte, write func(dst []byte, n int64) []byte) {
	b.addEventField(eventField{number: from, null: null, digits: write})
}

// FactDecimal is like FactNumber, but writes the integer in decimal digits.
func (b *Builder) FactDecimal(from EventInt, null []byte) {
	b.addEventField(eventField{number: from, null: null, digits: digits.AppendInt, decimal: true})
}

// FactWord is like FactNumber, but adds a string.
func (b *Builder) FactWord(from EventString, null []byte, write func(dst []byte, text string) []byte) {
	b.addEventField(eventField{word: from, null: null, quoted: write})
}

// Cells adds columns of a row image.
func (b *Builder) Cells(of Image, cells []Cell) {
	b.addStep(step{kind: stepCells, image: of, cells: cells})
}

// Number adds the row's index within its event.
func (b *Builder) Number(f func(dst []byte, n int64) []byte) {
	b.addStep(step{kind: stepRowNumber, number: f})
}

// Whole adds a step that calls f with the whole row. If f writes a placeholder for a [Late]
// value, it must record the offset in [Row].Late.
func (b *Builder) Whole(f func(dst []byte, r *Row) ([]byte, error)) {
	b.addStep(step{kind: stepWholeRow, whole: f})
}

// Computed adds a value that is computed from the row.
func (b *Builder) Computed(from Computed, write Writer) {
	b.Whole(func(dst []byte, r *Row) (_ []byte, err error) {
		if r.Whole, err = from(r); err != nil {
			return dst, err
		}
		return write(dst, &r.Whole), nil
	})
}

// Late adds the placeholder text for a [Late] value.
func (b *Builder) Late(text []byte, of Late) {
	if b.late != nil {
		b.addEventField(eventField{})
	}
	b.late = &Gap{At: len(b.text), Field: of.Field}
	b.text = append(b.text, text...)
}

func (b *Builder) addEventField(f eventField) {
	if b.pending == nil {
		b.pending = make([]eventField, 0, 12) // enough for an envelope
	}
	f.text, f.late = b.takeText(), b.late
	b.pending, b.late = append(b.pending, f), nil
}

// Program returns the assembled program.
func (b *Builder) Program() *Program {
	b.flush()
	return &Program{steps: slices.Clip(b.steps), eventFields: slices.Clip(b.shared), ends: slices.Clip(b.ends)}
}

func (b *Builder) addStep(t step) {
	b.flushFields()
	t.text = b.takeText()
	b.steps = append(b.steps, t)
}

// flush attaches the pending event fields and text to the last step.
func (b *Builder) flush() {
	if b.flushFields(); len(b.text) == 0 {
		return
	}
	if len(b.steps) == 0 {
		b.addStep(step{})
		return
	}
	b.steps[len(b.steps)-1].end = b.takeText()
}

// maxSharedText limits the leading text that is stored with the event fields. That text is
// copied once per event and again per row, so longer text, such as a schema, gets its own step.
const maxSharedText = 256

// flushFields attaches the pending event fields to the last step, or to a new one.
func (b *Builder) flushFields() {
	if len(b.pending) == 0 && b.late == nil {
		return
	}
	if len(b.text) > 0 || b.late != nil {
		b.addEventField(eventField{})
	}
	first := &b.pending[0]
	long := len(first.text) > maxSharedText && first.late == nil
	if long || len(b.steps) == 0 || b.steps[len(b.steps)-1].shared > 0 {
		b.steps = append(b.steps, step{})
	}
	last := &b.steps[len(b.steps)-1]
	if last.shared = len(b.ends) + 1; long {
		last.text, first.text = first.text, nil
	}
	b.shared = append(b.shared, b.pending...)
	b.pending, b.ends = b.pending[:0], append(b.ends, len(b.shared))
}

// takeText returns a padded copy of the pending text and clears it. The copy drops the buffer's
// spare capacity, because there may be thousands of programs.
func (b *Builder) takeText() []byte {
	text := clonePadded(b.text)
	b.text = b.text[:0]
	return text
}
