package combination

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"strings"
)

// record is a copy of a record that the pipeline wrote. A nil key or value is a Kafka null.
type record struct {
	topic      string
	key, value []byte
	headers    []header
	partition  int
	keyed      bool // the key selects the partition
	timestamp  int64
}

type header struct {
	name  string
	value []byte
}

func (r *record) headerValue(name string) []byte {
	for _, h := range r.headers {
		if h.name == name {
			return h.value
		}
	}
	return nil
}

func (r *record) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "topic %s, partition %d, timestamp %d\n  key   %s\n  value %s", r.topic, r.partition, r.timestamp, abbreviate(r.key), abbreviate(r.value))
	for _, h := range r.headers {
		fmt.Fprintf(&b, "\n  header %s: %s", h.name, abbreviate(h.value))
	}
	return b.String()
}

// abbreviate quotes a record key or value for a message. It omits the "schema" field of JSON.
func abbreviate(b []byte) string {
	if b == nil {
		return "null"
	}
	if i := bytes.Index(b, []byte(`},"payload":`)); i >= 0 && bytes.HasPrefix(b, []byte(`{"schema":`)) {
		b = b[i+2:]
	}
	return fmt.Sprintf("%#q", b)
}

// parseHeaders reads the headers of a Kafka v2 record, and reports whether they are well formed.
func parseHeaders(b []byte) (headers []header, ok bool) {
	if len(b) == 0 {
		return nil, true
	}
	ok = true
	varint := func() int {
		v, n := binary.Varint(b)
		ok = ok && n > 0 && v >= -1 && v <= int64(len(b)-n)
		if !ok {
			return -1
		}
		b = b[n:]
		return int(v)
	}
	field := func() (value []byte) {
		if n := varint(); n >= 0 {
			value, b = b[:n], b[n:]
		}
		return value
	}
	for range varint() {
		headers = append(headers, header{name: string(field()), value: field()})
	}
	return headers, ok && len(b) == 0
}
