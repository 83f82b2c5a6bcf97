package property

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
)

// Map holds a connector's properties. Like Kafka Connect, it accepts unquoted numbers and
// booleans in JSON, and omits properties that are null.
type Map map[string]string

// UnmarshalJSON decodes an object of strings, numbers and booleans. An error contains the
// property's name but not its value.
func (m *Map) UnmarshalJSON(text []byte) error {
	var raw map[string]json.RawMessage
	if err := json.Unmarshal(text, &raw); err != nil {
		return err
	}
	*m = make(Map, len(raw))
	for name, value := range raw {
		s, set, err := decodeScalar(value)
		if err != nil {
			return fmt.Errorf("%s: %w", PublicName(name), err)
		}
		if set {
			(*m)[name] = s
		}
	}
	return nil
}

func decodeScalar(value json.RawMessage) (text string, set bool, err error) {
	switch {
	case bytes.Equal(value, []byte("null")):
		return "", false, nil
	case value[0] == '"':
		err = json.Unmarshal(value, &text)
		return text, true, err
	case value[0] == '[':
		return "", false, errors.New("want a comma-separated string, not a list")
	case value[0] == '{':
		return "", false, errors.New("want a string, a number, true or false")
	}
	return string(value), true, nil
}
