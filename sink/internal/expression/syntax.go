package expression

import "cdcd/sink/shape"

// node is a node of the syntax tree. A statement is a node, too: it has a value in Groovy.
//
//sumtype:decl
type node interface{ isNode() }

// function computes an operation from its evaluated operands. It may keep args, which remain
// valid until the frame is reset.
type function func(f *frame, args []value) (value, error)

type (
	literal struct{ value value }
	// binding is a variable that Debezium defines, such as value or topic, or a field that a
	// [Condition] reads.
	binding struct {
		name  string
		image shape.Image // set only in a Condition
		field int         // the index of the field; set only in a Condition
	}
	// variable is a local variable. All its uses share one node.
	variable struct {
		slot       int
		declaredAs function // converts to the declared type; nil for an untyped variable
		staticType staticType
		final      bool
		reassigned bool
	}
	assignment struct {
		target *variable
		value  node
	}
	// operation is an operator, a method call or a property access that evaluates all its operands.
	operation struct {
		apply      function
		operands   []node
		operator   string // identifies apply in a [Condition], such as "==" or ".trim()"
		start, end int    // byte offsets in the source text
		// opaque marks an operation that always returns a Groovy GString (classGString) or a
		// Matcher (classMatcher). It is zero otherwise. The parser checks this field because
		// Debezium rejects both types as the result of an expression.
		opaque     class
		staticType staticType
		// shortCircuits is true for the operations that follow ?. in a JavaScript chain, such
		// as .c in a?.b.c. They are skipped if a is null.
		shortCircuits bool
		safe          bool // the operator is ?. in JavaScript
	}
	// fallback is a short-circuit operator: &&, ||, ?: or ??. If keepsLeft(left) is true, the
	// result is the left operand. Otherwise the right operand is evaluated.
	fallback struct {
		left, right   node
		keepsLeft     func(v *value) bool
		toBoolean     bool // the result is converted to a Boolean, as by Groovy's && and ||
		parenthesized bool
	}
	conditional     struct{ condition, then, otherwise node }
	block           struct{ statements []node }
	returnStatement struct{ value node }
)

func (*literal) isNode()         {}
func (*binding) isNode()         {}
func (*variable) isNode()        {}
func (*assignment) isNode()      {}
func (*operation) isNode()       {}
func (*fallback) isNode()        {}
func (*conditional) isNode()     {}
func (*block) isNode()           {}
func (*returnStatement) isNode() {}
