package decimal

import (
	"encoding/binary"
	"errors"
	"math/bits"
	"strconv"

	"cdcd/digits"
	"cdcd/schema"
)

var errDecimal = errors.New("a binary DECIMAL value contains invalid digits; the data is corrupt, or the column has another precision or scale")

// MaxSmall is the precision up to which a decimal fits an int64.
const MaxSmall = 18

// MaxPrecision is the largest precision of a DECIMAL.
const MaxPrecision = 65

// MaxValuePrecision is the largest precision of a decimal literal or expression.
const MaxValuePrecision = 81

// Layout describes how MySQL's binary DECIMAL format groups the digits for one precision and
// scale.
type Layout struct {
	Size   int // size in bytes
	n      int // number of digit groups in use
	groups [16]digitGroup
}

type digitGroup struct{ digits, size uint8 }

var digitBytes = [10]uint8{0, 1, 1, 2, 2, 3, 3, 4, 4, 4}

// Powers contains the powers of ten that fit an int64.
var Powers = [...]uint64{1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15, 1e16, 1e17, 1e18}

// Set initializes a zero Layout for DECIMAL(precision, scale). It returns false if no server
// supports that type: the maximum precision is 65, and the maximum scale is 30 in MySQL and 38
// in MariaDB.
func (s *Layout) Set(precision, scale int) bool {
	return precision <= MaxPrecision && scale <= 38 && s.SetValue(precision, scale)
}

// SetValue is like Set for the value of an expression, which a JSON document can contain. Only
// MaxValuePrecision limits its precision and scale.
func (s *Layout) SetValue(precision, scale int) bool {
	if precision < 1 || precision > MaxValuePrecision || scale < 0 || scale > precision {
		return false
	}
	whole := precision - scale
	s.addGroup(whole % 9)
	for range whole / 9 {
		s.addGroup(9)
	}
	for range scale / 9 {
		s.addGroup(9)
	}
	s.addGroup(scale % 9)
	return true
}

func (s *Layout) addGroup(width int) {
	if width > 0 {
		s.groups[s.n] = digitGroup{digits: uint8(width), size: digitBytes[width]}
		s.Size += int(digitBytes[width])
		s.n++
	}
}

// readGroup returns the value of digit group i, which starts at b[at], and the index at which
// the next group starts. Each byte is XORed with flip, which is 0xff for a negative number and
// 0 otherwise.
func (s *Layout) readGroup(b []byte, i, at int, flip byte) (uint64, int) {
	g := s.groups[i]
	end := at + int(g.size)
	var x uint64
	for _, c := range b[at:end] {
		x = x<<8 | uint64(c^flip)
	}
	if i == 0 {
		x &^= 1 << (8*uint(g.size) - 1) // clear the sign bit, which is not part of the digits
	}
	return x, end
}

func decimalFlip(b []byte) byte {
	if b[0]&0x80 == 0 {
		return 0xff
	}
	return 0
}

// Unscaled returns the number without its decimal point, for example 1234 for 12.34. The result
// may overflow if the precision exceeds 18. Invalid digits are an error at any precision.
func (s *Layout) Unscaled(b []byte) (int64, error) {
	if s.Size <= 8 {
		return s.unscaledWord(b[:s.Size])
	}
	flip := decimalFlip(b)
	var sum, x uint64
	for i, at := 0, 0; i < s.n; i++ {
		x, at = s.readGroup(b, i, at, flip)
		pow := Powers[s.groups[i].digits]
		if x >= pow {
			return 0, errDecimal
		}
		sum = sum*pow + x
	}
	if flip != 0 {
		return -int64(sum), nil
	}
	return int64(sum), nil
}

// unscaledWord is the fast path of Unscaled for a packed decimal of at most 8 bytes.
func (s *Layout) unscaledWord(b []byte) (int64, error) {
	var w, sum uint64
	for _, c := range b {
		w = w<<8 | uint64(c)
	}
	w = w<<(uint(-8*len(b))&63) ^ 1<<63
	sign := int64(w) >> 63 // -1 if the number is negative
	w ^= uint64(sign)
	for _, g := range s.groups[:s.n] {
		bits := 8 * g.size & 63
		x, pow := w>>(-bits&63), Powers[g.digits]
		if x >= pow {
			return 0, errDecimal
		}
		w, sum = w<<bits, sum*pow+x
	}
	return (int64(sum) ^ sign) - sign, nil
}

