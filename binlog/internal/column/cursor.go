package column

import (
	"encoding/binary"
	"errors"
	"fmt"
	"sync"

	"cdcd/event"
)

// ErrRowShort reports a row image that ends inside a value.
var ErrRowShort = errors.New("the row image is too short for the columns in its table map")

// Cursor reads values off the row images of an event.
type Cursor struct {
	Data       []byte // the unread bytes of the images
	Escapes    bool   // pre-escape JSON values for embedding in a JSON string
	Exact      bool   // print JSON as SELECT does, not as Debezium does
	*Workspace        // borrowed from a pool while rows are read
}

// Workspace holds the converted values of the current row.
type Workspace struct {
	scratch []byte // buffer for converted text
	// documents caches the text of JSON columns. Most updates leave them unchanged, so the text
	// can be reused.
	documents []printedDocument
}

// printedDocument caches the conversion of one column's value from binary JSON to text.
type printedDocument struct {
	column       *Decoder
	binary, text []byte
	form         uint64 // event.Escaped if the text is pre-escaped, otherwise 0
}

// Take returns the next n bytes.
func (c *Cursor) Take(n int) ([]byte, bool) {
	if uint(n) > uint(len(c.Data)) {
		return nil, false
	}
	v := c.Data[:n:n]
	c.Data = c.Data[n:]
	return v, true
}

// readLittleEndian reads a little-endian number of n <= 8 bytes.
func (c *Cursor) readLittleEndian(n int) (uint64, bool) {
	if len(c.Data) >= 8 {
		v := binary.LittleEndian.Uint64(c.Data) & (1<<(8*uint(n)) - 1)
		c.Data = c.Data[n:]
		return v, true
	}
	b, ok := c.Take(n)
	var full [8]byte
	copy(full[:], b)
	return binary.LittleEndian.Uint64(full[:]), ok
}

// readBigEndian reads a big-endian number of n <= 8 bytes.
func (c *Cursor) readBigEndian(n int) (uint64, bool) {
	if len(c.Data) >= 8 {
		v := binary.BigEndian.Uint64(c.Data) >> (64 - 8*uint(n))
		c.Data = c.Data[n:]
		return v, true
	}
	b, ok := c.Take(n)
	var full [8]byte
	copy(full[8-len(b):], b)
	return binary.BigEndian.Uint64(full[:]), ok
}

// scratchFrom returns c.scratch[start:]. The result stays valid for the current row, even if a
// later append reallocates the buffer.
func (c *Cursor) scratchFrom(start int) []byte {
	return c.scratch[start:len(c.scratch):len(c.scratch)]
}

// FullImage decodes an image that contains every column. Integers and strings, the most common
// types, are decoded inline.
func (c *Cursor) FullImage(columns []Decoder, nulls []byte, out []event.Value) error {
	out = out[:len(columns)]
	for i := range columns {
		col, v, b := &columns[i], &out[i], c.Data
		switch {
		case nulls[uint(i)/8]>>(uint(i)%8)&1 != 0:
			*v = event.Value{Kind: event.Null}
			continue
		case col.fastPath == noFastPath || len(b) <= 8:
		default:
			unused := uint(-8*col.size) & 56
			n := binary.LittleEndian.Uint64(b) << unused
			switch rest := b[col.size&15:]; {
			case col.fastPath == fastInt:
				*v, c.Data = event.Value{Kind: event.Int, Num: uint64(int64(n) >> unused)}, rest
				continue
			case col.fastPath == fastUint:
				*v, c.Data = event.Value{Kind: event.Uint, Num: n >> unused}, rest
				continue
			case n>>unused <= uint64(len(rest)):
				n >>= unused
				*v, c.Data = event.Value{Kind: col.kind, Bytes: rest[:n:n]}, rest[n:]
				continue
			}
		}
		if err := col.Decode(col, c, v); err != nil {
			return fmt.Errorf("column %s: %w", col.Name, err)
		}
	}
	return nil
}

// Borrow resets the cursor's conversion buffers for a new row. It takes a [Workspace] from the
// pool if the cursor has none.
func (c *Cursor) Borrow(pool *sync.Pool) {
	if c.Workspace == nil {
		c.Workspace = pool.Get().(*Workspace)
	}
	c.scratch, c.documents = c.scratch[:0], c.documents[:0]
}

// maxKeptScratch is the capacity in bytes above which a conversion buffer is discarded instead
// of pooled.
const maxKeptScratch = 1 << 20

// Release returns the workspace to pool after the last row.
func (c *Cursor) Release(pool *sync.Pool) {
	if w := c.Workspace; w != nil && cap(w.scratch) <= maxKeptScratch {
		clear(w.documents[:cap(w.documents)])
		pool.Put(w)
	}
	c.Workspace = nil
}
