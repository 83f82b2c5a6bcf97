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
	// field selects a field of the transaction metadata, counting from 1. Zero selects the
	// whole struct.
	field int
	size  int // size of the placeholder in bytes
	write shape.Writer
}

// lateHeader is a header that holds the transaction block or one of its fields. It is null
// until [Batch.Take] fills it in.
type lateHeader struct {
	index int // index among the headers of the record template
	// field selects a field of the transaction metadata, counting from 1. Zero selects the
	// whole struct.
	field int
	write shape.Writer
}

// lateRecord describes an encoded record that still lacks its transaction metadata.
// [Batch.Take] uses it to update the event counts and insert the metadata.
type lateRecord struct {
	form *form
	gaps []shape.Gap // where to insert metadata into the encoded value, in order
	// changes is added to the transaction's event count before this record's metadata is
	// computed. The record itself counts as 1, or as 0 if it is a tombstone. Each change that
	// transforms dropped since the previous record of the row event adds 1.
	changes   int
	prepended int // headers added in front later, such as cdcd.unavailable
}

// containsLate reports whether n or any node below it holds transaction metadata.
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
	// A value that consists only of transaction metadata requires the JSON converter and a
	// record key. Without a key, the value could start at offset 0 of the batch's buffer, and
	// addLate treats that offset as "nothing to insert".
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

// appendLateFields appends a lateField for each node in the tree n that holds transaction
// metadata. The last argument is the name and path of n within the record's value.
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

// addLate notes where to insert transaction metadata into the current row's encoded value. The
// result is valid until [Batch.Reset], even if b.late is reallocated.
//
// Two arguments are offsets into b.Data:
//   - blockAt: where to insert the whole metadata struct, or 0 for nowhere
//   - start: the first byte of the value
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

// appendValue appends a record's encoded value to dst, and replaces the placeholders in the
// value with the given transaction metadata.
func (l *lateRecord) appendValue(dst, value []byte, block *shape.Value) []byte {
	at, start := 0, len(dst)
	// Start each search after the previous match. The same metadata field may occur twice, as a
	// string and as a number, and each occurrence has its own writer.
	fields, next := l.form.lateFields, 0
	for _, g := range l.gaps {
		for range fields {
			if next == len(fields) {
				next = 0
			}
			f := &fields[next]
			next++
			if f.field == g.Field {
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
	_, rest := cutBytes(headers[at:])
	return len(headers) - len(rest)
}
