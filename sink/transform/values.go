package transform

import (
	"encoding/base64"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"cdcd/internal/java"
	"cdcd/sink/printer/plain"
	"cdcd/sink/shape"
)

// Transforms of Kafka Connect that change values.

// maskField gives fields the zero of their type, or a replacement.
// Source: org.apache.kafka.connect.transforms.MaskField.
type maskField struct {
	side

	fields      []string
	replacement string
	replaces    bool
	replaceNull bool
}

func newMaskField(o *Options, s side) Transform {
	t := &maskField{side: s, fields: o.requiredList("fields"), replacement: o.text("replacement", ""), replaces: o.has("replacement"), replaceNull: o.replacesNull()}
	if t.replaces && t.replacement == "" {
		o.fail("replacement", "must not be empty")
	}
	return t
}

func (t *maskField) Apply(_ *Context, r *Record) (bool, error) {
	n := t.side.present(r)
	if n == nil {
		return true, nil
	}
	f, err := open(n, t.replaceNull)
	if err != nil {
		return false, err
	}
	for i, name := range f.names {
		if !slices.Contains(t.fields, name) {
			continue
		}
		mask, err := t.mask(f.parts[i].Schema)
		if err != nil {
			return false, fmt.Errorf("field %s: %w", name, err)
		}
		if _, late := f.parts[i].Source.(shape.Late); late { // it is not null, but cannot be read yet
			f.parts[i] = constant(f.parts[i].Schema, mask)
			continue
		}
		f.parts[i] = computed(f.parts[i].Schema, f.parts[i], func(v shape.Value, _ *shape.Row) (shape.Value, error) {
			if v.Null() {
				return v, nil
			}
			return mask, nil
		})
	}
	*t.side.of(r) = &shape.Node{Schema: n.Schema, Parts: f.parts}
	return true, nil
}

// mask is what stands for a value of the schema.
func (t *maskField) mask(s *shape.Schema) (shape.Value, error) {
	switch {
	case s.Kind == shape.Struct, s.Kind == shape.Bytes && s.Name != shape.DecimalName, t.replaces && (s.Kind == shape.Boolean || s.Kind == shape.Array || s.Kind == shape.Map):
		return shape.Value{}, fmt.Errorf("the type %s cannot be masked", s)
	case t.replaces:
		return cast(shape.Text(t.replacement), shape.Plain(shape.String), s.Kind)
	case s.Kind == shape.Bytes:
		return shape.Raw([]byte{0}), nil
	}
	return shape.Value{Kind: s.Kind}, nil
}

// castTypes gives fields, or the whole, another type.
// Source: org.apache.kafka.connect.transforms.Cast.
type castTypes struct {
	side

	fields      map[string]shape.Kind
	whole       shape.Kind // 0 for fields
	replaceNull bool
}

var castKinds = map[string]shape.Kind{
	"int8": shape.Int8, "int16": shape.Int16, "int32": shape.Int32, "int64": shape.Int64,
	"float32": shape.Float32, "float64": shape.Float64, "boolean": shape.Boolean, "string": shape.String,
}

func newCast(o *Options, s side) Transform {
	t := &castTypes{side: s, fields: map[string]shape.Kind{}, replaceNull: o.replacesNull()}
	spec := o.requiredList("spec")
	for _, item := range spec {
		field, kind, named := strings.Cut(item, ":")
		if !named {
			field, kind = "", field
		}
		to, ok := castKinds[strings.ToLower(strings.TrimSpace(kind))]
		switch {
		case !ok:
			o.fail("spec", "%q: want field:type, and a type of int8, int16, int32, int64, float32, float64, boolean and string", item)
		case named:
			t.fields[strings.TrimSpace(field)] = to
		case len(spec) > 1:
			o.fail("spec", "a type without a field is for the whole, and stands alone")
		default:
			t.whole = to
		}
	}
	return t
}

func (t *castTypes) Apply(_ *Context, r *Record) (bool, error) {
	n := t.side.present(r)
	if n == nil {
		return true, nil
	}
	if t.whole != 0 {
		whole, err := casted(n, t.whole)
		*t.side.of(r) = whole
		return true, err
	}
	f, err := open(n, t.replaceNull)
	if err != nil {
		return false, err
	}
	for i, name := range f.names {
		if to, ok := t.fields[name]; ok {
			if f.parts[i], err = casted(f.parts[i], to); err != nil {
				return false, fmt.Errorf("field %s: %w", name, err)
			}
		}
	}
	cast := f.closed()
	cast.Schema.Optional = n.Schema.Optional
	*t.side.of(r) = cast
	return true, nil
}

