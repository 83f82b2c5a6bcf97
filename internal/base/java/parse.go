package java

import (
	"math"
	"math/big"
	"regexp"
	"strconv"
	"strings"
	"unicode"
)

// Trim removes leading and trailing spaces and control characters, as String.trim does.
func Trim(text string) string {
	return strings.TrimFunc(text, func(r rune) bool { return r <= ' ' })
}

// ASCIIDigit converts a Unicode decimal digit to the ASCII digit. Digits above U+FFFF are
// returned unchanged, because Java's number parsers do not recognize them.
func ASCIIDigit(r rune) rune {
	if r <= unicode.MaxASCII || r > 0xFFFF || !unicode.IsDigit(r) {
		return r
	}
	zero := r
	for unicode.IsDigit(zero - 1) {
		zero--
	}
	return '0' + (r-zero)%10
}

// ParseInt parses an integer of the given bit size, like Java's Long.parseLong or
// Integer.parseInt.
func ParseInt(text string, bits int) (n int64, ok bool) {
	n, err := strconv.ParseInt(strings.Map(ASCIIDigit, text), 10, bits)
	return n, err == nil
}

var floatSyntax = regexp.MustCompile(`^[+-]?(?:NaN|Infinity|(?:(?:\d+\.?\d*|\.\d+)(?:[eE][+-]?\d+)?|0[xX](?:[[:xdigit:]]+\.?[[:xdigit:]]*|\.[[:xdigit:]]+)[pP][+-]?\d+)[fFdD]?)$`)

// ParseFloat is Double.parseDouble, or Float.parseFloat for 32 bits.
func ParseFloat(text string, bits int) (f float64, ok bool) {
	switch text = Trim(text); {
	case !floatSyntax.MatchString(text):
		return 0, false
	case strings.HasSuffix(text, "NaN"):
		return math.NaN(), true
	}
	f, _ = strconv.ParseFloat(strings.TrimRight(text, "fFdD"), bits) // out of range gives an infinity, as in Java
	return f, true
}

// maxDecimalScale limits the scale and digits of a parsed decimal, so that a short input such
// as 1e999999999 cannot cause huge computations.
const maxDecimalScale = 10_000

var decimalSyntax = regexp.MustCompile(`^([+-]?)(\d*)(?:\.(\d*))?(?:[eE]([+-]?\d+))?$`)

// Decimal is a BigDecimal: Unscaled × 10^-Scale.
type Decimal struct {
	Unscaled *big.Int
	Scale    int
}

// ParseDecimal parses a string like Java's new BigDecimal(String). Unlike Java, it rejects more
// than 10,000 digits and a scale beyond ±10,000.
func ParseDecimal(text string) (d Decimal, ok bool) {
	m := decimalSyntax.FindStringSubmatch(strings.Map(ASCIIDigit, text))
	if len(m) == 0 || m[2]+m[3] == "" || len(m[2])+len(m[3]) > maxDecimalScale {
		return Decimal{}, false
	}
	d.Unscaled, _ = new(big.Int).SetString(m[1]+m[2]+m[3], 10)
	d.Scale = len(m[3])
	if m[4] != "" {
		exponent, err := strconv.ParseInt(m[4], 10, 32)
		if err != nil {
			return Decimal{}, false
		}
		d.Scale -= int(exponent)
	}
	return d, max(d.Scale, -d.Scale) <= maxDecimalScale
}

// NewDecimal returns a Decimal from a big-endian two's complement unscaled value and a scale.
func NewDecimal(unscaled []byte, scale int) Decimal {
	n := new(big.Int).SetBytes(unscaled)
	if len(unscaled) > 0 && unscaled[0] >= 0x80 {
		n.Sub(n, new(big.Int).Lsh(big.NewInt(1), 8*uint(len(unscaled))))
	}
	return Decimal{n, scale}
}

// Bytes returns the unscaled value in the shortest two's complement.
// Source: BigInteger.toByteArray.
func (d Decimal) Bytes() []byte {
	n := d.Unscaled
	if n.Sign() >= 0 {
		return n.FillBytes(make([]byte, n.BitLen()/8+1))
	}
	size := new(big.Int).Not(n).BitLen()/8 + 1
	return new(big.Int).Add(n, new(big.Int).Lsh(big.NewInt(1), 8*uint(size))).FillBytes(make([]byte, size))
}

// Rescale returns d with another scale, truncated toward zero. exact is false if digits were lost.
func (d Decimal) Rescale(scale int) (rescaled Decimal, exact bool) {
	shift := scale - d.Scale
	n := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(max(shift, -shift))), nil)
	if shift >= 0 {
		return Decimal{n.Mul(n, d.Unscaled), scale}, true
	}
	n, remainder := new(big.Int).QuoRem(d.Unscaled, n, new(big.Int))
	return Decimal{n, scale}, remainder.Sign() == 0
}

// Int64 is BigDecimal.longValue: the low 64 bits of the integer part.
func (d Decimal) Int64() int64 {
	whole, _ := d.Rescale(0)
	return int64(whole.Unscaled.And(whole.Unscaled, new(big.Int).SetUint64(math.MaxUint64)).Uint64())
}

// Float is BigDecimal.doubleValue, or floatValue for 32 bits.
func (d Decimal) Float(bits int) float64 {
	f, _ := strconv.ParseFloat(d.Unscaled.String()+"e"+strconv.Itoa(-d.Scale), bits) // out of range gives an infinity
	return f
}
