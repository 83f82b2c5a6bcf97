package decode

import (
	"bytes"
	"context"
	"encoding/base64"
	"strconv"

	"cdcd/sink/printer/json"
	"cdcd/sink/shape"
)

// readJSONRecord reads a key or value of JsonConverter or ExtJsonConverter. It also accepts records
// from before a change of schemas.enable.
func (d *Decoder) readJSONRecord(ctx context.Context, p json.Converter, sel *selection) (*dataType, Value) {
	d.data = bytes.TrimSpace(d.data)
	record := d.data
	if p.Schemas || p.Registry != nil || bytes.HasPrefix(record, []byte(`{"schema":{"type":`)) {
		if t := d.findPayload(ctx, p); t != nil {
			return t, d.readJSON(t, sel)
		}
		d.data = record
	}
	return d.current, d.readJSON(d.current, sel)
}

// findPayload limits the input to the payload of an object that consists of a schema and a payload, and
// returns its type. For any other value it returns nil.
func (d *Decoder) findPayload(ctx context.Context, p json.Converter) (t *dataType) {
	if !d.accept('{') {
		return nil
	}
	var payload []byte
	for i := 0; d.nextElement(i, '}'); i++ {
		switch name := d.readName(); {
		case string(name) == "schema":
			t = d.readInlineSchema()
		case string(name) == "schemaId" && p.Registry != nil:
			id, err := strconv.ParseInt(string(d.readLiteral()), 10, 64)
			if err != nil {
				return nil
			}
			t = d.resolveID(ctx, d.printer, SchemaID{Number: id})
		case string(name) != "payload":
			return nil
		case t != nil && bytes.HasSuffix(d.data, []byte("}")):
			d.data = bytes.TrimSpace(d.data[:len(d.data)-1])
			return t
		default:
			payload = d.skipJSON()
		}
	}
	if payload == nil || len(d.data) > 0 {
		return nil
	}
	d.data = payload
	return t
}

// readInlineSchema returns nil if the next value is not a schema.
func (d *Decoder) readInlineSchema() *dataType {
	if d.lastType != nil && bytes.HasPrefix(d.data, d.lastSchema) {
		d.data = d.data[len(d.lastSchema):]
		return d.lastType
	}
	text := d.skipJSON()
	if string(text) == "null" {
		return d.current
	}
	t := d.converter.inline.parse(text)
	d.lastSchema, d.lastType = append(d.lastSchema[:0], text...), t
	return t
}

// readJSON reads a value. A value that does not match t keeps its JSON type, because t may be newer
// than the record.
func (d *Decoder) readJSON(t *dataType, sel *selection) Value {
	switch d.peek() {
	case '"':
		return d.convertString(t, d.readString())
	case '{':
		return d.readObject(t, sel)
	case '[':
		d.data = d.data[1:]
		start := d.beginNested()
		for i := 0; d.nextElement(i, ']'); i++ {
			d.addItem(d.readJSON(d.itemType(t), nil))
		}
		return d.endArray(start)
	}
	text := d.readLiteral()
	switch string(text) {
	case "null":
		return Value{}
	case "true", "false":
		return Value{Boolean, text}
	}
	if v, ok := d.parseNumber(t, text); ok {
		return v
	}
	return d.fail(invalidJSON)
}

func (d *Decoder) readObject(t *dataType, sel *selection) Value {
	d.data = d.data[1:]
	start := d.beginNested()
	var spare step
	for i := d.hashJSONMembers(sel, t, 0); d.nextElement(i, '}'); i = d.hashJSONMembers(sel, t, i+1) {
		switch s := d.readJSONStep(&spare, sel, t, i); {
		case !s.needed:
			d.skipJSON()
		case d.verbatim && s.weight != 0 && d.peek() != '{' && d.peek() != '[':
			d.hashJSON(s, d.skipJSON())
		case s.child != nil && s.child.path == dataPath:
			d.addMember(sel, s.child, s.member, Value{Bytes, d.skipJSON()})
		default:
			d.addMember(sel, s.child, s.member, d.readJSON(s.dataType, s.child))
		}
	}
	return d.endStruct(sel, start)
}

// hashJSONMembers is a shortcut for readObject. From member i, it hashes the scalars whose steps are known, and
// returns the index of the next member.
func (d *Decoder) hashJSONMembers(sel *selection, t *dataType, i int) int {
	for ; d.verbatim && !d.done(); i++ {
		s, data := sel.findStep(t, i), d.data
		start := min(i, 1) // skips the comma
		if s == nil || s.weight == 0 || len(data) <= start+len(s.label) || (i > 0 && data[0] != ',') || !bytes.HasPrefix(data[start:], s.label) {
			break
		}
		data = data[start+len(s.label):]
		end := 0
		if data[0] == '"' {
			end = findStringEnd(data, 1) + 1
		} else if data[0] != '{' && data[0] != '[' {
			end = findLiteralEnd(data)
		}
		if end == 0 || end > len(data) {
			break
		}
		d.data = data[end:]
		d.hashJSON(s, data[:end])
	}
	return i
}

func (d *Decoder) hashJSON(s *step, text []byte) {
	d.hash.Members++
	if string(text) != "null" {
		d.addHashed(s, s.dataType, text)
	}
}

// convertString converts the JSON strings that represent bytes, decimals, NaN and infinities.
func (d *Decoder) convertString(t *dataType, text []byte) Value {
	switch {
	case t.kind == shape.Bytes:
		if b, ok := d.decodeBase64(text); ok {
			return d.newBytes(t, b)
		}
	case isFloat(t.kind):
		switch string(text) {
		case "NaN", "Infinity", "-Infinity":
			v, _ := d.parseNumber(t, text)
			return v
		}
	}
	return Value{String, text}
}

func (d *Decoder) decodeBase64(text []byte) ([]byte, bool) {
	extended, err := base64.StdEncoding.AppendDecode(d.buf, text)
	return d.newValue(Bytes, extended).Bytes, err == nil
}
