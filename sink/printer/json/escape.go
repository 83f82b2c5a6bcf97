package json

import (
	"encoding/binary"
	"math/bits"
	"slices"
	"unicode/utf8"

	"cdcd/internal/java"
)

const upperHex = "0123456789ABCDEF"

// appendString prints UTF-8 text as a JSON string the way Jackson's
// UTF8JsonGenerator does: short escapes where JSON has them, \u00XX for other
// control characters, surrogate pairs as two \uXXXX, everything else as it is.
// Invalid bytes become U+FFFD.
func appendString(dst, s []byte) []byte {
	dst = append(dst, '"')
	for len(s) > 0 {
		n := plain(s)
		if dst = append(dst, s[:n]...); n == len(s) {
			break
		}
		dst, n = appendSpecial(dst, s, n)
		s = s[n:]
	}
	return append(dst, '"')
}

// appendDocument is appendString for text with a quote every few bytes.
func appendDocument(dst, s []byte) []byte {
	dst = append(dst, '"')
	dst = appendDense(dst, s)
	return append(dst, '"')
}

// plain is how many bytes at the start of s can be copied. It looks at eight at a time, and the
// last eight may overlap those before them.
func plain(s []byte) int {
	last := len(s) - 8
	if last < 0 {
		i := 0
		for i < len(s) && uint8(escapes[s[i]]) == 8 {
			i++
		}
		return i
	}
	for i := 0; i < last; i += 8 {
		if marks := special(binary.LittleEndian.Uint64(s[i : i+8])); marks != 0 {
			return i + bits.TrailingZeros64(marks)/8
		}
	}
	return last + bits.TrailingZeros64(special(binary.LittleEndian.Uint64(s[last:])))/8
}

// special sets the top bit of each byte of w that cannot be copied: control
// characters, quotes, backslashes and all that is not ASCII. Bits above the
// lowest one that is set may be wrong.
func special(w uint64) uint64 {
	const ones, tops = 0x0101010101010101, 0x8080808080808080
	quote, backslash := w^'"'*ones, w^'\\'*ones
	return (w | (w - 0x20*ones) | (quote - ones) | (backslash - ones)) & tops
}

// dense is how many bytes appendDense looks at before it asks for room again.
const dense = 512

// appendDense writes two bytes for each one, whether they are wanted or not, which costs no
// mispredicted branch where quotes are frequent.
func appendDense(dst, s []byte) []byte {
	for i := 0; i < len(s); {
		dst = slices.Grow(dst, len(denseRoom{}))
		part := s[i:min(len(s), i+dense)]
		read, written := escapeShort((*denseRoom)(dst[len(dst):cap(dst)]), part)
		if dst, i = dst[:len(dst)+written], i+read; read < len(part) {
			dst, i = appendSpecial(dst, s, i)
		}
	}
	return dst
}

// denseRoom is what that many bytes may become, and a word more.
type denseRoom [2*dense + 8]byte

// escapeShort prints s up to the first character that takes more than two bytes. Four at a
// time are joined in a register.
func escapeShort(out *denseRoom, s []byte) (read, written int) {
	const within = 2*dense - 1 // changes no index, and spares the check of each
	rest := s
	for ; len(rest) >= 4; rest = rest[4:] {
		a, b, c, d := escapes[rest[0]], escapes[rest[1]], escapes[rest[2]], escapes[rest[3]]
		if (a|b|c|d)&long != 0 {
			break
		}
		ab, cd := uint64(a>>8)|uint64(b>>8)<<(a&63), uint64(c>>8)|uint64(d>>8)<<(c&63)
		binary.LittleEndian.PutUint64(out[written&within:], ab|cd<<((a+b)&63))
		written += int(uint8(a+b+c+d) / 8)
	}
	for ; len(rest) > 0 && escapes[rest[0]] != long; rest = rest[1:] {
		e := escapes[rest[0]]
		binary.LittleEndian.PutUint16(out[written&within:], uint16(e>>8))
		written += int(uint8(e) / 8)
	}
	return len(s) - len(rest), written
}

// escape is how a character is printed: its low byte says in how many bits, and the two above
// are those, little-endian.
type escape uint32

// long is the escape of what takes more than two bytes.
const long escape = 1 << 31

var escapes = escapeTable()

func escapeTable() (t [256]escape) {
	for c := range t {
		if t[c] = long; c >= ' ' && c < utf8.RuneSelf {
			t[c] = 8 | escape(c)<<8
		}
	}
	for i, c := range []byte("\"\\\n\t\r\b\f") {
		t[c] = 16 | '\\'<<8 | escape(`"\ntrbf`[i])<<16
	}
	return t
}

// appendSpecial prints the character at s[i], which cannot be copied, and
// returns where the next one is.
func appendSpecial(dst, s []byte, i int) ([]byte, int) {
	switch e := escapes[s[i]]; {
	case s[i] >= utf8.RuneSelf:
		return appendRune(dst, s, i)
	case e != long:
		return append(dst, '\\', byte(e>>16)), i + 1
	default:
		return appendUnit(dst, uint16(s[i])), i + 1
	}
}

// appendRune prints a character outside of ASCII, and the ones of two or three
// bytes that follow it.
func appendRune(dst, s []byte, i int) ([]byte, int) {
	start := i
	for i < len(s) && s[i] >= utf8.RuneSelf {
		r, size := utf8.DecodeRune(s[i:])
		if size == 2 || size == 3 {
			i += size
			continue
		}
		dst = append(dst, s[start:i]...)
		if size == 1 {
			if r, size = java.DecodeRune(s[i:]); size == 1 {
				return append(dst, "\uFFFD"...), i + 1
			}
			return appendUnit(dst, uint16(r)), i + size
		}
		r -= 0x10000
		dst = appendUnit(dst, uint16(0xD800+r>>10))
		return appendUnit(dst, uint16(0xDC00+r&0x3FF)), i + size
	}
	return append(dst, s[start:i]...), i
}

func appendUnit(dst []byte, u uint16) []byte {
	return append(dst, '\\', 'u', upperHex[u>>12], upperHex[u>>8&15], upperHex[u>>4&15], upperHex[u&15])
}
