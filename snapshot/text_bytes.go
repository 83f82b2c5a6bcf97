package snapshot

import (
	"bytes"
	"encoding/hex"
	"errors"

	"cdcd/event"
	"cdcd/internal/problem"
	"cdcd/schema"
)

var (
	errUUID     = errors.New("invalid UUID")
	errDocument = problem.New("snapshot.truncated", "the server returned an empty JSON document, which happens if the document exceeds max_allowed_packet; raise that server variable")
)

// compileBytes chooses the decoder for string, binary, JSON and spatial columns. They need
// little processing, because the server has already converted strings to UTF-8 and decompressed
// compressed columns.
func (c *textColumn) compileBytes(def *schema.Column) {
	c.decode, c.kind = decodeBytes, event.String
	switch def.Type {
	case schema.TypeGeometry, schema.TypePoint, schema.TypeLineString, schema.TypePolygon, schema.TypeMultiPoint,
		schema.TypeMultiLineString, schema.TypeMultiPolygon, schema.TypeGeometryCollection:
		c.kind = event.Geometry
	case schema.TypeVector:
		c.kind = event.Vector
	case schema.TypeUUID:
		c.decode = decodeUUID
	case schema.TypeBinary:
		c.decode = decodePadded
	case schema.TypeVarbinary, schema.TypeTinyBlob, schema.TypeBlob, schema.TypeMediumBlob, schema.TypeLongBlob:
		c.kind = event.Binary
	case schema.TypeJSON:
		c.decode, c.emptyErr = decodeJSON, errDocument
	default:
	}
}

func decodeBytes(c *textColumn, text []byte, _ *[]byte, v *event.Value) error {
	*v = event.Value{Kind: c.kind, Bytes: text}
	return nil
}

// decodeJSON decodes a JSON document. On MySQL, it is empty only if the server has discarded it.
func decodeJSON(c *textColumn, text []byte, _ *[]byte, v *event.Value) error {
	if len(text) == 0 && c.emptyErr != nil {
		return c.emptyErr
	}
	*v = event.Value{Kind: event.JSON, Bytes: text}
	return nil
}

// decodePadded decodes a BINARY value and removes its zero padding, to match the value in the
// binlog.
func decodePadded(_ *textColumn, text []byte, _ *[]byte, v *event.Value) error {
	*v = event.Value{Kind: event.Binary, Bytes: trimZeros(text)}
	return nil
}

// trimZeros removes trailing zero bytes, as the binlog does.
func trimZeros(b []byte) []byte {
	n := len(bytes.TrimRight(b, "\x00"))
	return b[:n:n]
}

// decodeUUID decodes MariaDB's "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx" into 16 bytes. It keeps
// trailing zero bytes, although the binlog drops them. A shortened UUID would be padded at the
// front, which changes it. Debezium does that to binlog rows, but not to snapshot rows.
func decodeUUID(_ *textColumn, text []byte, scratch *[]byte, v *event.Value) error {
	const length = 36
	if len(text) != length {
		return errLength
	}
	start := len(*scratch)
	for _, part := range [5][2]int{{0, 8}, {9, 13}, {14, 18}, {19, 23}, {24, length}} {
		var err error
		if *scratch, err = hex.AppendDecode(*scratch, text[part[0]:part[1]]); err != nil || (part[1] < length && text[part[1]] != '-') {
			return errUUID // the hex error would reveal a byte of the value
		}
	}
	*v = event.Value{Kind: event.Binary, Bytes: (*scratch)[start:]}
	return nil
}
