package digits

import "encoding/binary"

// Replace changes text from the digits of old to those of n, if old has more than eight digits
// and only the last eight differ. It reports whether it did.
//
// Deprecated: It is not measurably faster than [AppendInt].
func Replace(text []byte, old, n int64) bool {
	if old < 1e8 || n < 0 || uint64(n)/1e8 != uint64(old)/1e8 {
		return false
	}
	binary.LittleEndian.PutUint64(text[len(text)-8:], spread(uint64(n)%1e8)|zeros)
	return true
}
