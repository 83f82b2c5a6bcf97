package compare

import (
	"bytes"
	"fmt"
	"math/big"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"cdcd/internal/verify/decode"
	"cdcd/schema"
	"cdcd/sink/shape"
)

// isConverted reports whether MODIFY COLUMN converts the value old to current, a value of column to.
// If the change is not lossless, it may round or truncate. known is false for conversions that
// are not modeled, such as that of a date to a string.
func isConverted(old decode.Value, oldSchema *shape.Schema, current decode.Value, s *shape.Schema, to *schema.Column, lossless bool) (matches, known bool) {
	isTime := timeUnit(s) != nil
	if (timeUnit(oldSchema) != nil) != isTime {
		return false, false
	}
	if isText(old) && isText(current) && !isTime && to.Type != schema.TypeDecimal {
		if bytes.Equal(old.Bytes, current.Bytes) || (!lossless && isResized(old, current, to)) {
			return true, true
		}
		return false, lossless || (to.Type != schema.TypeSet && to.Type != schema.TypeJSON)
	}
	a, b := quantity(old, oldSchema), quantity(current, s)
	switch {
	case a == nil || b == nil:
		return false, false
	case oldSchema.Kind == shape.Float32 || s.Kind == shape.Float32:
		x, _ := a.Float64()
		y, _ := b.Float64()
		if !lossless && (float32(x) == float32(y) || fmt.Sprintf("%.6g", x) == fmt.Sprintf("%.6g", y)) { // a snapshot prints six digits
			return true, true
		}
	}
	distance := a.Abs(a.Sub(a, b))
	if distance.Sign() == 0 || (!lossless && distance.Cmp(resolution(to, current)) < 0) {
		return true, true
	}
	// A conversion between TIMESTAMP and another type depends on the session's time zone.
	return false, !isTime || old.Kind == current.Kind
}

// isResized reports whether column to pads, trims or truncates old to current.
func isResized(old, current decode.Value, to *schema.Column) bool {
	const padding = " \x00"
	length := len(current.Bytes)
	if current.Kind == decode.String {
		length = utf8.RuneCount(current.Bytes)
	}
	return bytes.Equal(bytes.TrimRight(old.Bytes, padding), bytes.TrimRight(current.Bytes, padding)) || (isPrefix(current, old) && length >= to.Length)
}

// resolution returns the step to which a column rounds a value like v.
func resolution(c *schema.Column, v decode.Value) *big.Rat {
	switch {
	case c.Type == schema.TypeDate:
		return big.NewRat(secondsPerDay, 1)
	case v.Kind == decode.Float && c.Scale <= 0 && c.Type != schema.TypeDecimal:
		return new(big.Rat)
	}
	return new(big.Rat).SetFrac(big.NewInt(1), new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(max(c.Scale, 0))), nil))
}

const secondsPerDay = 24 * 60 * 60

// timeUnit returns the seconds per unit of a date or time, or nil if s is another type.
func timeUnit(s *shape.Schema) *big.Rat {
	switch s.Name[strings.LastIndexByte(s.Name, '.')+1:] {
	case "Date":
		return big.NewRat(secondsPerDay, 1)
	case "ZonedTimestamp", "IsoTimestamp":
		return big.NewRat(1, 1)
	case "Time", "Timestamp":
		return big.NewRat(1, 1e3)
	case "MicroTime", "MicroTimestamp":
		return big.NewRat(1, 1e6)
	case "NanoTime", "NanoTimestamp":
		return big.NewRat(1, 1e9)
	}
	return nil
}

// quantity returns v as a number, in seconds if it is a date or time. It returns nil for other values.
func quantity(v decode.Value, s *shape.Schema) *big.Rat {
	const maxDigits = 400
	text, unit := string(v.Bytes), timeUnit(s)
	if t, err := time.Parse(time.RFC3339Nano, text); err == nil && unit != nil {
		return new(big.Rat).Add(big.NewRat(t.Unix(), 1), big.NewRat(int64(t.Nanosecond()), 1e9))
	}
	switch {
	case v.Kind == decode.Boolean:
		return big.NewRat(int64(slices.Index([]string{"false", "true"}, text)), 1)
	case v.Kind == decode.Float:
		text = v.String()
	case len(text) > maxDigits || strings.Trim(text, "-.0123456789") != "":
		return nil
	}
	n, ok := new(big.Rat).SetString(text)
	if ok && unit != nil {
		n.Mul(n, unit)
	}
	return n
}

// isSameQuantity reports whether two numbers or instants are equal at the precision of s.
func isSameQuantity(v, w decode.Value, s *shape.Schema) bool {
	a, b := quantity(v, s), quantity(w, s)
	if a == nil || b == nil {
		return false
	}
	x, _ := a.Float32()
	y, _ := b.Float32()
	return a.Cmp(b) == 0 || (s.Kind == shape.Float32 && x == y)
}

func isText(v decode.Value) bool { return v.Kind == decode.String || v.Kind == decode.Bytes }

func isNumeric(v decode.Value) bool { return v.Kind == decode.Number || v.Kind == decode.Float }

func isPrefix(prefix, v decode.Value) bool {
	return isText(prefix) && isText(v) && bytes.HasPrefix(v.Bytes, prefix.Bytes)
}
