// Package digits formats integers in decimal faster than strconv, which matters because a
// change record contains about twenty integers. strconv formats two digits at a time in a
// temporary buffer. This package computes eight digits in one register and writes them directly
// to the destination.
//
// The Append functions may overwrite any of the slice's spare capacity.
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

// maxWrite is the spare capacity that AppendUint needs: it writes up to 20 digits in three
// 8-byte stores.
const maxWrite = 24

// AppendUint is strconv.AppendUint(dst, n, 10).
func AppendUint(dst []byte, n uint64) []byte {
	at := len(dst)
	if cap(dst)-at < maxWrite {
		return strconv.AppendUint(dst, n, 10)
	}
	out := (*[maxWrite]byte)(dst[at : at+maxWrite])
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
	w := spreadDigits(first)
	leading := uint(bits.TrailingZeros64(w)) & 56
	binary.LittleEndian.PutUint64(out[:], (w|zeros)>>leading)
	size := 8 - leading/8
	if n >= 1e16 {
		binary.LittleEndian.PutUint64(out[size:], spreadDigits(n/1e8%1e8)|zeros)
		size += 8
	}
	if n >= 1e8 {
		binary.LittleEndian.PutUint64(out[size:], spreadDigits(n%1e8)|zeros)
		size += 8
	}
	return dst[:at+int(size)]
}

// Replace updates the decimal text of a number in place, from the old value to n, and reports
// whether it did. It does so only if both numbers have more than eight digits and differ only
// in the last eight, as consecutive timestamps do.
func Replace(text []byte, old, n int64) bool {
	if old < 1e8 || n < 0 || uint64(n)/1e8 != uint64(old)/1e8 {
		return false
	}
	binary.LittleEndian.PutUint64(text[len(text)-8:], spreadDigits(uint64(n)%1e8)|zeros)
	return true
}

const zeros = 0x3030_3030_3030_3030

// spreadDigits returns the eight digits of n < 1e8, one per byte, with the most significant
// digit in the lowest byte. It splits n into two parts, then four, then eight. Each step
// divides all parts with one multiplication and shift, which is exact at these sizes.
func spreadDigits(n uint64) uint64 {
	high := n * 109951163 >> 40 // divide by 10,000
	w := high | (n-high*1e4)<<32
	high = w * 10486 >> 20 & 0x0000007f_0000007f // divide by 100
	w = high | (w-high*100)<<16
	high = w * 103 >> 10 & 0x000f_000f_000f_000f // divide by 10
	return high | (w-high*10)<<8
}
