package column

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"strconv"

	"cdcd/event"
	"cdcd/schema"
)

// MariaDB logs UUID, INET4 and INET6 as BINARY values in display order, without trailing zero
// bytes. IP addresses are converted to text here. A UUID is passed on as logged, so that the
// record encoder can pad it as Debezium does. Source: MariaDB sql/sql_type_fixedbin.h;
// plugin/type_uuid/sql_type_uuid.h, UUID::pack.

// fixedBytes reads a fixed-size value into dst and restores the trailing zero bytes that the
// binlog omits.
func (c *Decoder) fixedBytes(r *Cursor, dst []byte) error {
	b, ok := c.readPrefixed(r)
	if !ok {
		return ErrRowShort
	}
	if len(b) > len(dst) {
		return fmt.Errorf("%w: the value has %d bytes in the binlog, but the column's type allows at most %d bytes", errColumnType, len(b), len(dst))
	}
	clear(dst[copy(dst, b):])
	return nil
}

func decodeInet4(c *Decoder, r *Cursor, v *event.Value) error {
	var b [4]byte
	if err := c.fixedBytes(r, b[:]); err != nil {
		return err
	}
	start := len(r.scratch)
	r.scratch = netip.AddrFrom4(b).AppendTo(r.scratch)
	*v = event.Value{Kind: event.String, Bytes: r.scratchFrom(start)}
	return nil
}

func decodeInet6(c *Decoder, r *Cursor, v *event.Value) error {
	var b [16]byte
	if err := c.fixedBytes(r, b[:]); err != nil {
		return err
	}
	start := len(r.scratch)
	r.scratch = appendInet6(r.scratch, b[:])
	*v = event.Value{Kind: event.String, Bytes: r.scratchFrom(start)}
	return nil
}

// appendInet6 formats an IPv6 address as MariaDB does, so that binlog rows match snapshot rows.
// Unlike RFC 5952, it shortens even a single zero group to "::", and it uses the deprecated
// IPv4-compatible notation (::1.2.3.4). Source: MariaDB plugin/type_inet/sql_type_inet.cc,
// Inet6::to_string.
func appendInet6(dst, b []byte) []byte {
	word := func(i int) uint16 { return binary.BigEndian.Uint16(b[2*i:]) }
	gap, length := longestGap(word)
	for i := 0; i < 8; i++ {
		switch {
		case i == gap:
			if gap == 0 {
				dst = append(dst, ':')
			}
			dst, i = append(dst, ':'), i+length-1
		case i == 6 && gap == 0 && (length == 6 || (length == 5 && word(5) == 0xffff)):
			return netip.AddrFrom4([4]byte(b[12:])).AppendTo(dst)
		default:
			dst = strconv.AppendUint(dst, uint64(word(i)), 16)
			if i < 7 {
				dst = append(dst, ':')
			}
		}
	}
	return dst
}

// longestGap returns the start and length of the longest run of zero groups in an IPv6 address,
// preferring the first on a tie. The start is -1 if no group is zero.
func longestGap(word func(int) uint16) (start, length int) {
	start = -1
	for i := 0; i < 8; i++ {
		n := 0
		for i+n < 8 && word(i+n) == 0 {
			n++
		}
		if n > length {
			start, length = i, n
		}
		i += n
	}
	return start, length
}

// isCompressed reports whether the column has MariaDB's COMPRESSED attribute.
func isCompressed(w schema.WireColumn) bool {
	return w.Type == schema.WireBlobCompressed || w.Type == schema.WireVarcharCompressed
}

// decodeCompressed decodes a COMPRESSED text or binary column. It allocates the result, which
// costs little compared with the decompressor.
func decodeCompressed(c *Decoder, r *Cursor, v *event.Value) error {
	b, ok := c.readPrefixed(r)
	if !ok {
		return ErrRowShort
	}
	b, err := inflateColumn(b)
	if err != nil {
		return err
	}
	if c.charset != nil {
		b = c.charset.toUTF8(r, b)
	}
	*v = event.Value{Kind: c.kind, Bytes: b}
	return nil
}
