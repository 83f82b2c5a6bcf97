package contract

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"cdcd/sink/internal/expression"
	"cdcd/sink/shape"
)

// Type is the type of a field.
type Type struct {
	Kind             Kind
	Precision, Scale int // set only for Decimal
}

// Kind is the name of a type, without its parameters.
type Kind string

// The kinds of types.
const (
	Boolean   Kind = "boolean"
	Int32     Kind = "int32"
	Int64     Kind = "int64"
	Float32   Kind = "float32"
	Float64   Kind = "float64"
	Decimal   Kind = "decimal"
	String    Kind = "string"
	Bytes     Kind = "bytes"
	JSON      Kind = "json"
	Date      Kind = "date"      // days since 1970-01-01
	Time      Kind = "time"      // microseconds
	Timestamp Kind = "timestamp" // microseconds since the Unix epoch
)

// DecimalStringName is the schema name of a decimal field if [Contract.DecimalStrings] is true.
const DecimalStringName = "cdcd.data.DecimalString"

// maxPrecision is the precision of the widest DECIMAL column.
const maxPrecision = 65

// String returns the type as a contract spells it.
func (t Type) String() string {
	if t.Kind == Decimal {
		return fmt.Sprintf("decimal(%d,%d)", t.Precision, t.Scale)
	}
	return string(t.Kind)
}

// Schema returns the Kafka Connect schema of the field.
func (f *Field) Schema() *shape.Schema {
	s := f.Type.schema()
	s.Optional = f.Optional
	return s
}

// schema returns nil if the kind is unknown.
func (t Type) schema() *shape.Schema {
	switch t.Kind {
	case Boolean:
		return shape.Plain(shape.Boolean)
	case Int32:
		return shape.Plain(shape.Int32)
	case Int64:
		return shape.Plain(shape.Int64)
	case Float32:
		return shape.Plain(shape.Float32)
	case Float64:
		return shape.Plain(shape.Float64)
	case String:
		return shape.Plain(shape.String)
	case Bytes:
		return shape.Plain(shape.Bytes)
	case Decimal:
		return shape.Logical(shape.Bytes, shape.DecimalName, shape.Param{Key: shape.DecimalScale, Value: strconv.Itoa(t.Scale)},
			shape.Param{Key: "connect.decimal.precision", Value: strconv.Itoa(t.Precision)})
	case JSON:
		return shape.Logical(shape.String, "io.debezium.data.Json")
	case Date:
		return shape.Logical(shape.Int32, shape.DateName)
	case Time:
		return shape.Logical(shape.Int64, expression.MicroTimeName)
	case Timestamp:
		return shape.Logical(shape.Int64, expression.MicroTimestampName)
	}
	return nil
}

var decimalType = regexp.MustCompile(`^decimal *\( *(\d{1,3}) *, *(\d{1,3}) *\)$`)

func parseType(n *node) Type {
	text := n.scalar()
	if !strings.HasPrefix(text, string(Decimal)) {
		t := Type{Kind: Kind(text)}
		if t.schema() == nil {
			n.fail(`unknown type; use boolean, int32, int64, float32, float64, "decimal(P,S)", string, bytes, json, date, time or timestamp`)
		}
		return t
	}
	m := decimalType.FindStringSubmatch(text)
	if m == nil {
		n.fail(`a decimal needs a precision and a scale; write "decimal(12,2)" with the quotes, because a comma ends a value inside {…}`)
	}
	t := Type{Kind: Decimal}
	t.Precision, _ = strconv.Atoi(m[1])
	t.Scale, _ = strconv.Atoi(m[2])
	if t.Precision < 1 || t.Precision > maxPrecision || t.Scale > t.Precision {
		n.fail("invalid type %s; use a precision from 1 to %d, and a scale that does not exceed it", t, maxPrecision)
	}
	return t
}
