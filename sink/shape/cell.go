package shape

import (
	"fmt"

	"cdcd/event"
)

// Cell is a column that a printer has compiled. It is kept small, because it is accessed for
// every value of every row.
type Cell struct {
	text     []byte // literal text before the value
	encode   Encoder
	index    int32
	accepts  Kinds
	fallback *cellFallback
}

// cellFallback holds the rarely used data for values that a cell's encoder does not handle.
type cellFallback struct {
	null, serverDefault, placeholder []byte // the encoded Null, Given and Lost of the [Column]; nil if unset
	name                             string
	errInvalid                       error
}

// NewCell compiles a column. null is the encoding of c.Null. write encodes c.Given and c.Lost,
// and must not replace a null with the schema's default.
func NewCell(text []byte, c *Column, encode Encoder, null []byte, write Writer) Cell {
	r := &cellFallback{null: null, name: c.Name, errInvalid: c.Misfit}
	if c.Given != nil {
		r.serverDefault = write(nil, c.Given)
	}
	if c.Lost != nil {
		r.placeholder = write(nil, c.Lost)
	}
	return Cell{text: clonePadded(text), encode: encode, index: int32(c.Index), accepts: c.Accepts, fallback: r}
}

// appendCells appends the cells of a row. If starts is not nil, it receives the offset of each
// cell.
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

// LeadingColumns returns the number of leading parts that are columns of the same image. Their
// cells can form one step of a program.
func LeadingColumns(parts []*Node) (n int) {
	var image Image
	for _, part := range parts {
		c, ok := part.Source.(*Column)
		if !ok || n > 0 && c.Image != image {
			break
		}
		image = c.Image
		n++
	}
	return n
}
