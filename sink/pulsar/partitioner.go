package pulsar

import (
	"encoding/binary"
	"math"
	"math/bits"

	"cdcd/internal/base/java"
	"cdcd/sink/format"
)

// choosePartition is [format.Record.Partition] with the hash of Pulsar's Java client. The Go
// client's JavaStringHash differs from it.
func choosePartition(r format.Record, key []byte, count int, murmur3 bool) (int, bool) {
	switch {
	case count == 1, r.Hash > math.MaxInt32: // the top bit marks a pinned partition
	case murmur3:
		r.Hash = murmur32(key) & math.MaxInt32
	default:
		r.Hash = uint32(java.StringHash(key)) & math.MaxInt32
	}
	return r.Partition(count)
}

// murmur32 returns the 32-bit MurmurHash3 with seed 0. The library that the client uses fails
// the race detector's pointer checks.
func murmur32(data []byte) (h uint32) {
	scramble := func(block []byte) uint32 {
		return bits.RotateLeft32(binary.LittleEndian.Uint32(block)*0xcc9e2d51, 15) * 0x1b873593
	}
	length := uint32(len(data))
	for ; len(data) >= 4; data = data[4:] {
		h = bits.RotateLeft32(h^scramble(data), 13)*5 + 0xe6546b64
	}
	var tail [4]byte
	copy(tail[:], data)
	h ^= scramble(tail[:]) ^ length
	h = (h ^ h>>16) * 0x85ebca6b
	h = (h ^ h>>13) * 0xc2b2ae35
	return h ^ h>>16
}
