package column

import (
	"encoding/binary"
	"math"
	"math/bits"
	"strconv"

	"cdcd/digits"
)

// printNumber prints a binary JSON number of two, four or eight bytes. Only eight-byte numbers
// are counted as consumed input (j.unclaimed), because smaller ones may be stored inline in
// their container's header, which is already counted.
func (j *jsonPrinter) printNumber(t byte, b []byte) error {
	size := 8
	switch t {
	case jsonInt16, jsonUint16:
		size = 2
	case jsonInt32, jsonUint32:
		size = 4
	default:
		if err := j.claimBytes(8); err != nil {
			return err
		}
	}
	if len(b) < size {
		return errJSON
	}
	var full [8]byte
	copy(full[:], b[:size])
	return j.printNumberBits(t, binary.LittleEndian.Uint64(full[:]))
}

func (j *jsonPrinter) printNumberBits(t byte, n uint64) error {
	switch t {
	case jsonInt16:
		j.printInt(int64(int16(n)))
	case jsonInt32:
		j.printInt(int64(int32(n)))
	case jsonInt64:
		j.printInt(int64(n))
	case jsonDouble:
		return j.printDouble(math.Float64frombits(n))
	default:
		j.dst = digits.AppendUint(j.dst, n)
	}
	return nil
}

// printDouble prints f like Java's Double.toString for magnitudes in [0.001, 1e7). Outside that
// range it prints the exact value without an exponent, like Java's BigDecimal.
func (j *jsonPrinter) printDouble(f float64) error {
	abs := math.Abs(f)
	switch {
	case math.IsNaN(f) || math.IsInf(f, 0):
		return errJSON
	case abs != 0 && (abs < 1e-3 || abs >= 1e7):
		if j.exact {
			j.dst = appendExactDouble(j.dst, f)
		} else {
			j.dst = strconv.AppendFloat(j.dst, f, 'f', fractionDigits(f), 64)
		}
	case f == math.Trunc(f):
		j.dst = strconv.AppendFloat(j.dst, f, 'f', 1, 64)
	default:
		j.dst = appendFraction(j.dst, f)
	}
	return nil
}

// appendFraction appends the shortest decimal form of a number below 1e7. As a fast path for
// monetary amounts, it first tries two decimal places. If that form converts back to f exactly,
// it is the shortest, because no two decimals of up to 15 digits map to the same float64.
func appendFraction(dst []byte, f float64) []byte {
	abs := math.Abs(f)
	cents := uint64(abs*100 + 0.5)
	if float64(cents)/100 != abs {
		return strconv.AppendFloat(dst, f, 'f', -1, 64)
	}
	if f < 0 {
		dst = append(dst, '-')
	}
	dst = append(digits.AppendUint(dst, cents/100), '.', '0'+byte(cents/10%10))
	if last := cents % 10; last > 0 {
		dst = append(dst, '0'+byte(last))
	}
	return dst
}

// fractionDigits returns the number of decimal places needed to print f exactly. It equals the
// number of bits after the binary point.
func fractionDigits(f float64) int {
	b := math.Float64bits(f)
	mantissa, exponent := b&(1<<52-1), int(b>>52&0x7ff)
	if exponent > 0 {
		mantissa |= 1 << 52
	} else {
		exponent = 1
	}
	return max(0, 1075-exponent-bits.TrailingZeros64(mantissa))
}
