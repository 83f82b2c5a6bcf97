package expression

import (
	"cmp"
	"fmt"
	"math"
	"math/big"
	"math/bits"
	"regexp"
	"strconv"
	"strings"

	"cdcd/internal/base/java"
	"cdcd/internal/problem"
	"cdcd/sink/internal/rowerror"
)

// maxDigits limits the precision and the scale of a BigDecimal.
const maxDigits = 10_000

// decimal adds Groovy's arithmetic to a BigDecimal. It is immutable.
type decimal java.Decimal

// bigNumber returns a BigInteger or a BigDecimal.
func bigNumber(c class, unscaled *big.Int, scale int) value {
	if unscaled.IsInt64() {
		return value{class: c, num: unscaled.Int64(), scale: int32(scale)}
	}
	return value{class: c, ref: unscaled, scale: int32(scale)}
}

// toValue returns d as a value if it is within maxDigits.
func (d decimal) toValue(c class) (value, error) {
	const maxBits = maxDigits * 3322 / 1000
	if d.Unscaled.BitLen() > maxBits || d.Scale > maxDigits || d.Scale < -maxDigits {
		return value{}, errTooManyDigits()
	}
	return bigNumber(c, d.Unscaled, d.Scale), nil
}

func errTooManyDigits() error {
	return rowerror.Mark(fmt.Errorf("%w of %d digits in a number; check the size of the operands in the expression first", errLimit, maxDigits))
}

// chargeDecimalWork accounts for slow arithmetic on very large or very precise numbers. The
// evaluation's time limit is checked at least once per 64 such operations.
func (f *frame) chargeDecimalWork(a, b *value) error {
	if a.ref == nil && b.ref == nil && max(a.scale, -a.scale, b.scale, -b.scale) < 100 {
		return nil
	}
	return f.chargeWork(workPerClockCheck / 64)
}

// toDecimal converts a number that is not a Float or a Double.
func (v *value) toDecimal() decimal {
	if n := refOf[big.Int](v); n != nil {
		return decimal{n, int(v.scale)}
	}
	return decimal{big.NewInt(v.num), int(v.scale)}
}

// decimalFromBytes decodes Kafka Connect's form: the unscaled value in two's complement.
func decimalFromBytes(b []byte, scale int32) value {
	if len(b) > 8 {
		return bigNumber(classBigDecimal, java.NewDecimal(b, int(scale)).Unscaled, int(scale))
	}
	return value{class: classBigDecimal, num: java.UnscaledInt64(b), scale: scale}
}

var (
	decimalSyntax = regexp.MustCompile(`^([-+]?(?:\d+\.?\d*|\.\d+))(?:[eE]([-+]?\d+))?$`)
	errNotANumber = rowerror.Mark(problem.New("expression.invalid-value", "the string is not a valid number of the requested type"))
)

// parseDecimal implements new BigDecimal(String).
func parseDecimal(text string) (value, error) {
	m := decimalSyntax.FindStringSubmatch(text)
	if m == nil {
		return value{}, errNotANumber
	}
	exponent, err := strconv.ParseInt(cmp.Or(m[2], "0"), 10, 32)
	switch {
	case err != nil:
		return value{}, errNotANumber
	case len(m[1]) > maxDigits:
		return value{}, errTooManyDigits()
	}
	whole, fraction, _ := strings.Cut(m[1], ".")
	unscaled, _ := new(big.Int).SetString(whole+fraction, 10)
	return decimal{unscaled, len(fraction) - int(exponent)}.toValue(classBigDecimal)
}

// appendTo implements BigDecimal.toString.
func (d decimal) appendTo(dst []byte) []byte {
	digits, negative := new(big.Int).Abs(d.Unscaled).Append(nil, 10), d.Unscaled.Sign() < 0
	return java.AppendDecimalDigits(dst, digits, negative, d.Scale)
}

func (d decimal) precision() int { return len(new(big.Int).Abs(d.Unscaled).Text(10)) }

// mulPow10 returns n × 10^digits.
func mulPow10(n *big.Int, digits int) *big.Int {
	power := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(digits)), nil)
	return power.Mul(power, n)
}

// alignScales returns the unscaled values at the larger scale. The caller may modify them.
func alignScales(a, b decimal) (x, y *big.Int, scale int) {
	scale = max(a.Scale, b.Scale)
	return mulPow10(a.Unscaled, scale-a.Scale), mulPow10(b.Unscaled, scale-b.Scale), scale
}

