package rows

import (
	"bytes"
	"math"
	"regexp"
	"strconv"

	"cdcd/internal/base/java"
)

// AppendCanonicalJSON converts a MySQL JSON document from the format of a SELECT result to that of
// the stream. The text does not reveal all stored types: a DECIMAL can look like a double, and a
// string like a DATETIME. The result may therefore differ from the streamed text, but is equal to
// the result for that text. The document may be truncated.
func AppendCanonicalJSON(dst, text []byte) []byte {
	for len(text) > 0 {
		n := 1
		switch c := text[0]; {
		case c == ' ':
		case c == '"':
			plain := true // times and opaque values contain a colon
			for ; n < len(text) && text[n] != '"'; n++ {
				switch text[n] {
				case '\\':
					n, plain = n+1, false
				case ':':
					plain = false
				}
			}
			switch {
			case n >= len(text):
				return append(dst, text...)
			case plain:
				dst = append(dst, text[:n+1]...)
			default:
				dst = append(appendJSONString(append(dst, '"'), text[1:n]), '"')
			}
			n++
		case isDigit(c):
			for n < len(text) && (isDigit(text[n]) || text[n] == '.' || text[n] == 'e' || text[n] == '-') {
				n++
			}
			dst = appendJSONNumber(dst, text[:n])
		default:
			dst = append(dst, c)
		}
		text = text[n:]
	}
	return dst
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

// appendJSONNumber converts a number without its sign. The stream prints all digits of a double
// outside [0.001, 1e7).
func appendJSONNumber(dst, text []byte) []byte {
	exponent := bytes.IndexByte(text, 'e') >= 0
	if !exponent && bytes.IndexByte(text, '.') < len("1000000") && !bytes.HasPrefix(text, []byte("0.00")) { // an integer, or within that range
		return append(dst, text...)
	}
	f, err := strconv.ParseFloat(string(text), 64)
	if err != nil || f == 0 || (1e-3 <= f && f < 1e7) {
		return append(dst, text...)
	}
	var shortest [40]byte
	if !exponent && (f >= 1<<53 || !bytes.Equal(strconv.AppendFloat(shortest[:0], f, 'f', -1, 64), bytes.TrimSuffix(text, []byte(".0")))) {
		return append(dst, text...) // a DECIMAL, or already converted
	}
	_, power := math.Frexp(f)
	dst = strconv.AppendFloat(dst, f, 'f', max(1, 53-power), 64)
	return bytes.TrimSuffix(bytes.TrimRight(dst, "0"), []byte("."))
}

var (
	opaquePrefix = regexp.MustCompile(`^base64:type\d+:`)
	selectedTime = regexp.MustCompile(`^(\d{4}-\d\d-\d\d |-?\d?)\d\d:\d\d:\d\d\.\d{6}$`)
)

// appendJSONString converts the text between the quotes of a string.
func appendJSONString(dst, text []byte) []byte {
	if n := len(text) - len(".000000"); n > 0 && text[n] == '.' && selectedTime.Match(text) {
		return appendJSONTime(dst, text)
	}
	opaque := bytes.HasPrefix(text, []byte("base64:")) && opaquePrefix.Match(text)
	if opaque {
		text = text[len(opaquePrefix.Find(text)):]
	}
	for {
		i := bytes.IndexByte(text, '\\')
		if i < 0 {
			return append(dst, text...)
		}
		dst, text = append(dst, text[:i]...), text[i:]
		switch {
		case opaque && text[1] == 'n':
			text = text[2:]
		case len(text) >= 6 && text[1] == 'u' && 'a' <= text[5] && text[5] <= 'f':
			dst, text = append(append(dst, text[:5]...), text[5]-'a'+'A'), text[6:]
		default:
			dst, text = append(dst, text[:2]...), text[2:]
		}
	}
}

// appendJSONTime converts a TIME or DATETIME that matches selectedTime.
func appendJSONTime(dst, text []byte) []byte {
	number := func(digits []byte) int64 {
		n, _ := strconv.ParseInt(string(digits), 10, 64)
		return max(n, -n)
	}
	head, tail := text[:len(text)-len(":00:00.000000")], text[len(text)-len("00:00.000000"):]
	date, hour, hasDate := bytes.Cut(head, []byte(" "))
	hours := int64(0)
	if hasDate {
		hours = ((number(date[:4])*13+number(date[5:7]))<<5|number(date[8:]))<<5 | number(hour)
	} else {
		hours = number(head)
	}
	packed := (hours<<12|number(tail[:2])<<6|number(tail[3:5]))<<24 | number(tail[6:])
	if text[0] == '-' {
		packed = -packed
	}
	return java.AppendJSONTime(dst, packed, hasDate)
}
