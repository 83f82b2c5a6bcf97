package verify

import (
	"bytes"
	"encoding/binary"
	"math"
	"slices"

	"cdcd/internal/verify/compare"
	"cdcd/internal/verify/topic"
)

// keyHash identifies a decoded key.
type keyHash = compare.Key

const keySize = len(keyHash{})

// An entry of the join is a keyHash, a tag and a body. The tags define the order within a key.
const (
	tagRow     = iota // a rowDigest
	tagAlias          // the keyHash under which this key's records are compared
	tagRecheck        // marks a candidate; the body is 1 if it was unchanged when reread
	tagRecord         // a recordDigest
)

func startEntry(buf []byte, key keyHash, tag byte) []byte {
	return append(append(buf[:0], key[:]...), tag)
}

func splitEntry(entry []byte) (key keyHash, tag byte, body []byte) {
	return keyHash(entry), entry[keySize], entry[keySize+1:]
}

// rowDigest is the spilled form of a row.
type rowDigest struct {
	ends   uint32          // index of the end offsets that were noted before the read
	values [2]uint64       // in the snapshot's and the stream's reading
	slots  [2]compare.Slot // likewise; zero unless they are checked
	lookup []byte          // a rows.Key
}

// append omits the key's integer from the lookup key, and stores its position instead.
func (r *rowDigest) append(b []byte, key keyHash) []byte {
	b = binary.BigEndian.AppendUint32(b, r.ends)
	for i := range r.values {
		b = binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(b, r.values[i]), uint32(r.slots[i]))
	}
	var buf [binary.MaxVarintLen64]byte
	before, after, found := bytes.Cut(r.lookup, binary.AppendUvarint(buf[:0], key.Integer()))
	if !found || len(before) >= math.MaxUint8 {
		return append(append(b, 0), r.lookup...)
	}
	return append(append(append(b, byte(len(before)+1)), before...), after...)
}

func (r *rowDigest) parse(b []byte, key keyHash) {
	r.ends, b = binary.BigEndian.Uint32(b), b[4:]
	for i := range r.values {
		r.values[i], r.slots[i], b = binary.BigEndian.Uint64(b), compare.Slot(binary.BigEndian.Uint32(b[8:])), b[12:]
	}
	r.lookup = r.lookup[:0]
	position, rest := b[0], b[1:]
	if position > 0 {
		r.lookup, rest = binary.AppendUvarint(append(r.lookup, rest[:position-1]...), key.Integer()), rest[position-1:]
	}
	r.lookup = append(r.lookup, rest...)
}

// recordDigest is the spilled form of a record. Its encoding sorts by location.
type recordDigest struct {
	Location
	value    uint64
	encoding uint32
	size     uint32 // see roundSize
	kind     compare.Kind
}

const (
	locationSize = 12
	recordSize   = locationSize + 17
)

// roundSize rounds up the size of a record, so that it compresses well.
func roundSize(n int) uint32 { return uint32(n) | 0xff }

// supersedes implements [spill.Sorter.Supersedes] for records. The join considers only the last record of a
// partition and encoding that precedes the first end offsets, and any of another table that follows it.
func supersedes(entry, previous []byte, ends topic.Offsets) bool {
	if keyHash(entry) != keyHash(previous) {
		return false
	}
	var r, old recordDigest
	r.parse(entry[keySize+1:])
	old.parse(previous[keySize+1:])
	return r.sharesSlot(old) && r.precedes(ends) && (r.kind != compare.Foreign || old.kind == compare.Foreign)
}

// sharesSlot reports whether compaction keeps only one of two records of a key.
func (r *recordDigest) sharesSlot(other recordDigest) bool {
	return r.Partition == other.Partition && r.encoding == other.encoding
}

// live reports whether the record needs a row. A delete with a hidden value counts, so that it is replaced.
func (r *recordDigest) live() bool { return r.kind != compare.Deleted }

func holdsRow(r recordDigest) bool { return r.live() && r.kind != compare.Revealing }

func (r *recordDigest) precedes(offsets topic.Offsets) bool {
	return r.Offset < offsets.At(r.Partition)
}

func appendLocation(b []byte, l Location) []byte {
	return binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint32(b, uint32(l.Partition)), uint64(l.Offset))
}

func parseLocation(b []byte) Location {
	return Location{int32(binary.BigEndian.Uint32(b)), int64(binary.BigEndian.Uint64(b[4:]))}
}

func (r *recordDigest) append(b []byte) []byte {
	b = appendLocation(b, r.Location)
	b = binary.BigEndian.AppendUint64(b, r.value)
	b = binary.BigEndian.AppendUint32(b, r.encoding)
	b = binary.BigEndian.AppendUint32(b, r.size)
	return append(b, byte(r.kind))
}

func (r *recordDigest) parse(b []byte) {
	r.Location = parseLocation(b)
	r.value, r.encoding = binary.BigEndian.Uint64(b[12:]), binary.BigEndian.Uint32(b[20:])
	r.size, r.kind = binary.BigEndian.Uint32(b[24:]), compare.Kind(b[28])
}

// candidate is a key that a join did not find correct.
type candidate struct {
	key     keyHash
	settled bool // the key has had no record since its row was read
	hasRow  bool
	row     rowDigest
	last    []recordDigest // for each partition and encoding
	write   []byte         // empty, or the [write] of a stored finding
}

func (c *candidate) countLive() int {
	live := 0
	for _, r := range c.last {
		if r.live() {
			live++
		}
	}
	return live
}

// firstLive returns the location of the first live record, or false and a location that sorts last.
// It prefers a record that holds a row.
func (c *candidate) firstLive() (Location, bool) {
	if i := slices.IndexFunc(c.last, holdsRow); i >= 0 {
		return c.last[i].Location, true
	}
	for _, r := range c.last {
		if r.live() {
			return r.Location, true
		}
	}
	return Location{Partition: math.MaxInt32}, false
}

// append encodes c so that a recheck reads the topic once, in order. Candidates without a live
// record follow in the order of their lookup keys.
func (c *candidate) append(b []byte) []byte {
	order, _ := c.firstLive()
	b = appendLocation(b, order)
	b = append(binary.BigEndian.AppendUint32(b, uint32(len(c.row.lookup))), c.row.lookup...)
	b = append(append(b, c.key[:]...), boolByte(c.settled), boolByte(c.hasRow))
	b = binary.BigEndian.AppendUint64(b, c.row.values[0])
	b = binary.BigEndian.AppendUint64(b, c.row.values[1])
	b = binary.BigEndian.AppendUint32(b, uint32(len(c.last)))
	for _, r := range c.last {
		b = r.append(b)
	}
	return append(b, c.write...)
}

func (c *candidate) parse(b []byte) {
	next := func(n int) []byte {
		field := b[:n]
		b = b[n:]
		return field
	}
	next(locationSize)
	c.row.lookup = append(c.row.lookup[:0], next(int(binary.BigEndian.Uint32(next(4))))...)
	c.key, c.settled, c.hasRow = keyHash(next(keySize)), next(1)[0] == 1, next(1)[0] == 1
	c.row.values = [2]uint64{binary.BigEndian.Uint64(next(8)), binary.BigEndian.Uint64(next(8))}
	c.last = append(c.last[:0], make([]recordDigest, binary.BigEndian.Uint32(next(4)))...)
	for i := range c.last {
		c.last[i].parse(next(recordSize))
	}
	c.write = append(c.write[:0], b...)
}

func boolByte(b bool) byte {
	if b {
		return 1
	}
	return 0
}
