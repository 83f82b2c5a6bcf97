package format

import "cdcd/internal/base/java"

// These names remain so that code written for earlier releases still compiles.

// HashSetCopy returns the iteration order of a copy of a java.util.HashSet.
//
// Deprecated: cdcd no longer uses this function.
func HashSetCopy(names []string) []string { return java.HashSetCopy(names) }

// HashSetOf returns the iteration order of a java.util.HashSet that is constructed from a list.
//
// Deprecated: cdcd no longer uses this function.
func HashSetOf(names []string) []string { return java.HashSetOf(names) }

// ConcurrentOrder returns the iteration order of a java.util.concurrent.ConcurrentHashMap.
//
// Deprecated: cdcd no longer uses this function.
func ConcurrentOrder(names []string) []string { return java.ConcurrentOrder(names) }

// Exactly is a bit of [Record].Hash. If it is set, the other bits are the partition.
//
// Deprecated: Use [Record].Pinned.
const Exactly = 1 << 31

func (r *Record) legacyPartition() (int, bool) { return int(r.Hash &^ Exactly), r.Hash&Exactly != 0 }

// setLegacyPartition copies the partition number from r.PinnedTo to r.Hash and sets the
// deprecated [Exactly] bit, for callers that still read it. Partition 0 does not get the bit,
// because heartbeats have always had a Hash of 0.
func (r *Record) setLegacyPartition() {
	if r.Hash = uint32(r.PinnedTo); r.Hash != 0 {
		r.Hash |= Exactly
	}
}

func (r *Record) setLegacyBlock(fromEnd int) { r.Block = int32(fromEnd) }

// appendLegacyValue appends a record's value, and supports the deprecated field r.Block. If
// r.Block is set, it counts r as a change and inserts the transaction metadata r.Block bytes
// before the end of the value.
func (c *Counts) appendLegacyValue(dst, value []byte, r *Record, table int) []byte {
	if r.Block <= 0 {
		return append(dst, value...)
	}
	c.add(table, 1)
	at := len(value) - int(r.Block)
	r.Block = 0
	dst = c.block.write(append(dst, value[:at]...), c.lastBlock(table))
	return append(dst, value[at+c.block.size:]...)
}

// JSON is the former name of [Encoder].
//
// Deprecated: use [Encoder].
type JSON = Encoder

// NewJSON is the former name of [NewEncoder].
//
// Deprecated: use [NewEncoder].
func NewJSON(cfg Config) (*Encoder, error) { return NewEncoder(cfg) }
