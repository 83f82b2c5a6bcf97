package column

import (
	"bytes"
	"encoding/base64"
	"math"
	"slices"
	"strconv"

	"cdcd/event"
	"cdcd/internal/base/java"
	"cdcd/schema"
)

// This file prints the JSON values whose format in a SELECT result differs from Debezium's.
// Source: MySQL sql-common/json_dom.cc, wrapper_to_string.

// appendPunctuation appends a comma, a colon or an opening bracket.
func (j *jsonPrinter) appendPunctuation(dst []byte, c byte) []byte {
	if j.exact && (c == ',' || c == ':') {
		return append(dst, c, ' ')
	}
	return append(dst, c)
}

// appendExactDouble appends the shortest text that identifies f and does not look like an integer.
// Source: MySQL strings/dtoa.cc, my_gcvt.
func appendExactDouble(dst []byte, f float64) []byte {
	start, abs, whole := len(dst), math.Abs(f), f == math.Trunc(f)
	switch {
	case abs < 1e-15, abs >= 1e15 && whole:
		dst = strconv.AppendFloat(dst, f, 'e', -1, 64)
		if i := bytes.IndexByte(dst[start:], '+'); i >= 0 {
			return slices.Delete(dst, start+i, start+i+1)
		}
		return dst
	case whole:
		return strconv.AppendFloat(dst, f, 'f', 1, 64)
	}
	return strconv.AppendFloat(dst, f, 'f', -1, 64)
}

// printExactBytes prints an opaque value of type t that is not a decimal, a date or a time.
func (j *jsonPrinter) printExactBytes(t byte, p []byte) {
	if t == schema.WireVarString {
		j.dst = j.appendQuotedSlow(j.dst, p)
		return
	}
	j.dst = append(j.mark.append(j.dst), "base64:type"...)
	j.printInt(int64(t))
	j.dst = append(j.dst, ':')
	const line = 57 // bytes in a line of 76 characters
	for ; len(p) > line; p = p[line:] {
		j.dst = j.appendEscape(base64.StdEncoding.AppendEncode(j.dst, p[:line]), '\n')
	}
	j.dst = j.mark.append(base64.StdEncoding.AppendEncode(j.dst, p))
}

// printExactTemporal prints a packed date or time without quotes; see [jsonPrinter.printTemporal].
func (j *jsonPrinter) printExactTemporal(t byte, packed int64) {
	if packed < 0 {
		j.dst, packed = append(j.dst, '-'), -packed
	}
	clock := packed & (1<<46 - 1)
	if t != schema.WireTime && t != schema.WireTime2 {
		j.dst = java.AppendJSONDate(j.dst, packed)
		if t == schema.WireDate {
			return
		}
		j.dst, clock = append(j.dst, ' '), packed&(1<<41-1)
	}
	const fraction = 1<<24 - 1
	j.dst = java.AppendJSONTime(j.dst, clock&^fraction, false)
	j.dst = event.Civil{Us: int(packed & fraction)}.AppendFraction(j.dst, 6)
}
