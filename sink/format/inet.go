package format

import (
	"net/netip"

	"cdcd/event"
	"cdcd/sink/shape"
)

// inetColumn maps MariaDB's INET4 and INET6 to strings. Debezium fails on a table with such a
// column.
func inetColumn(size int) column {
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
