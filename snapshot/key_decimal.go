package snapshot

import (
	"strconv"
	"strings"

	"cdcd/event"
	"cdcd/internal/decimal"
	"cdcd/internal/java"
	"cdcd/schema"
)

// decimal prints a DECIMAL with the digits of its scale after the point.
func (p *keyPart) decimal(def *schema.Column) {
	precision, scale := decimal.Declared(def)
	var layout decimal.Layout
	valid := layout.Set(precision, scale)
	p.plain, p.quote = p.name+"+0", asIs // without the zeros of ZEROFILL
	p.compare, p.between = compareNumbers, betweenNumbers
	p.literal = func(v *event.Value) (string, bool) {
		if v.Kind == event.Decimal {
			n := v.Int64()
			return pointed(strings.TrimPrefix(strconv.FormatInt(n, 10), "-"), n < 0, scale), true
		}
		if v.Kind != event.BigDecimal || !valid || len(v.Bytes) != layout.Size {
			return "", false
		}
		_, err := layout.Unscaled(v.Bytes) // validates the digits
		digits, negative := layout.AppendDigits(nil, v.Bytes)
		return pointed(string(digits), negative, scale), err == nil
	}
}

// pointed sets the point and the sign of digits.
func pointed(digits string, negative bool, scale int) string {
	digits = strings.TrimLeft(digits, "0")
	return string(java.AppendPlainDecimal(nil, []byte(digits), negative && digits != "", scale))
}
