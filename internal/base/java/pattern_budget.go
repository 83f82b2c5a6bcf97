package java

import "fmt"

// Limits on the total size of all regular expressions compiled with one PatternBudget.
// docs/reference/limits.md lists the main ones.
const (
	maxPatterns     = 50_000
	maxPatternBytes = 1 << 20
	// maxPatternGrowth limits the total number of compiled instructions. For a pattern of n
	// bytes, the first 2n instructions are not counted.
	maxPatternGrowth = 100_000
)

// PatternBudget limits the total size of a set of regular expressions, such as those in one
// snapshot signal. It also counts their compiled size, because a short pattern can be large in
// memory: [a-z]{1000} takes 200 KB. The zero value is ready to use.
type PatternBudget struct {
	// Timer is shared by the lists that the budget compiles. It is created if it is nil.
	Timer *MatchTimer

	patterns, bytes, growth int
	err                     error
}

// Err returns an error for the first size limit that was exceeded, or nil. The error does not
// quote any pattern.
func (b *PatternBudget) Err() error { return b.err }

func (b *PatternBudget) checkLimit(count, limit int, unit string) {
	if count > limit && b.err == nil {
		b.err = fmt.Errorf("the regular expressions exceed the limit of %d %s", limit, unit)
	}
}

// chargeText adds a number of patterns and their length in bytes to the totals. It returns an
// error if a limit is exceeded.
func (b *PatternBudget) chargeText(patterns, bytes int) error {
	b.patterns += patterns
	b.bytes += bytes
	b.checkLimit(b.patterns, maxPatterns, "expressions")
	b.checkLimit(b.bytes, maxPatternBytes, "bytes")
	return b.err
}

// chargeProgram adds a pattern's estimated compiled size to the total, and returns an error if
// a limit is exceeded. Call it before compiling the pattern.
func (b *PatternBudget) chargeProgram(t *translation, length int) error {
	b.growth += max(0, t.size-2*length) + t.compileCost
	b.checkLimit(b.growth, maxPatternGrowth, "instructions for repetitions; write + or * instead of {n,m}")
	return b.err
}
