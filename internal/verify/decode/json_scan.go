package decode

import (
	"encoding/binary"
	"encoding/hex"
	"math/bits"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"

	"cdcd/internal/base/java"
)

const invalidJSON = "it is not valid JSON"

// peek skips white space and returns the next byte, or 0 at the end.
func (d *Decoder) peek() byte {
	for ; len(d.data) > 0; d.data = d.data[1:] {
		if c := d.data[0]; c > ' ' || (c != ' ' && c != '\n' && c != '\r' && c != '\t') {
			return c
		}
	}
	return 0
}

// accept reads c if it is the next token.
func (d *Decoder) accept(c byte) bool {
	if d.peek() != c {
		return false
	}
	d.data = d.data[1:]
	return true
}

// nextElement reports whether element i of an object or array exists and is needed.
func (d *Decoder) nextElement(i int, closing byte) bool {
	if d.done() || d.accept(closing) {
		return false
	}
	if i > 0 && !d.accept(',') {
		d.fail(invalidJSON)
	}
	return d.err == nil
}

// readName reads the name of a member and its colon.
func (d *Decoder) readName() []byte {
	name := d.readString()
	if !d.accept(':') {
		d.fail(invalidJSON)
	}
	return name
}

// readLiteral reads a number, true, false or null, without validating it.
func (d *Decoder) readLiteral() []byte {
	d.peek()
	return d.take(int64(findLiteralEnd(d.data)))
}

func findLiteralEnd(data []byte) int {
	for i, c := range data {
		if c <= ' ' || c == ',' || c == '}' || c == ']' {
			return i
		}
	}
	return len(data)
}

// findSpecial returns the index of the first quote or backslash from i. Without one, the result is
// at least len(data). It tests eight bytes at a time.
func findSpecial(data []byte, i int) int {
	for ; i+8 <= len(data); i += 8 {
		word := binary.LittleEndian.Uint64(data[i:])
		if found := matchBytes(word, '"') | matchBytes(word, '\\'); found != 0 {
			return i + bits.TrailingZeros64(found)/8
		}
	}
	for i < len(data) && data[i] != '"' && data[i] != '\\' {
		i++
	}
	return i
}

// findStringEnd returns the index of the first quote from i that is not escaped. Without one, the result is at
// least len(data). A JSON document in a string has many escapes, so it skips eight bytes with all of theirs.
func findStringEnd(data []byte, i int) int {
	var carry uint64 // marks the first byte of the next word as escaped
	for ; i+8 <= len(data); i += 8 {
		word := binary.LittleEndian.Uint64(data[i:])
		backslashes := matchBytes(word, '\\')
		escaped := backslashes<<8 | carry
		if backslashes&escaped != 0 {
			break
		}
		if quotes := matchBytes(word, '"') &^ escaped; quotes != 0 {
			return i + bits.TrailingZeros64(quotes)/8
		}
		carry = backslashes >> 56
	}
	if carry != 0 {
		i++
	}
	for i = findSpecial(data, i); i < len(data) && data[i] == '\\'; {
		i = findSpecial(data, i+2)
	}
	return i
}

// matchBytes sets the highest bit of each byte of word that equals c, and clears the others.
func matchBytes(word uint64, c byte) uint64 {
	const ones, low = 0x0101010101010101, 0x7f7f7f7f7f7f7f7f
	word ^= uint64(c) * ones
	return ^(word&low + low | word | low)
}

// readString reads a string, and copies it only if it contains escapes.
func (d *Decoder) readString() []byte {
	if !d.accept('"') {
		d.fail(invalidJSON)
	}
	for start := len(d.buf); ; {
		data := d.data
		i := findSpecial(data, 0)
		if i == len(data) {
			d.fail(invalidJSON)
			return nil
		}
		d.data = data[i+1:]
		if data[i] == '"' && len(d.buf) == start {
			return data[:i]
		}
		d.buf = append(d.buf, data[:i]...)
		if data[i] == '"' {
			return d.buf[start:]
		}
		d.readEscape(data[i:])
	}
}

// readEscape appends the character for the escape at the start of data. An unpaired surrogate is kept.
func (d *Decoder) readEscape(data []byte) {
	if len(data) >= 2 {
		if i := strings.IndexByte(`"\/bfnrt`, data[1]); i >= 0 {
			d.buf, d.data = append(d.buf, "\"\\/\b\f\n\r\t"[i]), data[2:]
			return
		}
	}
	first, ok := parseCodeUnit(data)
	if !ok {
		d.fail(invalidJSON)
		return
	}
	second, _ := parseCodeUnit(data[6:])
	if r := utf16.DecodeRune(rune(first), rune(second)); r != unicode.ReplacementChar {
		d.buf, d.data = utf8.AppendRune(d.buf, r), data[12:]
		return
	}
	d.buf, d.data = java.AppendChar(d.buf, first), data[6:]
}

// parseCodeUnit parses \uXXXX at the start of data.
func parseCodeUnit(data []byte) (uint16, bool) {
	if len(data) < 6 || string(data[:2]) != `\u` {
		return 0, false
	}
	var unit [2]byte
	if _, err := hex.Decode(unit[:], data[2:6]); err != nil {
		return 0, false
	}
	return binary.BigEndian.Uint16(unit[:]), true
}

// skipJSON returns the text of the next value, without validating it.
func (d *Decoder) skipJSON() []byte {
	if c := d.peek(); c != '"' && c != '{' && c != '[' {
		return d.readLiteral()
	}
	for data, i, depth := d.data, 0, 0; i < len(data); i++ {
		switch data[i] {
		case '"':
			i = findStringEnd(data, i+1)
		case '{', '[':
			depth++
		case '}', ']':
			depth--
		}
		if depth == 0 {
			return d.take(int64(i + 1))
		}
	}
	d.fail(invalidJSON)
	return nil
}
