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

// headerCache holds the last text header at each position. Most headers, such as Debezium's
// context, are equal in consecutive records, whose messages then share the strings.
type headerCache [16]struct{ name, value string }

// setMetadata sets m's key and properties from record i, and returns the key.
func (s *sink) setMetadata(m *pulsar.ProducerMessage, b *format.Batch, i int, cache *headerCache) []byte {
	if m.Properties == nil {
		m.Properties = map[string]string{}
	}
	clear(m.Properties)
	addHeaders(m.Properties, &b.Records[i], cache)
	key := b.Key(i)
	switch {
	case key == nil:
		key = []byte(s.Config.nullKey)
	case s.BinaryKeys || !utf8.Valid(key):
		key = base64.StdEncoding.AppendEncode(nil, key)
		m.Properties[keyEncoding] = "base64"
	}
	m.Key = string(key)
	return key
}

// addHeaders converts r's headers. The last header of a name wins, and a null one is omitted.
// A row's header cannot supply the message id, because read-back trusts that property.
func addHeaders(properties map[string]string, r *format.Record, cache *headerCache) {
	encoded, position := false, 0
	for name, value := range r.AllHeaders {
		if encoded {
			delete(properties, headerEncodingPrefix+string(name))
		}
		cached := &cache[position%len(cache)]
		position++
		switch {
		case string(name) == format.MessageIDHeader:
		case value == nil:
			delete(properties, string(name))
		case string(name) == cached.name && string(value) == cached.value:
			properties[cached.name] = cached.value
		case utf8.Valid(value):
			both := string(name) + string(value) // one allocation
			cached.name, cached.value = both[:len(name)], both[len(name):]
			properties[cached.name] = cached.value
		default:
			properties[string(name)] = base64.StdEncoding.EncodeToString(value)
			properties[headerEncodingPrefix+string(name)], encoded = "base64", true
		}
	}
	if id := r.MessageID(); len(id) > 0 {
		properties[format.MessageIDHeader] = string(id)
	}
}