// casted is a part with another type, which is as optional as it was.
func casted(n *shape.Node, to shape.Kind) (*shape.Node, error) {
	from := n.Schema
	switch from.Kind {
	case shape.Array, shape.Map, shape.Struct:
		return nil, fmt.Errorf("the type %s cannot be cast", from)
	}
	s := &shape.Schema{Kind: to, Optional: from.Optional}
	if from.Default != nil {
		def, err := cast(*from.Default, from, to)
		if err != nil {
			return nil, err
		}
		s.Default = &def
	}
	return computed(s, n, func(v shape.Value, _ *shape.Row) (shape.Value, error) { return cast(v, from, to) }), nil
}

// cast makes a value another type's.
func cast(v shape.Value, s *shape.Schema, to shape.Kind) (shape.Value, error) {
	switch {
	case v.Null():
		return v, nil
	case to == shape.String:
		return shape.Value{Kind: shape.String, Bytes: castText(v, s)}, nil
	case v.Kind == shape.String:
		return parsed(strings.TrimSpace(string(v.Bytes)), to)
	case v.Kind == shape.Bytes && s.Name == shape.DecimalName:
		return parsed(string(java.AppendDecimal(nil, v.Bytes, s.Scale())), to)
	case v.Kind == shape.Bytes:
		return v, fmt.Errorf("bytes are no number")
	}
	if v.Kind == shape.Float32 || v.Kind == shape.Float64 {
		return ofFloat(v.Float(), to), nil
	}
	return ofInt(v.Int64(), to), nil
}

// castText is a value as Java writes it; bytes are in base64.
func castText(v shape.Value, s *shape.Schema) []byte {
	switch {
	case v.Kind == shape.String:
		return v.Bytes
	case v.Kind == shape.Bytes && s.Name != shape.DecimalName:
		return base64.StdEncoding.AppendEncode(nil, v.Bytes)
	}
	write, _ := plain.Simple{}.Writer("", s)
	return write(nil, &v)
}

// ofInt narrows a number as Java does.
func ofInt(n int64, to shape.Kind) shape.Value {
	switch to {
	case shape.Int8:
		n = int64(int8(n))
	case shape.Int16:
		n = int64(int16(n))
	case shape.Int32:
		n = int64(int32(n))
	case shape.Boolean:
		return shape.Flag(n != 0)
	case shape.Float32, shape.Float64:
		return shape.Real(to, float64(n))
	}
	return shape.Integer(to, n)
}

// ofFloat cuts off the fraction for whole numbers, as Java does: what is too large becomes
// the largest there is.
func ofFloat(f float64, to shape.Kind) shape.Value {
	switch to {
	case shape.Float32, shape.Float64:
		return shape.Real(to, f)
	case shape.Int64, shape.Boolean:
		return ofInt(clipped(f, math.MinInt64, math.MaxInt64), to)
	}
	return ofInt(clipped(f, math.MinInt32, math.MaxInt32), to)
}

func clipped(f float64, least, most int64) int64 {
	switch {
	case f != f:
		return 0
	case f <= float64(least):
		return least
	case f >= float64(most):
		return most
	}
	return int64(f)
}

// parsed reads a text. What does not fit is an error without the text, which is a value of
// a row.
func parsed(text string, to shape.Kind) (shape.Value, error) {
	if to == shape.Boolean {
		return shape.Flag(strings.EqualFold(text, "true")), nil
	}
	if bits := map[shape.Kind]int{shape.Int8: 8, shape.Int16: 16, shape.Int32: 32, shape.Int64: 64}[to]; bits > 0 {
		n, err := strconv.ParseInt(text, 10, bits)
		if err != nil {
			return shape.Value{}, fmt.Errorf("a text is no number of %d bits", bits)
		}
		return shape.Integer(to, n), nil
	}
	f, err := strconv.ParseFloat(text, 64)
	if err != nil {
		return shape.Value{}, fmt.Errorf("a text is no number")
	}
	return shape.Real(to, f), nil
}
