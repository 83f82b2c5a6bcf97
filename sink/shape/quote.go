package shape

import (
	"strings"
)

// AppendQuoted appends a JSON string, escaped as Jackson does.
func AppendQuoted(dst []byte, text string) []byte {
	const short, letters, upperHex = "\"\\\b\t\n\f\r", `"\btnfr`, "0123456789ABCDEF"
	dst = append(dst, '"')
	for i := range len(text) {
		ch := text[i]
		if at := strings.IndexByte(short, ch); at >= 0 {
			dst = append(dst, '\\', letters[at])
		} else if ch < ' ' {
			dst = append(dst, '\\', 'u', '0', '0', upperHex[ch>>4], upperHex[ch&15])
		} else {
			dst = append(dst, ch)
		}
	}
	return append(dst, '"')
}
