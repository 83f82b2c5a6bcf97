package expression

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"cdcd/sink/internal/rowerror"
	"cdcd/sink/shape"
)

// evaluator computes the value of a syntax tree node for the row in f.
type evaluator func(f *frame) (value, error)

// planned is the compiled form of a syntax tree node. It is valid only for records with the
// structure that it was compiled for.
type planned struct {
	evaluate evaluator
	// constant is the precomputed value. It is nil if the node depends on the row, has a side
	// effect or fails.
	constant *value
}

func planConstant(v value) planned {
	return planned{constant: &v, evaluate: func(*frame) (value, error) { return v, nil }}
}

func planError(err error) planned {
	return planned{evaluate: func(*frame) (value, error) { return value{}, err }}
}

// errNeedsRow is returned while constants are precomputed, if a value turns out to depend on
// the row.
var errNeedsRow = errors.New("the value depends on the row")

// unreadFieldError means that an operation cannot be precomputed because it is a plain field
// access, such as value.after.id. The planner then compiles a direct read of the field. The
// error wraps [errNeedsRow].
type unreadFieldError struct{ node *shape.Node }

func (*unreadFieldError) Error() string { return errNeedsRow.Error() }
func (*unreadFieldError) Unwrap() error { return errNeedsRow }

// planner compiles the syntax tree into evaluator functions. It precomputes every operation
// whose operands are constant.
type planner struct {
	expression *Expression
	record     *Record        // nil during Parse, when no record is known yet
	rows       [2]*shape.Node // the rows of a [Condition], indexed by shape.Image
	// frame is the memory for evaluating constants. It is never reset, because precomputed
	// lists point into it.
	frame     *frame
	constants map[*variable]*value
	// unsupported is the first ErrUnsupported or errLimit that occurred while precomputing
	// constants.
	unsupported error
	// observe, if set, receives each operation whose operands are constant.
	observe func(operands []planned, err error)
	reads   []*shape.Node // the fields that the plan reads for each row
}

func newPlanner(e *Expression, r *Record) *planner {
	return &planner{expression: e, record: r, frame: newFrame(e), constants: map[*variable]*value{}}
}

func (p *planner) plan(n node) planned {
	switch n := n.(type) {
	case *literal:
		return planConstant(n.value)
	case *binding:
		if row := p.rows[n.image]; row != nil {
			return p.planRead(row.Open()[n.field])
		}
		return p.planBinding(n.name)
	case *variable:
		if v := p.constants[n]; v != nil {
			return planConstant(*v)
		}
		return planned{evaluate: func(f *frame) (value, error) { return f.variables[n.slot], nil }}
	case *assignment:
		return p.planAssignment(n)
	case *operation:
		return p.planOperation(n)
	case *fallback:
		return p.planFallback(n)
	case *conditional:
		return p.planConditional(n)
	case *block:
		return p.planBlock(n)
	case *returnStatement:
		result := p.plan(n.value).evaluate
		return planned{evaluate: func(f *frame) (value, error) {
			f.returned = true
			return result(f)
		}}
	}
	panic(fmt.Sprintf("expression: unknown node %T", n))
}

func (p *planner) planAssignment(n *assignment) planned {
	assigned := p.plan(n.value)
	if assigned.constant != nil && !n.target.reassigned {
		p.constants[n.target] = assigned.constant
		return assigned
	}
	return planned{evaluate: func(f *frame) (v value, err error) {
		v, err = assigned.evaluate(f)
		f.variables[n.target.slot] = v
		return v, err
	}}
}

func (p *planner) planOperation(n *operation) planned {
	operands, allConstant := make([]planned, len(n.operands)), true
	for i, operand := range n.operands {
		operands[i] = p.plan(operand)
		allConstant = allConstant && operands[i].constant != nil
	}
	evaluate := p.operationEvaluator(n, operands)
	if !allConstant {
		return planned{evaluate: evaluate}
	}
	v, err := evaluate(p.frame)
	if p.observe != nil {
		p.observe(operands, err)
	}
	if unread, ok := errors.AsType[*unreadFieldError](err); ok {
		return p.planRead(unread.node)
	}
	switch {
	case err == nil:
		return planConstant(v)
	case errors.Is(err, errNeedsRow):
		return planned{evaluate: evaluate}
	case p.unsupported == nil && (errors.Is(err, ErrUnsupported) || errors.Is(err, errLimit)):
		p.unsupported = err
	}
	return planError(rowerror.Unmark(err))
}

