package shape

import (
	"bytes"
	"slices"
)

// Repeating returns a program for updates that writes what p does. It prints the columns that
// did not change once, and copies them. The caller vouches that a column is read alike in both
// images. Where p does not write the two alike, it is p.
func (p *Program) Repeating() *Program {
	var before, after []int
	for i := range p.steps {
		switch t := &p.steps[i]; {
		case t.kind == closes: // it moves what was written
			return p
		case t.kind == ofImage && t.image == Before:
			before = append(before, i)
		case t.kind == ofImage && t.image == After:
			after = append(after, i)
		}
	}
	alike := func(a, b Cell) bool {
		return a.index == b.index && a.accepts == b.accepts && bytes.Equal(a.text, b.text)
	}
	if len(before) != 1 || len(after) != 1 || after[0] < before[0] || !slices.EqualFunc(p.steps[before[0]].cells, p.steps[after[0]].cells, alike) {
		return p
	}
	repeating := *p
	repeating.steps = slices.Clone(p.steps)
	repeating.steps[before[0]].kind, repeating.steps[after[0]].kind = ofBefore, ofAfter
	return &repeating
}

// appendBefore writes the image before an update, and notes where each cell begins.
func (r *Row) appendBefore(dst []byte, cells []Cell) ([]byte, error) {
	starts := slices.Grow(r.Room.starts[:0], len(cells)+1)[:len(cells)+1]
	dst, err := appendCells(dst, cells, r.Images[Before], starts)
	r.Room.starts, starts[len(cells)] = starts, len(dst)
	return dst, err
}

// appendAfter writes the image after it: each run of cells that did not change is one copy.
func (r *Row) appendAfter(dst []byte, cells []Cell) (_ []byte, err error) {
	before, after, starts := r.Images[Before], r.Images[After], r.Room.starts
	run := 0
	for i := range cells {
		c := &cells[i]
		if v := &after[c.index]; c.accepts.Has(v.Kind) && v.Same(&before[c.index]) {
			continue
		}
		if run < i {
			dst = append(dst, dst[starts[run]:starts[i]]...)
		}
		if dst, err = appendCells(dst, cells[i:i+1], after, nil); err != nil {
			return dst, err
		}
		run = i + 1
	}
	return append(dst, dst[starts[run]:starts[len(cells)]]...), nil
}
