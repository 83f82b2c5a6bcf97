package java

import (
	"bytes"
	"strconv"
)

// The functions of this file print a date or time of a MySQL JSON document. Its packed form has
// 17 bits of year*13+month, 5 of day, 5 of hour (10 in a time), 6 of minute, 6 of second and 24 of
// microseconds. A negative time is negated as a whole.
//
// The mix of 32-bit and 64-bit arithmetic deliberately follows the Java code, to reproduce
// Debezium's incorrect output for negative times and far-future years. Source:
// mysql-binlog-connector-java, JsonBinary and JsonStringFormatter.

// AppendJSONDate appends a packed DATE.
func AppendJSONDate(dst []byte, packed int64) []byte {
	ym := int(int32(packed>>46) % (1 << 17))
	dst = append(appendJSONPadded(dst, ym/13, 1000), '-')
	dst = append(appendJSONPadded(dst, ym%13, 10), '-')
	return appendJSONPadded(dst, int(int32(packed>>41)%(1<<5)), 10)
}

// AppendJSONTime appends a packed TIME, or a DATETIME if hasDate is set.
func AppendJSONTime(dst []byte, packed int64, hasDate bool) []byte {
	n, micros := packed>>24, int(packed%(1<<24))
	hour, second := int(int32(n>>12)%(1<<10)), int(int32(n)%(1<<6))
	hour = max(hour, -hour)
	if hasDate {
		dst = append(AppendJSONDate(dst, packed), ' ')
		hour, second = int(int32(n>>12)%(1<<5)), int(n%(1<<6))
	}
	dst = append(appendJSONPadded(dst, hour, 10), ':')
	dst = append(appendJSONPadded(dst, int(int32(n>>6)%(1<<6)), 10), ':')
	dst = appendJSONPadded(dst, second, 10)
	if micros == 0 {
		return dst
	}
	return bytes.TrimRight(appendJSONPadded(append(dst, '.'), micros, 100_000), "0")
}

// appendJSONPadded pads n with zeros to the width of limit, a power of ten. A negative number gets
// all those zeros before its minus sign.
func appendJSONPadded(dst []byte, n, limit int) []byte {
	for ; n < limit && limit > 1; limit /= 10 {
		dst = append(dst, '0')
	}
	return strconv.AppendInt(dst, int64(n), 10)
}
