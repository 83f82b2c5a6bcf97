package cloudevents

import (
	"errors"
	"strconv"
	"strings"

	"cdcd/event"
	"cdcd/internal/problem"
	"cdcd/sink/internal/rowerror"
	"cdcd/sink/shape"
)

func stringNode(s string) *shape.Node {
	return &shape.Node{Schema: shape.Plain(shape.String), Source: shape.Constant{Value: shape.Text(s)}}
}

// ExtensionName returns the name of a Debezium extension attribute, which contains only letters
// and digits.
// Source: CloudEventsConverter.adjustExtensionName.
func ExtensionName(name string) string {
	return "iodebezium" + strings.Map(func(r rune) rune {
		if ('a' <= r && r <= 'z') || ('A' <= r && r <= 'Z') || ('0' <= r && r <= '9') {
			return r
		}
		return -1
	}, name)
}

// convertAttribute converts a field to an extension attribute. An Int64 becomes a string.
// Source: CloudEventsConverter.convertToCeExtensionSchema.
func (e *composer) convertAttribute(name string, n *shape.Node) *shape.Node {
	s := &shape.Schema{Kind: n.Schema.Kind, Optional: n.Schema.Optional}
	switch s.Kind {
	case shape.Boolean, shape.Int32, shape.String:
	case shape.Int64:
		return &shape.Node{Schema: &shape.Schema{Kind: shape.String, Optional: s.Optional}, Source: decimalSource(n)}
	default:
		e.setError("%s has type %s, which CloudEvents attributes do not support; change the transform that produces it", name, n.Schema)
	}
	return &shape.Node{Schema: s, Source: withDefault(n).Source}
}

// withDefault returns a node that replaces null with the default of n's schema. A
// [shape.EventString] is still evaluated only once per event; [shape.Node.Defaulted] would
// evaluate it for every row.
func withDefault(n *shape.Node) *shape.Node {
	word, ok := n.Source.(shape.EventString)
	if !ok || n.Schema.Default == nil {
		return n.Defaulted()
	}
	fallback := string(n.Schema.Default.Bytes)
	return &shape.Node{Schema: n.Schema, Source: shape.EventString(func(e *shape.Event) (string, bool) {
		if text, ok := word(e); ok {
			return text, true
		}
		return fallback, true
	})}
}

// decimalSource returns a [shape.Source] that formats the integer node n as a decimal string.
func decimalSource(n *shape.Node) shape.Source {
	n = n.Defaulted()
	switch from := n.Source.(type) {
	case shape.EventInt, shape.Late: // the JSON and Avro encoders convert these to strings
		return from
	case shape.Constant:
		if from.Value.Null() {
			return from
		}
		return shape.Constant{Value: shape.Text(strconv.FormatInt(from.Value.Int64(), 10))}
	case *shape.Column, shape.Computed, shape.RowNumber, shape.EventString:
	}
	return shape.Computed(func(r *shape.Row) (shape.Value, error) {
		v, err := n.Value(r)
		if err != nil || v.Null() {
			return v, err
		}
		return r.Room.Number(v.Int64(), appendDigits), nil
	})
}

func appendDigits(dst []byte, n int64) []byte { return strconv.AppendInt(dst, n, 10) }

// timeNode formats a time as a string.
func timeNode(time *shape.Node, format func(dst []byte, time int64) []byte) *shape.Node {
	return &shape.Node{Schema: shape.Plain(shape.String), Source: shape.Computed(func(r *shape.Row) (shape.Value, error) {
		v, err := time.Value(r)
		return r.Room.Number(v.Int64(), format), err
	})}
}

func appendTime(dst []byte, ms int64) []byte {
	return event.CivilAt(ms*1000).AppendInstant(dst, 3)
}

// requiredHeader returns the value of a header that must be a non-null string.
func (e *composer) requiredHeader(name string) *shape.Node {
	n := e.header(name)
	switch {
	case n == nil:
		e.setError("missing header %s, which CloudEventsConverter is configured to read; add it with a transform, or change metadata.source", name)
		return stringNode("")
	case n.Schema.Kind != shape.String:
		e.setError("header %s has type %s, but must be a string", name, n.Schema)
	case !n.Schema.Optional:
		return &shape.Node{Schema: shape.Plain(shape.String), Source: n.Source}
	}
	return &shape.Node{Schema: shape.Plain(shape.String), Source: shape.Computed(func(r *shape.Row) (shape.Value, error) {
		v, err := n.Value(r)
		if err == nil && v.Null() {
			err = errors.New("the header " + name + " is null")
			if !n.IsNull() {
				err = rowerror.Mark(err)
			}
		}
		return v, err
	})}
}

// errorNode returns a node that fails with e.err when a row is encoded. The error is deferred
// because a null record value must still succeed and produce a null CloudEvent.
// [Converter.Compile] recognizes the node by Schema.Kind == 0.
func (e *composer) errorNode() *shape.Node {
	cause := problem.Locatef("value.converter: %w", e.err)
	return &shape.Node{Schema: &shape.Schema{}, Source: shape.Computed(func(r *shape.Row) (shape.Value, error) {
		v, err := e.value.Value(r)
		if err == nil && !v.Null() {
			err = cause
		}
		return shape.Value{}, err
	})}
}

// propagateNull wraps the first attribute so that the whole event is null if the record's value
// is null.
func (e *composer) propagateNull(first *shape.Node) *shape.Node {
	if e.value.Source == nil {
		return first
	}
	return &shape.Node{Schema: first.Schema, Source: shape.Computed(func(r *shape.Row) (shape.Value, error) {
		v, err := e.value.Value(r)
		if r.Null = v.Null(); err != nil || r.Null {
			return shape.Value{}, err
		}
		return first.Value(r)
	})}
}
