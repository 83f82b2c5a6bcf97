package expression

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"cdcd/internal/problem"
	"cdcd/sink/shape"
)

// bindingNames are the variables that Debezium defines.
// Source: io.debezium.transforms.scripting.Jsr223Engine.getBindings.
var bindingNames = []string{"key", "value", "keySchema", "valueSchema", "topic", "header"}

var errNoField = problem.New("expression.missing-field", "the record has no such field")

func (p *planner) planBinding(name string) planned {
	switch {
	case p.record == nil:
		return planError(errNeedsRow)
	case name == "topic":
		return planConstant(stringValue([]byte(p.record.Topic)))
	case name == "header":
		return planConstant(value{class: classHeaders, ref: p.record})
	}
	n := p.record.Value
	if strings.HasPrefix(name, "key") {
		n = p.record.Key
	}
	switch isSchema := strings.HasSuffix(name, "Schema"); {
	case !isSchema && p.expression.language == GraalJS && (n == nil || n.IsNull()):
		return planConstant(value{class: classNullProxy})
	case n == nil:
		return planConstant(value{})
	case isSchema:
		return planConstant(value{class: classSchema, ref: n.Schema})
	}
	if v, err := p.frame.read(n); err == nil {
		return planConstant(v)
	}
	return p.planRead(n)
}

// planRead returns an evaluator that reads the record field n from each row.
func (p *planner) planRead(n *shape.Node) planned {
	p.reads = append(p.reads, n)
	t := typeOf(n.Schema)
	return planned{evaluate: func(f *frame) (value, error) {
		if f.row == nil {
			return value{}, errNeedsRow
		}
		v, err := n.Value(f.row)
		if err != nil {
			return value{}, err
		}
		return f.convert(&v, t)
	}}
}

// read returns the value of the record field n. The caller must return the result unchanged,
// because the planner may replace the whole calling operation with a direct read of n; see
// [unreadFieldError].
func (f *frame) read(n *shape.Node) (value, error) {
	if n == nil {
		return value{}, nil
	}
	if late, ok := n.Source.(shape.Late); n.Source == nil || (ok && late.Field == 0) {
		return value{class: classStruct, ref: n}, nil // never null; its fields are read on demand
	}
	v, known := n.Known()
	if !known {
		if f.row == nil {
			return value{}, &unreadFieldError{n}
		}
		var err error
		if v, err = n.Value(f.row); err != nil {
			return value{}, err
		}
	}
	return f.convert(&v, typeOf(n.Schema))
}

// javaType is the class that Kafka Connect uses for the values of a schema.
type javaType struct {
	schema *shape.Schema
	class  class
	scale  int32 // the scale, if class is classBigDecimal
	unit   int64 // milliseconds per unit, if class is classDate
}

func typeOf(s *shape.Schema) javaType {
	const millisecondsPerDay = 86_400_000
	switch {
	case s.Kind == shape.Bytes && s.Name == shape.DecimalName:
		return javaType{class: classBigDecimal, scale: int32(s.Scale())}
	case s.Kind == shape.Bytes && (s.Array || s.Name != ""):
		return javaType{class: classByteArray}
	case s.Kind == shape.Int32 && s.Name == shape.DateName:
		return javaType{class: classDate, unit: millisecondsPerDay}
	case s.Kind == shape.Int32 && s.Name == shape.TimeName, s.Kind == shape.Int64 && s.Name == shape.TimestampName:
		return javaType{class: classDate, unit: 1}
	}
	return javaType{schema: s, class: classOfKind[s.Kind]}
}

var classOfKind = [...]class{
	shape.Int8: classByte, shape.Int16: classShort, shape.Int32: classInteger, shape.Int64: classLong,
	shape.Float32: classFloat, shape.Float64: classDouble, shape.Boolean: classBoolean, shape.String: classString,
	shape.Bytes: classByteBuffer, shape.Array: classList, shape.Map: classMap, shape.Struct: classStruct,
}

