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
func Same(ours, there string) bool {
	var a, b any
	if json.Unmarshal([]byte(ours), &a) != nil || json.Unmarshal([]byte(there), &b) != nil {
		return false
	}
	ourScales, theirScales := map[string]string{}, map[string]string{}
	collectScales(ourScales, "", a)
	collectScales(theirScales, "", b)
	for path, scale := range theirScales {
		if own, ok := ourScales[path]; ok && own != scale {
			return false
		}
	}
	return reflect.DeepEqual(essence(a), essence(b))
}

// collectScales adds the scales of the decimals that are written as bytes, by their path.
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

// essence is what a schema says of values: the members that do, with their names in the
// order of Go's maps, and alternatives in order.
func essence(schema any) any {
	s, ok := schema.(map[string]any)
	if !ok {
		return schema
	}
	out := map[string]any{}
	for name, v := range s {
		switch name {
		case "title", "description", "default", "$schema", "$id":
		case "properties":
			of := map[string]any{}
			fields, _ := v.(map[string]any)
			for field, schema := range fields {
				of[field] = essence(schema)
			}
			out[name] = of
		case "oneOf":
			list, _ := v.([]any)
			texts := make([]string, len(list))
			for i, schema := range list {
				text, _ := json.Marshal(essence(schema)) // it was JSON
				texts[i] = string(text)
			}
			slices.Sort(texts)
			out[name] = texts
		case "items", "additionalProperties":
			out[name] = essence(v)
		default:
			if !strings.HasPrefix(name, "connect.") {
				out[name] = v
			}
		}
	}
	return out
}
