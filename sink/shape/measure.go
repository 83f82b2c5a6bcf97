package shape

import (
	"cdcd/event"
	"cdcd/internal/base/largebuf"
)

// Capacity estimates the buffer capacity that [Program.Append] needs for a large row. It can take
// as long as encoding the row. It omits the output of [Builder.Whole] steps, which may have side
// effects, and large values that are truncated or otherwise rewritten.
func (p *Program) Capacity(s *EventCache, r *Row) int {
	var m largebuf.Meter
	for i := range p.steps {
		t := &p.steps[i]
		m.AddSize(len(t.text) + len(t.end))
		if t.shared > 0 {
			m.AddSize(len(s.parts[t.shared-1]))
		}
		for k := range t.cells {
			c := &t.cells[k]
			c.measure(&m, r.Images[t.image][c.index])
		}
	}
	return m.Capacity()
}

func (c *Cell) measure(m *largebuf.Meter, v event.Value) {
	const scalarSize = 64 // enough for a number or a time
	m.AddSize(len(c.text) + scalarSize)
	if !c.fallback.proportional || !c.accepts.Has(v.Kind) {
		return
	}
	encode := func(dst, window []byte) []byte {
		v.Bytes = window
		return c.encode(dst, &v)
	}
	if c.fallback.uniform {
		m.AddUniform(v.Bytes, encode)
	} else {
		m.Add(v.Bytes, encode)
	}
}

// isProportional reports whether each part of a long value adds to the output of r.
func isProportional(r Reading) bool {
	switch r := r.(type) {
	case StoredReading, VectorReading:
		return true
	case ComputedReading:
		return r.Plain // such as hex and base64
	}
	return false
}
