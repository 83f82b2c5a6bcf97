package shape

import (
	"bytes"
	"slices"
)

// Repeating returns a faster version of p for updates: it encodes unchanged columns once and
// copies their bytes to the second image. The caller must ensure that each column uses the same
// [Reading] in the before and after images. Repeating returns p if p encodes the two images
// differently.
func (p *Program) Repeating() *Program {
	var before, after []int
	for i := range p.steps {
		switch t := &p.steps[i]; {
		// Closing a nested message writes its length prefix. That may move the bytes of the
		// first image, so they cannot be copied.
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
	if len(before) != 1 || len(after) != 1 || !slices.EqualFunc(p.steps[before[0]].cells, p.steps[after[0]].cells, sameCell) {
		return p
	}
	repeating := *p
	repeating.steps = slices.Clone(p.steps)
	repeating.steps[min(before[0], after[0])].kind, repeating.steps[max(before[0], after[0])].kind = stepFirst, stepSecond
	return &repeating
}

// appendFirst appends the first image of an update. It records the offset in dst of each
// column, so that appendSecond can copy the unchanged ones.
func (r *Row) appendFirst(dst []byte, cells []Cell, image Image) ([]byte, error) {
	starts := slices.Grow(r.Room.starts[:0], len(cells)+1)[:len(cells)+1]
	dst, err := appendCells(dst, cells, r.Images[image], starts)
	r.Room.starts, starts[len(cells)] = starts, len(dst)
	return dst, err
}

// appendSecond appends the second image of an update. It copies each run of unchanged columns
// from the already encoded first image.
func (r *Row) appendSecond(dst []byte, cells []Cell, image Image) (_ []byte, err error) {
	first, second, starts := r.Images[Before], r.Images[After], r.Room.starts
	if image == Before {
		first, second = second, first
	}
	run := 0
	for i := range cells {
		c := &cells[i]
		if v := &second[c.index]; c.accepts.Has(v.Kind) && v.Same(&first[c.index]) {
			continue
		}
		if run < i {
			dst = append(dst, dst[starts[run]:starts[i]]...)
		}
		if dst, err = appendCells(dst, cells[i:i+1], second, nil); err != nil {
			return dst, err
		}
		run = i + 1
	}
	return append(dst, dst[starts[run]:starts[len(cells)]]...), nil
}
