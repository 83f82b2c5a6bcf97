package format

import (
	"bytes"
	"net/netip"

	"cdcd/event"
	"cdcd/sink/shape"
)

// uuidColumn maps MariaDB's UUID type. It reproduces two Debezium quirks:
//   - The binlog omits trailing zero bytes, but Debezium adds them back at the front, so
//     ab…cd00 is published as 00ab…cd.
//   - The column's DEFAULT is dropped.
//
// Source: io.debezium.data.Uuid, MariaDbValueConverters.
func uuidColumn() column {
	return column{
		schema:     *shape.Logical(shape.String, "io.debezium.data.Uuid"),
		accepts:    shape.KindsOf(event.String, event.Binary),
		streamed:   shape.ComputedReading{Kind: shape.String, Append: appendUUID, Plain: true},
		restreamed: shape.ComputedReading{Kind: shape.String, Append: appendShiftedUUID, Plain: true},
		zero:       shape.Text(""),

		unknownBefore: new(shape.Text("00000000-0000-0000-0000-000000000000")),
	}
}

// appendShiftedUUID formats a snapshot's UUID as binlog streaming would publish it: trailing
// zero bytes move to the front. See uuidColumn.
func appendShiftedUUID(dst []byte, v *event.Value) ([]byte, bool) {
	return appendUUID(dst, &event.Value{Kind: v.Kind, Bytes: bytes.TrimRight(v.Bytes, "\x00")})
}

func appendUUID(dst []byte, v *event.Value) ([]byte, bool) {
	if v.Kind == event.String { // the server has already formatted the UUID
		return append(dst, v.Bytes...), true
	}
	if len(v.Bytes) > 16 {
		return dst, false
	}
	var b [16]byte
	copy(b[16-len(v.Bytes):], v.Bytes)
	return shape.AppendUUID(dst, &b), true
}

// inetColumn maps MariaDB's INET4 and INET6 to strings. Debezium fails on a table with such a
// column.
func inetColumn(size int) column {
	unspecified, _ := appendAddress(nil, nil, size)
	return column{
		schema:  shape.Schema{Kind: shape.String},
		accepts: shape.KindsOf(event.String, event.Binary),
		streamed: shape.ComputedReading{Kind: shape.String, Plain: true, Append: func(dst []byte, v *event.Value) ([]byte, bool) {
			if v.Kind == event.String { // the server has already formatted the address
				return append(dst, v.Bytes...), true
			}
			return appendAddress(dst, v.Bytes, size)
		}},
		literal: textLiteral,
		zero:    shape.Text(""),

		unknownBefore: new(shape.Text(string(unspecified))),
	}
}

// appendAddress formats an IP address of the given size. It restores the trailing zero bytes
// that the binlog omits.
func appendAddress(dst, b []byte, size int) ([]byte, bool) {
	var a [16]byte
	if copy(a[:size], b) < len(b) {
		return dst, false
	}
	addr := netip.AddrFrom16(a)
	if size == 4 {
		addr = netip.AddrFrom4([4]byte(a[:4]))
	}
	return addr.AppendTo(dst), true
}
