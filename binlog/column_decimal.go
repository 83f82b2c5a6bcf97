package binlog

import (
	"fmt"

	"cdcd/event"
	"cdcd/internal/decimal"
	"cdcd/schema"
)

func (c *column) compileDecimal(def *schema.Column, w schema.WireColumn) error {
	precision, scale := int(w.Meta>>8), int(w.Meta&0xff)
	if p, s := decimal.Declared(def); p != precision || s != scale {
		return fmt.Errorf("%w: DECIMAL(%d,%d) for DECIMAL(%d,%d)", errColumnType, precision, scale, p, s)
	}
	if !c.decimal.Set(precision, scale) {
		return fmt.Errorf("%w: DECIMAL(%d,%d)", errColumnType, precision, scale)
	}
	c.decode = decodeBigDecimal
	if precision <= decimal.MaxSmall {
		c.decode = decodeDecimal
	}
	return nil
}

func decodeDecimal(c *column, r *cursor, v *event.Value) error {
	b, ok := r.take(c.decimal.Size)
	if !ok {
		return errRowShort
	}
	n, err := c.decimal.Unscaled(b)
	*v = event.Value{Kind: event.Decimal, Num: uint64(n)}
	return err
}

func decodeBigDecimal(c *column, r *cursor, v *event.Value) error {
	b, ok := r.take(c.decimal.Size)
	if !ok {
		return errRowShort
	}
	_, err := c.decimal.Unscaled(b)
	*v = event.Value{Kind: event.BigDecimal, Bytes: b}
	return err
}
