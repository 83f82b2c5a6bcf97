package expression

import (
	"fmt"
	"math"
	"strings"

	"cdcd/internal/problem"
	"cdcd/sink/internal/rowerror"
)

// class is the Java class of a value. It decides the result of most operations.
type class uint8

// The supported Java classes. Each comment names the fields of the [value] struct that hold the
// data.
const (
	classNull      class = iota
	classUndefined       // JavaScript only; value.flag is set if ?. produced it
	classBoolean         // stored in value.flag

	classByte       // stored in value.num
	classShort      // stored in value.num
	classInteger    // stored in value.num
	classLong       // stored in value.num
	classBigInteger // stored in value.num, or in value.ref as a *big.Int if too large
	classBigDecimal // unscaled value stored like classBigInteger, plus value.scale
	classFloat      // value.num holds the bits of a float64
	classDouble     // value.num holds the bits of a float64

	classString      // stored in value.bytes; value.flag is set if Java would intern it
	classGString     // Groovy's interpolated string, stored in value.bytes
	classDate        // value.num holds milliseconds since the epoch
	classByteBuffer  // stored in value.bytes
	classByteArray   // stored in value.bytes
	classList        // stored in value.items
	classStringArray // stored in value.items
	// A classRange has its bounds in value.items. If value.flag is set, the end is exclusive.
	classRange
	classMap // value.num holds the number of entries
	// A classStruct has two forms. Either value.ref is a *shape.Node, or value.ref is a
	// *shape.Schema and value.items holds the fields.
	classStruct
	classSchema  // value.ref is a *shape.Schema
	classField   // value.ref is a *shape.Field
	classHeaders // all headers of a record; value.ref is a *Record
	classHeader  // one record header; value.ref is a *shape.Node
	classMatcher // value.bytes is the input, .ref the *java.Regexp, .flag the result
	// classNullProxy is the proxy object that Debezium passes to GraalJS for a null key or
	// value. It is not null, but reading any of its properties fails.
	classNullProxy
)

func (c class) String() string {
	return [...]string{
		"null", "undefined", "Boolean", "Byte", "Short", "Integer", "Long", "BigInteger", "BigDecimal", "Float", "Double",
		"String", "GString", "Date", "ByteBuffer", "byte[]", "List", "String[]", "Range", "Map", "Struct", "Schema", "Field",
		"HashMap", "RecordHeader", "Matcher", "ProxyObject",
	}[c]
}

// instancesOf lists the classes for each type that instanceof supports.
var instancesOf = map[string][]class{
	"Boolean": {classBoolean}, "Byte": {classByte}, "Short": {classShort}, "Integer": {classInteger}, "Long": {classLong},
	"BigInteger": {classBigInteger}, "BigDecimal": {classBigDecimal}, "Float": {classFloat}, "Double": {classDouble},
	"Number": {classByte, classShort, classInteger, classLong, classBigInteger, classBigDecimal, classFloat, classDouble},
	"String": {classString}, "GString": {classGString}, "CharSequence": {classString, classGString},
	"Date": {classDate}, "List": {classList, classRange}, "Collection": {classList, classRange}, "Map": {classMap, classHeaders},

	"java.nio.ByteBuffer":                  {classByteBuffer},
	"org.apache.kafka.connect.data.Struct": {classStruct},
}

// value is an immutable Java object. The zero value is null.
type value struct {
	class class
	flag  bool
	scale int32
	num   int64
	bytes []byte // strings are UTF-8; an unpaired surrogate takes 3 bytes
	items []value
	ref   any
}

func booleanValue(b bool) value   { return value{class: classBoolean, flag: b} }
func stringValue(s []byte) value  { return value{class: classString, bytes: s} }
func doubleValue(x float64) value { return floatingValue(classDouble, x) }
func intValue(n int) value        { return value{class: classInteger, num: int64(n)} }

