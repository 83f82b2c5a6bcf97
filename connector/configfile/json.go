package configfile

import (
	"bytes"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"unicode/utf8"

	"cdcd/connector/property"
	"cdcd/internal/base/message"
)

// parseJSON decodes text and keeps numbers exactly as written.
func parseJSON(text []byte) (value any, err error) {
	// Check the syntax with Unmarshal first, because its errors include the byte offset.
	if err := json.Unmarshal(text, &value); err != nil {
		return nil, message.ExplainJSONError(text, err)
	}
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	value = nil
	return value, errors.Join(d.Decode(&value))
}

// stripJSONExtensions replaces comments (//, # and /* */) and trailing commas with spaces. All
// other bytes keep their offsets.
func stripJSONExtensions(text []byte) []byte {
	out := slices.Clone(text)
	comma := -1 // the index of the previous token if it is a comma
	for i := 0; i < len(out); i++ {
		switch c := out[i]; {
		case c == '"':
			i, comma = endOfString(out, i), -1
		case c == '#' || (c == '/' && i+1 < len(out) && (out[i+1] == '/' || out[i+1] == '*')):
			end := endOfComment(out, i)
			fillWithSpaces(out[i:end])
			i = end - 1
		case c == ',':
			comma = i
		case (c == '}' || c == ']') && comma >= 0:
			out[comma], comma = ' ', -1
		case !bytes.ContainsRune([]byte(" \t\r\n"), rune(c)):
			comma = -1
		}
	}
	return out
}

// endOfString returns the index at which the quoted string that starts at i ends.
func endOfString(text []byte, i int) int {
	for i++; i < len(text) && text[i] != '"' && text[i] != '\n'; i++ {
		if text[i] == '\\' {
			i++
		}
	}
	return i
}

// endOfComment returns the index after the comment that starts at i.
func endOfComment(text []byte, i int) int {
	mark := []byte("\n")
	if text[i] == '/' && text[i+1] == '*' {
		mark = []byte("*/")
	}
	length := bytes.Index(text[i:], mark)
	if length < 0 {
		return len(text)
	}
	return i + length + len(mark)
}

func fillWithSpaces(text []byte) {
	for i, c := range text {
		if c != '\n' && c != '\r' {
			text[i] = ' '
		}
	}
}

// extractName returns the connector name from an otherwise invalid file, or "" if it finds
// none.
func extractName(text []byte) string {
	var named struct {
		Name string `json:"name"`
	}
	if err := json.Unmarshal(text, &named); err != nil || !isValidName(named.Name) || strings.ContainsRune(named.Name, utf8.RuneError) {
		return ""
	}
	return named.Name
}

// duplicateKeys returns the keys that occur more than once in a JSON object. The secret salt in
// a column.mask.hash key is masked.
func duplicateKeys(text []byte) []string {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	return removeDuplicates(appendDuplicateKeys(nil, d))
}

// appendDuplicateKeys consumes one JSON value and appends its duplicate keys to names. It
// ignores errors because parseJSON has already checked the syntax and nesting depth.
func appendDuplicateKeys(names []string, d *json.Decoder) []string {
	start, _ := d.Token()
	if _, composite := start.(json.Delim); !composite {
		return names
	}
	seen := map[string]bool{}
	for d.More() {
		if start == json.Delim('{') {
			key, _ := d.Token()
			name, _ := key.(string)
			if seen[name] {
				names = append(names, property.PublicName(name))
			}
			seen[name] = true
		}
		names = appendDuplicateKeys(names, d)
	}
	_, _ = d.Token()
	return names
}
