package snapshot

import (
	"strconv"
	"strings"

	"cdcd/event"
	"cdcd/internal/base/decimal"
	"cdcd/internal/base/java"
	"cdcd/schema"
)

// initDecimal configures a DECIMAL key column. Its SQL literals always have as many fractional
// digits as the column declares.
func (p *keyPart) initDecimal(def *schema.Column) {
	precision, scale := decimal.Declared(def)
	var layout decimal.Layout
	valid := layout.Set(precision, scale)
	p.selectExpr, p.quote = p.name+"+0", asIs // +0 removes ZEROFILL padding
	p.compare, p.between = compareNumbers, betweenNumbers
	p.literal = func(v *event.Value) (string, bool) {
		if v.Kind == event.Decimal {
			n := v.Int64()
			return formatDecimal(strings.TrimPrefix(strconv.FormatInt(n, 10), "-"), n < 0, scale), true
		}
		if v.Kind != event.BigDecimal || !valid || len(v.Bytes) != layout.Size {
			return "", false
		}
		_, err := layout.Unscaled(v.Bytes) // validates the digits
		digits, negative := layout.AppendDigits(nil, v.Bytes)
		return formatDecimal(string(digits), negative, scale), err == nil
	}
}

// formatDecimal adds the decimal point and the sign to unscaled digits.
func formatDecimal(digits string, negative bool, scale int) string {
	digits = strings.TrimLeft(digits, "0")
	return string(java.AppendPlainDecimal(nil, []byte(digits), negative && digits != "", scale))
}
