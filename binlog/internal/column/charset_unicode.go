package column

import (
	"encoding/binary"
	"unicode/utf16"
	"unicode/utf8"
)

// appendUTF16 returns a transcoder for UTF-16 and its subset UCS-2.
func appendUTF16(order binary.ByteOrder) func(dst, src []byte) []byte {
	return func(dst, src []byte) []byte {
		for len(src) >= 2 {
			r := rune(order.Uint16(src))
			src = src[2:]
			if utf16.IsSurrogate(r) {
				var low rune
				if len(src) >= 2 {
					low = rune(order.Uint16(src))
				}
				if r = utf16.DecodeRune(r, low); r != utf8.RuneError {
					src = src[2:]
				}
			}
			dst = utf8.AppendRune(dst, r)
		}
		return appendTruncated(dst, src)
	}
}

func appendUTF32(dst, src []byte) []byte {
	for len(src) >= 4 {
		dst = utf8.AppendRune(dst, rune(binary.BigEndian.Uint32(src)))
		src = src[4:]
	}
	return appendTruncated(dst, src)
}

// appendTruncated appends U+FFFD if src still holds an incomplete character.
func appendTruncated(dst, src []byte) []byte {
	if len(src) > 0 {
		dst = utf8.AppendRune(dst, utf8.RuneError)
	}
	return dst
}
