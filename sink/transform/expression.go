package transform

import (
	"bytes"
	"errors"
	"fmt"

	"cdcd/internal/java"
	"cdcd/sink/shape"
)

// expression is what Groovy and JavaScript have in common, as people write it in a Filter
// and a ContentBasedRouter: comparisons of the record's fields.
type expression interface {
	// of finds the fields that the expression names in a record, once for its shape.
	of(r *Record) evaluation
}

// evaluation is what an expression says of a row. Without a row it is errRow, unless all rows
// give the same.
type evaluation func(row *shape.Row) (shape.Value, error)

// always is an evaluation that no row changes.
func always(v shape.Value, err error) evaluation {
	return func(*shape.Row) (shape.Value, error) { return v, err }
}

// errRow says that a value depends on the row.
var errRow = errors.New("it depends on the row")

type (
	literal struct{ value shape.Value }
	// path leads from key, value, topic or header to a field.
	path struct {
		text  string
		root  string
		steps []pathStep
	}
	// schemaOf is …schema().name(), or …schema().field('name'): null where there is no such
	// field.
	schemaOf struct {
		path  path
		field string // "" for the schema's name
	}
	not   struct{ what expression }
	minus struct{ what expression }
	logic struct {
		and         bool
		left, right expression
	}
	choice struct{ condition, yes, no expression } // a nil yes is the condition itself
	member struct {
		what    expression
		list    []expression
		negated bool
	}
	infix struct {
		operator    string
		left, right expression
	}
	call struct {
		what   expression
		method string
		safe   bool          // null has it, and gives null
		arg    expression    // nil for none
		match  *java.Rewrite // of matches
	}
)

// pathStep is a field; after "?." null has null fields.
type pathStep struct {
	name string
	safe bool
}

func (e literal) of(*Record) evaluation { return always(e.value, nil) }

func (e path) of(r *Record) evaluation {
	n, err := e.node(r)
	if err != nil || n == nil {
		return always(shape.Value{}, err)
	}
	scale := -1 // of a decimal
	if n.Schema.Name == shape.DecimalName {
		scale = n.Schema.Scale()
	}
	read := func(v shape.Value) shape.Value {
		if scale >= 0 && !v.Null() {
			return decimal(v.Bytes, scale)
		}
		return v
	}
	if v, ok := n.Known(); ok {
		return always(read(v), nil)
	}
	if n.Source == nil { // a struct is not null, whatever the row has
		return always(shape.Value{Kind: shape.Struct}, nil)
	}
	return func(row *shape.Row) (shape.Value, error) {
		if row == nil {
			return shape.Value{}, errRow
		}
		v, err := n.Value(row)
		return read(v), err
	}
}

// node finds the part of the record, nil for null.
func (e path) node(r *Record) (n *shape.Node, err error) {
	steps := e.steps
	switch e.root {
	case "topic":
		n = text(r.Topic)
	case "key":
		n = r.Key
	case "value":
		n = r.Value
	default: // header.<name>.value
		if len(steps) == 0 {
			return nil, fmt.Errorf("%s: want header.<name>.value", e.text)
		}
		n, steps = r.Header(steps[0].name), steps[1:]
		if n != nil && len(steps) > 0 && steps[0].name == "value" {
			steps = steps[1:]
		}
	}
	for _, s := range steps {
		switch {
		case (n == nil || n.IsNull()) && s.safe:
			return nil, nil
		case n == nil || n.IsNull():
			return nil, fmt.Errorf("%s: what .%s is asked of is null in some records: write ?.%s, or look for null first", e.text, s.name, s.name)
		}
		field := n.Field(s.name)
		if field == nil {
			return nil, fmt.Errorf("%s: there is no field %s", e.text, s.name)
		}
		n = field
	}
	return n, nil
}

func (e schemaOf) of(r *Record) evaluation {
	n, err := e.path.node(r)
	switch {
	case err != nil:
		return always(shape.Value{}, err)
	case n == nil || n.IsNull():
		return always(shape.Value{}, fmt.Errorf("%s: what has a schema here is null in some records", e.path.text))
	case e.field == "":
		return always(shape.TextOrNull(n.Schema.Name), nil)
	case n.Schema.Field(e.field) == nil:
		return always(shape.Value{}, nil)
	}
	return always(shape.Text(e.field), nil)
}

func (e not) of(r *Record) evaluation {
	what := e.what.of(r)
	return func(row *shape.Row) (shape.Value, error) {
		v, err := what(row)
		return shape.Flag(!truth(&v)), err
	}
}

