package transform

import (
	"encoding/base64"
	"fmt"
	"math"
	"strconv"
	"strings"

	"cdcd/internal/base/java"
	"cdcd/internal/problem"
	"cdcd/sink/internal/rowerror"
	"cdcd/sink/printer/plain"
	"cdcd/sink/shape"
)

// Differences from Debezium:
//   - Cast of a string with blanks around an integer ignores them. Java fails in all three cases.
//   - Cast of a string whose default cannot be converted omits the default.
//   - Cast of a whole DECIMAL, date or time omits the old type's name.

// castTypes changes the type of fields, or of the whole key or value.
// Source: org.apache.kafka.connect.transforms.Cast.
type castTypes struct {
	side

	fields      map[string]shape.Kind
	whole       shape.Kind // target type of the whole key or value; 0 if fields are cast
	replaceNull bool
	legacy      bool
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
			o.addError("spec", "%q: want field:type, where type is int8, int16, int32, int64, float32, float64, boolean or string", item)
		case named:
			t.fields[strings.TrimSpace(field)] = to
		case len(spec) > 1:
			o.addError("spec", "a type without a field name casts the whole key or value, so it must be the only item in the list")
		default:
			t.whole = to
		}
		if !named || to == shape.Boolean || to == shape.Float32 {
			t.legacy = o.changedSince02()
		}
	}
	return t
}

func (t *castTypes) Apply(_ *Context, r *Record) (bool, error) {
	n := t.nonNullNode(r)
	if n == nil {
		return true, nil
	}
	if t.whole != 0 {
		whole, err := t.castNode(n, t.whole)
		if err == nil && !t.legacy && !isConnectType(n.Schema) {
			whole.Schema.Name, whole.Schema.Version, whole.Schema.Doc, whole.Schema.Params = n.Schema.Name, n.Schema.Version, n.Schema.Doc, n.Schema.Params
		}
		*t.nodePtr(r) = whole
		return true, err
	}
	f, err := copyFields(n, t.replaceNull)
	if err != nil {
		return false, err
	}
	for i, name := range f.names {
		if to, ok := t.fields[name]; ok {
			if f.parts[i], err = t.castNode(f.parts[i], to); err != nil {
				return false, fmt.Errorf("field %s: %w", name, err)
			}
		}
	}
	*t.nodePtr(r) = f.rebuildStruct()
	return true, nil
}

// isConnectType reports whether Kafka Connect represents the schema's values as a BigDecimal or
// a Date.
func isConnectType(s *shape.Schema) bool {
	switch s.Name {
	case shape.DecimalName, shape.DateName, shape.TimeName, shape.TimestampName:
		return true
	}
	return false
}

// castNode returns a node that casts n's value to the given type. The new schema keeps n's
// optional flag and its converted default. It has no default if that is a string that cannot be
// converted, such as the "" of a column of numbers.
func (t *castTypes) castNode(n *shape.Node, to shape.Kind) (*shape.Node, error) {
	from, convert := n.Schema, castValue
	if t.legacy {
		convert = castAs02
	}
	s := &shape.Schema{Kind: to, Optional: from.Optional}
	if from.Default != nil {
		if def, err := convert(*from.Default, from, to); err == nil {
			s.Default = &def
		} else if from.Kind != shape.String {
			return nil, fmt.Errorf("default value: %w", rowerror.Unmark(err))
		}
	}
	return computedNode(s, n, func(v shape.Value, _ *shape.Row) (shape.Value, error) { return convert(v, from, to) }), nil
}

// castValue converts a value of schema s.
func castValue(v shape.Value, s *shape.Schema, to shape.Kind) (shape.Value, error) {
	switch {
	case v.Null():
		return v, nil
	case v.Kind > shape.Bytes, v.Kind == shape.Bytes && s.Name != shape.DecimalName && to != shape.String:
		return shape.Value{}, problem.Errorf("transform.type", "cannot cast %s to %s", s, shape.Plain(to))
	case to == shape.String:
		return shape.Value{Kind: shape.String, Bytes: castText(v, s)}, nil
	case v.Kind == shape.String:
		return castString(string(v.Bytes), to)
	case v.Kind == shape.Bytes:
		return castDecimal(java.NewDecimal(v.Bytes, s.Scale()), to), nil
	case v.Kind == shape.Float32, v.Kind == shape.Float64:
		return castFloat(v.Float(), to), nil
	}
	return castInt(v.Int64(), to), nil
}

// castText returns a value as Java prints it. Bytes are in base64.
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

// castInt converts an integer. Narrowing keeps the low bits.
func castInt(n int64, to shape.Kind) shape.Value {
	switch to {
	case shape.Int8:
		n = int64(int8(n))
	case shape.Int16:
		n = int64(int16(n))
	case shape.Int32:
		n = int64(int32(n))
	case shape.Boolean:
		return shape.Flag(n != 0)
	case shape.Float32:
		return shape.Real(to, float64(float32(n)))
	case shape.Float64:
		return shape.Real(to, float64(n))
	}
	return shape.Integer(to, n)
}

// castFloat converts a floating-point number. Like Java, it saturates at 32 or 64 bits.
func castFloat(f float64, to shape.Kind) shape.Value {
	switch to {
	case shape.Float32, shape.Float64:
		return shape.Real(to, f)
	case shape.Int64, shape.Boolean:
		return castInt(java.Saturate(f, math.MinInt64, math.MaxInt64), to)
	}
	return castInt(java.Saturate(f, math.MinInt32, math.MaxInt32), to)
}

func castDecimal(d java.Decimal, to shape.Kind) shape.Value {
	if to == shape.Float32 || to == shape.Float64 {
		return shape.Real(to, d.Float(bitSize(to)))
	}
	return castInt(d.Int64(), to)
}

// castString parses a string as a number or a Boolean. Errors omit the string, because it is
// row data.
func castString(text string, to shape.Kind) (shape.Value, error) {
	switch to {
	case shape.Boolean:
		return shape.Flag(strings.EqualFold(text, "true")), nil
	case shape.Float32, shape.Float64:
		f, ok := java.ParseFloat(text, bitSize(to))
		if !ok {
			return shape.Value{}, rowerror.Mark(problem.New("transform.type", "cannot parse the string as a float"))
		}
		return shape.Real(to, f), nil
	}
	n, ok := java.ParseInt(strings.TrimSpace(text), bitSize(to))
	if !ok {
		return shape.Value{}, rowerror.Mark(problem.New("transform.type", "the string is not an integer of "+strconv.Itoa(bitSize(to))+" bits"))
	}
	return shape.Integer(to, n), nil
}

func bitSize(number shape.Kind) int {
	return [...]int{shape.Int8: 8, shape.Int16: 16, shape.Int32: 32, shape.Int64: 64, shape.Float32: 32, shape.Float64: 64}[number]
}
