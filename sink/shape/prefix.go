package shape

import "slices"

// WithPrefix returns a program that writes text before the output of p.
func (p *Program) WithPrefix(text []byte) *Program {
	if len(text) == 0 {
		return p
	}
	prefixed := *p
	prefixed.steps = slices.Concat([]step{{text: text}}, p.steps)
	return &prefixed
}
