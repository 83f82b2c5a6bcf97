package java

import "fmt"

// Limits of the regular expressions that share a budget. docs/reference/limits.md lists them.
const (
	maxPatterns      = 50_000
	maxPatternBytes  = 1 << 20
	maxPatternGrowth = 100_000 // instructions beyond two for each byte of a pattern
)

// PatternBudget bounds the total size of a set of regular expressions, such as those of one
// signal. A short pattern can compile to a large program: [a-z]{1000} takes 200 KB. The zero
// value is a full budget.
type PatternBudget struct {
	patterns, bytes, growth int
	err                     error
}

// Err returns the first limit that was exceeded, or nil. The error contains no pattern.
func (b *PatternBudget) Err() error { return b.err }

func (b *PatternBudget) checkLimit(count, limit int, unit string) {
	if count > limit && b.err == nil {
		b.err = fmt.Errorf("the regular expressions exceed the limit of %d %s", limit, unit)
	}
}

// chargeText counts patterns and their length.
func (b *PatternBudget) chargeText(patterns, bytes int) error {
	b.patterns += patterns
	b.bytes += bytes
	b.checkLimit(b.patterns, maxPatterns, "expressions")
	b.checkLimit(b.bytes, maxPatternBytes, "bytes")
	return b.err
}

// chargeProgram counts the size of a pattern of the given length before it is compiled.
func (b *PatternBudget) chargeProgram(t *translation, length int) error {
	b.growth += max(0, t.size-2*length) + t.compileCost
	b.checkLimit(b.growth, maxPatternGrowth, "instructions for repetitions; write + or * instead of {n,m}")
	return b.err
}
