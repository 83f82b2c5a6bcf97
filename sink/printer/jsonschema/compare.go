package jsonschema

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"
)

// Same reports whether two schemas have the same fields with the same types. Titles,
// descriptions, defaults and Kafka Connect's annotations may differ, except the scale of a
// decimal that is written as bytes.
func Same(ours, registered string) bool {
	var a, b any
	if json.Unmarshal([]byte(ours), &a) != nil || json.Unmarshal([]byte(registered), &b) != nil {
		return false
	}
	ourScales, registeredScales := map[string]string{}, map[string]string{}
	collectScales(ourScales, "", a)
	collectScales(registeredScales, "", b)
	for path, scale := range registeredScales {
		if own, ok := ourScales[path]; ok && own != scale {
			return false
		}
	}
	return reflect.DeepEqual(normalizeSchema(a), normalizeSchema(b))
}

// collectScales stores in scales the scale of each bytes-encoded decimal in schema, keyed by
// its path in the schema.
func collectScales(scales map[string]string, path string, schema any) {
	switch s := schema.(type) {
	case []any:
		for _, alternative := range s {
			collectScales(scales, path, alternative)
		}
	case map[string]any:
		parameters, _ := s["connect.parameters"].(map[string]any)
		if scale, ok := parameters["scale"].(string); ok && s["type"] == "string" {
			scales[path] = scale
		}
		for name, member := range s {
			collectScales(scales, path+"/"+name, member)
		}
	}
}

// normalizeSchema keeps only the members of a schema that constrain values, and sorts the oneOf
// alternatives.
func normalizeSchema(schema any) any {
	s, ok := schema.(map[string]any)
	if !ok {
		return schema
	}
	out := map[string]any{}
	for name, v := range s {
		switch name {
		case "title", "description", "default", "$schema", "$id":
		case "properties":
			properties := map[string]any{}
			fields, _ := v.(map[string]any)
			for field, schema := range fields {
				properties[field] = normalizeSchema(schema)
			}
			out[name] = properties
		case "oneOf":
			list, _ := v.([]any)
			texts := make([]string, len(list))
			for i, schema := range list {
				text, _ := json.Marshal(normalizeSchema(schema)) // cannot fail: the value was parsed from JSON
				texts[i] = string(text)
			}
			slices.Sort(texts)
			out[name] = texts
		case "items", "additionalProperties":
			out[name] = normalizeSchema(v)
		default:
			if !strings.HasPrefix(name, "connect.") {
				out[name] = v
			}
		}
	}
	return out
}
