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

// Unmask reverses [Mask] for a configuration that a client sent back. It returns a copy in
// which each masked secret has its value from the stored configuration.
func Unmask(sent, stored Map) Map {
	x := tableIndex()
	shown, names := Map{}, map[string]string{}
	// Rebuild the property names that Mask returned. Iterate in Mask's order, because names
	// that collide after masking get extra asterisks in that order.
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