// AppendScaled appends a decimal of up to 18 digits as Java's BigDecimal.toPlainString does.
func AppendScaled(dst []byte, unscaled int64, scale int) []byte {
	if unscaled < 0 {
		dst, unscaled = append(dst, '-'), -unscaled
	}
	n, one := uint64(unscaled), Powers[scale]
	dst = digits.AppendUint(dst, n/one)
	if scale == 0 {
		return dst
	}
	point := len(dst)
	// Adding 10^scale preserves the fraction's leading zeros. The decimal point then overwrites
	// the extra leading 1.
	dst = digits.AppendUint(dst, one+n%one)
	dst[point] = '.'
	return dst
}

// Declared returns a DECIMAL column's precision and scale. If they are not declared, it returns
// MySQL's defaults of 10 and 0.
func Declared(def *schema.Column) (precision, scale int) {
	precision, scale = def.Length, max(def.Scale, 0)
	if precision <= 0 {
		precision = 10
	}
	return precision, scale
}

// AppendDigits appends the digits of the unscaled number without leading zeros, and
// returns the sign. It does not validate the digits.
func (s *Layout) AppendDigits(dst, b []byte) (_ []byte, negative bool) {
	flip, start := decimalFlip(b), len(dst)
	var x uint64
	for i, at := 0, 0; i < s.n; i++ {
		x, at = s.readGroup(b, i, at, flip)
		if len(dst) > start {
			for w := s.groups[i].digits - 1; w > 0 && x < Powers[w]; w-- {
				dst = append(dst, '0')
			}
		} else if x == 0 && i < s.n-1 {
			continue
		}
		dst = strconv.AppendUint(dst, x, 10)
	}
	return dst, flip != 0
}

// AppendPacked appends a number in MySQL's binary DECIMAL format. The input is its digits
// without the decimal point, padded with leading zeros to the precision. AppendPacked returns
// false if the input contains anything but digits.
func (s *Layout) AppendPacked(dst, text []byte, negative bool) ([]byte, bool) {
	start := len(dst)
	for _, g := range s.groups[:s.n] {
		var x uint32
		for _, c := range text[:g.digits] {
			if c-'0' > 9 {
				return dst, false
			}
			x = x*10 + uint32(c-'0')
		}
		if negative {
			x = ^x
		}
		end := len(dst) + int(g.size)
		dst = binary.BigEndian.AppendUint32(dst, x<<((32-8*g.size)&31))[:end]
		text = text[g.digits:]
	}
	dst[start] ^= 0x80
	return dst, true
}

// TwosComplement writes the unscaled number to dst, big-endian. It does not validate the digits.
func (s *Layout) TwosComplement(dst *[40]byte, b []byte) {
	flip := decimalFlip(b)
	var limbs [5]uint64 // 64-bit words, least significant first
	var x uint64
	for i, at := 0, 0; i < s.n; i++ {
		x, at = s.readGroup(b, i, at, flip)
		multiplyAdd(&limbs, Powers[s.groups[i].digits], x)
	}
	if flip != 0 {
		negate(&limbs)
	}
	for i, limb := range limbs {
		binary.BigEndian.PutUint64(dst[32-8*i:], limb)
	}
}

func multiplyAdd(limbs *[5]uint64, factor, carry uint64) {
	for i, limb := range limbs {
		hi, lo := bits.Mul64(limb, factor)
		lo, c := bits.Add64(lo, carry, 0)
		limbs[i], carry = lo, hi+c
	}
}

func negate(limbs *[5]uint64) {
	carry := uint64(1)
	for i, limb := range limbs {
		limbs[i], carry = bits.Add64(^limb, 0, carry)
	}
}
