package signal

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
)

// errMessage describes the expected message format.
var errMessage = errors.New(`want a JSON object with "type", "data" and an optional "id"; data must be an object or a string that contains one`)

// Message is the JSON representation of a signal in Kafka, in a file and over HTTP. It may
// contain row values, so it is never logged.
type Message struct {
	ID   string `json:"id,omitempty"` // optional
	Type string `json:"type"`
	Data string `json:"data,omitempty"` // a JSON document
}

// ReadMessage parses a JSON object with the fields id, type and data. The optional id may be a
// string or a number. The optional data may be an object or a string that contains one; its
// content is not validated. Errors wrap [ErrMalformed].
// Source: KafkaSignalChannel.processSignal, FileSignalChannel.readSignalString.
func ReadMessage(text []byte) (Message, error) {
	var m struct {
		ID   json.RawMessage `json:"id"`
		Type *string         `json:"type"`
		Data json.RawMessage `json:"data"`
	}
	if err := json.Unmarshal(text, &m); err != nil || m.Type == nil {
		return Message{}, fmt.Errorf("%w: %w", ErrMalformed, errMessage)
	}
	id, err1 := stringOrRaw(m.ID, "-0123456789")
	data, err2 := stringOrRaw(m.Data, "{")
	if err1 != nil || err2 != nil {
		return Message{}, fmt.Errorf("%w: %w", ErrMalformed, errMessage)
	}
	return Message{ID: id, Type: *m.Type, Data: data}, nil
}

// Text returns the JSON encoding that [ReadMessage] parses.
func (m Message) Text() []byte {
	text, _ := json.Marshal(m) // cannot fail for strings
	return text
}

// Signal parses the message's data.
func (m Message) Signal() (Signal, error) { return Parse(m.ID, m.Type, m.Data) }

// ParseMessage parses a message and its data.
func ParseMessage(text []byte) (Signal, error) {
	m, err := ReadMessage(text)
	if err != nil {
		return Signal{}, err
	}
	return m.Signal()
}

// stringOrRaw returns the content of a JSON string, or the raw value if it starts with one of
// the bytes in rawPrefixes. It returns "" for null or a missing value.
func stringOrRaw(value json.RawMessage, rawPrefixes string) (string, error) {
	if len(value) == 0 || string(value) == "null" {
		return "", nil
	}
	if strings.IndexByte(rawPrefixes, value[0]) >= 0 {
		return string(value), nil
	}
	var text string
	err := json.Unmarshal(value, &text)
	return text, err
}