// integralValue narrows n to a class from classByte to classLong, as a Java cast does.
func integralValue(c class, n int64) value {
	unused := 64 - 8<<(c-classByte)
	return value{class: c, num: n << unused >> unused}
}

func floatingValue(c class, x float64) value {
	switch {
	case math.IsNaN(x):
		x = math.NaN() // normalized, because Double.equals treats all NaNs as equal
	case c == classFloat:
		x = float64(float32(x))
	}
	return value{class: c, num: int64(math.Float64bits(x))}
}

func makeList(_ *frame, items []value) (value, error) {
	return value{class: classList, items: items}, nil
}

// refOf returns the object that a value refers to, or nil if it has another type.
func refOf[T any](v *value) *T {
	ref, _ := v.ref.(*T)
	return ref
}

func (v *value) isNull() bool     { return v.class <= classUndefined }
func (v *value) isSkipped() bool  { return v.class == classUndefined && v.flag }
func (v *value) isNumber() bool   { return v.class >= classByte && v.class <= classDouble }
func (v *value) isInt() bool      { return v.class >= classByte && v.class <= classInteger }
func (v *value) isIntegral() bool { return v.class >= classByte && v.class <= classLong }
func (v *value) isFloating() bool { return v.class == classFloat || v.class == classDouble }
func (v *value) isText() bool     { return v.class == classString || v.class == classGString }

// isSequence reports whether the value is a list or an array.
func (v *value) isSequence() bool { return v.class >= classByteArray && v.class <= classStringArray }

// length returns the length of a sequence.
func (v *value) length() int { return len(v.items) + len(v.bytes) }

// item returns an item of a sequence.
func (v *value) item(i int) value {
	if v.class == classByteArray {
		return integralValue(classByte, int64(v.bytes[i]))
	}
	return v.items[i]
}

func truthOf(language Language) func(v *value) bool {
	if language == Groovy {
		return groovyTruth
	}
	return jsTruth
}

// groovyTruth converts a value to a Boolean: null, zero and empty values are false.
// Source: DefaultTypeTransformation.castToBoolean.
func groovyTruth(v *value) bool {
	switch v.class {
	case classNull:
		return false
	case classBoolean, classMatcher:
		return v.flag
	case classByte, classShort, classInteger, classLong, classBigInteger, classBigDecimal, classMap:
		return v.num != 0 || v.ref != nil
	case classFloat, classDouble:
		return jsTruth(v)
	case classString, classGString, classByteArray, classList, classStringArray:
		return v.length() > 0
	case classRange:
		return !v.flag || v.items[0].num != v.items[1].num
	case classHeaders:
		return len(refOf[Record](v).Headers) > 0
	}
	return true
}

var (
	errNullReceiver = rowerror.Mark(problem.New("expression.null", "the receiver is null in a field access or method call; use ?. or test for null first"))
	errNullOperand  = rowerror.Mark(problem.New("expression.null", "an operand is null"))
	errOutOfRange   = rowerror.Mark(problem.New("expression.invalid-value", "the index is out of range"))
)

// unsupportedFor returns ErrUnsupported with the classes of the operands.
func unsupportedFor(operands ...value) error {
	return markIfNull(fmt.Errorf("%w for %s", ErrUnsupported, classNames(operands)), operands)
}

// undefinedFor returns the error for operand types that Groovy or JavaScript itself rejects.
func undefinedFor(operands ...value) error {
	return markIfNull(fmt.Errorf("the operation is not defined for %s", classNames(operands)), operands)
}

// markIfNull marks err as a row error if an operand is null. Other classes depend on the schema.
func markIfNull(err error, operands []value) error {
	for i := range operands {
		if operands[i].isNull() {
			return rowerror.Mark(err)
		}
	}
	return err
}

func classNames(operands []value) string {
	names := make([]string, len(operands))
	for i := range operands {
		names[i] = operands[i].class.String()
	}
	return strings.Join(names, " and ")
}
