package shape

import (
	"bytes"
	"slices"
)

// Repeating returns a faster version of p for updates: it encodes unchanged columns once and
// copies their bytes to the after image. The caller must ensure that each column uses the same
// [Reading] in the before and after images. Repeating returns p if p encodes the two images
// differently.
func (p *Program) Repeating() *Program {
	var before, after []int
	for i := range p.steps {
		switch t := &p.steps[i]; {
		// Closing a nested message writes its length prefix. That may move the bytes of the
		// before image, so they cannot be copied.
		case t.kind == stepClose:
			return p
		case t.kind == stepCells && t.image == Before:
			before = append(before, i)
		case t.kind == stepCells && t.image == After:
			after = append(after, i)
		}
	}
	sameCell := func(a, b Cell) bool {
		return a.index == b.index && a.accepts == b.accepts && bytes.Equal(a.text, b.text)
	}
	if len(before) != 1 || len(after) != 1 || after[0] < before[0] || !slices.EqualFunc(p.steps[before[0]].cells, p.steps[after[0]].cells, sameCell) {
		return p
	}
	repeating := *p
	repeating.steps = slices.Clone(p.steps)
	repeating.steps[before[0]].kind, repeating.steps[after[0]].kind = stepBefore, stepAfter
	return &repeating
}

// appendBefore appends the before image of an update. It records the offset in dst of each
// column, so that appendAfter can copy the unchanged ones.
func (r *Row) appendBefore(dst []byte, cells []Cell) ([]byte, error) {
	starts := slices.Grow(r.Room.starts[:0], len(cells)+1)[:len(cells)+1]
	dst, err := appendCells(dst, cells, r.Images[Before], starts)
	r.Room.starts, starts[len(cells)] = starts, len(dst)
	return dst, err
}

// appendAfter appends the after image of an update. It copies each run of unchanged columns
// from the already encoded before image.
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