// convert returns the Java object for a value of Kafka Connect.
func (f *frame) convert(v *shape.Value, t javaType) (value, error) {
	switch {
	case v.Null():
		return value{}, nil
	case v.Kind == shape.Pending:
		return value{class: classStruct, ref: &shape.Node{Schema: t.schema, Source: shape.Late{}}}, nil
	}
	switch t.class {
	case classBoolean:
		return booleanValue(v.Num != 0), nil
	case classFloat, classDouble:
		return floatingValue(t.class, v.Float()), nil
	case classBigDecimal:
		return decimalFromBytes(v.Bytes, t.scale), nil
	case classDate:
		return value{class: classDate, num: v.Int64() * t.unit}, nil
	case classMap:
		return value{class: classMap, num: int64(len(v.Items) / 2)}, nil
	case classList, classStruct:
		return f.convertItems(v, t)
	}
	f.largestColumn = max(f.largestColumn, len(v.Bytes))
	return value{class: t.class, num: v.Int64(), bytes: v.Bytes}, nil
}

func (f *frame) convertItems(v *shape.Value, t javaType) (value, error) {
	size := len(v.Items) * valueSize
	f.largestColumn = max(f.largestColumn, size)
	err := f.allocate(size)
	if err != nil {
		return value{}, err
	}
	items := f.reserve(len(v.Items))
	for i := range items {
		s := t.schema.Items
		if t.class == classStruct {
			s = t.schema.Fields[i].Schema
		}
		if items[i], err = f.convert(&v.Items[i], typeOf(s)); err != nil {
			return value{}, err
		}
	}
	return value{class: t.class, items: items, ref: t.schema}, nil
}

func structSchema(v *value) *shape.Schema {
	if n := refOf[shape.Node](v); n != nil {
		return n.Schema
	}
	return refOf[shape.Schema](v)
}

// fieldIndex returns the position of a field in a schema, or -1.
func fieldIndex(s *shape.Schema, name []byte) int {
	for i := range s.Fields {
		if s.Fields[i].Name == string(name) {
			return i
		}
	}
	return -1
}

// readField returns a field of a struct. It is the only place where a default replaces null.
// Source: Struct.get, Struct.getWithoutDefault.
func (f *frame) readField(v *value, name []byte, withDefault bool) (value, error) {
	s := structSchema(v)
	i := fieldIndex(s, name)
	if i < 0 {
		return value{}, errNoField
	}
	if n := refOf[shape.Node](v); n != nil {
		field := n.Open()[i]
		if withDefault && field.Source != nil {
			field = field.Defaulted()
		}
		result, err := f.read(field)
		if result.class == classString && string(name) == "op" && strings.HasSuffix(s.Name, ".Envelope") {
			// Java interns the value of "op", because Debezium sets it from a string constant.
			result.flag = true
		}
		return result, err
	}
	if field := s.Fields[i].Schema; withDefault && v.items[i].isNull() && field.Default != nil {
		return f.convert(field.Default, typeOf(field))
	}
	return v.items[i], nil
}

// readFields returns the values of all fields of a struct. It does not replace nulls with
// defaults.
func (f *frame) readFields(v *value) ([]value, error) {
	n := refOf[shape.Node](v)
	if n == nil {
		return v.items, nil
	}
	whole, known := shape.Value{}, false
	if f.row == nil {
		if whole, known = n.Known(); !known {
			return nil, errNeedsRow
		}
	} else {
		var err error
		if whole, err = n.Value(f.row); err != nil {
			return nil, err
		}
	}
	if whole.Kind == shape.Pending {
		return nil, shape.ErrLate
	}
	converted, err := f.convertItems(&whole, typeOf(n.Schema))
	return converted.items, err
}

