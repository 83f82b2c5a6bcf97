package snapshot

import (
	"errors"
	"fmt"

	"cdcd/event"
	"cdcd/internal/base/decimal"
	"cdcd/schema"
)

var errDecimal = errors.New("invalid DECIMAL value for the column's precision and scale in the snapshot query's result")

// decimalShape holds the digit counts and the binary layout of a DECIMAL column.
type decimalShape struct {
	whole, scale int
	packed       decimal.Layout
}

func (c *textColumn) compileDecimal(def *schema.Column) error {
	precision, scale := decimal.Declared(def)
	c.decimal = decimalShape{whole: precision - scale, scale: scale}
	if !c.decimal.packed.Set(precision, scale) {
		return fmt.Errorf("%w: DECIMAL(%d,%d)", errColumnType, precision, scale)
	}
	c.decode = decodeBigDecimal
	if precision <= decimal.MaxSmall {
		c.decode = decodeDecimal
	}
	return nil
}

// splitDigits splits text into its sign, its integer digits without leading zeros, and its
// s.scale fractional digits. It does not check that the bytes are digits.
func (s *decimalShape) splitDigits(text []byte) (negative bool, whole, fraction []byte, ok bool) {
	if len(text) > 0 && text[0] == '-' {
		negative, text = true, text[1:]
	}
	whole = text
	if s.scale > 0 {
		point := len(text) - s.scale - 1
		if point < 0 || text[point] != '.' {
			return false, nil, nil, false
		}
		whole, fraction = text[:point], text[point+1:]
	}
	for len(whole) > 0 && whole[0] == '0' {
		whole = whole[1:]
	}
	return negative, whole, fraction, len(whole) <= s.whole && len(text) > 0
}

func decodeDecimal(c *textColumn, text []byte, _ *[]byte, v *event.Value) error {
	negative, whole, fraction, ok := c.decimal.splitDigits(text)
	if !ok {
		return errDecimal
	}
	n := uint64(0)
	for _, digits := range [2][]byte{whole, fraction} {
		for _, b := range digits {
			if b-'0' > 9 {
				return errDecimal
			}
			n = n*10 + uint64(b-'0')
		}
	}
	if negative {
		n = -n
	}
	*v = event.Value{Kind: event.Decimal, Num: n}
	return nil
}

// decodeBigDecimal packs the digits into MySQL's binary DECIMAL format.
func decodeBigDecimal(c *textColumn, text []byte, scratch *[]byte, v *event.Value) error {
	negative, whole, fraction, ok := c.decimal.splitDigits(text)
	if !ok {
		return errDecimal
	}
	var digits [decimal.MaxPrecision]byte
	leading := c.decimal.whole - len(whole)
	copy(digits[leading:], whole)
	copy(digits[c.decimal.whole:], fraction)
	for i := range leading {
		digits[i] = '0'
	}
	start := len(*scratch)
	packed, ok := c.decimal.packed.AppendPacked(*scratch, digits[:], negative)
	if !ok {
		return errDecimal
	}
	*scratch = packed
	*v = event.Value{Kind: event.BigDecimal, Bytes: packed[start:len(packed):len(packed)]}
	return nil
}
