package json

import (
	"encoding/binary"
	"math/bits"
	"slices"
	"unicode/utf8"

	"cdcd/internal/base/java"
)

const upperHex = "0123456789ABCDEF"

// appendString prints UTF-8 text as a JSON string the way Jackson's
// UTF8JsonGenerator does: short escapes where JSON has them, \u00XX for other
// control characters, surrogate pairs as two \uXXXX, everything else as it is.
// Invalid bytes become U+FFFD.
func appendString(dst, s []byte) []byte {
	dst = append(dst, '"')
	for len(s) > 0 {
		n := plainPrefixLen(s)
		dst = append(dst, s[:n]...)
		if n == len(s) {
			break
		}
		dst, n = appendSpecial(dst, s, n)
		s = s[n:]
	}
	return append(dst, '"')
}

// appendDocument is like appendString, but is faster for text with many quotes, such as JSON.
func appendDocument(dst, s []byte) []byte {
	dst = append(dst, '"')
	dst = appendDense(dst, s)
	return append(dst, '"')
}

// plainPrefixLen returns the number of leading bytes of s that need no escaping. It checks
// eight bytes at a time; the last eight may overlap the previous ones.
func plainPrefixLen(s []byte) int {
	last := len(s) - 8
	if last < 0 {
		i := 0
		for i < len(s) && uint8(escapes[s[i]]) == 8 {
			i++
		}
		return i
	}
	for i := 0; i < last; i += 8 {
		if marks := specialByteMask(binary.LittleEndian.Uint64(s[i : i+8])); marks != 0 {
			return i + bits.TrailingZeros64(marks)/8
		}
	}
	return last + bits.TrailingZeros64(specialByteMask(binary.LittleEndian.Uint64(s[last:])))/8
}

// specialByteMask sets the top bit of each byte of w that is a control character, a quote, a
// backslash or not ASCII. Bits above the lowest set bit may be wrong.
func specialByteMask(w uint64) uint64 {
	const ones, tops = 0x0101010101010101, 0x8080808080808080
	quote, backslash := w^'"'*ones, w^'\\'*ones
	return (w | (w - 0x20*ones) | (quote - ones) | (backslash - ones)) & tops
}

// denseBlockSize is the number of input bytes that appendDense handles per capacity check.
const denseBlockSize = 512

// appendDense escapes s. It stores up to two bytes per input byte without branching, which
// avoids mispredictions if quotes are frequent.
func appendDense(dst, s []byte) []byte {
	for i := 0; i < len(s); {
		dst = slices.Grow(dst, len(denseBuffer{}))
		part := s[i:min(len(s), i+denseBlockSize)]
		read, written := escapeShort((*denseBuffer)(dst[len(dst):cap(dst)]), part)
		dst, i = dst[:len(dst)+written], i+read
		if read < len(part) {
			dst, i = appendSpecial(dst, s, i)
		}
	}
	return dst
}

// denseBuffer holds the worst-case output for one block, plus space for an 8-byte store.
type denseBuffer [2*denseBlockSize + 8]byte

// escapeShort escapes s up to the first byte that is marked longEscape. It combines the output
// for four bytes in a register.
func escapeShort(out *denseBuffer, s []byte) (read, written int) {
	const indexMask = 2*denseBlockSize - 1 // never changes an index, but eliminates bounds checks
	rest := s
	for ; len(rest) >= 4; rest = rest[4:] {
		a, b, c, d := escapes[rest[0]], escapes[rest[1]], escapes[rest[2]], escapes[rest[3]]
		if (a|b|c|d)&longEscape != 0 {
			break
		}
		ab, cd := uint64(a>>8)|uint64(b>>8)<<(a&63), uint64(c>>8)|uint64(d>>8)<<(c&63)
		binary.LittleEndian.PutUint64(out[written&indexMask:], ab|cd<<((a+b)&63))
		written += int(uint8(a+b+c+d) / 8)
	}
	for ; len(rest) > 0 && escapes[rest[0]] != longEscape; rest = rest[1:] {
		e := escapes[rest[0]]
		binary.LittleEndian.PutUint16(out[written&indexMask:], uint16(e>>8))
		written += int(uint8(e) / 8)
	}
	return len(s) - len(rest), written
}

// escape is the output for one input byte. Its low byte is the length in bits, and the next two
// bytes are the output in little-endian order.
type escape uint32

// longEscape marks a byte that is not ASCII or whose escape is longer than two bytes.
const longEscape escape = 1 << 31

var escapes = escapeTable()

func escapeTable() (t [256]escape) {
	for c := range t {
		t[c] = longEscape
		if c >= ' ' && c < utf8.RuneSelf {
			t[c] = 8 | escape(c)<<8
		}
	}
	for i, c := range []byte("\"\\\n\t\r\b\f") {
		t[c] = 16 | '\\'<<8 | escape(`"\ntrbf`[i])<<16
	}
	return t
}

// appendSpecial appends the character at s[i], which needs escaping or is not ASCII. It returns
// the index of the next unread byte.
func appendSpecial(dst, s []byte, i int) ([]byte, int) {
	switch e := escapes[s[i]]; {
	case s[i] >= utf8.RuneSelf:
		return appendRune(dst, s, i)
	case e != longEscape:
		return append(dst, '\\', byte(e>>16)), i + 1
	default:
		return appendUnit(dst, uint16(s[i])), i + 1
	}
}

// appendRune appends the run of non-ASCII characters at s[i]. It stops after the first one that
// it must escape or replace.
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
