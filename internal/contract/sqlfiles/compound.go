package sqlfiles

import (
	"slices"
	"strings"

	"cdcd/internal/base/sqlscan"
)

// compound tracks the nesting in a stored program, whose semicolons do not end the statement.
//
// BEGIN and END are not reserved words, so the adjacent tokens decide whether they are keywords.
// After a wrong decision, the statement has no END, or a stray END remains. Both fail the check,
// unless a custom delimiter or an annotation ends the statement.
type compound struct {
	program, plain bool   // the kind of statement; both are false until it is known
	previous, last string // the last two tokens
	parentheses    int
	blocks         int // open BEGIN blocks
	controls       int // open flow control statements outside all blocks
	expressions    int // open CASE expressions outside all blocks
}

var controlWords = []string{"IF", "CASE", "LOOP", "WHILE", "REPEAT", "FOR"}

func isAny(token string, words ...string) bool {
	return slices.ContainsFunc(words, func(word string) bool { return strings.EqualFold(token, word) })
}

func (c *compound) isOpen() bool { return c.blocks > 0 || c.controls > 0 }

// add processes the next token.
func (c *compound) add(token string) {
	if !c.program && !c.plain {
		c.classify(token)
	}
	if c.program && c.parentheses == 0 {
		c.updateNesting(token)
	}
	switch token {
	case "(":
		c.parentheses++
	case ")":
		c.parentheses--
	}
	c.previous, c.last = c.last, token
}

// classify determines the kind of statement from its first tokens.
func (c *compound) classify(token string) {
	switch {
	case c.last == "":
		c.program = isAny(token, controlWords...) // MariaDB runs these outside stored programs
		c.plain = !c.program && !isAny(token, "CREATE", "ALTER", "BEGIN")
	case isAny(c.last, "BEGIN"):
		c.program = isAny(token, "NOT") // otherwise it starts a transaction
		c.plain = !c.program
	case isAny(c.last, "=", "@", "."), isAny(token, "OR", "REPLACE", "AGGREGATE", "DEFINER", "=", "@", ".", "(", ")"):
	case isAny(token, "PACKAGE"):
		c.program, c.blocks = true, 1
	default:
		c.program = isAny(token, "PROCEDURE", "FUNCTION", "TRIGGER", "EVENT")
		c.plain = !c.program
	}
}

// updateNesting interprets the last token, now that the next one is known.
func (c *compound) updateNesting(next string) {
	switch {
	case c.previous == ".", c.previous == "@":
	case c.expressions > 0:
		if isAny(c.last, "CASE") {
			c.expressions++
		} else if isAny(c.last, "END") {
			c.expressions--
		}
	case isAny(c.last, "BEGIN") && startsBlock(c.previous, next):
		c.blocks++
	case isAny(c.last, "END") && !isAny(next, controlWords...):
		if isAny(c.previous, ";", "BEGIN", "ATOMIC") {
			c.blocks--
		}
	case c.blocks > 0:
	case isAny(c.last, "END") && (c.previous == ";" || isAny(next, "REPEAT")):
		c.controls--
	case isAny(c.last, controlWords...) && isAny(c.previous, "", ";", ":", ")", "ROW", "DO", "THEN", "ELSE", "LOOP", "REPEAT", "DETERMINISTIC") && !isAny(next, "UPDATE", "SHARE", "EACH"):
		c.controls++
	case isAny(c.last, "CASE") && !isAny(c.previous, "END"):
		c.expressions++
	}
}

// startsBlock reports whether BEGIN is a keyword between the two tokens, and not a name.
func startsBlock(previous, next string) bool {
	return (sqlscan.IsWordByte(next[0]) || next[0] == '`' || next == "(") &&
		!isAny(next, "FROM", "AS", "INTO", "IS", "AND", "OR", "THEN", "ELSE", "WHEN", "WHERE") &&
		!isAny(previous, ",", "=", "<", ">", "+", "-", "SELECT", "DECLARE", "WHERE", "BY", "AND", "OR", "ADD", "COLUMN")
}
