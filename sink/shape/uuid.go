package shape

import "encoding/hex"

// AppendUUID appends the text form of a UUID.
func AppendUUID(dst []byte, b *[16]byte) []byte {
	for i, end := range [...]int{4, 6, 8, 10, 16} {
		if i > 0 {
			dst = append(dst, '-')
		}
		start := [...]int{0, 4, 6, 8, 10}[i]
		dst = hex.AppendEncode(dst, b[start:end])
	}
	return dst
}
