package exact

import (
	"encoding/binary"
	"slices"
	"strings"

	"cdcd/digits"
	"cdcd/event"
	"cdcd/internal/base/decimal"
	"cdcd/schema"
	"cdcd/sink/contract"
	"cdcd/sink/shape"
)

// Reading returns the conversion from column c to type t, and the kinds of row values that it
// accepts. [contract.Contract.Bind] must have allowed the pair. The conversion returns null for a
// value outside t, such as a zero date.
func Reading(c *schema.Column, t contract.Type) (shape.Reading, shape.Kinds) {
	switch c.Type {
	case schema.TypeBool, schema.TypeTinyInt, schema.TypeSmallInt, schema.TypeMediumInt, schema.TypeInt, schema.TypeBigInt,
		schema.TypeYear, schema.TypeBit:
		return integerReading(c, t), shape.KindsOf(event.Int, event.Uint, event.Year, event.Bit)
	case schema.TypeDecimal:
		return decimalReading(c, t), shape.KindsOf(event.Decimal, event.BigDecimal)
	case schema.TypeFloat, schema.TypeDouble, schema.TypeReal:
		return shape.FloatReading{Kind: kindOf(t)}, shape.KindsOf(event.Float32, event.Float64)
	case schema.TypeDate, schema.TypeDatetime:
		if t.Kind == contract.Date {
			return shape.IntegerReading{Kind: shape.Int32, Get: epochDays}, shape.KindsOf(event.Date)
		}
		return shape.IntegerReading{Kind: shape.Int64, Get: epochMicros}, shape.KindsOf(event.Date, event.Datetime)
	case schema.TypeTimestamp:
		return shape.IntegerReading{Kind: shape.Int64, Get: func(v *event.Value) (int64, bool) { return v.Int64(), v.Num != 0 }}, shape.KindsOf(event.Timestamp)
	case schema.TypeTime:
		return shape.IntegerReading{Kind: shape.Int64}, shape.KindsOf(event.Time)
	case schema.TypeEnum:
		return enumReading(StoredLabels(c)), shape.KindsOf(event.Enum, event.String)
	case schema.TypeSet:
		return shape.LabelsReading{Members: StoredLabels(c)}, shape.KindsOf(event.Set, event.String)
	case schema.TypeJSON:
		return shape.StoredReading{Kind: shape.String, Document: true}, shape.KindsOf(event.JSON, event.String)
	case schema.TypeUUID:
		return shape.ComputedReading{Kind: shape.String, Append: appendUUID, Plain: true}, shape.KindsOf(event.Binary)
	case schema.TypeBinary:
		return shape.PaddedReading{Size: min(declaredLength(c), shape.MaxPadded)}, shape.KindsOf(event.Binary, event.String)
	case schema.TypeGeometry, schema.TypePoint, schema.TypeLineString, schema.TypePolygon, schema.TypeMultiPoint,
		schema.TypeMultiLineString, schema.TypeMultiPolygon, schema.TypeGeometryCollection, schema.TypeVector:
		return shape.StoredReading{Kind: shape.Bytes}, shape.KindsOf(event.Geometry, event.Vector)
	}
	return shape.StoredReading{Kind: kindOf(t)}, shape.KindsOf(event.String, event.Binary)
}

// DescribeInvalid returns the reason why the conversion of [Reading] rejects a value.
func DescribeInvalid(c *schema.Column, t contract.Type) string {
	switch {
	case t.Kind == contract.Boolean:
		return "it is neither 0 nor 1"
	case t.Kind == contract.Date, t.Kind == contract.Timestamp:
		return "its year, month or day is zero, or the day does not exist"
	case c.Type == schema.TypeEnum:
		return "it is the ENUM index 0, which the server stores for an unknown label"
	}
	return "it is malformed"
}

func kindOf(t contract.Type) shape.Kind { return (&contract.Field{Type: t}).Schema().Kind }

