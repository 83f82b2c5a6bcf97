package snapshot

import (
	"math/big"
	"slices"
	"strconv"
	"strings"
)

// timeLayout lists the fields (year, month and so on) of a date or time literal, so that the
// literal can be converted to one integer and back.
type timeLayout struct {
	fields []timeField
}

type timeField struct {
	before string // the separator before the field
	first  int64
	count  int64 // the number of possible values; 0 if unbounded
	width  int
}

// timeLayoutOf determines which fields a quoted date or time literal has.
func timeLayoutOf(literal string) timeLayout {
	date := []timeField{{"", 0, 0, 4}, {"-", 1, 12, 2}, {"-", 1, 28, 2}}
	clock := []timeField{{"", 0, 0, 2}, {":", 0, 60, 2}, {":", 0, 60, 2}}
	f := timeLayout{fields: clock}
	if strings.Count(literal, "-") > 1 {
		f.fields = date
		if strings.Contains(literal, ":") {
			clock[0].before, clock[0].count = " ", 24
			f.fields = slices.Concat(date, clock)
		}
	}
	if _, fraction, ok := strings.Cut(strings.Trim(literal, "'"), "."); ok {
		count := int64(1)
		for range fraction {
			count *= 10
		}
		f.fields = append(f.fields, timeField{".", 0, count, len(fraction)})
	}
	return f
}

// toNumber converts a date or time literal to an integer in the unit of its last field, such as
// days or seconds.
func (f timeLayout) toNumber(literal string) *big.Int {
	text, negative := strings.CutPrefix(strings.Trim(literal, "'"), "-")
	n := int64(0)
	for i, word := range strings.FieldsFunc(text, func(r rune) bool { return r < '0' || r > '9' }) {
		x, _ := strconv.ParseInt(word, 10, 64)
		field := f.fields[i]
		x = max(x-field.first, 0)
		if field.count > 0 {
			x = min(x, field.count-1)
		}
		n = n*max(field.count, 1) + x
	}
	if negative {
		n = -n
	}
	return big.NewInt(n)
}

// toLiteral is the inverse of toNumber.
func (f timeLayout) toLiteral(n int64) string {
	sign := ""
	if n < 0 {
		sign, n = "-", -n
	}
	text := ""
	for _, field := range slices.Backward(f.fields) {
		x := n
		if field.count > 0 {
			x, n = n%field.count, n/field.count
		}
		digits := strconv.FormatInt(x+field.first, 10)
		text = field.before + strings.Repeat("0", max(field.width-len(digits), 0)) + digits + text
	}
	return "'" + sign + text + "'"
}