// typedGetter returns the implementation of a method such as Struct.getString. Unlike
// Struct.get, it does not replace null with the field's default.
func typedGetter(kind shape.Kind) function {
	return func(f *frame, args []value) (value, error) {
		if args[0].class != classStruct || !args[1].isText() {
			return value{}, undefinedFor(args...)
		}
		s := structSchema(&args[0])
		if i := fieldIndex(s, args[1].bytes); i >= 0 && s.Fields[i].Schema.Kind != kind {
			return value{}, fmt.Errorf("the field has the type %s, which does not match the getter method; use get(), or the getter for that type", s.Fields[i].Schema)
		}
		return f.readField(&args[0], args[1].bytes, false)
	}
}

// lookUpHeader returns a header, or null.
func lookUpHeader(headers *value, name []byte) value {
	n, ok := refOf[Record](headers).Headers[string(name)]
	if !ok {
		return value{}
	}
	return value{class: classHeader, ref: n}
}

// headerProperty returns a field of Debezium's RecordHeader.
func (f *frame) headerProperty(args []value) (value, error) {
	switch n, name := refOf[shape.Node](&args[0]), string(args[1].bytes); {
	case name == "value":
		return f.read(n)
	case name != "schema":
		return value{}, unsupportedFor(args[0])
	case n != nil:
		return value{class: classSchema, ref: n.Schema}, nil
	}
	return value{}, nil
}

// schemaProperty returns a property of a Schema or of a Field, or the schema of a Struct.
func schemaProperty(v *value, name string) (value, error) {
	s, field := refOf[shape.Schema](v), refOf[shape.Field](v)
	switch {
	case v.class == classStruct && name == "schema":
		return value{class: classSchema, ref: structSchema(v)}, nil
	case v.class == classField && name == "schema":
		return value{class: classSchema, ref: field.Schema}, nil
	case v.class == classField && name == "name":
		return stringValue([]byte(field.Name)), nil
	case v.class != classSchema:
	case name == "name" && s.Name == "", name == "version" && s.Version == 0:
		return value{}, nil
	case name == "name":
		return stringValue([]byte(s.Name)), nil
	case name == "version":
		return intValue(s.Version), nil
	case name == "optional":
		return booleanValue(s.Optional), nil
	}
	return value{}, unsupportedFor(*v)
}

func schemaGetter(name string) function {
	return func(_ *frame, args []value) (value, error) { return schemaProperty(&args[0], name) }
}

// schemaField implements Schema.field.
func schemaField(_ *frame, args []value) (value, error) {
	s := refOf[shape.Schema](&args[0])
	if args[0].class != classSchema || !args[1].isText() {
		return value{}, unsupportedFor(args...)
	}
	if s.Kind != shape.Struct {
		return value{}, errors.New("cannot call field(): the schema is not a struct schema; call it only on the schema of a struct")
	}
	if i := fieldIndex(s, args[1].bytes); i >= 0 {
		return value{class: classField, ref: &s.Fields[i]}, nil
	}
	return value{}, nil
}

// equalSchemas compares two schemas, which may be nil.
// Source: ConnectSchema.equals.
func equalSchemas(a, b *shape.Schema) bool {
	if a == b || a == nil || b == nil {
		return a == b
	}
	return a.Kind == b.Kind && a.Optional == b.Optional && a.Name == b.Name && a.Version == b.Version &&
		(a.Doc == b.Doc || (a.Doc != nil && b.Doc != nil && *a.Doc == *b.Doc)) &&
		(a.Default == b.Default || (a.Default != nil && b.Default != nil && a.Default.Equal(b.Default))) &&
		len(a.Params) == len(b.Params) &&
		!slices.ContainsFunc(a.Params, func(p shape.Param) bool { return !slices.Contains(b.Params, p) }) &&
		equalSchemas(a.Keys, b.Keys) && equalSchemas(a.Items, b.Items) &&
		slices.EqualFunc(a.Fields, b.Fields, func(x, y shape.Field) bool { return x.Name == y.Name && equalSchemas(x.Schema, y.Schema) })
}
