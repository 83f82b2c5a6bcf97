package expression

import (
	"errors"
	"fmt"
	"sync"

	"cdcd/internal/base/java"
	"cdcd/internal/problem"
	"cdcd/sink/internal/rowerror"
	"cdcd/sink/shape"
)

// Language selects the syntax and the semantics of an expression.
type Language uint8

const (
	// Groovy is Groovy 4.
	Groovy Language = 1 << iota
	// GraalJS is JavaScript with the proxy objects that Debezium passes to GraalJS: a struct has
	// properties, but no methods.
	GraalJS
	// JavaScript is JavaScript on an engine other than GraalJS: a struct has both properties
	// and Java methods.
	JavaScript

	anyJavaScript = GraalJS | JavaScript
	anyLanguage   = Groovy | anyJavaScript
)

// ErrUnsupported reports an operation that may be valid in the language, but that this package
// does not implement for the types of its operands.
var ErrUnsupported = problem.New("expression.unsupported", "cdcd does not support this operation")

// Expression is a parsed expression. It is immutable.
type Expression struct {
	source    string
	language  Language
	result    shape.Kind
	root      node
	variables int
}

// Record describes the topic and structure of the records on which an expression is evaluated,
// independently of any row.
type Record struct {
	Topic      string
	Key, Value *shape.Node            // nil if the key or value is null and has no schema
	Headers    map[string]*shape.Node // the last header of each name
}

// Parse parses an expression that must return a value of the given kind: [shape.Boolean], or
// [shape.String], which may also be null. The patterns argument limits the combined size of the
// regular expressions that are compiled.
func Parse(source string, language Language, result shape.Kind, patterns *java.PatternBudget) (*Expression, error) {
	e := &Expression{source: source, language: language, result: result}
	if err := e.parse(patterns); err != nil {
		return nil, err
	}
	// Evaluate the constant parts now, without a record, to report unsupported operations on
	// literals as configuration errors.
	p := newPlanner(e, nil)
	p.plan(e.root)
	if p.unsupported != nil {
		return nil, p.unsupported
	}
	return e, nil
}

// Plan is an expression that is compiled for records with one topic and structure. It is safe
// for concurrent use.
type Plan struct {
	expression *Expression
	evaluate   evaluator
	frames     sync.Pool
}

// Plan compiles the expression for records with the topic and structure of r.
func (e *Expression) Plan(r *Record) *Plan { return newPlanner(e, r).compile() }

func (p *planner) compile() *Plan {
	e := p.expression
	return &Plan{
		expression: e,
		evaluate:   p.plan(e.root).evaluate,
		frames:     sync.Pool{New: func() any { return newFrame(e) }},
	}
}

// Constant returns the result or the error of the expression if it is the same for all rows.
func (p *Plan) Constant() (v shape.Value, ok bool, err error) {
	if v, err = p.Evaluate(nil); errors.Is(err, errNeedsRow) {
		return v, false, nil
	}
	return v, true, rowerror.Unmark(err)
}

// Evaluate returns the result for a row. The result may refer to the row's memory.
func (p *Plan) Evaluate(row *shape.Row) (shape.Value, error) {
	f := p.frames.Get().(*frame)
	f.row = row
	v, err := p.evaluate(f)
	f.reset()
	p.frames.Put(f)

	isCondition := p.expression.result == shape.Boolean
	switch {
	case err != nil:
		return shape.Value{}, err
	case isCondition && v.class == classBoolean:
		return shape.Flag(v.flag), nil
	case isCondition:
		return shape.Value{}, markIfNull(fmt.Errorf("the expression returned %s instead of a Boolean", v.class), []value{v})
	case v.class == classString:
		return shape.Value{Kind: shape.String, Bytes: v.bytes}, nil
	case v.isNull():
		return shape.Value{}, nil
	}
	return shape.Value{}, fmt.Errorf("the expression returned %s instead of a String; convert the result with toString()", v.class)
}
