package format

import (
	"math"
	"strconv"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/contract"
	"cdcd/sink/format/internal/exact"
	"cdcd/sink/shape"
)

// exactColumn maps a column for [Config.ExactValues]. It returns false if Debezium's mapping already
// preserves every value. Widening a column's integer type or fraction changes no JSON value, and thus no key.
func (enc *Encoder) exactColumn(id schema.ID, c *schema.Column) (col column, ok bool) {
	switch c.Type {
	case schema.TypeBool: // the server stores a TINYINT, and only DDL from the binlog has this type
		stored := *c
		stored.Type = schema.TypeTinyInt
		col = enc.integerColumn(id, &stored)
	case schema.TypeFloat, schema.TypeDouble, schema.TypeReal:
		col = exactFloatColumn(c)
	case schema.TypeBit:
		col = exactBitColumn(c)
	case schema.TypeYear:
		col = enc.yearColumn()
		col.streamed, col.snapshot = shape.IntegerReading{Kind: shape.Int32}, nil
	case schema.TypeDate:
		col = temporalTextColumn(dateLiteral, appendExactDate, event.Date, event.Datetime)
	case schema.TypeDatetime:
		col = temporalTextColumn(datetimeLiteral, appendExactDatetime, event.Datetime, event.Date)
	case schema.TypeTimestamp:
		col = temporalTextColumn(timestampLiteral, appendExactTimestamp, event.Timestamp)
	case schema.TypeTime:
		col = temporalTextColumn(timeLiteral, appendExactTime, event.Time)
	case schema.TypeJSON: // MariaDB's type is an alias of LONGTEXT, which can be empty
		col = enc.textColumn()
		col.accepts = shape.KindsOf(event.JSON, event.String)
		return col, enc.cfg.Connector == "mariadb"
	case schema.TypeUUID:
		col = uuidColumn()
		col.streamed, _ = exact.Reading(c, contract.Type{Kind: contract.String})
		col.restreamed = nil
	default:
		return col, false
	}
	return col, true
}

// exactFloatColumn maps a floating-point column to the type that the server stores.
func exactFloatColumn(c *schema.Column) column {
	kind, scale := shape.Float64, c.Scale
	if c.Type == schema.TypeFloat && (c.Scale >= 0 || c.Length <= 24) {
		kind, scale = shape.Float32, -1
	}
	col := floatColumn(c)
	col.schema.Kind, col.zero = kind, shape.Real(kind, 0)
	col.streamed = shape.FloatReading{Kind: kind, Get: func(v *event.Value) (float64, bool) {
		f := v.Float()
		if scale >= 0 {
			f = withDecimals(f, scale)
		}
		if f == 0 { // a snapshot loses the sign of -0, which the server considers equal to 0
			return 0, true
		}
		return f, true
	}}
	return col
}

// withDecimals returns the value that SELECT prints for a DOUBLE(M,D). The server's own rounding
// may store a neighbor of the nearest double, such as 1.1400000000000001 for 1.14.
func withDecimals(f float64, scale int) float64 {
	if math.Abs(f) >= math.Pow10(17-scale) { // 17 digits identify a double
		return f
	}
	var buffer [len("0.") + 30]byte // a conversion of up to 32 bytes to a string does not allocate
	rounded, _ := strconv.ParseFloat(string(strconv.AppendFloat(buffer[:0], math.Abs(f), 'f', scale, 64)), 64)
	return math.Copysign(rounded, f)
}

// exactBitColumn maps BIT(n) to a number, except that BIT(1) stays a boolean.
func exactBitColumn(c *schema.Column) column {
	if c.Length <= 1 {
		return bitColumn(c)
	}
	col := preciseUnsigned()
	if c.Length < 64 {
		col.schema, col.streamed, col.zero = shape.Schema{Kind: shape.Int64}, shape.IntegerReading{Kind: shape.Int64}, shape.Integer(shape.Int64, 0)
	}
	col.accepts, col.literal = shape.KindsOf(event.Bit), bitsLiteral
	return col
}

// temporalTextColumn maps a date or time to a string. It has no logical type, because none allows
// zero dates, or times outside a day.
func temporalTextColumn(literal func(schema.Default) (event.Value, bool), format func([]byte, *event.Value) ([]byte, bool), kinds ...event.Kind) column {
	r := shape.ComputedReading{Kind: shape.String, Append: format, Plain: true}
	return column{
		schema: shape.Schema{Kind: shape.String}, accepts: shape.KindsOf(kinds...),
		streamed: r, literal: literal, zero: readValue(r, event.Value{Kind: kinds[0]}),
	}
}

func appendExactDate(dst []byte, v *event.Value) ([]byte, bool) {
	return event.UnpackCivil(v.Num).AppendDate(dst), true
}

func appendExactDatetime(dst []byte, v *event.Value) ([]byte, bool) {
	c := event.UnpackCivil(v.Num)
	return c.AppendFraction(c.AppendClock(append(c.AppendDate(dst), 'T')), c.FractionDigits()), true
}

func appendExactTimestamp(dst []byte, v *event.Value) ([]byte, bool) {
	if v.Num == 0 {
		return event.Civil{}.AppendInstant(dst, 0), true
	}
	return appendInstant(dst, v.Int64()), true
}

func appendExactTime(dst []byte, v *event.Value) ([]byte, bool) {
	us := v.Int64()
	return shape.AppendDuration(dst, us, event.Civil{Us: int(max(us, -us) % 1e6)}.FractionDigits()), true
}
