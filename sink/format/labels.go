package format

import (
	"encoding/binary"

	"cdcd/sink/shape"
)

// converterHeaders are the encoded headers that a [shape.Labeler] adds for a key or a value.
type converterHeaders struct {
	count   int64
	encoded []byte
}

// compileLabels encodes the record headers that converter p adds for schema s. It returns nil
// if there are none.
func compileLabels(p shape.Printer, topic string, s *shape.Schema) (l *converterHeaders, err error) {
	labeler, ok := p.(shape.Labeler)
	if !ok || s == nil {
		return nil, nil
	}
	list, err := labeler.Labels(topic, s)
	if len(list) == 0 {
		return nil, err
	}
	l = &converterHeaders{count: int64(len(list))}
	for _, h := range list {
		l.encoded = appendHeader(l.encoded, h.Name, h.Value)
	}
	return l, err
}

// appendLabels adds the headers of the key and value converters to r. A converter adds none if
// its key or value is null.
func (s *scratch) appendLabels(r *Record, key, value *converterHeaders) {
	if key == nil || r.KeyLen < 0 {
		key = &converterHeaders{}
	} else {
		r.flags |= flagKeyLabels
	}
	if value == nil || r.ValueLen < 0 {
		value = &converterHeaders{}
	}
	if key.count+value.count == 0 {
		return
	}
	count, n := binary.Varint(r.Headers)
	dst := binary.AppendVarint(s.headers, count+key.count+value.count)
	r.Headers = s.keepHeaders(append(append(append(dst, r.Headers[n:]...), key.encoded...), value.encoded...))
}
