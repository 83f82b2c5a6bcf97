package shape

import (
	"slices"

	"cdcd/digits"
)

// Builder assembles a [Program].
type Builder struct {
	// text buffers literal output until it is attached to a step of the [Program].
	text []byte
	// late locates the placeholder for transaction metadata in the text field. It is nil if
	// there is no placeholder.
	late *Gap
	// pending holds the per-event values, such as source.pos, that are not yet attached to a
	// step. It uses the spare capacity of shared.
	pending []eventField
	steps   []step
	shared  []eventField // per-event values that are already attached to steps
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

// FactWord adds a string that all rows of an event share. If the string is unknown, the program
// writes null.
func (b *Builder) FactWord(from EventString, null []byte, write func(dst []byte, text string) []byte) {
	b.addEventField(eventField{word: from, null: null, quoted: write})
}

// Cells adds a step that encodes the given columns from one row image.
func (b *Builder) Cells(of Image, cells []Cell) {
	b.addStep(step{kind: stepCells, image: of, cells: cells})
}

// Number adds the row's index within its event.
func (b *Builder) Number(f func(dst []byte, n int64) []byte) {
	b.addStep(step{kind: stepRowNumber, number: f})
}

// Whole adds a step that calls f to encode the whole row. Transaction metadata is inserted
// after encoding. If f writes a placeholder for the metadata, f must set [Row].Late to the
// placeholder's byte offset in dst.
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

// Late adds text as a placeholder. After the record is encoded, transaction metadata replaces
// the placeholder.
func (b *Builder) Late(text []byte, of Late) {
	if b.late != nil {
		b.addEventField(eventField{})
	}
	b.late = &Gap{At: len(b.text), Field: of.Field}
	b.text = append(b.text, text...)
}

func (b *Builder) addEventField(f eventField) {
	if b.pending == nil {
		b.shared = make([]eventField, 0, 16) // enough for a standard Debezium change event
		b.pending = b.shared
	}
	f.text, f.late = b.takeText(), b.late
	b.pending, b.late = append(b.pending, f), nil
}

// Program returns the encoding steps that were added to b.
func (b *Builder) Program() *Program {
	b.flush()
	fields := make([]*eventField, len(b.shared))
	for i := range fields {
		fields[i] = &b.shared[i]
	}
	return &Program{steps: slices.Clip(b.steps), eventFields: fields, ends: slices.Clip(b.ends)}
}

func (b *Builder) addStep(t step) {
	b.flushFields()
	t.text = b.takeText()
	b.steps = append(b.steps, t)
}

// flush attaches the buffered per-event values and literal text to the last step of the
// program.
func (b *Builder) flush() {
	b.flushFields()
	if len(b.text) == 0 {
		return
	}
	if len(b.steps) == 0 {
		b.addStep(step{})
		return
	}
	b.steps[len(b.steps)-1].end = b.takeText()
}

// maxSharedText limits the bytes of leading literal text that are stored in the [EventCache].
// Longer text, such as a schema, is written directly to each record. Caching it would cost an
// extra copy per event.
const maxSharedText = 256

// flushFields attaches the buffered per-event values to the last step of the program, or to a
// new step.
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
	last.shared = len(b.ends) + 1
	if long {
		last.text, first.text = first.text, nil
	}
	b.shared = append(b.shared, b.pending...)
	b.pending, b.ends = b.shared[len(b.shared):], append(b.ends, len(b.shared))
}

// takeText returns a copy of b.text and empties b.text. Copying saves memory: otherwise each of
// thousands of programs would retain the buffer's spare capacity.
func (b *Builder) takeText() []byte {
	text := clonePadded(b.text)
	b.text = b.text[:0]
	return text
}
