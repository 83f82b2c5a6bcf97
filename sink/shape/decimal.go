package shape

import (
	"encoding/binary"
	"math/big"
	"slices"
	"strconv"

	"cdcd/event"
	"cdcd/internal/base/decimal"
	"cdcd/internal/base/java"
)

// DecimalReading reads a DECIMAL with the given precision and scale. Kafka Connect represents
// it as Bytes that hold the unscaled number in two's complement.
type DecimalReading struct {
	Precision, Scale int
	// Shift is the number of zeros to append to the fraction. The result has the scale Scale+Shift.
	Shift int
}

// DecimalName is the name of Kafka Connect's decimal schema, and DecimalScale is the name of
// its scale parameter.
const (
	DecimalName  = "org.apache.kafka.connect.data.Decimal"
	DecimalScale = "scale"
)

// Read implements [Reading].
func (l DecimalReading) Read(v *event.Value, room *Arena) Value {
	return ComputedReading{Kind: Bytes, Append: l.AppendUnscaled}.Read(v, room)
}

// AppendUnscaled appends the unscaled number in its shortest two's complement form.
// Source: BigInteger.toByteArray.
func (l DecimalReading) AppendUnscaled(dst []byte, v *event.Value) ([]byte, bool) {
	var b [40]byte
	unscaled, ok := l.Unscaled(v, &b)
	return append(dst, unscaled...), ok
}

// Unscaled returns the unscaled number in its shortest two's complement form. The result is a
// slice of b.
func (l DecimalReading) Unscaled(v *event.Value, b *[40]byte) ([]byte, bool) {
	var n []byte
	switch v.Kind {
	case event.BigDecimal:
		var layout decimal.Layout
		if !layout.Set(l.Precision, l.Scale) || len(v.Bytes) != layout.Size {
			return nil, false
		}
		layout.TwosComplement(b, v.Bytes)
		n = b[:]
	case event.Decimal, event.Int:
		binary.BigEndian.PutUint64(b[:8], v.Num)
		n = b[:8]
	default: // a BIGINT UNSIGNED needs a leading zero to stay positive
		b[0] = 0
		binary.BigEndian.PutUint64(b[1:9], v.Num)
		n = b[:9]
	}
	n = trimSignExtension(n)
	if l.Shift > 0 {
		n = l.shiftBytes(n, b)
	}
	return n, true
}

// shiftBytes multiplies the two's complement number n by 10^Shift. Both n and the result are
// slices of b.
func (l DecimalReading) shiftBytes(n []byte, b *[40]byte) []byte {
	sign := byte(int8(n[0]) >> 7)
	out := b[:min(len(n)+l.Shift/2+1, len(b))] // two digits need less than a byte
	for i := range len(out) - copy(out[len(out)-len(n):], n) {
		out[i] = sign
	}
	const step = 16 // a byte times 10^16 fits in 64 bits
	for left := l.Shift; left > 0; left -= step {
		factor, carry := decimal.Powers[min(left, step)], uint64(0)
		for i, x := range slices.Backward(out) {
			carry += uint64(x) * factor
			out[i], carry = byte(carry), carry>>8
		}
	}
	return trimSignExtension(out)
}

// appendShift multiplies the digits of a number by 10^Shift.
func (l DecimalReading) appendShift(digits []byte) []byte {
	for i := 0; i < l.Shift && digits[0] != '0'; i++ {
		digits = append(digits, '0')
	}
	return digits
}

// trimSignExtension removes leading bytes that only repeat the sign.
func trimSignExtension(b []byte) []byte {
	for len(b) > 1 && ((b[0] == 0 && b[1] < 0x80) || (b[0] == 0xff && b[1] >= 0x80)) {
		b = b[1:]
	}
	return b
}

// AppendPlain appends the number with exactly Scale+Shift digits after the decimal point.
// Source: BigDecimal.toPlainString.
func (l DecimalReading) AppendPlain(dst []byte, v *event.Value) ([]byte, bool) {
	var buf [80]byte
	digits, negative, ok := l.appendDigits(buf[:0], v)
	if !ok {
		return dst, false
	}
	return java.AppendPlainDecimal(dst, l.appendShift(digits), negative, l.Scale+l.Shift), true
}

// AppendNumber appends the number as BigDecimal.toString does.
func (l DecimalReading) AppendNumber(dst []byte, v *event.Value) ([]byte, bool) {
	var buf [80]byte
	digits, negative, ok := l.appendDigits(buf[:0], v)
	if !ok {
		return dst, false
	}
	return java.AppendDecimalDigits(dst, l.appendShift(digits), negative, l.Scale+l.Shift), true
}

// Float returns the nearest float64.
func (l DecimalReading) Float(v *event.Value) (float64, bool) {
	var buf [96]byte
	text, ok := l.AppendPlain(buf[:0], v)
	if !ok {
		return 0, false
	}
	f, err := strconv.ParseFloat(string(text), 64)
	return f, err == nil
}

// appendDigits appends the digits of the unscaled value, without leading zeros.
func (l DecimalReading) appendDigits(dst []byte, v *event.Value) (digits []byte, negative, ok bool) {
	switch v.Kind {
	case event.BigDecimal:
		var layout decimal.Layout
		if !layout.Set(l.Precision, l.Scale) || len(v.Bytes) != layout.Size {
			return nil, false, false
		}
		digits, negative = layout.AppendDigits(dst, v.Bytes)
		return digits, negative, true
	case event.Decimal, event.Int:
		n, negative := v.Num, v.Int64() < 0
		if negative {
			n = -n
		}
		return strconv.AppendUint(dst, n, 10), negative, true
	default:
		return strconv.AppendUint(dst, v.Num, 10), false, true
	}
}

// Pack encodes an unscaled number in MySQL's packed DECIMAL format. It is used for defaults
// that exceed 64 bits.
func (l DecimalReading) Pack(n *big.Int) []byte {
	text := new(big.Int).Abs(n).String()
	for len(text) < l.Precision {
		text = "0" + text
	}
	text = text[len(text)-l.Precision:]
	var layout decimal.Layout
	if !layout.Set(l.Precision, l.Scale) {
		return nil
	}
	b, _ := layout.AppendPacked(nil, []byte(text), n.Sign() < 0)
	return b
}
