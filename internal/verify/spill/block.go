package spill

import (
	"encoding/binary"
	"slices"

	"github.com/klauspost/compress/s2"
)

const (
	blockSize = 32 << 10 // the size of a block's entries, unless it has only one
	maxWidth  = 64       // limits the bytes of each entry that are stored in columns
)

// block holds consecutive entries.
//
// Its encoding stores the first bytes of the entries in columns, each as the difference from the previous
// entry. A field that is constant or sorted then compresses to almost nothing.
type block struct {
	data []byte
	ends []int
}

func (b *block) reset() { b.data, b.ends = b.data[:0], b.ends[:0] }

func (b *block) add(entry []byte) {
	b.data = append(b.data, entry...)
	b.ends = append(b.ends, len(b.data))
}

func (b *block) entry(i int) []byte {
	if i == 0 {
		return b.data[:b.ends[0]]
	}
	return b.data[b.ends[i-1]:b.ends[i]]
}

func (b *block) removeLast() {
	last := len(b.ends) - 1
	b.data, b.ends = b.data[:len(b.data)-len(b.entry(last))], b.ends[:last]
}

// blockCodec holds the buffers for one block at a time. The uncompressed form is the number of entries, the
// number of columns, the columns, and the length and the bytes of the rest of each entry.
type blockCodec struct{ plain, compressed []byte }

// encode returns bytes that are valid until the next call.
func (c *blockCodec) encode(b *block) []byte {
	count, width := len(b.ends), maxWidth
	for i := range count {
		width = min(width, len(b.entry(i)))
	}
	plain := append(binary.AppendUvarint(c.plain[:0], uint64(count)), byte(width))
	start := len(plain)
	plain = slices.Grow(plain, count*width)[:start+count*width]
	previous := make([]byte, width, maxWidth)
	for i := range count {
		entry := b.entry(i)
		for column, at := 0, start+i; column < width; column, at = column+1, at+count {
			plain[at] = entry[column] - previous[column]
		}
		plain, previous = append(binary.AppendUvarint(plain, uint64(len(entry)-width)), entry[width:]...), entry
	}
	c.plain, c.compressed = plain, s2.Encode(c.compressed[:cap(c.compressed)], plain)
	return c.compressed
}

// decode replaces the entries of b. It trusts its input, which is authenticated.
func (c *blockCodec) decode(b *block, encoded []byte) (err error) {
	if c.plain, err = s2.Decode(c.plain[:cap(c.plain)], encoded); err != nil {
		return err
	}
	n, size := binary.Uvarint(c.plain)
	count, width := int(n), int(c.plain[size])
	columns, rest := c.plain[size+1:], c.plain[size+1+count*width:]
	head := make([]byte, width, maxWidth)
	b.reset()
	for i := range count {
		for column, at := 0, i; column < width; column, at = column+1, at+count {
			head[column] += columns[at]
		}
		length, size := binary.Uvarint(rest)
		b.data = append(b.data, head...)
		b.add(rest[size:][:length])
		rest = rest[size:][length:]
	}
	return nil
}