func (e minus) of(r *Record) evaluation {
	what := e.what.of(r)
	return func(row *shape.Row) (shape.Value, error) {
		v, err := what(row)
		if err != nil {
			return v, err
		}
		return negative(&v)
	}
}

func (e logic) of(r *Record) evaluation {
	left, right := e.left.of(r), e.right.of(r)
	return func(row *shape.Row) (shape.Value, error) {
		v, err := left(row)
		if err != nil || truth(&v) != e.and {
			return shape.Flag(truth(&v)), err
		}
		v, err = right(row)
		return shape.Flag(truth(&v)), err
	}
}

func (e choice) of(r *Record) evaluation {
	condition, no := e.condition.of(r), e.no.of(r)
	var yes evaluation
	if e.yes != nil {
		yes = e.yes.of(r)
	}
	return func(row *shape.Row) (shape.Value, error) {
		v, err := condition(row)
		switch {
		case err != nil:
			return v, err
		case !truth(&v):
			return no(row)
		case yes == nil:
			return v, nil
		}
		return yes(row)
	}
}

func (e member) of(r *Record) evaluation {
	what := e.what.of(r)
	list := make([]evaluation, len(e.list))
	for i, item := range e.list {
		list[i] = item.of(r)
	}
	return func(row *shape.Row) (shape.Value, error) {
		v, err := what(row)
		if err != nil {
			return v, err
		}
		for _, item := range list {
			i, err := item(row)
			if err != nil {
				return i, err
			}
			if v.Equal(&i) { // with its type, as java.util.List compares
				return shape.Flag(!e.negated), nil
			}
		}
		return shape.Flag(e.negated), nil
	}
}

func (e infix) of(r *Record) evaluation {
	left, right := e.left.of(r), e.right.of(r)
	return func(row *shape.Row) (shape.Value, error) {
		a, err := left(row)
		if err != nil {
			return a, err
		}
		b, err := right(row)
		if err != nil {
			return b, err
		}
		return e.between(&a, &b)
	}
}

func (e infix) between(a, b *shape.Value) (shape.Value, error) {
	switch e.operator {
	case "==":
		return shape.Flag(same(a, b)), nil
	case "!=":
		return shape.Flag(!same(a, b)), nil
	case "<", "<=", ">", ">=":
		sign, ok := order(a, b)
		if !ok {
			return shape.Value{}, fmt.Errorf("%s has no meaning between these types", e.operator)
		}
		equal := len(e.operator) == 2
		return shape.Flag(sign == 0 && equal || sign < 0 && e.operator[0] == '<' || sign > 0 && e.operator[0] == '>'), nil
	}
	return calculated(e.operator, a, b)
}

func (e call) of(r *Record) evaluation {
	what, arg := e.what.of(r), always(shape.Value{}, nil)
	if e.arg != nil {
		arg = e.arg.of(r)
	}
	return func(row *shape.Row) (shape.Value, error) {
		v, err := what(row)
		switch {
		case err != nil:
			return v, err
		case e.method == "==~" && v.Null():
			return shape.Flag(false), nil
		case e.safe && v.Null():
			return v, nil
		case v.Kind != shape.String:
			return v, fmt.Errorf(".%s is asked of what is no text in some records", e.method)
		}
		a, err := arg(row)
		if err != nil {
			return a, err
		}
		return e.on(v.Bytes, a.Bytes), nil
	}
}

// on calls the method of a text.
func (e call) on(text, arg []byte) shape.Value {
	switch e.method {
	case "startsWith":
		return shape.Flag(bytes.HasPrefix(text, arg))
	case "endsWith":
		return shape.Flag(bytes.HasSuffix(text, arg))
	case "contains", "includes":
		return shape.Flag(bytes.Contains(text, arg))
	case "equals":
		return shape.Flag(bytes.Equal(text, arg))
	case "equalsIgnoreCase":
		return shape.Flag(bytes.EqualFold(text, arg))
	case "matches", "==~":
		return shape.Flag(e.match.Matches(string(text)))
	case "toLowerCase":
		return shape.Value{Kind: shape.String, Bytes: bytes.ToLower(text)}
	case "toUpperCase":
		return shape.Value{Kind: shape.String, Bytes: bytes.ToUpper(text)}
	case "trim":
		return shape.Value{Kind: shape.String, Bytes: bytes.TrimSpace(text)}
	case "isEmpty":
		return shape.Flag(len(text) == 0)
	}
	return shape.Integer(shape.Int32, int64(java.StringLength(text))) // size and length
}
