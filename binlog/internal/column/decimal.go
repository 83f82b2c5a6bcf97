package column

import (
	"fmt"

	"cdcd/event"
	"cdcd/internal/base/decimal"
	"cdcd/schema"
)

func (c *Decoder) compileDecimal(def *schema.Column, w schema.WireColumn) error {
	precision, scale := int(w.Meta>>8), int(w.Meta&0xff)
	if p, s := decimal.Declared(def); p != precision || s != scale {
		return fmt.Errorf("%w: logged as DECIMAL(%d,%d), defined as DECIMAL(%d,%d)", errColumnType, precision, scale, p, s)
	}
	if !c.decimal.Set(precision, scale) {
		return fmt.Errorf("%w: DECIMAL(%d,%d)", errColumnType, precision, scale)
	}
	c.Decode = decodeBigDecimal
	if precision <= decimal.MaxSmall {
		c.Decode = decodeDecimal
	}
	return nil
}

func decodeDecimal(c *Decoder, r *Cursor, v *event.Value) error {
	b, ok := r.Take(c.decimal.Size)
	if !ok {
		return ErrRowShort
	}
	n, err := c.decimal.Unscaled(b)
	*v = event.Value{Kind: event.Decimal, Num: uint64(n)}
	return err
}

func decodeBigDecimal(c *Decoder, r *Cursor, v *event.Value) error {
	b, ok := r.Take(c.decimal.Size)
	if !ok {
		return ErrRowShort
	}
	_, err := c.decimal.Unscaled(b)
	*v = event.Value{Kind: event.BigDecimal, Bytes: b}
	return err
}
