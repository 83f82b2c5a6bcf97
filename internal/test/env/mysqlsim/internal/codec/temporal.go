package codec

import (
	"fmt"
	"strings"
	"time"

	"github.com/go-mysql-org/go-mysql/mysql"
)

const zeroDate, zeroTime = "0000-00-00", "00:00:00"

func newTemporal(name string, digits int) *Codec {
	switch name {
	case "date":
		return &Codec{Code: mysql.MYSQL_TYPE_DATE, Zero: zeroDate, Encode: func(s string) []byte {
			year, month, day := parseTriple(s, "-")
			return littleEndian(year<<9|month<<5|day, 3)
		}}
	case "time":
		return newFractional(mysql.MYSQL_TYPE_TIME2, 3, digits, zeroTime, packTime)
	case "datetime":
		return newFractional(mysql.MYSQL_TYPE_DATETIME2, 5, digits, zeroDate+" "+zeroTime, packDatetime)
	case "timestamp":
		return newFractional(mysql.MYSQL_TYPE_TIMESTAMP2, 4, digits, zeroDate+" "+zeroTime, packTimestamp)
	}
	return nil
}

// newFractional returns a type that stores whole seconds in size bytes, and then a byte for every
// two fractional digits.
func newFractional(code byte, size, digits int, zero string, pack func(string) int64) *Codec {
	extra := (digits + 1) / 2
	encode := func(s string) []byte {
		s, negative := strings.CutPrefix(padFraction(s, 2*extra), "-")
		whole, fraction, _ := strings.Cut(s, ".")
		n := pack(whole)<<(8*extra) | parseInt("0"+fraction)
		if negative {
			n = -n
		}
		b := bigEndian(n, size+extra)
		if code != mysql.MYSQL_TYPE_TIMESTAMP2 { // the sign bit is inverted
			b[0] ^= 0x80
		}
		return b
	}
	return &Codec{Code: code, Metadata: []byte{byte(digits)}, Zero: zero, Encode: encode, Pad: func(s string) string { return padFraction(s, digits) }}
}

func parseTriple(s, separator string) (a, b, c int64) {
	must(fmt.Sscanf(s, "%d"+separator+"%d"+separator+"%d", &a, &b, &c))
	return a, b, c
}

func packTime(s string) int64 {
	hour, minute, second := parseTriple(s, ":")
	return hour<<12 | minute<<6 | second
}

func packDatetime(s string) int64 {
	date, clock, _ := strings.Cut(s, " ")
	year, month, day := parseTriple(date, "-")
	return (year*13+month)<<22 | day<<17 | packTime(clock)
}

func packTimestamp(s string) int64 {
	if strings.HasPrefix(s, zeroDate) {
		return 0
	}
	return must(time.Parse(time.DateTime, s)).Unix()
}
