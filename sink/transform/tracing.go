package transform

import (
	"regexp"
	"slices"
	"strings"

	"cdcd/sink/shape"
)

// Differences from Debezium:
//   - Debezium fails for ActivateTracingSpan without OpenTelemetry; cdcd needs no library.

// tracing copies the trace context in a column to the headers. Unlike Debezium, it creates
// no spans.
// Source: io.debezium.transforms.tracing.ActivateTracingSpan.
type tracing struct{ column string }

func newTracing(o *Options) Transform {
	t := &tracing{column: o.readString("tracing.span.context.field", "tracingspancontext")}
	o.readString("tracing.operation.name", "debezium-read") // ignored: cdcd creates no spans
	o.readBool("tracing.with.context.field.only", false)    // ignored: cdcd never starts a trace
	return t
}

func (t *tracing) Apply(c *Context, r *Record) (bool, error) {
	if r.IsTombstone() || !r.IsEnvelope() {
		return true, nil
	}
	after := r.Value.Field(envelopeAfter)
	if after == nil {
		return true, nil
	}
	column := after.Field(t.column)
	if column == nil {
		return true, nil
	}
	for i, name := range []string{"traceparent", "tracestate"} {
		has, err := c.Ask(func(row *shape.Row) (shape.Value, error) {
			v, err := column.Value(row)
			return shape.Flag(traceContext(string(v.Bytes))[i] != ""), err
		})
		if err != nil {
			return false, err
		}
		if has.Num == 0 {
			continue
		}
		r.Headers = slices.DeleteFunc(r.Headers, func(h Header) bool { return h.Name == name })
		r.Headers = append(r.Headers, Header{Name: name, Value: computedNode(shape.Plain(shape.String), column, func(v shape.Value, _ *shape.Row) (shape.Value, error) {
			return shape.Text(traceContext(string(v.Bytes))[i]), nil
		})})
	}
	return true, nil
}

// traceparent matches the W3C format: version, trace, span and flags.
var traceparent = regexp.MustCompile(`^[0-9a-f]{2}-[0-9a-f]{32}-[0-9a-f]{16}-[0-9a-f]{2}$`)

// traceContext parses text in java.util.Properties format and returns the values of traceparent
// and tracestate. Both are empty if traceparent is invalid.
func traceContext(text string) (context [2]string) {
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		end := strings.IndexAny(line, "=: \t")
		if end < 0 {
			continue
		}
		value := strings.TrimLeft(line[end:], " \t")
		if strings.HasPrefix(value, "=") || strings.HasPrefix(value, ":") {
			value = strings.TrimSpace(value[1:])
		}
		value = strings.ReplaceAll(value, `\`, "") // Properties.store escapes = and :
		switch line[:end] {
		case "traceparent":
			context[0] = value
		case "tracestate":
			context[1] = value
		}
	}
	if !traceparent.MatchString(context[0]) {
		return [2]string{}
	}
	return context
}
