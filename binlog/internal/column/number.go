package column

import (
	"errors"
	"fmt"

	"cdcd/event"
	"cdcd/schema"
)

// ErrMember reports an ENUM or SET value that the definition has no label for.
var ErrMember = errors.New("the ENUM or SET value has no label in the table definition")

func (c *Decoder) compileInt(def *schema.Column, w schema.WireColumn) {
	c.size = map[uint8]int{schema.WireTiny: 1, schema.WireShort: 2, schema.WireInt24: 3, schema.WireLong: 4, schema.WireLongLong: 8}[w.Type]
	c.Decode, c.fastPath = decodeInt, fastInt
	if def.Unsigned || def.Zerofill {
		c.Decode, c.fastPath, c.kind = decodeUint, fastUint, event.Uint
	}
}

func decodeInt(c *Decoder, r *Cursor, v *event.Value) error {
	n, ok := r.readLittleEndian(c.size)
	if !ok {
		return ErrRowShort
	}
	unused := 64 - 8*uint(c.size)
	*v = event.Value{Kind: event.Int, Num: uint64(int64(n<<unused) >> unused)}
	return nil
}

// decodeUint reads an unsigned integer, or the bits of a FLOAT or DOUBLE.
func decodeUint(c *Decoder, r *Cursor, v *event.Value) error {
	n, ok := r.readLittleEndian(c.size)
	if !ok {
		return ErrRowShort
	}
	*v = event.Value{Kind: c.kind, Num: n}
	return nil
}

// decodeYear reads the years since 1900 in one byte; 0 is the year 0000.
func decodeYear(_ *Decoder, r *Cursor, v *event.Value) error {
	n, ok := r.readLittleEndian(1)
	if !ok {
		return ErrRowShort
	}
	if n != 0 {
		n += 1900
	}
	*v = event.Value{Kind: event.Year, Num: n}
	return nil
}

// compileBit sets up decoding for a BIT column. Its metadata holds the width as a number of
// whole bytes and a number of extra bits.
func (c *Decoder) compileBit(w schema.WireColumn) error {
	whole, left := int(w.Meta>>8), int(w.Meta&0xff)
	c.size = whole + (left+7)/8
	if c.size < 1 || c.size > 8 || left > 7 {
		return fmt.Errorf("%w: invalid BIT size (bytes: %d, extra bits: %d)", errColumnType, whole, left)
	}
	c.Decode = decodeBit
	return nil
}

func decodeBit(c *Decoder, r *Cursor, v *event.Value) error {
	n, ok := r.readBigEndian(c.size)
	if !ok {
		return ErrRowShort
	}
	*v = event.Value{Kind: event.Bit, Num: n}
	return nil
}

// compileMembers sets up decoding for an ENUM or SET column. Its metadata holds the size of a
// value in bytes.
func (c *Decoder) compileMembers(def *schema.Column, w schema.WireColumn) error {
	c.size, c.members, c.Decode = int(w.Meta), len(def.Members), decodeEnum
	largest := 2
	if w.Type == schema.WireSet {
		c.Decode, largest = decodeSet, 8
	}
	if c.size < 1 || c.size > largest {
		return fmt.Errorf("%w: invalid ENUM or SET value size %d bytes in the binlog", errColumnType, c.size)
	}
	return nil
}

func decodeEnum(c *Decoder, r *Cursor, v *event.Value) error {
	n, ok := r.readLittleEndian(c.size)
	if !ok {
		return ErrRowShort
	}
	if n > uint64(c.members) {
		return ErrMember
	}
	*v = event.Value{Kind: event.Enum, Num: n}
	return nil
}

func decodeSet(c *Decoder, r *Cursor, v *event.Value) error {
	n, ok := r.readLittleEndian(c.size)
	if !ok {
		return ErrRowShort
	}
	if n>>uint(c.members) != 0 {
		return ErrMember
	}
	*v = event.Value{Kind: event.Set, Num: n}
	return nil
}
