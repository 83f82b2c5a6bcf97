package largebuf

import "slices"

// windowSize is the number of bytes that a [Meter] converts at once. It is a multiple of the units
// of base64 and UTF-32.
const windowSize = 48 << 10

// Meter measures the output of conversions without storing it, so that their buffer can be
// allocated once. Growing it with append would allocate five times its size.
type Meter struct {
	size    int
	scratch []byte
}

// Add measures the bytes that convert would append for src. It converts src in windows, so the
// output must be proportional to the input.
func (m *Meter) Add(src []byte, convert func(dst, src []byte) []byte) {
	for window := range slices.Chunk(src, windowSize) {
		m.scratch = convert(m.scratch[:0], window)
		m.size += len(m.scratch)
	}
}

// AddUniform is a faster Add for a conversion whose output size depends only on the input size.
func (m *Meter) AddUniform(src []byte, convert func(dst, src []byte) []byte) {
	if windows := len(src) / windowSize; windows > 0 {
		m.scratch = convert(m.scratch[:0], src[:windowSize])
		m.size += windows * len(m.scratch)
	}
	m.Add(src[:len(src)%windowSize], convert)
}

// AddSize counts n bytes of output.
func (m *Meter) AddSize(n int) { m.size += n }

// Capacity returns the measured size plus a margin for small unmeasured values, and for
// characters that span two windows.
func (m *Meter) Capacity() int { return m.size + m.size>>10 + 64<<10 }
