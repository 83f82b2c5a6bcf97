package format

import (
	"math/big"
	"strconv"
	"strings"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/shape"
)

// decimalColumn maps DECIMAL by decimal.handling.mode.
// Source: JdbcValueConverters.decimalBuilder, SpecialValueDecimal.
func (enc *Encoder) decimalColumn(c *schema.Column) column {
	layout := shape.DecimalReading{Precision: c.Length, Scale: max(c.Scale, 0)}
	if c.Length <= 0 { // MySQL treats DECIMAL and DECIMAL(0) as DECIMAL(10)
		layout.Precision = 10
	}
	col := column{
		accepts: shape.KindsOf(event.Decimal, event.BigDecimal),
		literal: func(d schema.Default) (event.Value, bool) { return decimalLiteral(layout, d) },
	}
	switch enc.cfg.DecimalMode {
	case DecimalDouble:
		col.schema.Kind, col.zero = shape.Float64, shape.Real(shape.Float64, 0)
		col.streamed = shape.FloatReading{Kind: shape.Float64, Get: layout.Float}
	case DecimalString:
		col.schema.Kind, col.zero = shape.String, shape.Text("")
		col.streamed = shape.ComputedReading{Kind: shape.String, Append: layout.AppendPlain, Plain: true}
		col.unknownBefore = new(readValue(col.streamed, event.Value{Kind: event.Decimal}))
	case DecimalPrecise:
		col.schema, col.zero = decimalSchema(layout.Scale, layout.Precision), shape.Raw([]byte{0})
		col.streamed = layout
	}
	return col
}

func decimalSchema(scale, precision int) shape.Schema {
	return *shape.Logical(shape.Bytes, shape.DecimalName,
		shape.Param{Key: shape.DecimalScale, Value: strconv.Itoa(scale)},
		shape.Param{Key: "connect.decimal.precision", Value: strconv.Itoa(precision)})
}

// decimalLiteral reads a default, rounded half up to the column's scale.
func decimalLiteral(l shape.DecimalReading, d schema.Default) (event.Value, bool) {
	n, ok := unscaledLiteral(d.Text, l.Scale)
	if !ok {
		return event.Value{}, false
	}
	if n.IsInt64() {
		return event.Value{Kind: event.Decimal, Num: uint64(n.Int64())}, true
	}
	return event.Value{Kind: event.BigDecimal, Bytes: l.Pack(n)}, true
}

// unscaledLiteral returns text × 10^scale, rounded half up.
func unscaledLiteral(text string, scale int) (*big.Int, bool) {
	r, ok := new(big.Rat).SetString(strings.TrimSpace(text))
	if !ok {
		return nil, false
	}
	r.Mul(r, new(big.Rat).SetInt(new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(scale)), nil)))
	half := big.NewRat(int64(r.Sign()), 2)
	r.Add(r, half)
	return new(big.Int).Quo(r.Num(), r.Denom()), true
}