// declaredLength returns the length of a BINARY or BIT column.
func declaredLength(c *schema.Column) int {
	if c.Length < 0 {
		return 1
	}
	return c.Length
}

func integerReading(c *schema.Column, t contract.Type) shape.Reading {
	if t.Kind == contract.Decimal {
		return shape.DecimalReading{Precision: t.Precision - t.Scale, Shift: t.Scale}
	}
	switch kind := kindOf(t); kind {
	case shape.Boolean:
		return shape.IntegerReading{Kind: kind, Get: func(v *event.Value) (int64, bool) { return v.Int64(), v.Num <= 1 }}
	case shape.Float32, shape.Float64:
		return shape.FloatReading{Kind: kind, Get: func(v *event.Value) (float64, bool) { return float64(v.Int64()), true }}
	case shape.String:
		return shape.ComputedReading{Kind: kind, Append: appendInteger, Plain: true}
	case shape.Bytes: // a BIT is big-endian, as SELECT returns it
		unused := 8 - min((declaredLength(c)+7)/8, 8)
		return shape.ComputedReading{Kind: kind, Append: func(dst []byte, v *event.Value) ([]byte, bool) {
			var b [8]byte
			binary.BigEndian.PutUint64(b[:], v.Num)
			return append(dst, b[unused:]...), true
		}}
	default:
		return shape.IntegerReading{Kind: kind}
	}
}

func appendInteger(dst []byte, v *event.Value) ([]byte, bool) {
	if v.Kind == event.Int {
		return digits.AppendInt(dst, v.Int64()), true
	}
	return digits.AppendUint(dst, v.Num), true
}

func decimalReading(c *schema.Column, t contract.Type) shape.Reading {
	var r shape.DecimalReading
	r.Precision, r.Scale = decimal.Declared(c)
	switch kindOf(t) {
	case shape.Bytes:
		r.Shift = t.Scale - r.Scale
		return r
	case shape.String:
		return shape.ComputedReading{Kind: shape.String, Append: r.AppendPlain, Plain: true}
	}
	return integerReading(c, t) // the scale is 0, and the value fits in 64 bits
}

func epochDays(v *event.Value) (int64, bool) {
	c := event.UnpackCivil(v.Num)
	return c.Days(), c.IsDate()
}

func epochMicros(v *event.Value) (int64, bool) {
	c := event.UnpackCivil(v.Num)
	return c.Micros(), c.IsDate()
}

// StoredLabels returns the labels of an ENUM or SET without the trailing spaces that DDL may contain
// and the server removes.
func StoredLabels(c *schema.Column) []string {
	if c.Charset == "binary" {
		return c.Members
	}
	labels := make([]string, len(c.Members))
	for i, label := range c.Members {
		labels[i] = strings.TrimRight(label, " ")
	}
	return labels
}

// enumReading reads the label of an ENUM. It rejects index 0, which a server in non-strict mode
// stores for an unknown label.
func enumReading(members []string) shape.Reading {
	// If a label contains '?', a snapshot reads labels instead of indexes, and they may differ
	// from members.
	needsEscape := func(r rune) bool { return r < ' ' || r > '~' || strings.ContainsRune(`"\?`, r) }
	labels, hasEmpty := shape.LabelReading{Members: members}, slices.Contains(members, "")
	return shape.ComputedReading{
		Kind: shape.String, Plain: !strings.ContainsFunc(strings.Join(members, ""), needsEscape),
		Append: func(dst []byte, v *event.Value) ([]byte, bool) {
			if v.Num == 0 && len(v.Bytes) == 0 && (v.Kind == event.Enum || !hasEmpty) {
				return dst, false
			}
			return labels.Append(dst, v)
		},
	}
}

// appendUUID formats a binary UUID. It restores the trailing zero bytes that the binlog omits.
func appendUUID(dst []byte, v *event.Value) ([]byte, bool) {
	var b [16]byte
	if copy(b[:], v.Bytes) < len(v.Bytes) {
		return dst, false
	}
	return shape.AppendUUID(dst, &b), true
}
