package decode

import (
	"cmp"

	"cdcd/sink/printer/cloudevents"
	"cdcd/sink/printer/json"
	"cdcd/sink/printer/plain"
	"cdcd/sink/shape"
)

// WrittenKind returns the kind that a field has in a record without a schema. It is [Bytes] for a decimal
// that is written without its point. ok is false if the records of schema root have a schema or its id.
func (c *Converter) WrittenKind(root, field *shape.Schema) (_ Kind, ok bool) {
	printer, printsPoint := c.printerFor(root), false
	if p, isEvent := printer.(cloudevents.Converter); isEvent {
		printer = cmp.Or(p.Data, p.Events)
	}
	switch p := printer.(type) {
	case json.Converter:
		ok, printsPoint = !p.Schemas && p.Registry == nil && p.Framed == "", p.DecimalNumeric
	case plain.String:
		ok, printsPoint = true, true
	case plain.Number, plain.Bytes:
		ok = true
	}
	switch {
	case field.Kind == shape.Boolean:
		return Boolean, ok
	case isInteger(field.Kind), field.Name == shape.DecimalName && printsPoint:
		return Number, ok
	case isFloat(field.Kind):
		return Float, ok
	case field.Kind == shape.String:
		return String, ok
	case field.Kind == shape.Bytes:
		return Bytes, ok
	}
	return Composite, ok
}
