// Package digits prints integers in decimal. A record has some twenty of them, and strconv
// prints each into a buffer of its own, two digits at a time. Here eight digits are made in
// one register and stored where they belong.
//
// Those that append may write to all of a slice's capacity.
package digits

import (
	"encoding/binary"
	"math/bits"
	"strconv"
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
		return strconv.AppendUint(dst, n, 10)
	}
	out := (*[room]byte)(dst[at : at+room])
	if n < 10 {
		out[0] = '0' + byte(n)
		return dst[:at+1]
	}
	first := n
	switch {
	case n >= 1e16:
		first = n / 1e16
	case n >= 1e8:
		first = n / 1e8
	}
	w := spread(first)
	leading := uint(bits.TrailingZeros64(w)) & 56
	binary.LittleEndian.PutUint64(out[:], (w|zeros)>>leading)
	size := 8 - leading/8
	if n >= 1e16 {
		binary.LittleEndian.PutUint64(out[size:], spread(n/1e8%1e8)|zeros)
		size += 8
	}
	if n >= 1e8 {
		binary.LittleEndian.PutUint64(out[size:], spread(n%1e8)|zeros)
		size += 8
	}
	return dst[:at+int(size)]
}

// Replace changes text from the digits of old to those of n, if old has more than eight digits
// and only the last eight differ, as in consecutive timestamps. It reports whether it did.
func Replace(text []byte, old, n int64) bool {
	if old < 1e8 || n < 0 || uint64(n)/1e8 != uint64(old)/1e8 {
		return false
	}
	binary.LittleEndian.PutUint64(text[len(text)-8:], spread(uint64(n)%1e8)|zeros)
	return true
}

const zeros = 0x3030_3030_3030_3030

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
