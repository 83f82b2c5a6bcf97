package format

import (
	"fmt"
	"math"
	"strings"
	"time"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/shape"
)

// Conversion replaces the standard schema and encoder of a column, in both keys and values. The
// zero Conversion changes nothing.
type Conversion struct {
	column      func(enc *Encoder, c *schema.Column) (column, error)
	datePattern bool
}

// IsZero reports whether c is the zero Conversion.
func (c Conversion) IsZero() bool { return c.column == nil }

// IsDatePattern reports whether c is the conversion of a [DatePattern].
func (c Conversion) IsDatePattern() bool { return c.datePattern }

// TinyIntToBoolean converts a TINYINT to a boolean that is true for values above 0. Binlog
// values are read as signed, so a streamed 128 in an unsigned column counts as negative. Since
// Debezium 3.7, every nonzero value is true.
// Source: TinyIntOneToBooleanConverter.
func TinyIntToBoolean() Conversion {
	return Conversion{column: func(enc *Encoder, _ *schema.Column) (column, error) {
		if enc.cfg.Release == Debezium37 {
			return booleanColumn(), nil
		}
		return positiveFlagColumn(shape.Boolean), nil
	}}
}

// positiveFlagColumn maps values above 0 to 1, and all others to 0.
func positiveFlagColumn(kind shape.Kind) column {
	col := booleanColumn()
	col.schema.Kind, col.zero = kind, shape.Value{Kind: kind}
	col.streamed = flagReading(kind, func(v *event.Value) bool { return int8(v.Num) > 0 })
	col.snapshot = flagReading(kind, func(v *event.Value) bool { return v.Int64() > 0 })
	return col
}

// jdbcSink is the name of a Debezium converter class. BooleanToInt16, RealToFloat and
// StringWithCharset reproduce its behavior.
const jdbcSink = "JdbcSinkDataTypesConverter"

// BooleanToInt16 converts values above 0 to 1, and all others to 0.
// Source: JdbcSinkDataTypesConverter.getBooleanConverter.
func BooleanToInt16() Conversion {
	return Conversion{column: func(_ *Encoder, c *schema.Column) (column, error) {
		if c.Type != schema.TypeTinyInt && c.Type != schema.TypeBool {
			return column{}, unsupportedTypeError(c, jdbcSink+".selector.boolean", "TINYINT and BOOLEAN")
		}
		return positiveFlagColumn(shape.Int16), nil
	}}
}

// RealToFloat converts FLOAT, DOUBLE and REAL to a float of 32 or 64 bits. A default is first
// parsed as the column's original type.
// Source: JdbcSinkDataTypesConverter.getRealConverterDouble, getRealConverterFloat.
func RealToFloat(bits int) Conversion {
	kind := map[int]shape.Kind{32: shape.Float32, 64: shape.Float64}[bits]
	return Conversion{column: func(_ *Encoder, c *schema.Column) (column, error) {
		if c.Type != schema.TypeFloat && c.Type != schema.TypeDouble && c.Type != schema.TypeReal {
			return column{}, unsupportedTypeError(c, jdbcSink+".selector.real", "FLOAT, DOUBLE and REAL")
		}
		col := floatColumn(c)
		if col.schema.Kind == shape.Float32 {
			col.literal = float32Literal
		}
		col.schema.Kind, col.zero = kind, shape.Real(kind, 0)
		col.streamed = shape.FloatReading{Kind: kind}
		return col, nil
	}}
}

// StringWithCharset adds the character set of a text column to its schema.
// Source: JdbcSinkDataTypesConverter.getStringConverter.
func StringWithCharset() Conversion {
	return Conversion{column: func(enc *Encoder, c *schema.Column) (column, error) {
		if !isText(c.Type) || c.Type == schema.TypeEnum || c.Type == schema.TypeSet {
			return column{}, unsupportedTypeError(c, jdbcSink+".selector.string", "CHAR, VARCHAR and TEXT")
		}
		col := enc.textColumn()
		col.schema.Params = []shape.Param{{Key: "__debezium.source.column.character_set", Value: c.Charset}}
		return col, nil
	}}
}

func unsupportedTypeError(c *schema.Column, selector, types string) error {
	return fmt.Errorf("column %s: %s supports only %s, not type %s; change the converter's options so that it does not select this column", c.Name, selector, types, c.TypeText)
}

// ZeroDate replaces zero dates and NULL with a fallback value in columns of type t. The
// fallback also replaces the column's default, if there is one. time.precision.mode and
// enable.time.adjuster do not apply to the column.
//
// The text argument is the fallback. Its format depends on t:
//   - DATE: "yyyy-mm-dd"
//   - DATETIME: "yyyy-mm-dd hh:mm:ss" in UTC
//   - TIMESTAMP: an ISO 8601 instant
//
// If the fallback is empty or "NULL", the field is optional and has no default.
// Source: ZeroDateFallbackConverter.
func ZeroDate(t schema.Type, text string) (Conversion, error) {
	var at *time.Time
	if text = strings.TrimSpace(text); text != "" && !strings.EqualFold(text, "NULL") {
		layout := map[schema.Type]string{schema.TypeDate: time.DateOnly, schema.TypeDatetime: time.DateTime, schema.TypeTimestamp: time.RFC3339}[t]
		parsed, err := time.Parse(layout, text)
		if err != nil {
			return Conversion{}, fmt.Errorf("cannot parse %q: expected the format %q or NULL", text, layout)
		}
		at = &parsed
	}
	return Conversion{column: func(enc *Encoder, c *schema.Column) (column, error) {
		standard := &Encoder{cfg: Config{TimeMode: TimeAdaptive, Connector: enc.cfg.Connector}}
		col := standard.datetimeColumn(c)
		switch t {
		case schema.TypeTimestamp:
			col = standard.timestampColumn(c)
			// Encode binlog values like snapshot values, without trailing zeros in the
			// fractional seconds.
			col.streamed = col.snapshot
		case schema.TypeDate:
			col = standard.dateColumn()
		}
		if at == nil {
			col.schema.Optional, col.fallback = true, new(shape.Value)
		} else {
			col.fallback = new(temporalValue(&col.schema, at.UnixMicro()))
		}
		return col, nil
	}}, nil
}

// temporalValue converts microseconds since the epoch to a value of schema s.
func temporalValue(s *shape.Schema, us int64) shape.Value {
	switch s.Name {
	case zonedTimestamp:
		return shape.Value{Kind: shape.String, Bytes: appendInstant(nil, us)}
	case "io.debezium.time.Date":
		return shape.Integer(s.Kind, event.FloorDiv(us, event.MicrosPerDay))
	case "io.debezium.time.Timestamp":
		return shape.Integer(s.Kind, event.FloorDiv(us, 1000))
	}
	return shape.Integer(s.Kind, us)
}

// float32Literal is like floatLiteral, but rounds to 32 bits.
func float32Literal(d schema.Default) (event.Value, bool) {
	v, ok := floatLiteral(d)
	return event.Value{Kind: event.Float32, Num: uint64(math.Float32bits(float32(v.Float())))}, ok
}
