package column

import (
	"encoding/binary"
	"errors"
	"fmt"
	"sync"

	"cdcd/event"
)

// ErrRowShort reports a row image that ends inside a value.
var ErrRowShort = errors.New("the row image is shorter than its table map says")

// Cursor reads values off the row images of an event.
type Cursor struct {
	Data       []byte // the unread bytes of the images
	Escapes    bool   // documents are to be event.Escaped
	*Workspace        // the plan's, while rows are read
}

// Workspace holds the converted values of the current row.
type Workspace struct {
	scratch   []byte            // text that had to be converted
	documents []printedDocument // most updates leave them as they are
}

// printedDocument is the binary JSON of a column, and its text.
type printedDocument struct {
	of           *Decoder
	binary, text []byte
	form         uint64 // as in event.Value.Num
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

// little reads a little-endian number of n <= 8 bytes.
func (c *Cursor) little(n int) (uint64, bool) {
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

// big reads a big-endian number of n <= 8 bytes.
func (c *Cursor) big(n int) (uint64, bool) {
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

// kept returns what was appended to the scratch space since it had the length
// start. It stays valid for the row, also when the space moves.
func (c *Cursor) kept(start int) []byte {
	return c.scratch[start:len(c.scratch):len(c.scratch)]
}

// FullImage decodes an image that has every column. Integers and text, which most columns are, take
// no call.
func (c *Cursor) FullImage(columns []Decoder, nulls []byte, out []event.Value) error {
	out = out[:len(columns)]
	for i := range columns {
		col, v, b := &columns[i], &out[i], c.Data
		switch {
		case nulls[uint(i)/8]>>(uint(i)%8)&1 != 0:
			*v = event.Value{Kind: event.Null}
			continue
		case col.simple == notSimple || len(b) <= 8:
		default:
			unused := uint(-8*col.size) & 56
			n := binary.LittleEndian.Uint64(b) << unused
			switch rest := b[col.size&15:]; {
			case col.simple == signed:
				*v, c.Data = event.Value{Kind: event.Int, Num: uint64(int64(n) >> unused)}, rest
				continue
			case col.simple == unsigned:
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

// Borrow starts a row on an empty workspace.
func (c *Cursor) Borrow(pool *sync.Pool) {
	if c.Workspace == nil {
		c.Workspace = pool.Get().(*Workspace)
	}
	c.scratch, c.documents = c.scratch[:0], c.documents[:0]
}

// maxKeptScratch is the largest scratch space that is kept for later events.
const maxKeptScratch = 1 << 20

// Release gives the workspace back after the last row.
func (c *Cursor) Release(pool *sync.Pool) {
	if w := c.Workspace; w != nil && cap(w.scratch) <= maxKeptScratch {
		clear(w.documents[:cap(w.documents)])
		pool.Put(w)
	}
	c.Workspace = nil
}
