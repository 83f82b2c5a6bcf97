package codec

import (
	"cmp"
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/go-mysql-org/go-mysql/mysql"
)

func newNumber(name string, precision, scale int) *Codec {
	switch name {
	case "tinyint":
		return newInteger(mysql.MYSQL_TYPE_TINY, 1)
	case "smallint":
		return newInteger(mysql.MYSQL_TYPE_SHORT, 2)
	case "bigint":
		return newInteger(mysql.MYSQL_TYPE_LONGLONG, 8)
	case "year":
		return &Codec{Code: mysql.MYSQL_TYPE_YEAR, Unsigned: true, Zero: "0000", Encode: func(s string) []byte {
			return littleEndian(max(0, parseInt(s)-1900), 1)
		}}
	case "float":
		return &Codec{Code: mysql.MYSQL_TYPE_FLOAT, Metadata: []byte{4}, Zero: "0", Encode: func(s string) []byte {
			return littleEndian(math.Float32bits(float32(must(strconv.ParseFloat(s, 32)))), 4)
		}}
	case "double":
		return &Codec{Code: mysql.MYSQL_TYPE_DOUBLE, Metadata: []byte{8}, Zero: "0", Encode: func(s string) []byte {
			return littleEndian(math.Float64bits(must(strconv.ParseFloat(s, 64))), 8)
		}}
	case "decimal":
		return &Codec{
			Code: mysql.MYSQL_TYPE_NEWDECIMAL, Metadata: []byte{byte(precision), byte(scale)}, Zero: padFraction("0", scale),
			Encode: func(s string) []byte { return encodeDecimal(padFraction(s, scale), precision-scale) },
		}
	}
	return nil
}

func newInteger(code byte, size int) *Codec {
	return &Codec{Code: code, Zero: "0", Encode: func(s string) []byte {
		if strings.HasPrefix(s, "-") {
			return littleEndian(must(strconv.ParseInt(s, 10, 8*size)), size)
		}
		return littleEndian(must(strconv.ParseUint(s, 10, 8*size)), size)
	}}
}

// padFraction appends zeros until s has the given number of fractional digits.
func padFraction(s string, digits int) string {
	whole, fraction, _ := strings.Cut(s, ".")
	return strings.TrimSuffix(whole+"."+fraction+strings.Repeat("0", digits-len(fraction)), ".")
}

// encodeDecimal stores groups of nine digits, counted from the decimal point.
func encodeDecimal(s string, wholeDigits int) (b []byte) {
	const groupDigits = 9
	s, negative := strings.CutPrefix(s, "-")
	whole, fraction, _ := strings.Cut(s, ".")
	digits, leading := fmt.Sprintf("%0*s%s", wholeDigits, strings.TrimLeft(whole, "0"), fraction), wholeDigits%groupDigits
	for n := cmp.Or(leading, groupDigits); digits != ""; n = groupDigits {
		n = min(n, len(digits))
		group := parseInt(digits[:n])
		if negative {
			group = ^group
		}
		b, digits = append(b, bigEndian(group, min(4, (n+1)/2))...), digits[n:]
	}
	b[0] ^= 0x80
	return b
}
