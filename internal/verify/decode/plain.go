package decode

import (
	"bytes"
	"slices"

	"cdcd/internal/base/java"
	"cdcd/sink/printer/plain"
	"cdcd/sink/shape"
)

const structPrefix = "Struct{"

// LosesData reports whether the converter omits part of the values of schema s. StringConverter
// prints neither the content of bytes nor the milliseconds of Kafka Connect's time types.
func (c *Converter) LosesData(s *shape.Schema) bool {
	if _, ok := c.printerFor(s).(plain.String); !ok || s == nil {
		return false
	}
	return losesData(s)
}

func losesData(s *shape.Schema) bool {
	return (s.Kind == shape.Bytes && s.Name != shape.DecimalName) || s.Name == shape.TimeName || s.Name == shape.TimestampName ||
		(s.Items != nil && losesData(s.Items)) || slices.ContainsFunc(s.Fields, func(f shape.Field) bool { return losesData(f.Schema) })
}

// OmitsNulls reports whether a null field may instead have been absent from the record's struct, which
// StringConverter writes alike.
func (d *Decoder) OmitsNulls() bool {
	_, ok := d.printer.(plain.String)
	return ok
}

// fixedSize returns the size of a number or Boolean in bytes.
func fixedSize(kind shape.Kind) int64 {
	switch kind {
	case shape.Boolean:
		return 1
	case shape.Int16:
		return 2
	case shape.Int32, shape.Float32:
		return 4
	}
	return 8
}

// readFixedNumber reads the output of IntegerConverter or a similar converter.
func (d *Decoder) readFixedNumber(kind shape.Kind) Value {
	switch b := d.take(fixedSize(kind)); {
	case b == nil:
		return Value{}
	case kind == shape.Boolean:
		return d.newBoolean(b[0] != 0)
	case isFloat(kind):
		return d.newFloatBits(kind, uint64(java.UnscaledInt64(b)))
	default:
		return d.newInteger(java.UnscaledInt64(b))
	}
}

// readJavaString converts the output of StringConverter. Arrays, maps, dates and values that do not
// match t remain strings.
func (d *Decoder) readJavaString(t *dataType, sel *selection, text []byte) Value {
	switch {
	case t.kind == shape.Struct:
		if body, ok := bytes.CutPrefix(text, []byte(structPrefix)); ok && bytes.HasSuffix(body, []byte("}")) {
			return d.readJavaStruct(t, sel, body[:len(body)-1])
		}
		if sel != nil {
			return d.fail("it is not a struct as StringConverter writes it")
		}
	case t.kind == shape.Boolean && (string(text) == "true" || string(text) == "false"):
		return Value{Boolean, text}
	case isInteger(t.kind) || isFloat(t.kind) || t.logical == shape.DecimalName:
		if v, ok := d.parseNumber(t, text); ok {
			return v
		}
	case t.kind == shape.Bytes && bytes.HasPrefix(text, []byte("[B@")):
		if len(bytes.TrimLeft(text[3:], "0123456789abcdef")) == 0 {
			text = text[:3] // the rest is the address of a Java array
		}
	}
	return Value{String, text}
}

// readJavaStruct reads "name=value,name=value", in which null members are omitted.
func (d *Decoder) readJavaStruct(t *dataType, sel *selection, body []byte) Value {
	start, seen := d.beginNested(), make(map[string]bool, len(t.members))
	for len(body) > 0 && !d.done() {
		name, rest, ok := bytes.Cut(body, []byte("="))
		if !ok {
			return d.fail("a member of a struct has no value")
		}
		m := d.findMember(t, len(seen), name)
		seen[m.name] = true
		end := findJavaValueEnd(t, m, seen, rest)
		body = rest[min(end+1, len(rest)):]
		if sel != nil && sel.path == noPath && m.kind == shape.Struct && repeatsStructMember(body) {
			return d.fail("a string contains the delimiter of a struct, which StringConverter does not escape")
		}
		if child, needed := sel.member(m.name); needed {
			d.addMember(sel, child, m, d.readJavaString(m.dataType, child, rest[:end]))
		}
	}
	for _, m := range t.members {
		if child, needed := sel.member(m.name); needed && !seen[m.name] {
			d.addMember(sel, child, m, Value{})
		}
	}
	return d.endStruct(sel, start)
}

// findJavaValueEnd returns the length of the value of m at the start of text. Nothing is escaped, so
// the value ends before the first ",name=" that can start another member of t. If that is inside a
// string, the rest of the string becomes part of the other member, and is still compared.
func findJavaValueEnd(t *dataType, m member, seen map[string]bool, text []byte) int {
	comma := -1
	for i, c := range text {
		if c == ',' {
			comma = i
		}
		if c != '=' || comma < 0 {
			continue
		}
		name := text[comma+1 : i]
		next, known := t.indexes[string(name)]
		switch {
		case seen[string(name)]:
		case m.kind == shape.Struct:
			if known && bytes.HasSuffix(text[:comma], []byte("}")) && canFollowStruct(t, t.indexes[m.name], next, text[i+1:]) {
				return comma
			}
		case known, m.kind != 0 && m.kind != shape.String && m.kind < shape.Array: // such a value contains no comma
			return comma
		}
		comma = -1
	}
	return len(text)
}

// canFollowStruct reports whether member next, with the given value, can directly follow member i.
// Otherwise the name belongs to a member of the nested struct, such as a column named source.
func canFollowStruct(t *dataType, i, next int, value []byte) bool {
	return next > i && !slices.ContainsFunc(t.members[i+1:next], func(m member) bool { return !m.optional }) &&
		(t.members[next].kind != shape.Struct || bytes.HasPrefix(value, []byte(structPrefix)))
}

// repeatsStructMember reports whether body starts with "name=Struct{", and contains it again.
func repeatsStructMember(body []byte) bool {
	name, value, _ := bytes.Cut(body, []byte("="))
	return bytes.HasPrefix(value, []byte(structPrefix)) && bytes.Contains(value, []byte("},"+string(name)+"="+structPrefix))
}
