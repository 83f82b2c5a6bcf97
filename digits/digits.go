// Package digits prints integers in decimal. A record has some twenty of them, and strconv
// prints each into a buffer of its own, two digits at a time. Here eight digits are made in
// one register and stored where they belong.
//
// Its functions may write to all of a slice's capacity.
package digits

import (
	"encoding/binary"
	"math/bits"
	"slices"
)

// AppendInt is strconv.AppendInt(dst, n, 10).
func AppendInt(dst []byte, n int64) []byte {
	if n < 0 {
		dst, n = append(dst, '-'), -n
	}
	return AppendUint(dst, uint64(n))
}

// room is the three words that the largest number takes.
const room = 24

// AppendUint is strconv.AppendUint(dst, n, 10).
func AppendUint(dst []byte, n uint64) []byte {
	at := len(dst)
	if cap(dst)-at < room {
		dst = slices.Grow(dst, room)
	}
	out := dst[at : at+room]
	switch {
	case n < 10:
		out[0] = '0' + byte(n)
		return dst[:at+1]
	case n < 1e8:
		return dst[:at+putFirst(out, n)]
	case n < 1e16:
		size := putFirst(out, n/1e8)
		put(out[size:], n%1e8)
		return dst[:at+size+8]
	}
	size := putFirst(out, n/1e16)
	put(out[size:], n/1e8%1e8)
	put(out[size+8:], n%1e8)
	return dst[:at+size+16]
}

const zeros = 0x3030303030303030

// put writes eight digits.
func put(out []byte, n uint64) { binary.LittleEndian.PutUint64(out, spread(n)|zeros) }

// putFirst writes up to eight digits of a number above 0, and returns how many.
func putFirst(out []byte, n uint64) int {
	w := spread(n)
	leading := bits.TrailingZeros64(w) & 56
	binary.LittleEndian.PutUint64(out, (w|zeros)>>leading)
	return 8 - leading/8
}

// spread gives each digit of a number below 1e8 a byte, the first one the lowest. It divides
// the number into two parts, these into four, and these into eight. A multiplication and a
// shift divide all parts at once, and are exact for numbers of their size.
func spread(n uint64) uint64 {
	high := n * 109951163 >> 40 // by 10,000
	w := high | (n-high*1e4)<<32
	high = w * 10486 >> 20 & 0x0000007f_0000007f // by 100
	w = high | (w-high*100)<<16
	high = w * 103 >> 10 & 0x000f_000f_000f_000f // by 10
	return high | (w-high*10)<<8
}
