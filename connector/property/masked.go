package property

import (
	"encoding/json"
	"errors"
	"maps"
	"slices"
)

// Scalar converts a JSON value to a property value. Numbers and booleans keep their spelling.
// An error never contains the value.
func Scalar(value json.RawMessage) (string, error) {
	text, set, err := decodeScalar(value)
	if err == nil && !set {
		err = errors.New("want a string, not null")
	}
	return text, err
}

// Unmask returns a copy of a configuration that a client sent, in which the secrets that [Mask]
// replaced with asterisks are restored from the stored configuration.
func Unmask(sent, stored Map) Map {
	x := tableIndex()
	shown, names := Map{}, map[string]string{}
	// Use the same order as Mask, because it determines the masked names.
	for _, name := range slices.Sorted(maps.Keys(stored)) {
		public := maskName(shown, name)
		shown[public], names[public] = "", name
	}
	out := make(Map, len(sent))
	for name, value := range sent {
		own, known := names[name]
		if !known {
			out[name] = value
			continue
		}
		if value == mask && x.classifyValue(own, stored[own]) != notSecret {
			value = stored[own]
		}
		out[own] = value
	}
	return out
}
