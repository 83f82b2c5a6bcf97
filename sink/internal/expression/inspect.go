package expression

import (
	"errors"

	"cdcd/sink/shape"
)

// Inspect calls visit for each struct field that the expression names in a branch that some row
// can reach. It returns the error of a branch that fails because a field is missing.
func (e *Expression) Inspect(r *Record, visit func(field string, exists bool)) (err error) {
	p := newPlanner(e, r)
	p.observe = func(operands []planned, failure error) {
		if err == nil && errors.Is(failure, errNoField) {
			err = failure
		}
		if len(operands) == 2 && operands[0].constant.class == classStruct && operands[1].constant.isText() {
			name := operands[1].constant.bytes
			visit(string(name), fieldIndex(structSchema(operands[0].constant), name) >= 0)
		}
	}
	p.plan(e.root)
	return err
}

// Reads returns the variable fields of r that the expression names in any reachable branch.
func (e *Expression) Reads(r *Record) []*shape.Node {
	p := newPlanner(e, r)
	p.plan(e.root)
	return p.reads
}

// LiteralResults returns the string literals that the expression may return.
func (e *Expression) LiteralResults() []string { return literalResults(e.root) }

func literalResults(nodes ...node) (results []string) {
	for _, n := range nodes {
		switch n := n.(type) {
		case *literal:
			if n.value.class == classString {
				results = append(results, string(n.value.bytes))
			}
		case *conditional:
			results = append(results, literalResults(n.then, n.otherwise)...)
		case *fallback:
			results = append(results, literalResults(n.left, n.right)...)
		case *block:
			results = append(results, literalResults(n.statements...)...)
		case *returnStatement:
			results = append(results, literalResults(n.value)...)
		case *binding, *variable, *assignment, *operation:
		}
	}
	return results
}
