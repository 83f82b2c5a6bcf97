package column

import (
	"bytes"
	"cmp"
	"fmt"

	"cdcd/event"
	"cdcd/internal/base/largebuf"
	"cdcd/schema"
)

// compileBytes sets up decoding for length-prefixed types.
func (c *Decoder) compileBytes(def *schema.Column, w schema.WireColumn) error {
	if c.size = lengthSize(w); c.size < 1 || c.size > 4 {
		return fmt.Errorf("%w: invalid length prefix size %d bytes in the binlog", errColumnType, c.size)
	}
	c.Decode, c.fastPath = decodeBytes, fastBytes
	switch {
	case w.Type == schema.WireJSON:
		c.Decode, c.fastPath = decodeJSON, noFastPath
	case w.Type == schema.WireGeometry:
		c.kind = event.Geometry
	case def.Type == schema.TypeVector:
		c.kind = event.Vector
	case def.Type == schema.TypeInet4:
		c.Decode, c.fastPath = decodeInet4, noFastPath
	case def.Type == schema.TypeInet6:
		c.Decode, c.fastPath = decodeInet6, noFastPath
	case isBinary(def) || def.Type == schema.TypeUUID:
		c.kind = event.Binary
	default:
		return c.compileText(def, w)
	}
	if isCompressed(w) {
		c.Decode, c.fastPath = decodeCompressed, noFastPath
	}
	return nil
}

// lengthSize returns how many bytes hold the length of a value.
func lengthSize(w schema.WireColumn) int {
	switch w.Type {
	case schema.WireString, schema.WireVarString, schema.WireVarchar, schema.WireVarcharCompressed:
		if w.Meta > 255 {
			return 2
		}
		return 1
	default:
		return int(w.Meta)
	}
}

// isText reports whether t is a character or binary string type.
func isText(t schema.Type) bool {
	return t >= schema.TypeChar && t <= schema.TypeLongBlob
}

// isBinary reports whether a string column holds binary data.
func isBinary(def *schema.Column) bool {
	return def.Charset == "binary" || (def.Type >= schema.TypeBinary && def.Type <= schema.TypeLongBlob)
}

// compileText sets up decoding for text in def's character set. MariaDB stores JSON as text, in
// utf8mb4 unless the column was converted.
func (c *Decoder) compileText(def *schema.Column, w schema.WireColumn) error {
	name := def.Charset
	c.kind = event.String
	if def.Type == schema.TypeJSON {
		c.kind, name = event.JSON, cmp.Or(name, "utf8mb4")
	}
	var err error
	if c.charset, err = charsetNamed(name); err != nil {
		return err
	}
	switch {
	case isCompressed(w):
		c.Decode, c.fastPath = decodeCompressed, noFastPath
	case c.charset.transcode != nil:
		c.Decode, c.fastPath = decodeText, noFastPath
	}
	return nil
}

// readPrefixed reads a value with a length prefix of c.size bytes.
func (c *Decoder) readPrefixed(r *Cursor) ([]byte, bool) {
	n, ok := r.readLittleEndian(c.size)
	if !ok {
		return nil, false
	}
	return r.Take(int(n))
}

func decodeBytes(c *Decoder, r *Cursor, v *event.Value) error {
	b, ok := c.readPrefixed(r)
	if !ok {
		return ErrRowShort
	}
	*v = event.Value{Kind: c.kind, Bytes: b}
	return nil
}

func decodeText(c *Decoder, r *Cursor, v *event.Value) error {
	b, ok := c.readPrefixed(r)
	if !ok {
		return ErrRowShort
	}
	*v = event.Value{Kind: c.kind, Bytes: c.charset.toUTF8(r, b)}
	return nil
}

// decodeJSON converts a binary JSON value to text. A value that is the same in a row's before
// and after images is converted only once.
func decodeJSON(c *Decoder, r *Cursor, v *event.Value) error {
	b, ok := c.readPrefixed(r)
	if !ok {
		return ErrRowShort
	}
	for i := range r.documents {
		if d := &r.documents[i]; d.column == c && bytes.Equal(d.binary, b) {
			*v = event.Value{Kind: event.JSON, Num: d.form, Bytes: d.text}
			return nil
		}
	}
	err := r.formatDocument(b, v)
	r.documents = append(r.documents, printedDocument{c, b, v.Bytes, v.Num})
	return err
}

// formatDocument converts binary JSON to text in the scratch buffer and stores it in v. An
// empty value, which old servers write for a missing one, stays empty unless c.Exact is set.
func (c *Cursor) formatDocument(b []byte, v *event.Value) error {
	*v = event.Value{Kind: event.JSON}
	if len(b) == 0 {
		if !c.Exact {
			return nil
		}
		b = []byte{jsonLiteral, 0} // SELECT returns a JSON null
	}
	if len(b) >= largebuf.Threshold {
		c.reserveDocument(b)
	}
	start, escaped, err := len(c.scratch), false, error(nil)
	if c.Escapes {
		c.scratch, escaped, err = c.appendEscapedJSON(c.scratch, b)
	}
	if escaped {
		v.Num = event.Escaped
	} else {
		c.scratch, err = c.appendJSON(c.scratch, b)
	}
	v.Bytes = c.scratchFrom(start)
	return err
}

// KeepBinary makes the decoder of a JSON column return the binary document instead of its text.
func (c *Decoder) KeepBinary() { c.Decode, c.kind = decodeBytes, event.JSON }

// PrintJSON converts a column's before and after values from binary JSON to text. If the last
// argument is true, the after value holds the diffs of a partial update, which are applied to
// the before value.
func (c *Cursor) PrintJSON(before, after *event.Value, differs bool) error {
	var err error
	switch {
	case !differs || after.Kind != event.JSON:
		err = c.formatJSONValue(after)
	case before.Kind == event.Absent:
		*after = event.Value{Kind: event.Absent}
	case before.Kind == event.JSON && len(before.Bytes)+len(after.Bytes) == 0: // an unchanged empty value
		err = c.formatJSONValue(after)
	default:
		start := len(c.scratch)
		c.scratch, err = c.appendPatchedJSON(c.scratch, before.Bytes, after.Bytes)
		after.Bytes = c.scratchFrom(start)
	}
	if err != nil {
		return err
	}
	return c.formatJSONValue(before)
}

// formatJSONValue converts v from binary JSON to text. It ignores values of other kinds.
func (c *Cursor) formatJSONValue(v *event.Value) error {
	if v.Kind != event.JSON {
		return nil
	}
	return c.formatDocument(v.Bytes, v)
}
