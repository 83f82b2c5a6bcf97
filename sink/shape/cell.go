package shape

import (
	"fmt"

	"cdcd/event"
)

// Cell is a column that a printer has compiled. It is small, as every value of every row
// comes by one.
type Cell struct {
	text    []byte // what stands in front
	encode  Encoder
	index   int32
	accepts Kinds
	rare    *rare
}

// rare is what a cell needs for a value that it does not encode.
type rare struct {
	null, given, lost []byte // the column's values of that name, printed; nil as there
	name              string
	misfit            error
}

// NewCell compiles a column, whose Null is written as null. Write appends another value as
// it stands in that place; one that is null stays so, whatever the default is.
func NewCell(text []byte, c *Column, encode Encoder, null []byte, write Writer) Cell {
	r := &rare{null: null, name: c.Name, misfit: c.Misfit}
	if c.Given != nil {
		r.given = write(nil, c.Given)
	}
	if c.Lost != nil {
		r.lost = write(nil, c.Lost)
	}
	return Cell{text: padded(text), encode: encode, index: int32(c.Index), accepts: c.Accepts, rare: r}
}

// appendCells notes in starts, unless that is nil, where each cell begins.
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
			text, err := c.other(v.Kind)
			if err != nil {
				return dst, err
			}
			dst = append(dst, text...)
			continue
		}
		switch out := c.encode(dst, v); {
		case out != nil:
			dst = out
		case c.rare.misfit != nil:
			return dst, fmt.Errorf("column %s: %w", c.rare.name, c.rare.misfit)
		default:
			dst = append(dst, c.rare.null...)
		}
	}
	return dst, nil
}

func (c *Cell) other(kind event.Kind) ([]byte, error) {
	r := c.rare
	switch stands, err := standIn(kind, r.given != nil, r.lost != nil); {
	case err != nil:
		return nil, explained(err, int(c.index), r.name)
	case stands == given:
		return r.given, nil
	case stands == lost:
		return r.lost, nil
	}
	return r.null, nil
}

// LeadingColumns is how many of the parts, from the first on, are columns of one image. Their
// cells can be one step of a program.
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
