package java

import (
	"bytes"
	"math"
	"strconv"
)

// AppendFloat formats f like Java's Double.toString (size 64) or Float.toString (size 32). It
// writes the fewest digits that parse back to f, with at least one after the point. Magnitudes
// below 10^-3 or of at least 10^7 use scientific notation. This matches JDK 19 and later; older
// versions print an extra digit for a few numbers.
func AppendFloat(dst []byte, f float64, size int) []byte {
	if size == 32 {
		f = float64(float32(f))
	}
	abs := math.Abs(f)
	switch {
	case (abs >= 1e-3 && abs < 1e7) || abs == 0:
		return appendPlainFloat(dst, f, size)
	case abs <= math.MaxFloat64:
		return appendScientific(dst, f, size)
	case f > 0:
		return append(dst, "Infinity"...)
	case f < 0:
		return append(dst, "-Infinity"...)
	default:
		return append(dst, "NaN"...)
	}
}

func appendPlainFloat(dst []byte, f float64, size int) []byte {
	start := len(dst)
	dst = strconv.AppendFloat(dst, f, 'f', -1, size)
	if bytes.IndexByte(dst[start:], '.') < 0 {
		dst = append(dst, ".0"...)
	}
	return dst
}

// appendScientific appends d.dddEn. Java prints at least two digits and chooses the nearest
// number of that length: 4.9E-324 instead of 5e-324.
func appendScientific(dst []byte, f float64, size int) []byte {
	var buf [32]byte
	text := strconv.AppendFloat(buf[:0], f, 'e', -1, size)
	if bytes.IndexByte(text, '.') < 0 {
		text = strconv.AppendFloat(buf[:0], f, 'e', 1, size)
	}
	e := bytes.IndexByte(text, 'e')
	dst = append(dst, text[:e]...)
	dst = append(dst, 'E')
	if text[e+1] == '-' {
		dst = append(dst, '-')
	}
	exponent := text[e+2:] // Go pads the exponent to two digits; Java does not
	if exponent[0] == '0' {
		exponent = exponent[1:]
	}
	return append(dst, exponent...)
}

// Saturate casts a double to the integer type with the given range, as Java does: NaN becomes
// 0, and other numbers are clamped to the range.
func Saturate(x float64, lowest, highest int64) int64 {
	switch {
	case math.IsNaN(x):
		return 0
	case x <= float64(lowest):
		return lowest
	case x >= float64(highest):
		return highest
	}
	return int64(x)
}
