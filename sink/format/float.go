package format

import (
	"math"
	"strconv"
	"strings"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/shape"
)

// floatColumn maps FLOAT, DOUBLE and REAL as Debezium does. FLOAT(M,D) and FLOAT(p) with p > 24
// become FLOAT64. REAL becomes FLOAT32, although its values are doubles. The type name REAL
// appears only in DDL text.
//
// Source: BinlogValueConverters.schemaBuilder, isFloat.
func floatColumn(c *schema.Column) column {
	kind := shape.Float64
	if c.Type == schema.TypeReal || (c.Type == schema.TypeFloat && c.Scale < 0 && c.Length <= 24) {
		kind = shape.Float32
	}
	return column{
		schema:       shape.Schema{Kind: kind},
		accepts:      shape.KindsOf(event.Float32, event.Float64),
		streamed:     shape.FloatReading{Kind: kind},
		literal:      floatLiteral,
		exactLiteral: func(d schema.Default) (event.Value, bool) { return storedFloat(c, d.Text) },
		zero:         shape.Real(kind, 0),
	}
}

func floatLiteral(d schema.Default) (event.Value, bool) {
	f, err := strconv.ParseFloat(strings.TrimSpace(d.Text), 64)
	return event.Value{Kind: event.Float64, Num: math.Float64bits(f)}, err == nil
}

// floatDigits is the number of digits that SHOW CREATE TABLE prints for a FLOAT default. A
// default with that many digits may have been rounded.
const floatDigits = 6

// storedFloat parses a column's DEFAULT value and rounds it as the server does: to the column's
// scale, and to 32 bits for a FLOAT. It returns false if SHOW CREATE TABLE may already have
// rounded the text.
func storedFloat(c *schema.Column, text string) (event.Value, bool) {
	f, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
	if err == nil && c.Scale >= 0 {
		f, err = strconv.ParseFloat(strconv.FormatFloat(f, 'f', c.Scale, 64), 64)
	}
	if c.Type != schema.TypeFloat || (c.Scale < 0 && c.Length > 24) {
		return event.Value{Kind: event.Float64, Num: math.Float64bits(f)}, err == nil
	}
	shortest := strconv.FormatFloat(f, 'e', -1, 64)
	digits := strings.IndexByte(shortest, 'e') - strings.Count(shortest, ".") - strings.Count(shortest[:1], "-")
	exact := c.Scale >= 0 || digits < floatDigits
	return event.Value{Kind: event.Float32, Num: uint64(math.Float32bits(float32(f)))}, err == nil && exact
}

// vectorColumn maps VECTOR to an array of floats.
// Source: io.debezium.data.vector.FloatVector.
func vectorColumn() column {
	s := shape.Logical(shape.Array, "io.debezium.data.FloatVector")
	s.Items = shape.Plain(shape.Float32)
	return column{
		schema:   *s,
		accepts:  shape.KindsOf(event.Vector),
		streamed: shape.VectorReading{},
		zero:     shape.List(),
	}
}
