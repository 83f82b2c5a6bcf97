package transform

import (
	"fmt"
	"slices"

	"cdcd/internal/base/java"
	"cdcd/internal/problem"
	"cdcd/sink/shape"
)

// Differences from Debezium:
//   - If a tombstone or a null key reaches MaskField, ValueToKey or HeaderFrom, it passes; Java
//     fails.
//   - MaskField on a DECIMAL writes the replacement with the column's scale, and fails if that
//     would round it. Java fails for another scale, or keeps it with decimal.format=NUMERIC.
//   - MaskField with a replacement on a date or time reads it as days or milliseconds; Java fails.

// maskField replaces fields with the zero of their type, or with a replacement.
// Source: org.apache.kafka.connect.transforms.MaskField.
type maskField struct {
	side

	fields      []string
	replacement string // "" masks with the zero value
	replaceNull bool
	legacy      bool
}

func newMaskField(o *Options, s side) Transform {
	t := &maskField{side: s, fields: o.requiredList("fields"), replacement: o.readTrimmed("replacement", ""), replaceNull: o.replacesNull()}
	if o.isSet("replacement") && t.replacement == "" {
		o.addError("replacement", "must not be empty")
	}
	if _, isNumber := java.ParseDecimal(java.Trim(t.replacement)); isNumber {
		t.legacy = o.changedSince02()
	}
	return t
}

func (t *maskField) Apply(_ *Context, r *Record) (bool, error) {
	n := t.nonNullNode(r)
	if n == nil {
		return true, nil
	}
	f, err := copyFields(n, t.replaceNull)
	if err != nil {
		return false, err
	}
	for i, name := range f.names {
		if !slices.Contains(t.fields, name) {
			continue
		}
		part := f.parts[i]
		mask, err := t.maskValue(part.Schema)
		// Transaction metadata is known only after encoding. It is never null, so it can be
		// masked without checking its value.
		if _, late := part.Source.(shape.Late); late {
			if err != nil {
				return false, fmt.Errorf("field %s: %w", name, err)
			}
			f.parts[i] = constantNode(part.Schema, mask)
			continue
		}
		f.parts[i] = computedNode(part.Schema, part, func(v shape.Value, _ *shape.Row) (shape.Value, error) {
			if v.Null() {
				return v, nil
			}
			return mask, err
		})
	}
	*t.nodePtr(r) = &shape.Node{Schema: n.Schema, Parts: f.parts}
	return true, nil
}

// maskValue returns the replacement for values of schema s.
func (t *maskField) maskValue(s *shape.Schema) (shape.Value, error) {
	switch {
	case s.Kind == shape.Struct, s.Kind == shape.Bytes && s.Name != shape.DecimalName:
		return shape.Value{}, problem.Errorf("transform.type", "cannot mask the type %s; exclude the column instead", s)
	case t.replacement == "" && s.Kind == shape.Bytes:
		return shape.Raw([]byte{0}), nil
	case t.replacement == "":
		return shape.Value{Kind: s.Kind}, nil
	case s.Kind == shape.String:
		return shape.Text(t.replacement), nil
	case s.Kind == shape.Boolean, s.Kind == shape.Array, s.Kind == shape.Map:
		return shape.Value{}, problem.Errorf("transform.type", "cannot mask the type %s with a replacement value; remove the \"replacement\" option", s)
	case s.Kind == shape.Bytes && t.legacy:
		return shape.Value{Kind: shape.Bytes}, nil
	}
	number, ok := java.ParseDecimal(java.Trim(t.replacement))
	switch {
	case !ok:
		return shape.Value{}, problem.New("transform.type", "the replacement is not a number, but the masked field is numeric")
	case s.Kind == shape.Float32:
		return shape.Real(s.Kind, number.Float(64)), nil
	case s.Kind != shape.Bytes:
		return castDecimal(number, s.Kind), nil
	}
	number, exact := number.Rescale(s.Scale())
	if !exact || len(number.Bytes()) > maxDecimalBytes {
		return shape.Value{}, problem.Errorf("transform.type", "the replacement does not fit a DECIMAL of scale %d", s.Scale())
	}
	return shape.Raw(number.Bytes()), nil
}

// maxDecimalBytes is the size of the largest unscaled decimal value that the output formats can
// encode.
const maxDecimalBytes = 40
