package pulsar

import (
	"encoding/base64"
	"unicode/utf8"

	"github.com/apache/pulsar-client-go/pulsar"

	"cdcd/sink/format"
)

// Pulsar's keys and properties are strings. These properties identify those that are in base64.
const (
	keyEncoding          = "cdcd.key.encoding"
	headerEncodingPrefix = "cdcd.header.encoding."
)

// setMetadata sets m's key and properties from record i, and returns the key.
func (t *Target) setMetadata(m *pulsar.ProducerMessage, b *format.Batch, i int) []byte {
	if m.Properties == nil {
		m.Properties = map[string]string{}
	}
	clear(m.Properties)
	addHeaders(m.Properties, &b.Records[i])
	key := b.Key(i)
	switch {
	case key == nil:
		key = []byte(t.Config.NullKey)
	case t.BinaryKeys || !utf8.Valid(key):
		key = base64.StdEncoding.AppendEncode(nil, key)
		m.Properties[keyEncoding] = "base64"
	}
	m.Key = string(key)
	return key
}

// addHeaders converts r's headers. The last header of a name wins, and a null one is omitted.
// A row's header cannot supply the message id, because read-back trusts that property.
func addHeaders(properties map[string]string, r *format.Record) {
	encoded := false
	for name, value := range r.AllHeaders {
		if encoded {
			delete(properties, headerEncodingPrefix+string(name))
		}
		switch {
		case string(name) == format.MessageIDHeader:
		case value == nil:
			delete(properties, string(name))
		case utf8.Valid(value):
			both := string(name) + string(value) // one allocation
			properties[both[:len(name)]] = both[len(name):]
		default:
			properties[string(name)] = base64.StdEncoding.EncodeToString(value)
			properties[headerEncodingPrefix+string(name)], encoded = "base64", true
		}
	}
	if id := r.MessageID(); len(id) > 0 {
		properties[format.MessageIDHeader] = string(id)
	}
}
