package java

import (
	"encoding/binary"
	"math/bits"
	"slices"
	"unicode/utf16"
	"unicode/utf8"
)

// LongHash returns Java's Long.hashCode. For Double.hashCode, pass the bits of the double. For
// Date.hashCode, pass the milliseconds since the epoch.
func LongHash(n int64) int32 { return int32(n ^ n>>32) }

// StringHash returns String.hashCode.
func StringHash(text []byte) (h int32) {
	for len(text) > 0 {
		r, size := DecodeRune(text)
		if r > 0xFFFF {
			var high rune
			high, r = utf16.EncodeRune(r)
			h = 31*h + high
		}
		h, text = 31*h+r, text[size:]
	}
	return h
}

// ByteBufferHash returns ByteBuffer.hashCode.
func ByteBufferHash(b []byte) int32 {
	h := int32(1)
	for _, c := range slices.Backward(b) {
		h = 31*h + int32(int8(c))
	}
	return h
}

// BigDecimalHash returns BigDecimal.hashCode. The unscaled value is in big-endian two's complement.
func BigDecimalHash(unscaled []byte, scale int) int32 {
	negative := len(unscaled) > 0 && unscaled[0] >= 0x80
	var h uint32
	weight, carry := uint32(1), uint32(1)
	for i := range unscaled { // the bytes of the magnitude, least significant first
		b := uint32(unscaled[len(unscaled)-1-i])
		if negative {
			b = b ^ 0xFF + carry
			b, carry = b&0xFF, b>>8
		}
		h += b << (i % 4 * 8) * weight
		if i%4 == 3 {
			weight *= 31
		}
	}
	if negative {
		h = -h
	}
	return 31*int32(h) + int32(scale)
}

// Murmur3 returns the hash of a byte array. It differs from the reference MurmurHash3: the
// multipliers change with each block, and the bytes of the last block are signed.
// Source: io.debezium.util.MurmurHash3.
func Murmur3(data []byte) int32 {
	const seed = 9001
	h1, h2 := uint64(0x9368e53c2f6af274)^seed, uint64(0x586dcd208f7cd3fd)^seed
	c1, c2 := uint64(0x87c37b91114253d5), uint64(0x4cf5ad432745937f)
	for rest := data; len(rest) > 0; rest = rest[min(16, len(rest)):] {
		var k [2]uint64
		if len(rest) >= 16 {
			k[0], k[1] = binary.LittleEndian.Uint64(rest), binary.LittleEndian.Uint64(rest[8:])
		} else {
			for i, b := range rest {
				k[i/8] ^= uint64(int8(b)) << (i % 8 * 8)
			}
		}
		h1 = (h1 ^ bits.RotateLeft64(k[0]*c1, 23)*c2) + h2
		h2 = (bits.RotateLeft64(h2, 41) ^ bits.RotateLeft64(k[1]*c2, 23)*c1) + h1
		h1, h2 = h1*3+0x52dce729, h2*3+0x38495ab5
		c1, c2 = c1*5+0x7b7d159c, c2*5+0x6bce6396
	}
	h2 ^= uint64(len(data))
	h1 += h2
	h2 += h1
	return int32((avalanche(h1) + avalanche(h2)) >> 32)
}

func avalanche(k uint64) uint64 {
	k = (k ^ k>>33) * 0xff51afd7ed558ccd
	k = (k ^ k>>33) * 0xc4ceb9fe1a85ec53
	return k ^ k>>33
}

// Murmur3Int returns [Murmur3] of an int, or of any object with that hashCode.
func Murmur3Int(n int32) int32 {
	var b [4]byte
	binary.LittleEndian.PutUint32(b[:], uint32(n))
	return Murmur3(b[:])
}

// Murmur3String returns [Murmur3] of a String. An unpaired surrogate counts as '?'.
func Murmur3String(text []byte) int32 {
	if utf8.Valid(text) {
		return Murmur3(text)
	}
	return Murmur3(AppendUTF8(nil, text))
}
