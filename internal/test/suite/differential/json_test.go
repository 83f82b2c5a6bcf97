package differential

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// jsonObject is a JSON object that keeps the order of its keys.
type jsonObject []jsonMember

type jsonMember struct {
	Key   string
	Value any
}

func (o jsonObject) get(key string) any {
	if i := slices.IndexFunc(o, func(m jsonMember) bool { return m.Key == key }); i >= 0 {
		return o[i].Value
	}
	return nil
}

func (o jsonObject) without(key string) jsonObject {
	return slices.DeleteFunc(slices.Clone(o), func(m jsonMember) bool { return m.Key == key })
}

// parseJSON returns the value at the start of text. A repeated key has its last value.
func parseJSON(text string) any {
	d := json.NewDecoder(strings.NewReader(text))
	d.UseNumber()
	return decodeJSON(d)
}

func decodeJSON(d *json.Decoder) any {
	token, _ := d.Token()
	if token != json.Delim('{') && token != json.Delim('[') {
		return token
	}
	object, array := jsonObject{}, []any{}
	for at := int64(-1); d.More() && at < d.InputOffset(); { // invalid text stops the decoder
		at = d.InputOffset()
		v := decodeJSON(d)
		if key, ok := v.(string); ok && token == json.Delim('{') {
			if i := slices.IndexFunc(object, func(m jsonMember) bool { return m.Key == key }); i >= 0 {
				object[i].Value = decodeJSON(d)
			} else {
				object = append(object, jsonMember{key, decodeJSON(d)})
			}
		}
		array = append(array, v)
	}
	_, _ = d.Token()
	if token == json.Delim('{') {
		return object
	}
	return array
}

// walkJSON replaces each object, innermost first. isItem is true for an item of an array.
func walkJSON(v any, isItem bool, visit func(o jsonObject, isItem bool) jsonObject) any {
	switch v := v.(type) {
	case jsonObject:
		for i := range v {
			v[i].Value = walkJSON(v[i].Value, false, visit)
		}
		return visit(v, isItem)
	case []any:
		for i := range v {
			v[i] = walkJSON(v[i], true, visit)
		}
	}
	return v
}

var jsonLine = regexp.MustCompile(`(?m)^(  (?:value|header [^:]*): )(\{".*)$`)

// mapJSONLines changes the values and headers in a description that are JSON objects.
func mapJSONLines(description string, change func(v any) any) string {
	return jsonLine.ReplaceAllStringFunc(description, func(line string) string {
		parts := jsonLine.FindStringSubmatch(line)
		return fmt.Sprintf("%s%#v", parts[1], change(parseJSON(parts[2])))
	})
}
