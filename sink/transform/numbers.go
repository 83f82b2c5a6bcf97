package transform

import (
	"bytes"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strings"
	"unicode/utf8"

	"cdcd/internal/java"
	"cdcd/sink/shape"
)

// The values of expressions are Groovy's. A number has a type, which decides what becomes
// of it: INT wraps around, and a number with a point is exact.
// Source: org.codehaus.groovy.runtime.typehandling.

// decimal is an exact number: its unscaled value in two's complement, as Kafka Connect has
// it, with 1 + its scale in Num.
func decimal(unscaled []byte, scale int) shape.Value {
	return shape.Value{Kind: shape.Bytes, Bytes: unscaled, Num: uint64(scale) + 1}
}

func isDecimal(v *shape.Value) bool { return v.Kind == shape.Bytes && v.Num > 0 }

func isWhole(v *shape.Value) bool { return v.Kind >= shape.Int8 && v.Kind <= shape.Int64 }

func isFraction(v *shape.Value) bool { return v.Kind == shape.Float32 || v.Kind == shape.Float64 }

func isNumber(v *shape.Value) bool { return isWhole(v) || isFraction(v) || isDecimal(v) }

// parseDecimal reads digits with a point between them.
func parseDecimal(text string) shape.Value {
	whole, fraction, _ := strings.Cut(text, ".")
	unscaled, _ := new(big.Int).SetString(whole+fraction, 10)
	return decimal(twosComplement(unscaled), len(fraction))
}

// exact returns a whole number or a decimal without its scale, and the scale.
func exact(v *shape.Value) (unscaled *big.Int, scale int) {
	if isWhole(v) {
		return big.NewInt(v.Int64()), 0
	}
	unscaled = new(big.Int).SetBytes(v.Bytes)
	if len(v.Bytes) > 0 && v.Bytes[0] >= 0x80 {
		unscaled.Sub(unscaled, new(big.Int).Lsh(big.NewInt(1), 8*uint(len(v.Bytes))))
	}
	return unscaled, int(v.Num) - 1
}

// twosComplement is the number in as few bytes as keep its sign.
func twosComplement(n *big.Int) []byte {
	if n.Sign() >= 0 {
		return n.FillBytes(make([]byte, n.BitLen()/8+1))
	}
	size := new(big.Int).Not(n).BitLen()/8 + 1
	return new(big.Int).Add(n, new(big.Int).Lsh(big.NewInt(1), 8*uint(size))).FillBytes(make([]byte, size))
}

// aligned returns two numbers without their scale, which is the larger of both.
func aligned(a, b *shape.Value) (x, y *big.Int, scale int) {
	x, s := exact(a)
	y, t := exact(b)
	ten := big.NewInt(10)
	switch {
	case s < t:
		x.Mul(x, ten.Exp(ten, big.NewInt(int64(t-s)), nil))
	case t < s:
		y.Mul(y, ten.Exp(ten, big.NewInt(int64(s-t)), nil))
	}
	return x, y, max(s, t)
}

func float(v *shape.Value) float64 {
	switch {
	case isFraction(v):
		return v.Float()
	case isWhole(v):
		return float64(v.Int64())
	}
	unscaled, scale := exact(v)
	ten := big.NewInt(10)
	f, _ := new(big.Rat).SetFrac(unscaled, ten.Exp(ten, big.NewInt(int64(scale)), nil)).Float64()
	return f
}

// order compares two values; ok is false for those that have no order. Null comes first,
// and one letter next to a number is its code.
func order(a, b *shape.Value) (sign int, ok bool) {
	x, y := coded(a, b), coded(b, a)
	switch {
	case x.Null() || y.Null():
		return sorted(!x.Null(), !y.Null()), true
	case x.Kind == shape.String && y.Kind == shape.String:
		return bytes.Compare(x.Bytes, y.Bytes), true
	case !isNumber(&x) || !isNumber(&y):
		return 0, false
	case isFraction(&x) || isFraction(&y):
		f, g := float(&x), float(&y)
		return sorted(f > g, f < g), true
	case isWhole(&x) && isWhole(&y):
		return sorted(x.Int64() > y.Int64(), x.Int64() < y.Int64()), true
	}
	m, n, _ := aligned(&x, &y)
	return m.Cmp(n), true
}

