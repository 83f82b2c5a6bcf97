package format

import (
	"encoding/binary"
	"fmt"
	"slices"

	"cdcd/sink/printer/json"
	"cdcd/sink/shape"
	"cdcd/sink/transform"
)

// The transaction block is the "transaction" field of a change event. It is called "late" here
// because it is inserted after encoding, when [Batch.Take] puts the records in binlog order.

// lateField describes how to replace placeholder bytes in an encoded value with the transaction
// metadata, or with one of its fields.
type lateField struct {
	field int // 1 + index of the transaction metadata field; 0 for all
	size  int // size of the placeholder in bytes
	write shape.Writer
}

// lateHeader is a header that holds the transaction block or one of its fields. It is null
// until [Batch.Take] fills it in.
type lateHeader struct {
	index int // index among the headers of the record template
	field int // 1 + index of the transaction metadata field; 0 for all
	write shape.Writer
}

// lateRecord holds the data that [Batch.Take] needs to count a record and fill in its
// transaction block.
type lateRecord struct {
	form *form
	gaps []shape.Gap // where to insert metadata into the encoded value, in order
	// changes is added to the transaction's event count before this record's metadata is
	// computed. It includes this record, unless it is a tombstone, and the changes of the same
	// event that transforms dropped just before it.
	changes   int
	prepended int // number of headers inserted before those of the template
}

// containsLate reports whether n is or contains a part of the transaction block.
func containsLate(n *shape.Node) bool {
	return n != nil && (isLate(n) || slices.ContainsFunc(n.Parts, containsLate))
}

func isLate(n *shape.Node) bool {
	if n == nil {
		return false
	}
	_, ok := n.Source.(shape.Late)
	return ok
}

// checkLate returns an error if transforms moved the transaction metadata to a part of the
// record where it cannot be inserted after encoding, such as the key.
func (enc *Encoder) checkLate(r *transform.Record) error {
	// The transaction metadata can be the entire value only with the JSON converter. The record
	// must also have a key: otherwise the value could start at buffer offset 0, which means
	// "nothing to insert".
	_, isJSON := enc.value.(json.Converter)
	switch {
	case containsLate(r.Key):
		return fmt.Errorf("key: %w", shape.ErrLate)
	case isLate(r.Value) && (!isJSON || r.Key == nil):
		return fmt.Errorf("value: %w", shape.ErrLate)
	}
	for _, h := range r.Headers {
		if containsLate(h.Value) && !isLate(h.Value) {
			return fmt.Errorf("header %s: %w", h.Name, shape.ErrLate)
		}
	}
	return nil
}

// appendLateFields appends an entry for each node in n that holds transaction metadata. The
// argument at is the name and path of n within the record's value.
func (enc *Encoder) appendLateFields(dst []lateField, n *shape.Node, at shape.Field) []lateField {
	if late, ok := n.Source.(shape.Late); ok {
		f := lateField{field: late.Field}
		f.size, f.write = enc.value.Gap(at)
		return append(dst, f)
	}
	for i, part := range n.Parts {
		if containsLate(part) {
			dst = enc.appendLateFields(dst, part, shape.Field{Name: n.Schema.Fields[i].Name, Schema: part.Schema, Path: append(slices.Clip(at.Path), i)})
		}
	}
	return dst
}

// addLate records where transaction metadata must be inserted into the current row's encoded
// value. In b.Data, the value begins at start, and the whole metadata struct belongs at
// blockAt, unless that is 0. The result is valid until [Batch.Reset], even if b.late is
// reallocated.
func (b *Batch) addLate(f *form, blockAt, start int, counted bool) *lateRecord {
	b.late = slices.Grow(b.late, 1)[:len(b.late)+1] // unlike append, keeps the element's gaps slice for reuse
	l := &b.late[len(b.late)-1]
	l.form, l.gaps = f, l.gaps[:0]
	l.changes, l.prepended, b.Dropped = b.Dropped, 0, 0
	if counted {
		l.changes++
	}
	if blockAt > 0 {
		l.gaps = append(l.gaps, shape.Gap{At: blockAt - start})
	}
	for _, g := range b.scratch.row.Gaps {
		l.gaps = append(l.gaps, shape.Gap{At: g.At - start, Field: g.Field})
	}
	if len(l.gaps) > 1 {
		slices.SortFunc(l.gaps, func(a, b shape.Gap) int { return a.At - b.At })
	}
	return l
}

// appendValue appends an encoded value, replacing its placeholders with the transaction
// metadata in block.
func (l *lateRecord) appendValue(dst, value []byte, block *shape.Value) []byte {
	at, start := 0, len(dst)
	// Match the fields in order, because the same metadata field may occur twice: as a string
	// and as a number.
	fields, next := l.form.lateFields, 0
	for _, g := range l.gaps {
		for range fields {
			if next == len(fields) {
				next = 0
			}
			f := &fields[next]
			if next++; f.field == g.Field {
				dst, at = f.write(append(dst, value[at:g.At]...), blockField(block, f.field)), g.At+f.size
				break
			}
		}
	}
	dst = append(dst, value[at:]...)
	if l.form.complete != nil && len(value) > 0 {
		return l.form.complete(dst, start, block)
	}
	return dst
}

// blockField returns one field of the transaction metadata, counting from 1, or the whole
// struct if field is 0.
func blockField(block *shape.Value, field int) *shape.Value {
	if field == 0 {
		return block
	}
	return &block.Items[field-1]
}

// fillHeaders returns a copy of a record's encoded headers, with the values of the transaction
// metadata headers filled in from block.
func (s *scratch) fillHeaders(headers []byte, l *lateRecord, block *shape.Value) []byte {
	dst, pending := s.headers, l.form.headers.late
	_, at := binary.Varint(headers)
	copied := 0
	for i := -l.prepended; len(pending) > 0; i++ {
		valueAt := skipBytes(headers, at)
		at = skipBytes(headers, valueAt)
		if i != pending[0].index {
			continue
		}
		s.header = pending[0].write(s.header[:0], blockField(block, pending[0].field))
		dst = append(dst, headers[copied:valueAt]...)
		dst = append(binary.AppendVarint(dst, int64(len(s.header))), s.header...)
		copied, pending = at, pending[1:]
	}
	return s.keepHeaders(append(dst, headers[copied:]...))
}

// skipBytes returns the index after the length-prefixed header name or value that starts at
// headers[at].
func skipBytes(headers []byte, at int) int {
	length, n := binary.Varint(headers[at:])
	return at + n + max(int(length), 0)
}
