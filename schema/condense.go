package schema

import (
	"errors"
	"fmt"
	"hash/maphash"
	"slices"
	"strings"
)

const (
	longStatement = 16 << 10 // the bytes above which a statement is condensed

	// The limits of a condensed statement in a [Session]. One at the token limit needs about 600 MB.
	maxTokens = 1_000_000
	maxDepth  = 32_000 // the size of a server's parser stack
)

// ErrTooComplex reports a statement that exceeds a limit of a [Session].
var ErrTooComplex = errors.New("the statement is too complex")

var (
	errUnbalanced    = errors.New("unbalanced parentheses in the statement")
	errTooManyTokens = fmt.Errorf("%w: it exceeds %d tokens, not counting repeated rows", ErrTooComplex, maxTokens)
	errTooManyLevels = fmt.Errorf("%w: it exceeds %d levels of nesting", ErrTooComplex, maxDepth)
)

// separators delimit the items of lists. An item can contain only lists of the later separators.
var separators = [...]string{"UNION", ",", "WHEN", "THEN", "OR"}

// condenser drops the items of a long list that differ from an earlier one only in their literals,
// such as the rows of an INSERT. The rest has the same names and syntax errors, so the cost of
// parsing does not depend on the number of rows. The zero value is ready to use.
type condenser struct {
	level

	outer    []level
	unclosed int  // parentheses
	defining bool // the tokens define a table, so their literals matter
	hash     maphash.Hash
}

// level is a statement, or its part in parentheses or between CASE and END.
type level struct {
	start   int                  // the index of its first token
	items   [len(separators)]int // the index of the last separator of each list; 0 if there is none
	shapes  map[uint64]bool      // the hashes of the items
	isCase  bool
	selects bool // it contains SELECT
	values  bool // commas separate the items of VALUES or IN, not columns or arguments
}

// condense returns tokens without their last item, if next ends that and it is a repetition.
func (c *condenser) condense(tokens []token, next token) []token {
	n := len(tokens)
	c.unclosed = max(0, c.unclosed+depthDelta(next))
	switch {
	case next.kind != tokenWord && next.kind != tokenOp, n > 0 && tokens[n-1].is("@"):
	case next.is("("), next.is("CASE"):
		c.outer = append(c.outer, c.level)
		c.level = level{start: n, isCase: next.is("CASE"), values: n > 0 && tokens[n-1].is("IN")}
	case len(c.outer) > 0 && next.is(")"), c.isCase && next.is("END"):
		c.level, c.outer = c.outer[len(c.outer)-1], c.outer[:len(c.outer)-1]
	case next.is(";"):
		c.level, c.outer, c.defining = level{start: n}, c.outer[:0], false
	case next.is("TABLE"):
		c.defining = true
	case next.is("SELECT"):
		c.defining, c.values, c.selects = false, false, true
	case next.is("VALUES"), next.is("VALUE") && !c.defining && !c.selects: // VALUE may name a column
		c.defining, c.values = c.defining && len(c.outer) > 0, true
	case !c.defining:
		if list := slices.IndexFunc(separators[:], next.is); list >= 0 {
			return c.endItem(tokens, list)
		}
	}
	return tokens
}

// endItem ends the current item of a list. It keeps so many tokens of each level that
// [Session.evaluateText] never evaluates a condensed one.
func (c *condenser) endItem(tokens []token, list int) []token {
	if start := c.items[list]; start-c.start > maxTextTokens && (c.values || separators[list] != ",") {
		if c.shapes == nil {
			c.shapes = map[uint64]bool{}
		}
		shape := c.hashShape(tokens[start:])
		if c.shapes[shape] {
			tokens = tokens[:start]
		}
		c.shapes[shape] = true
	}
	clear(c.items[list:])
	c.items[list] = len(tokens)
	return tokens
}

// hashShape hashes a separator and its item, without the text of literals. All values that stand
// alone in a list are alike, because a row has too many combinations of NULLs and signs.
func (c *condenser) hashShape(item []token) uint64 {
	c.hash.Reset()
	for i := 0; i < len(item); i++ {
		t := item[i]
		if i > 0 && item[i-1].isAny("(", ",") {
			if n := constantLen(item[i:]); n > 0 && (i+n == len(item) || item[i+n].isAny(",", ")")) {
				t, i = token{}, i+n-1
			}
		}
		_ = c.hash.WriteByte(byte(t.kind))
		if !t.isLiteral() { // a hash never fails
			_, _ = c.hash.WriteString(t.text)
		}
	}
	return c.hash.Sum64()
}

// constantLen returns the number of tokens in a leading constant, or 0.
func constantLen(tokens []token) int {
	switch {
	case tokens[0].isLiteral(), tokens[0].isAny("NULL", "TRUE", "FALSE", "DEFAULT"):
		return 1
	case len(tokens) > 1 && tokens[0].isAny("-", "_BINARY") && tokens[1].isLiteral():
		return 2
	}
	return 0
}

// isLiteral reports whether t is a string or a well-formed number.
func (t token) isLiteral() bool {
	if t.kind != tokenNumber {
		return t.kind == tokenString
	}
	switch t.text[0] {
	case 'x', 'X':
		return len(t.text)%2 == 1 && strings.Trim(t.text[1:], "'0123456789abcdefABCDEF") == ""
	case 'b', 'B':
		return strings.Trim(t.text[1:], "'01") == ""
	}
	return strings.Count(t.text, ".") <= 1
}
