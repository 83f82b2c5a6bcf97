package fields

import (
	"encoding/binary"
	"errors"
	"math/bits"
)

// ErrTruncated means that an event is too short for its required fields.
var ErrTruncated = errors.New("event is truncated")

// Reader reads little-endian fields from an event body. Reads past the end return zero and set
// Err, so a decoder needs only one error check.
type Reader struct {
	Data []byte // the unread bytes
	Err  error
}

// Bytes returns the next n bytes without copying them.
func (f *Reader) Bytes(n int) []byte {
	if n < 0 || n > len(f.Data) {
		f.Err, f.Data = ErrTruncated, nil
		return nil
	}
	v := f.Data[:n]
	f.Data = f.Data[n:]
	return v
}

// Skip discards n bytes.
func (f *Reader) Skip(n int) { f.Bytes(n) }

// Uint reads an unsigned number of n <= 8 bytes.
func (f *Reader) Uint(n int) (v uint64) {
	if b := f.Data; len(b) >= 8 {
		f.Data = b[n:]
		return binary.LittleEndian.Uint64(b) & (1<<(8*uint(n)) - 1)
	}
	for i, c := range f.Bytes(n) {
		v |= uint64(c) << (8 * i)
	}
	return v
}

// U8 reads one byte.
func (f *Reader) U8() uint8 {
	if len(f.Data) == 0 {
		f.Err = ErrTruncated
		return 0
	}
	v := f.Data[0]
	f.Data = f.Data[1:]
	return v
}

// U16 reads two bytes.
func (f *Reader) U16() uint16 { return uint16(f.Uint(2)) }

// U32 reads four bytes.
func (f *Reader) U32() uint32 { return uint32(f.Uint(4)) }

// U64 reads eight bytes.
func (f *Reader) U64() uint64 { return f.Uint(8) }

// Packed reads MySQL's length-encoded integer.
func (f *Reader) Packed() uint64 {
	switch first := f.U8(); first {
	case 0xfc:
		return f.Uint(2)
	case 0xfd:
		return f.Uint(3)
	case 0xfe:
		return f.Uint(8)
	case 0xfb, 0xff:
		f.Err = errors.New("event contains an invalid length-encoded integer")
		return 0
	default:
		return uint64(first)
	}
}

// Rest returns the unread bytes.
func (f *Reader) Rest() []byte { return f.Bytes(len(f.Data)) }

// PackedLen reads a length-encoded size. If the size exceeds the remaining data, it returns -1,
// which makes [Reader.Bytes] fail.
func (f *Reader) PackedLen() int {
	if n := f.Packed(); n <= uint64(len(f.Data)) {
		return int(n)
	}
	return -1
}

// Serial reads a mysql::serialization varint. The number of trailing one bits in the first byte
// is the number of bytes that follow.
func (f *Reader) Serial() uint64 {
	if len(f.Data) == 0 {
		f.Err = ErrTruncated
		return 0
	}
	more := bits.TrailingZeros8(^f.Data[0])
	if more == 8 {
		f.Skip(1)
		return f.U64()
	}
	return f.Uint(more+1) >> (more + 1)
}
