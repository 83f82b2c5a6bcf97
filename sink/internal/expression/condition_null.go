package expression

import "strings"

// checkBranch checks a node that is evaluated only if guard has the given truth value.
func (c *typeChecker) checkBranch(n, guard node, truth bool, offset int) inferredType {
	outer := len(c.nonNull)
	c.assume(guard, truth)
	t := c.check(n, offset)
	c.nonNull = c.nonNull[:outer]
	return t
}

// assume records the fields that cannot be null if n has the given truth value.
func (c *typeChecker) assume(n node, truth bool) {
	if f, ok := n.(*fallback); ok && f.truthBeforeRight() == truth {
		c.assume(f.left, truth)
		c.assume(f.right, truth)
		return
	}
	if truth {
		c.assumeNotNull(n)
	}
	o, ok := n.(*operation)
	if !ok {
		return
	}
	switch o.operator {
	case "!":
		c.assume(o.operands[0], !truth)
	case "==", "!=", "<", "<=", ">", ">=":
		for i, operand := range o.operands {
			if l, ok := o.operands[1-i].(*literal); ok {
				args := []value{l.value, l.value}
				args[i] = value{}
				if ifNull, err := o.apply(c.frame, args); err == nil && groovyTruth(&ifNull) != truth {
					c.assumeNotNull(operand)
				}
			}
		}
	}
}

// assumeNotNull records n if it is a field, or the field that n reads through ?.
func (c *typeChecker) assumeNotNull(n node) {
	if b, ok := n.(*binding); ok {
		c.nonNull = append(c.nonNull, *b)
	} else if o, ok := n.(*operation); ok && strings.HasPrefix(o.operator, "?") {
		c.assumeNotNull(o.operands[0])
	}
}

// truthBeforeRight returns the truth of the left operand with which Groovy evaluates the right one.
func (n *fallback) truthBeforeRight() bool { return n.keepsLeft(&value{}) }
