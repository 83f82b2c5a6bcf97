package java

import (
	"encoding/binary"
	"slices"
	"unicode/utf16"
	"unicode/utf8"
)

// The functions in this file represent a Java String as UTF-8 bytes. An unpaired surrogate,
// which Java allows but UTF-8 does not, is encoded in three bytes like any other code point.

// DecodeRune is [utf8.DecodeRune] that also decodes an unpaired surrogate.
func DecodeRune(s []byte) (rune, int) {
	r, size := utf8.DecodeRune(s)
	if size == 1 && r == utf8.RuneError && len(s) >= 3 && s[0] == 0xED && s[1]&0xE0 == 0xA0 && s[2]&0xC0 == 0x80 {
		return 0xD000 | rune(s[1]&0x3F)<<6 | rune(s[2]&0x3F), 3
	}
	return r, size
}

// AppendChar appends a UTF-16 code unit, which may be a surrogate.
func AppendChar(dst []byte, u uint16) []byte {
	if u&0xF800 == 0xD800 {
		return append(dst, 0xED, 0x80|byte(u>>6&0x3F), 0x80|byte(u&0x3F))
	}
	return utf8.AppendRune(dst, rune(u))
}

// ByteOffset converts a UTF-16 index to a byte offset in s. It also reports whether the index
// falls between the halves of a surrogate pair.
func ByteOffset(s []byte, index int) (offset int, splitsPair bool) {
	for index > 0 && offset < len(s) {
		r, size := DecodeRune(s[offset:])
		units := max(1, utf16.RuneLen(r))
		if units > index {
			return offset, true
		}
		offset, index = offset+size, index-units
	}
	return offset, false
}

// TruncateString keeps the first n UTF-16 code units of the string in dst[start:].
func TruncateString(dst []byte, start, n int) []byte {
	size, splitsPair := ByteOffset(dst[start:], n)
	end := start + size
	if !splitsPair {
		return dst[:end]
	}
	r, _ := DecodeRune(dst[end:])
	high, _ := utf16.EncodeRune(r)
	return AppendChar(dst[:end], uint16(high)) // keep the first half of the pair
}

// StringLength returns String.length: the number of UTF-16 code units.
func StringLength(s []byte) (n int) {
	for len(s) > 0 {
		r, size := DecodeRune(s)
		n++
		if r > 0xFFFF {
			n++
		}
		s = s[size:]
	}
	return n
}

// AppendUTF8 appends String.getBytes(UTF_8). An invalid byte becomes U+FFFD, and an unpaired
// surrogate a question mark.
func AppendUTF8(dst, s []byte) []byte {
	for len(s) > 0 {
		r, size := DecodeRune(s)
		s = s[size:]
		if utf16.IsSurrogate(r) {
			r = '?'
		}
		dst = utf8.AppendRune(dst, r)
	}
	return dst
}

// AppendSerializedString appends what ObjectOutputStream writes for a String: a header with
// the length, and modified UTF-8.
func AppendSerializedString(dst, s []byte) []byte {
	dst = append(dst, 0xAC, 0xED, 0, 5, 't', 0, 0)
	start := len(dst)
	for len(s) > 0 {
		r, size := DecodeRune(s)
		s = s[size:]
		switch {
		case r == 0:
			dst = append(dst, 0xC0, 0x80)
		case r > 0xFFFF:
			high, low := utf16.EncodeRune(r)
			dst = AppendChar(AppendChar(dst, uint16(high)), uint16(low))
		default:
			dst = AppendChar(dst, uint16(r))
		}
	}
	n := len(dst) - start
	if n <= 0xFFFF {
		binary.BigEndian.PutUint16(dst[start-2:], uint16(n))
		return dst
	}
	dst = slices.Insert(dst, start, 0, 0, 0, 0, 0, 0) // strings above 65,535 bytes have an 8-byte length
	dst[start-3] = '|'
	binary.BigEndian.PutUint64(dst[start-2:], uint64(n))
	return dst
}