func sorted(after, before bool) int {
	switch {
	case after == before:
		return 0
	case after:
		return 1
	}
	return -1
}

// coded is the code of a text of one letter that stands next to a number.
func coded(v, next *shape.Value) shape.Value {
	if v.Kind == shape.String && isNumber(next) && java.StringLength(v.Bytes) == 1 {
		letter, _ := utf8.DecodeRune(v.Bytes)
		return shape.Integer(shape.Int32, int64(letter))
	}
	return *v
}

// same compares as == does: numbers by their value, whatever their type is.
func same(a, b *shape.Value) bool {
	if isNumber(a) || isNumber(b) {
		sign, ok := order(a, b)
		return ok && sign == 0
	}
	return a.Equal(b)
}

// calculated is what an operator makes of two numbers, or of a text and something else.
func calculated(operator string, a, b *shape.Value) (shape.Value, error) {
	switch {
	case operator == "+" && (a.Kind == shape.String || b.Kind == shape.String):
		return shape.Value{Kind: shape.String, Bytes: append(spoken(a), spoken(b)...)}, nil
	case !isNumber(a) || !isNumber(b):
		return shape.Value{}, fmt.Errorf("%s has no meaning between these types", operator)
	case isFraction(a) || isFraction(b):
		return fraction(operator, float(a), float(b))
	case isWhole(a) && isWhole(b):
		return whole(operator, a, b)
	}
	x, y, scale := aligned(a, b)
	switch operator {
	case "+":
		x.Add(x, y)
	case "-":
		x.Sub(x, y)
	case "*":
		m, s := exact(a)
		n, t := exact(b)
		x, scale = m.Mul(m, n), s+t
	default:
		if y.Sign() == 0 {
			return shape.Value{}, dividedByZero()
		}
		x.Rem(x, y)
	}
	return decimal(twosComplement(x), scale), nil
}

func dividedByZero() error { return errors.New("a number is divided by 0") }

func fraction(operator string, x, y float64) (shape.Value, error) {
	switch operator {
	case "+":
		x += y
	case "-":
		x -= y
	case "*":
		x *= y
	default:
		return shape.Value{}, errors.New("% takes no FLOAT and no DOUBLE")
	}
	return shape.Real(shape.Float64, x), nil
}

// whole calculates in 32 bits, or in 64 where one of the numbers has as many.
func whole(operator string, a, b *shape.Value) (shape.Value, error) {
	x, y := a.Int64(), b.Int64()
	switch operator {
	case "+":
		x += y
	case "-":
		x -= y
	case "*":
		x *= y
	default:
		if y == 0 {
			return shape.Value{}, dividedByZero()
		}
		x %= y
	}
	if a.Kind == shape.Int64 || b.Kind == shape.Int64 {
		return shape.Integer(shape.Int64, x), nil
	}
	return shape.Integer(shape.Int32, int64(int32(x))), nil
}

// negative is the number below zero, of the same type.
func negative(v *shape.Value) (shape.Value, error) {
	switch {
	case isWhole(v):
		return ofInt(-v.Int64(), v.Kind), nil
	case isFraction(v):
		return shape.Real(v.Kind, -v.Float()), nil
	case isDecimal(v):
		unscaled, scale := exact(v)
		return decimal(twosComplement(unscaled.Neg(unscaled)), scale), nil
	}
	return *v, errors.New("- stands in front of what is no number in some records")
}

// truth is what counts as true: all but null, false, 0 and what is empty.
func truth(v *shape.Value) bool {
	switch {
	case v.Null():
		return false
	case v.Kind == shape.String:
		return len(v.Bytes) > 0
	case isDecimal(v):
		return slices.ContainsFunc(v.Bytes, func(b byte) bool { return b != 0 })
	case v.Kind == shape.Array, v.Kind == shape.Map:
		return len(v.Items) > 0
	case v.Kind == shape.Struct, v.Kind == shape.Bytes:
		return true
	case isFraction(v):
		return v.Float() != 0
	}
	return v.Num != 0
}

// spoken is a value within a text.
func spoken(v *shape.Value) []byte {
	switch {
	case v.Null():
		return []byte("null")
	case isDecimal(v):
		return java.AppendDecimal(nil, v.Bytes, int(v.Num)-1)
	}
	return slices.Clone(castText(*v, &shape.Schema{Kind: v.Kind}))
}