// compareDecimals compares numbers that are not Floats or Doubles. It does not allocate if both
// fit in 64 bits and their scales are close.
func compareDecimals(a, b *value) int {
	if a.scale > b.scale {
		return -compareDecimals(b, a)
	}
	if shift := b.scale - a.scale; a.ref == nil && b.ref == nil && shift <= 19 {
		sign := cmp.Compare(a.num, 0)
		if other := cmp.Compare(b.num, 0); sign != other {
			return cmp.Compare(sign, other)
		}
		high, low := bits.Mul64(uint64(a.num*int64(sign)), uint64(math.Pow10(int(shift))))
		if high > 0 {
			return sign
		}
		return sign * cmp.Compare(low, uint64(b.num*int64(sign)))
	}
	x, y, _ := alignScales(a.toDecimal(), b.toDecimal())
	return x.Cmp(y)
}

// calculateDecimals applies +, -, * or %. The divisor is not zero.
func calculateDecimals(operator byte, a, b decimal) decimal {
	if operator == '*' {
		return decimal{new(big.Int).Mul(a.Unscaled, b.Unscaled), a.Scale + b.Scale}
	}
	x, y, scale := alignScales(a, b)
	switch operator {
	case '+':
		return decimal{x.Add(x, y), scale}
	case '-':
		return decimal{x.Sub(x, y), scale}
	}
	// Compute the remainder as Java does, a - a.divideToIntegralValue(b) * b, so that it gets
	// the same scale.
	quotient := decimal{x.Quo(x, y), 0}.towardScale(a.Scale - b.Scale)
	return calculateDecimals('-', a, calculateDecimals('*', quotient, b))
}

// towardScale adds or removes trailing zeros to get as close to the preferred scale as possible.
func (d decimal) towardScale(preferred int) decimal {
	if d.Scale <= preferred || d.Unscaled.Sign() == 0 {
		return decimal{mulPow10(d.Unscaled, preferred-d.Scale), preferred}
	}
	digits := d.Unscaled.Text(10)
	zeros := min(len(digits)-len(strings.TrimRight(digits, "0")), d.Scale-preferred)
	return decimal{new(big.Int).Quo(d.Unscaled, mulPow10(big.NewInt(1), zeros)), d.Scale - zeros}
}

// truncatedQuotient returns a/b at the given scale, and whether it is exact.
func truncatedQuotient(a, b decimal, scale int) (quotient decimal, exact bool) {
	shift := scale - a.Scale + b.Scale
	x, y := mulPow10(a.Unscaled, max(shift, 0)), mulPow10(b.Unscaled, max(-shift, 0))
	_, remainder := x.QuoRem(x, y, new(big.Int))
	return decimal{x, scale}, remainder.Sign() == 0
}

// round removes the given number of digits, rounding half up.
func (d decimal) round(digits int) decimal {
	if digits <= 0 {
		return d
	}
	n := mulPow10(big.NewInt(5*int64(d.Unscaled.Sign())), digits-1)
	return decimal{n.Quo(n.Add(n, d.Unscaled), mulPow10(big.NewInt(1), digits)), d.Scale - digits}
}

// divideDecimals divides as Groovy does. A terminating quotient is exact. Any other quotient,
// such as 1/3, is rounded twice: first to a precision of max(operand precisions)+10, then to a
// scale of max(operand scales, 10). Source: BigDecimalMath.divideImpl.
func divideDecimals(dividend, divisor *value) decimal {
	const extraPrecision, minScale = 10, 10
	a, b := dividend.toDecimal(), divisor.toDecimal()
	preferred := a.Scale - b.Scale
	// A terminating quotient needs at most one more digit for each factor 2 or 5 of the divisor.
	if q, exact := truncatedQuotient(a, b, preferred+b.Unscaled.BitLen()); exact {
		return q.towardScale(preferred)
	}
	precision := max(a.precision(), b.precision()) + extraPrecision
	q, _ := truncatedQuotient(a, b, preferred+precision+b.precision()+1)
	q = q.round(q.precision() - precision)
	q = q.round(q.precision() - precision) // round again: a carry (99…9 to 100…0) may have added a digit
	return q.round(q.Scale - max(a.Scale, b.Scale, minScale))
}
