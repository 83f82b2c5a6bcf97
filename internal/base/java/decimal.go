package java

import (
	"encoding/binary"
	"math/bits"
	"strconv"
)

// AppendDecimal appends a decimal formatted as by BigDecimal.toString. The unscaled value is in
// two's complement. It does not allocate for values of up to 40 bytes, which is enough for any
// MySQL DECIMAL.
func AppendDecimal(dst, unscaled []byte, scale int) []byte {
	var buf [100]byte
	digits, negative := unscaledDigits(&buf, unscaled)
	return AppendDecimalDigits(dst, digits, negative, scale)
}

// AppendDecimalDigits is like [AppendDecimal], but takes the unscaled value as decimal digits
// without leading zeros.
func AppendDecimalDigits(dst, digits []byte, negative bool, scale int) []byte {
	exponent := len(digits) - 1 - scale
	if scale >= 0 && exponent >= -6 {
		return AppendPlainDecimal(dst, digits, negative, scale)
	}
	dst = append(AppendPlainDecimal(dst, digits, negative, len(digits)-1), 'E')
	if exponent > 0 {
		dst = append(dst, '+')
	}
	return strconv.AppendInt(dst, int64(exponent), 10)
}

// AppendPlainDecimal appends BigDecimal.toPlainString. The scale must not be negative.
func AppendPlainDecimal(dst, digits []byte, negative bool, scale int) []byte {
	if negative {
		dst = append(dst, '-')
	}
	if whole := len(digits) - scale; whole > 0 {
		dst = append(dst, digits[:whole]...)
		digits = digits[whole:]
	} else {
		dst = append(dst, '0')
	}
	if scale == 0 {
		return dst
	}
	dst = append(dst, '.')
	for range scale - len(digits) {
		dst = append(dst, '0')
	}
	return append(dst, digits...)
}

// unscaledDigits returns the decimal digits of the magnitude of a number in two's complement.
func unscaledDigits(buf *[100]byte, b []byte) (digits []byte, negative bool) {
	var limbs [5]uint64 // 64-bit words, least significant first
	negative = len(b) > 0 && b[0] >= 0x80
	if len(b) > 8*len(limbs) {
		n := NewDecimal(b, 0).Unscaled
		return n.Abs(n).Append(nil, 10), negative
	}
	carry := uint64(1)
	for i := range limbs {
		var word [8]byte
		if negative {
			word = [8]byte{0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff}
		}
		end := max(0, len(b)-8*i)
		part := b[max(0, end-8):end]
		copy(word[8-len(part):], part)
		limbs[i] = binary.BigEndian.Uint64(word[:])
		if negative {
			limbs[i], carry = bits.Add64(^limbs[i], 0, carry)
		}
	}
	at := len(buf)
	for at == len(buf) || limbs != [5]uint64{} {
		var rest uint64
		for i := len(limbs) - 1; i >= 0; i-- {
			limbs[i], rest = bits.Div64(rest, limbs[i], 10)
		}
		at--
		buf[at] = byte('0' + rest)
	}
	return buf[at:], negative
}

// UnscaledInt64 decodes up to eight bytes of two's complement.
func UnscaledInt64(b []byte) (n int64) {
	if len(b) > 0 && b[0] >= 0x80 {
		n = -1
	}
	for _, c := range b {
		n = n<<8 | int64(c)
	}
	return n
}
