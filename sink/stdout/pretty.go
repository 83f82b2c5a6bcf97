package stdout

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
	"unicode"

	"cdcd/event"
)

// field is a member of a JSON object. Fields are kept in slices to preserve the column order.
type field struct {
	name  string
	value json.RawMessage
}

// opNames maps Debezium's operation codes to display names.
var opNames = map[string]string{
	`"c"`: "INSERT", `"u"`: "UPDATE", `"d"`: "DELETE", `"r"`: "READ", `"t"`: "TRUNCATE", `"m"`: "MESSAGE",
}

// appendPretty formats a change as one line with the operation, table and key, and one line per
// column. For an update it lists only changed columns. Terminal control characters are
// replaced.
func appendPretty(dst []byte, topic string, key, value []byte) []byte {
	envelope := payloadFields(value)
	op := opNames[string(fieldValue(envelope, "op"))]
	if op == "" {
		return appendPlain(dst, topic, key, value)
	}
	dst = append(dst, op...)
	dst = append(dst, ' ')
	dst = append(dst, tableOf(envelope, topic)...)
	if key != nil {
		dst = append(dst, ' ')
		dst = appendValue(dst, stripSchema(key))
	}
	dst = append(dst, '\n')
	before, _ := parseObject(fieldValue(envelope, "before"))
	after, _ := parseObject(fieldValue(envelope, "after"))
	return appendColumns(dst, before, after)
}

// appendPlain formats a record that is not a change event, such as a tombstone, a heartbeat or
// a non-JSON value.
func appendPlain(dst []byte, topic string, key, value []byte) []byte {
	if value == nil {
		dst = append(dst, "TOMBSTONE "...)
	}
	dst = append(dst, event.Printable(topic)...)
	dst = append(dst, ' ')
	dst = appendValue(dst, appendJSON(nil, stripSchema(key)))
	if value != nil {
		dst = append(dst, ' ')
		dst = appendValue(dst, appendJSON(nil, stripSchema(value)))
	}
	return append(dst, '\n')
}

// appendValue appends JSON, replacing any control characters that are not already escaped.
func appendValue(dst, text []byte) []byte {
	return append(dst, bytes.Map(func(r rune) rune {
		if affectsTerminal(r) {
			return '?'
		}
		return r
	}, text)...)
}

// affectsTerminal reports whether r is a control character or changes the direction of text.
func affectsTerminal(r rune) bool { return unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r) }

func appendColumns(dst []byte, before, after []field) []byte {
	rows := diffColumns(before, after)
	width := 0
	for i := range rows {
		rows[i].name = event.Printable(rows[i].name)
		width = max(width, len(rows[i].name))
	}
	for _, f := range rows {
		dst = append(dst, "    "...)
		dst = append(dst, f.name...)
		dst = append(dst, strings.Repeat(" ", width-len(f.name)+2)...)
		dst = appendValue(dst, f.value)
		dst = append(dst, '\n')
	}
	return dst
}

// diffColumns returns the changed columns as "old -> new", or all columns if there is only one
// row image.
func diffColumns(before, after []field) []field {
	if before == nil {
		return after
	}
	if after == nil {
		return before
	}
	var rows []field
	for _, f := range after {
		i := slices.IndexFunc(before, func(g field) bool { return g.name == f.name })
		switch {
		case i < 0:
			rows = append(rows, f)
		case !bytes.Equal(before[i].value, f.value):
			rows = append(rows, field{f.name, slices.Concat(before[i].value, []byte(" -> "), f.value)})
		}
	}
	return rows
}

// tableOf returns database.table from the source block, or the topic if either is missing.
func tableOf(envelope []field, topic string) string {
	source, err := parseObject(fieldValue(envelope, "source"))
	if err != nil {
		return event.Printable(topic)
	}
	var db, table string
	_ = json.Unmarshal(fieldValue(source, "db"), &db)
	_ = json.Unmarshal(fieldValue(source, "table"), &table)
	if db == "" || table == "" {
		return event.Printable(topic)
	}
	return event.Printable(db + "." + table)
}

// payloadFields returns the fields of a change event, removing any schema wrapper.
func payloadFields(value []byte) []field {
	fields, _ := parseObject(stripSchema(value))
	return fields
}

// stripSchema returns the payload of a {schema, payload} wrapper, or b if it is not wrapped.
func stripSchema(b []byte) []byte {
	fields, err := parseObject(b)
	if err == nil && len(fields) == 2 && fieldValue(fields, "schema") != nil {
		if p := fieldValue(fields, "payload"); p != nil {
			return p
		}
	}
	return b
}

func fieldValue(fields []field, name string) json.RawMessage {
	for _, f := range fields {
		if f.name == name {
			return f.value
		}
	}
	return nil
}

// parseObject returns the fields of a JSON object, or nil for null.
func parseObject(b []byte) ([]field, error) {
	d := json.NewDecoder(bytes.NewReader(b))
	if open, err := d.Token(); err != nil || open != json.Delim('{') {
		return nil, err
	}
	var fields []field
	for d.More() {
		name, err := d.Token()
		if err != nil {
			return nil, err
		}
		var f field
		f.name, _ = name.(string)
		if err := d.Decode(&f.value); err != nil {
			return nil, err
		}
		fields = append(fields, f)
	}
	return fields, nil
}
