package transform

import (
	"errors"
	"strings"

	"cdcd/internal/java"
	"cdcd/sink/shape"
)

// script is an expression that decides about a record.
// Source: io.debezium.transforms.ScriptingTransformation.
type script struct {
	expression expression
	topics     *java.Rewrite // nil: all
	nulls      string        // what becomes of a tombstone
}

func newScript(o *Options, name string) (t script) {
	language := o.required("language")
	if language = strings.TrimPrefix(language, "jsr223."); strings.HasPrefix(language, "wasm") {
		o.fail("language", "a WebAssembly module is not run: write the condition as an expression, with jsr223.groovy")
	}
	var err error
	if t.expression, err = parseExpression(o.required(name), o.patterns); err != nil {
		o.fail(name, "%v", err)
	}
	if regex := o.text("topic.regex", ""); regex != "" {
		if t.topics, err = o.patterns.ParseRewrite(regex, ""); err != nil {
			o.fail("topic.regex", "%v", err)
		}
	}
	t.nulls = o.choice("null.handling.mode", "keep", "drop", "evaluate")
	return t
}

// decide evaluates the expression, where it has a say.
func (t *script) decide(c *Context, r *Record) (v shape.Value, asked, keep bool, err error) {
	if t.topics != nil {
		if matches, err := t.topics.TryMatches(r.Topic); !matches {
			return v, false, true, err
		}
	}
	if r.IsTombstone() && t.nulls != "evaluate" {
		return v, false, t.nulls == "keep", nil
	}
	evaluate := t.expression.of(r)
	if v, err = evaluate(nil); errors.Is(err, errRow) {
		v, err = c.Ask(shape.Computed(evaluate))
	}
	return v, true, true, err
}

// filter keeps the records for which a condition holds.
// Source: io.debezium.transforms.Filter.
type filter struct{ script }

func newFilter(o *Options) Transform { return &filter{newScript(o, "condition")} }

func (t *filter) Apply(c *Context, r *Record) (bool, error) {
	v, asked, keep, err := t.decide(c, r)
	switch {
	case err != nil || !asked:
		return keep, err
	case v.Kind != shape.Boolean:
		return false, errors.New("condition: it is neither true nor false")
	}
	return v.Num != 0, nil
}

// contentRouter sends records to the topic that an expression names.
// Source: io.debezium.transforms.ContentBasedRouter.
type contentRouter struct{ script }

func newContentRouter(o *Options) Transform { return &contentRouter{newScript(o, "topic.expression")} }

func (t *contentRouter) Apply(c *Context, r *Record) (bool, error) {
	v, asked, keep, err := t.decide(c, r)
	switch {
	case err != nil || !asked || v.Null():
		return keep, err
	case v.Kind != shape.String:
		return false, errors.New("topic.expression: it gives no text, which the name of a topic is")
	}
	r.Topic = string(v.Bytes)
	return true, nil
}

// drop drops every record: a predicate says which.
// Source: org.apache.kafka.connect.transforms.Filter.
type drop struct{}

func newDrop(*Options) Transform { return drop{} }

func (drop) Apply(*Context, *Record) (bool, error) { return false, nil }