func (p *planner) operationEvaluator(n *operation, operands []planned) evaluator {
	source := p.expression.source[n.start:n.end]
	return func(f *frame) (v value, err error) {
		args := f.reserve(len(operands))
		for i := range operands {
			if c := operands[i].constant; c != nil {
				args[i] = *c
			} else if args[i], err = operands[i].evaluate(f); err != nil {
				return v, err
			}
			if i == 0 && ((n.safe && args[0].isNull()) || (n.shortCircuits && args[0].isSkipped())) {
				return value{class: classUndefined, flag: true}, nil
			}
		}
		if v, err = n.apply(f, args); err != nil {
			err = fmt.Errorf("cannot evaluate %s: %w", abbreviate(source), err)
		}
		return v, err
	}
}

// stringLiteral matches a string literal. Capture group 1 is non-empty if the literal names a
// field or header, as in get('id').
var stringLiteral = regexp.MustCompile(`((?:[\w\])]\??\[|\.(?:get\w*|field|containsKey)\()\s*)?('(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*"|` + "`[^`]*`" + `)|([~(]\s*)/(?:[^/\\]|\\.)*/`)

// abbreviate shortens expression text to one line for an error message. It keeps the end, which
// is the part that failed. It redacts string literals, which may contain row values or secrets
// from a config provider.
func abbreviate(source string) string {
	const maxLength = 80
	source = stringLiteral.ReplaceAllStringFunc(source, func(literal string) string {
		m := stringLiteral.FindStringSubmatch(literal)
		if m[1] != "" {
			return literal
		}
		return m[3] + "'…'"
	})
	if len(source) > maxLength {
		source = "…" + strings.ToValidUTF8(source[len(source)-maxLength:], "")
	}
	return strings.Join(strings.Fields(source), " ")
}

func (p *planner) planFallback(n *fallback) planned {
	finish := func(v value) value {
		if n.toBoolean {
			return booleanValue(groovyTruth(&v))
		}
		return v
	}
	left := p.plan(n.left)
	if left.constant != nil && n.keepsLeft(left.constant) {
		return planConstant(finish(*left.constant))
	}
	right := p.plan(n.right)
	switch {
	case left.constant != nil && right.constant != nil:
		return planConstant(finish(*right.constant))
	case left.constant != nil:
		return planned{evaluate: func(f *frame) (value, error) {
			v, err := right.evaluate(f)
			return finish(v), err
		}}
	}
	return planned{evaluate: func(f *frame) (v value, err error) {
		result := &f.reserve(1)[0] // a local variable would escape to the heap
		if *result, err = left.evaluate(f); err == nil && !n.keepsLeft(result) {
			*result, err = right.evaluate(f)
		}
		return finish(*result), err
	}}
}

func (p *planner) planConditional(n *conditional) planned {
	condition, truth := p.plan(n.condition), truthOf(p.expression.language)
	switch {
	case condition.constant == nil:
	case truth(condition.constant):
		return p.plan(n.then)
	default:
		return p.plan(n.otherwise)
	}
	then, otherwise := p.plan(n.then).evaluate, p.plan(n.otherwise).evaluate
	return planned{evaluate: func(f *frame) (v value, err error) {
		result := &f.reserve(1)[0]
		switch *result, err = condition.evaluate(f); {
		case err != nil:
			return v, err
		case truth(result):
			return then(f)
		}
		return otherwise(f)
	}}
}

func (p *planner) planBlock(n *block) planned {
	var steps []evaluator
	last := planConstant(value{})
	for _, statement := range n.statements {
		if last.constant == nil {
			steps = append(steps, last.evaluate)
		}
		last = p.plan(statement)
	}
	if len(steps) == 0 {
		return last
	}
	return planned{evaluate: func(f *frame) (value, error) {
		for _, step := range steps {
			if v, err := step(f); err != nil || f.returned {
				return v, err
			}
		}
		return last.evaluate(f)
	}}
}
