package registry

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/avro"

	"cdcd/internal/base/java"
)

// Reader decodes keys and values that start with a schema ID. It is not safe for concurrent
// use.
type Reader struct {
	client *Client
	known  map[uint32]*avro.Schema // cached schemas by ID; nil for a schema that is not Avro
}

// NewReader returns a Reader that fetches schemas with c.
func NewReader(c *Client) *Reader { return &Reader{client: c, known: map[uint32]*avro.Schema{}} }

// JSON decodes an Avro key or value to JSON, with bytes in base64 and decimals as numbers. Data
// without a schema ID is returned unchanged. For other schema types, only the ID prefix is
// removed.
func (r *Reader) JSON(ctx context.Context, data []byte) ([]byte, error) {
	const prefixSize = 5
	if len(data) < prefixSize || data[0] != 0 {
		return data, nil
	}
	id := binary.BigEndian.Uint32(data[1:])
	t, known := r.known[id]
	if !known {
		var err error
		if t, err = r.client.fetchSchema(ctx, id); err != nil {
			return nil, err
		}
		r.known[id] = t
	}
	if t == nil {
		return data[prefixSize:], nil
	}
	// If the whole schema is "bytes", the value is written raw, without Avro's length prefix.
	if t.String() == `"bytes"` {
		return json.Marshal(data[prefixSize:])
	}
	var v any
	if rest, err := t.Decode(data[prefixSize:], &v); err != nil || len(rest) > 0 {
		return nil, fmt.Errorf("the value cannot be decoded with the Avro schema with id %d", id)
	}
	return appendJSON(nil, v), nil
}

// fetchSchema returns the schema with the given ID, or nil if it is not Avro.
func (c *Client) fetchSchema(ctx context.Context, id uint32) (*avro.Schema, error) {
	result, err := c.fetchConfluent(ctx, int64(id))
	if err != nil {
		return nil, err
	}
	if !slices.Contains([]string{"", "AVRO"}, result.SchemaType) {
		return nil, nil
	}
	return compileDecoder(result.Schema)
}

// entriesField names the only field of the Avro record that compileDecoder substitutes for each
// map. It is not a valid Avro name, so it cannot clash with a real field.
const entriesField = "@entries"

// compileDecoder parses an Avro schema, and adapts it so that decoded values keep the order of
// record fields and map entries when they are printed as JSON.
func compileDecoder(text string) (*avro.Schema, error) {
	s, err := parseAvro(text)
	if err != nil {
		return nil, err
	}
	root := s.Root()
	if root.Type == "bytes" {
		return avro.Parse(`"bytes"`)
	}
	// Decode each Avro map as an array of key-value pairs, which has the same binary encoding,
	// because a Go map would lose the order of the entries.
	for i, t := range slices.Backward(listTypes(root, "")) {
		if t.Values != nil {
			fields := []avro.SchemaField{{Name: "key", Type: avro.SchemaNode{Type: "string"}}, {Name: "value", Type: *t.Values}}
			entry := avro.SchemaNode{Type: "record", Name: fmt.Sprint("@entry", i), Namespace: t.scope, Fields: fields}
			// Wrap the array in an Avro record. The map may be in a union that already has an
			// array, and Avro allows only one array per union.
			fields = []avro.SchemaField{{Name: entriesField, Type: avro.SchemaNode{Type: "array", Items: &entry}}}
			*t.SchemaNode = avro.SchemaNode{Type: "record", Name: fmt.Sprint("@map", i), Namespace: t.scope, Fields: fields}
		}
	}
	// decodeRecord needs the field order of each Avro record, but receives only the schema's
	// custom properties. Store the field names in such a property.
	for _, t := range listTypes(root, "") {
		var names []any
		for _, f := range t.Fields {
			names = append(names, f.Name)
			t.Props = map[string]any{"@fields": names}
		}
	}
	return root.Schema(allowAnyName(), avro.CustomType{AvroType: "record", Decode: decodeRecord}, avro.CustomType{AvroType: "bytes", Decode: decodeDecimal})
}

// member is a field of a record or an entry of a map.
type member struct{ key, value any }

// decodeRecord returns the fields of an Avro record, or the entries of an Avro map, as
// key-value pairs in their original order.
func decodeRecord(v any, n *avro.SchemaNode) (any, error) {
	fields, members := v.(map[string]any), []member{}
	if entries, ok := fields[entriesField].([]any); ok {
		for _, entry := range entries {
			if pair, _ := entry.([]member); len(pair) == 2 {
				members = append(members, member{pair[0].value, pair[1].value})
			}
		}
		return members, nil
	}
	names, _ := n.Props["@fields"].([]any)
	for _, name := range names {
		members = append(members, member{name, fields[fmt.Sprint(name)]})
	}
	return members, nil
}

// maxScale caps the scale of a printed decimal. No supported database has a scale this large.
const maxScale = 1000

// decodeDecimal converts an Avro decimal to a JSON number. Other values of type bytes are left
// to the default decoder.
func decodeDecimal(v any, n *avro.SchemaNode) (any, error) {
	name, scale := logicalType(n)
	if name != "decimal" || scale < 0 {
		return nil, avro.ErrSkipCustomType
	}
	digits, negative := bytes.CutPrefix(java.AppendDecimal(nil, v.([]byte), 0), []byte("-"))
	return json.Number(java.AppendPlainDecimal(nil, digits, negative, int(min(scale, maxScale)))), nil
}

// appendJSON appends a decoded Avro value to dst as JSON.
func appendJSON(dst []byte, value any) []byte {
	switch v := value.(type) {
	case []member:
		dst = append(dst, '{')
		for _, m := range v {
			dst = append(appendJSON(dst, m.key), ':')
			dst = append(appendJSON(dst, m.value), ',')
		}
		return append(bytes.TrimSuffix(dst, []byte(",")), '}')
	case []any:
		dst = append(dst, '[')
		for _, item := range v {
			dst = append(appendJSON(dst, item), ',')
		}
		return append(bytes.TrimSuffix(dst, []byte(",")), ']')
	case float32, float64:
		number := fmt.Appendf(nil, "%g", v)
		if json.Valid(number) {
			return append(dst, number...)
		}
		value = string(number) // JSON has no NaN or infinity, so write a string
	case string:
		value = strings.ToValidUTF8(v, "\uFFFD")
	}
	text, _ := json.Marshal(value) // cannot fail for the remaining types
	return append(dst, text...)
}
