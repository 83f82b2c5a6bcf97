package transform

import (
	"fmt"
	"strings"

	"cdcd/internal/base/java"
	"cdcd/sink/internal/expression"
	"cdcd/sink/shape"
)

// Differences from Debezium:
//   - An operation on an unusual type, such as a string plus a date, fails with "does not support
//     this operation", so that no result is guessed.
//   - If Groovy 4 fails internally, as for Boolean b = -1, the language's rules apply.
//   - JavaScript reads value.op under every engine name, and accepts a key or value that is not a
//     struct.

// scriptLanguages maps the names of JSR 223 script engines to their languages.
var scriptLanguages = map[string]expression.Language{
	"groovy": expression.Groovy, "Groovy": expression.Groovy,
	"graal.js": expression.GraalJS,

	"Graal.js": expression.JavaScript, "graal-js": expression.JavaScript, "Graal-js": expression.JavaScript,
	"Graal.JS": expression.JavaScript, "Graal-JS": expression.JavaScript, "GraalJS": expression.JavaScript,
	"GraalJSPolyglot": expression.JavaScript, "nashorn": expression.JavaScript, "Nashorn": expression.JavaScript,
	"js": expression.JavaScript, "JS": expression.JavaScript, "javascript": expression.JavaScript,
	"JavaScript": expression.JavaScript, "ecmascript": expression.JavaScript, "ECMAScript": expression.JavaScript,
}

// script is the common part of the transforms that evaluate an expression.
// Source: io.debezium.transforms.ScriptingTransformation.
type script struct {
	option       string // the name of the option that contains the expression
	expression   *expression.Expression
	topics       *java.Regexp // topic.regex; nil matches all topics
	nullHandling string
}

func newScript(o *Options, option string, result shape.Kind) script {
	t := script{option: option, nullHandling: o.readEnum("null.handling.mode", "keep", "drop", "evaluate")}
	var err error
	if regex := o.readString("topic.regex", ""); regex != "" {
		if t.topics, err = o.patterns.CompileRegexp(regex); err != nil {
			o.addError("topic.regex", "%v", err)
		}
	}
	name, source := o.requiredString("language"), o.requiredString(option)
	engine, isJSR223 := strings.CutPrefix(name, "jsr223.")
	switch language, known := scriptLanguages[engine]; {
	case !o.isSet("language") || !o.isSet(option):
	case strings.HasPrefix(name, "wasm."):
		o.addError("language", "WebAssembly modules are not supported; write an expression with jsr223.groovy")
	case !isJSR223 || !known:
		o.addError("language", "unknown language %q; use jsr223.groovy or jsr223.graal.js", name)
	default:
		if t.expression, err = expression.Parse(source, language, result, o.patterns); err != nil {
			o.addError(option, "%v", err)
		}
	}
	return t
}

// shouldEvaluate reports whether the expression applies to record r. If it does not, the second
// result is true to keep r unchanged and false to drop r.
func (t *script) shouldEvaluate(r *Record) (applies, keep bool, err error) {
	if t.topics != nil {
		if matches, err := t.topics.Matches(r.Topic); !matches {
			return false, true, err
		}
	}
	if r.IsTombstone() && t.nullHandling != "evaluate" {
		return false, t.nullHandling == "keep", nil
	}
	return true, true, nil
}

// evaluate returns the result of the expression for r. A constant expression is evaluated once.
// Otherwise [Context.Ask] arranges for it to be evaluated for each row.
func (t *script) evaluate(c *Context, r *Record) (shape.Value, error) {
	plan := t.expression.Plan(scriptInput(r))
	if v, constant, err := plan.Constant(); constant {
		return v, t.annotateError(err)
	}
	return c.Ask(func(row *shape.Row) (shape.Value, error) {
		v, err := plan.Evaluate(row)
		return v, t.annotateError(err)
	})
}

func scriptInput(r *Record) *expression.Record {
	headers := make(map[string]*shape.Node, len(r.Headers))
	for _, h := range r.Headers {
		headers[h.Name] = h.Value
	}
	return &expression.Record{Topic: r.Topic, Key: r.Key, Value: r.Value, Headers: headers}
}

func (t *script) annotateError(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s: %w", t.option, err)
}

// filter keeps the records for which a condition is true.
// Source: io.debezium.transforms.Filter.
type filter struct{ script }

func newFilter(o *Options) Transform { return &filter{newScript(o, "condition", shape.Boolean)} }

func (t *filter) Apply(c *Context, r *Record) (bool, error) {
	if applies, keep, err := t.shouldEvaluate(r); !applies {
		return keep, err
	}
	v, err := t.evaluate(c, r)
	return v.Num != 0, err
}

// contentRouter sends each record to the topic that an expression returns. If the expression
// returns null, the record keeps its original topic.
//
// Source: io.debezium.transforms.ContentBasedRouter.
type contentRouter struct{ script }

func newContentRouter(o *Options) Transform {
	return &contentRouter{newScript(o, "topic.expression", shape.String)}
}

func (t *contentRouter) Apply(c *Context, r *Record) (bool, error) {
	if applies, keep, err := t.shouldEvaluate(r); !applies {
		return keep, err
	}
	v, err := t.evaluate(c, r)
	if err == nil && !v.Null() {
		r.Topic = string(v.Bytes)
	}
	return true, err
}

// drop is a transform that discards every record it receives. Users combine it with a predicate
// to discard only some records.
//
// Source: org.apache.kafka.connect.transforms.Filter.
type drop struct{}

func newDrop(*Options) Transform { return drop{} }

func (drop) Apply(*Context, *Record) (bool, error) { return false, nil }
