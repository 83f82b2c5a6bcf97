package shape

import (
	"fmt"

	"cdcd/event"
)

// Cell is the compiled encoder of one column in one output format. It is kept small,
// because it is accessed for every value of every row.
type Cell struct {
	text     []byte // literal text before the value
	encode   Encoder
	index    int32
	accepts  Kinds
	fallback *cellFallback
}

// cellFallback holds the output for column values that are NULL, invalid or missing from the
// row image. It is rarely needed, so it is kept outside [Cell]. A new field must be added to
// fallbackKey.
type cellFallback struct {
	// The encoded output for SQL NULL, for a column that an INSERT omitted, and for an unknown
	// value. They come from Null, Given and Lost in [Column], and are nil if unset.
	null, serverDefault, placeholder []byte
	name                             string
	errInvalid                       error
	proportional                     bool // see isProportional
	uniform                          bool // the output size depends only on the value's length
}

// NewCell returns a Cell that encodes column c. Its arguments include:
//   - text: literal bytes to write before the value;
//   - null: the output for SQL NULL;
//   - write: the encoder of c.Given and c.Lost, which replace a value that the row image omits.
//     It must not replace a null with the schema's default.
func NewCell(text []byte, c *Column, encode Encoder, null []byte, write Writer) Cell {
	r := &cellFallback{null: null, name: c.Name, errInvalid: c.Misfit, proportional: isProportional(c.Reading)}
	r.uniform = c.Reading == StoredReading{Kind: Bytes}
	// Protobuf writes no bytes for a zero, but the results must not be nil.
	if c.Given != nil {
		r.serverDefault = write([]byte{}, c.Given)
	}
	if c.Lost != nil {
		r.placeholder = write([]byte{}, c.Lost)
	}
	return Cell{text: clonePadded(text), encode: encode, index: int32(c.Index), accepts: c.Accepts, fallback: r}
}

// appendCells appends the encoded columns of a row. If starts is not nil, it receives the
// offset in dst of each column.
func appendCells(dst []byte, cells []Cell, row []event.Value, starts []int) ([]byte, error) {
	for i := range cells {
		c := &cells[i]
		if i < len(starts) {
			starts[i] = len(dst)
		}
		if len(c.text) > 0 {
			dst = appendText(dst, c.text)
		}
		v := &row[c.index]
		if !c.accepts.Has(v.Kind) {
			text, err := c.fallbackText(v.Kind)
			if err != nil {
				return dst, err
			}
			dst = append(dst, text...)
			continue
		}
		switch out := c.encode(dst, v); {
		case out != nil:
			dst = out
		case c.fallback.errInvalid != nil:
			return dst, fmt.Errorf("column %s: %w", c.fallback.name, c.fallback.errInvalid)
		default:
			dst = append(dst, c.fallback.null...)
		}
	}
	return dst, nil
}

func (c *Cell) fallbackText(kind event.Kind) ([]byte, error) {
	r := c.fallback
	switch sub, err := chooseSubstitute(kind, r.serverDefault != nil, r.placeholder != nil); {
	case err != nil:
		return nil, annotateColumn(err, int(c.index), r.name)
	case sub == useServerDefault:
		return r.serverDefault, nil
	case sub == usePlaceholder:
		return r.placeholder, nil
	}
	return r.null, nil
}

// LeadingColumns counts the nodes at the start of parts that are columns of the same row image.
// One [Builder.Cells] call can encode them together.
func LeadingColumns(parts []*Node) (n int) {
	var image Image
	for _, part := range parts {
		c, ok := part.Source.(*Column)
		if !ok || (n > 0 && c.Image != image) {
			break
		}
		image = c.Image
		n++
	}
	return n
}
