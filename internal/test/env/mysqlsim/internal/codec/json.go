package codec

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"cdcd/internal/test/env/mysqlsim/internal/sqlerr"
)

// The type bytes of MySQL's binary JSON.
const jsonObject, jsonArray, jsonLiteral, jsonInt16, jsonString = 0, 2, 4, 5, 12

// encodeJSON supports documents below 64 KB whose scalars are strings, 16-bit integers and null.
func encodeJSON(text string) string {
	var document any
	must(0, json.Unmarshal([]byte(text), &document))
	kind, data := encodeJSONValue(document)
	return string(append([]byte{kind}, data...))
}

func encodeJSONValue(v any) (kind byte, data []byte) {
	switch v := v.(type) {
	case nil:
		return jsonLiteral, []byte{0}
	case float64:
		return jsonInt16, littleEndian(must(strconv.ParseInt(fmt.Sprint(v), 10, 16)), 2)
	case string:
		return jsonString, append(binary.AppendUvarint(nil, uint64(len(v))), v...)
	case []any:
		return jsonArray, encodeJSONContainer(nil, v)
	case map[string]any:
		keys := slices.SortedFunc(maps.Keys(v), func(a, b string) int { return cmp.Or(len(a)-len(b), cmp.Compare(a, b)) })
		var values []any
		for _, key := range keys {
			values = append(values, v[key])
		}
		return jsonObject, encodeJSONContainer(keys, values)
	}
	panic(sqlerr.Unsupported("JSON value %v", v))
}

// encodeJSONContainer writes a header with the offset of each key and value, and then their data.
func encodeJSONContainer(keys []string, values []any) []byte {
	var entries, body []byte
	offset := func() []byte { return littleEndian(4+4*len(keys)+3*len(values)+len(body), 2) }
	for _, key := range keys {
		entries = slices.Concat(entries, offset(), littleEndian(len(key), 2))
		body = append(body, key...)
	}
	for _, v := range values {
		kind, data := encodeJSONValue(v)
		if kind == jsonLiteral || kind == jsonInt16 { // stored in place of the offset
			entries = slices.Concat(entries, []byte{kind}, data, make([]byte, 2-len(data)))
			continue
		}
		entries = slices.Concat(entries, []byte{kind}, offset())
		body = append(body, data...)
	}
	return slices.Concat(littleEndian(len(values), 2), offset(), entries, body)
}
