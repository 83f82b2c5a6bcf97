package format

import (
	"math"
	"math/big"
	"strings"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/shape"
)

// integerColumn maps the types TINYINT through BIGINT. UNSIGNED uses the next wider type.
// BIGINT UNSIGNED wraps around in INT64 or becomes a Decimal, as configured.
// Source: BinlogValueConverters, JdbcValueConverters.
func (enc *Encoder) integerColumn(id schema.ID, c *schema.Column) column {
	kind := integerKind(c.Type, c.Unsigned || c.Zerofill)
	if enc.isJDBCTinyInt(id, c) && !c.Unsigned && !c.Zerofill {
		kind = shape.Int8
	}
	col := column{
		schema:   shape.Schema{Kind: kind},
		accepts:  shape.KindsOf(event.Int, event.Uint),
		streamed: shape.IntegerReading{Kind: kind},
		literal:  integerLiteral,
		zero:     shape.Integer(kind, 0),
	}
	if c.Type == schema.TypeBigInt && (c.Unsigned || c.Zerofill) {
		if enc.cfg.BigintUnsignedMode == BigintUnsignedPrecise || enc.cfg.ExactValues {
			return preciseUnsigned()
		}
		col.literal, col.exactLiteral = clampedLiteral, integerLiteral
	}
	return col
}

func integerKind(t schema.Type, unsigned bool) shape.Kind {
	switch {
	case t == schema.TypeTinyInt, t == schema.TypeSmallInt && !unsigned:
		return shape.Int16
	case t == schema.TypeBigInt, t == schema.TypeInt && unsigned:
		return shape.Int64
	default:
		return shape.Int32
	}
}

// booleanColumn maps a column to Kafka Connect's BOOLEAN, for example a column declared as
// BOOL.
func booleanColumn() column {
	return column{
		schema:   shape.Schema{Kind: shape.Boolean},
		accepts:  shape.KindsOf(event.Int, event.Uint, event.Bit),
		streamed: shape.IntegerReading{Kind: shape.Boolean},
		literal:  integerLiteral,
		zero:     shape.Flag(false),
	}
}

// flagReading returns a conversion that maps a column value to 1 if set(value) is true, and to
// 0 otherwise.
func flagReading(kind shape.Kind, set func(v *event.Value) bool) shape.Reading {
	return shape.IntegerReading{Kind: kind, Get: func(v *event.Value) (int64, bool) {
		if set(v) {
			return 1, true
		}
		return 0, true
	}}
}

// preciseUnsigned maps BIGINT UNSIGNED to a Decimal of scale 0.
func preciseUnsigned() column {
	return column{
		schema:   decimalSchema(0, 20),
		accepts:  shape.KindsOf(event.Int, event.Uint),
		streamed: shape.DecimalReading{Precision: 20},
		literal:  integerLiteral,
		zero:     shape.Raw([]byte{0}),
	}
}

// integerLiteral parses a column's DEFAULT as an integer. It rounds a fraction half up, reads
// true and false as 1 and 0, and keeps only the low 64 bits.
func integerLiteral(d schema.Default) (event.Value, bool) {
	n, ok := roundedLiteral(d.Text)
	if !ok {
		return event.Value{}, false
	}
	if n.Sign() >= 0 {
		return event.Value{Kind: event.Uint, Num: n.Uint64()}, true
	}
	return event.Value{Kind: event.Int, Num: uint64(n.Int64())}, true
}

// clampedLiteral parses the DEFAULT of a BIGINT UNSIGNED column. A default above the largest
// Java long is clamped to that maximum, whereas row values wrap around.
func clampedLiteral(d schema.Default) (event.Value, bool) {
	v, ok := integerLiteral(d)
	if v.Kind == event.Uint {
		v.Num = min(v.Num, math.MaxInt64)
	}
	return v, ok
}

func roundedLiteral(text string) (*big.Int, bool) {
	text = strings.TrimSpace(text)
	switch strings.ToLower(text) {
	case "true":
		text = "1"
	case "false":
		text = "0"
	}
	if bits, ok := bitLiteral(text); ok {
		return new(big.Int).SetUint64(bits), true
	}
	return unscaledLiteral(text, 0)
}
