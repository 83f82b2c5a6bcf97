package column

import (
	"bytes"
	"cmp"
	"fmt"

	"cdcd/event"
	"cdcd/schema"
)

// compileBytes prepares the types that travel as a length and bytes.
func (c *Decoder) compileBytes(def *schema.Column, w schema.WireColumn) error {
	if c.size = lengthSize(w); c.size < 1 || c.size > 4 {
		return fmt.Errorf("%w: a length of %d bytes", errColumnType, c.size)
	}
	c.Decode, c.simple = decodeBytes, prefixed
	switch {
	case w.Type == schema.WireJSON:
		c.Decode, c.simple = decodeJSON, notSimple
	case w.Type == schema.WireGeometry:
		c.kind = event.Geometry
	case def.Type == schema.TypeVector:
		c.kind = event.Vector
	case def.Type == schema.TypeInet4:
		c.Decode, c.simple = decodeInet4, notSimple
	case def.Type == schema.TypeInet6:
		c.Decode, c.simple = decodeInet6, notSimple
	case isBinary(def) || def.Type == schema.TypeUUID:
		c.kind = event.Binary
	default:
		return c.compileText(def, w)
	}
	if isCompressed(w) {
		c.Decode, c.simple = decodeCompressed, notSimple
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

// isText reports whether a type holds text or bytes, as its charset says.
func isText(t schema.Type) bool {
	return t >= schema.TypeChar && t <= schema.TypeLongBlob
}

// isBinary reports whether a text type holds bytes.
func isBinary(def *schema.Column) bool {
	return def.Charset == "binary" || def.Type >= schema.TypeBinary && def.Type <= schema.TypeLongBlob
}

// compileText prepares text of def's charset. MariaDB's JSON is text, in utf8mb4
// unless it was converted.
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
		c.Decode, c.simple = decodeCompressed, notSimple
	case c.charset.transcode != nil:
		c.Decode, c.simple = decodeText, notSimple
	}
	return nil
}

// prefixed reads a length of c.size bytes and as many bytes.
func (c *Decoder) prefixed(r *Cursor) ([]byte, bool) {
	n, ok := r.little(c.size)
	if !ok {
		return nil, false
	}
	return r.Take(int(n))
}

func decodeBytes(c *Decoder, r *Cursor, v *event.Value) error {
	b, ok := c.prefixed(r)
	if !ok {
		return ErrRowShort
	}
	*v = event.Value{Kind: c.kind, Bytes: b}
	return nil
}

func decodeText(c *Decoder, r *Cursor, v *event.Value) error {
	b, ok := c.prefixed(r)
	if !ok {
		return ErrRowShort
	}
	*v = event.Value{Kind: c.kind, Bytes: c.charset.utf8(r, b)}
	return nil
}

// decodeJSON reads a binary JSON value and makes text of it, once for both images.
func decodeJSON(c *Decoder, r *Cursor, v *event.Value) error {
	b, ok := c.prefixed(r)
	if !ok {
		return ErrRowShort
	}
	for i := range r.documents {
		if d := &r.documents[i]; d.of == c && bytes.Equal(d.binary, b) {
			*v = event.Value{Kind: event.JSON, Num: d.form, Bytes: d.text}
			return nil
		}
	}
	err := r.document(b, v)
	r.documents = append(r.documents, printedDocument{c, b, v.Bytes, v.Num})
	return err
}

// document appends the text of binary JSON to the scratch space. A value of no
// bytes, which old servers write for a missing one, stays empty.
func (c *Cursor) document(b []byte, v *event.Value) error {
	*v = event.Value{Kind: event.JSON}
	if len(b) == 0 {
		return nil
	}
	start, escaped, err := len(c.scratch), false, error(nil)
	if c.Escapes {
		c.scratch, escaped, err = appendEscapedJSON(c.scratch, b)
	}
	if escaped {
		v.Num = event.Escaped
	} else {
		c.scratch, err = appendJSON(c.scratch, b)
	}
	v.Bytes = c.kept(start)
	return err
}

// KeepBinary makes the decoder of a JSON column return the binary document instead of its text.
func (c *Decoder) KeepBinary() { c.Decode, c.kind = decodeBytes, event.JSON }

// PrintJSON turns the binary JSON of both images into text. If differs is true, after
// contains the diffs of a partial update.
func (c *Cursor) PrintJSON(before, after *event.Value, differs bool) error {
	var err error
	switch {
	case !differs || after.Kind != event.JSON:
		err = c.text(after)
	case before.Kind == event.Absent:
		*after = event.Value{Kind: event.Absent}
	default:
		start := len(c.scratch)
		c.scratch, err = appendPatchedJSON(c.scratch, before.Bytes, after.Bytes)
		after.Bytes = c.kept(start)
	}
	if err != nil {
		return err
	}
	return c.text(before)
}

// text does what [decodeJSON] does, where a value has been read already.
func (c *Cursor) text(v *event.Value) error {
	if v.Kind != event.JSON {
		return nil
	}
	return c.document(v.Bytes, v)
}
