package compare

import (
	"encoding/binary"
	"math"

	"cdcd/sink/shape"
)

// Key identifies a decoded record key. It is a hash, unless the key is one integer. Then it contains that
// integer, so that sorted keys compress well. In either case its first three bits are a hash.
type Key [16]byte

// lowBits are the bits of an integer that are in the first half of its Key. The others lead the second half.
const lowBits = 1<<61 - 1

func integerKey(nameHash, n uint64) (k Key) {
	const golden = 0x9e3779b97f4a7c15 // Fibonacci hashing spreads any arithmetic sequence
	binary.BigEndian.PutUint64(k[:], n*golden&^lowBits|n&lowBits)
	binary.BigEndian.PutUint64(k[8:], n&^lowBits|nameHash&lowBits)
	return k
}

// HasIntegerKey reports whether the record key is one integer.
func (o *Output) HasIntegerKey() bool {
	return len(o.Key) == 1 && shape.Int8 <= o.Key[0].Schema.Kind && o.Key[0].Schema.Kind <= shape.Int64
}

// Integer returns the key's integer. For any other key, the result is arbitrary.
func (k Key) Integer() uint64 {
	return binary.BigEndian.Uint64(k[:])&lowBits | binary.BigEndian.Uint64(k[8:])&^lowBits
}

// parseInteger accepts only the shortest text of a number from 0 to [math.MaxInt64], so that different
// texts have different results.
func parseInteger(text []byte) (n uint64, ok bool) {
	const maxDigits = 19
	if len(text) == 0 || len(text) > maxDigits || (text[0] == '0' && len(text) > 1) {
		return 0, false
	}
	for _, c := range text {
		if c-'0' > 9 {
			return 0, false
		}
		n = n*10 + uint64(c-'0')
	}
	return n, n <= math.MaxInt64
}
