package format

import (
	"encoding/binary"
	"fmt"
	"slices"

	"cdcd/sink/printer/json"
	"cdcd/sink/shape"
	"cdcd/sink/transform"
)

// The transaction block is "late": it is known only when [Batch.Take] puts records in order.

// lateField describes the placeholder for the transaction block, or for one of its fields, in a
// value.
type lateField struct {
	field int // see [shape.Late].Field
	size  int // size of the placeholder in bytes
	write shape.Writer
}

// lateHeader is a header that holds the transaction block or one of its fields. It is null
// until [Batch.Take] fills it in.
type lateHeader struct {
	index int // index among the form's headers
	field int // see [shape.Late].Field
	write shape.Writer
}

// lateRecord holds the data that [Batch.Take] needs to count a record and fill in its
// transaction block.
type lateRecord struct {
	form *form
	gaps []shape.Gap // offsets into the value, in order
	// changes is how many changes to count first: those of the same event that were dropped
	// since the previous late record, and this record unless it is a tombstone.
	changes   int
	prepended int // number of headers before the form's own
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

// checkLate returns an error if a record has the transaction block where it cannot be filled in.
func (enc *Encoder) checkLate(r *transform.Record) error {
	// Only the JSON converter can leave a gap for a whole value. A key must precede the gap,
	// because offset 0 means no gap.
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

// appendLateFields appends the late fields of n. at describes the location of n in the value.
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

// addLate records the gaps of the current row's value. blockAt and start are the offsets in
// b.Data of the whole block, if there is one, and of the value. The result is valid until
// [Batch.Reset]; if b.late grows, it keeps pointing to the old array.
func (b *Batch) addLate(f *form, blockAt, start int, counted bool) *lateRecord {
	b.late = slices.Grow(b.late, 1)[:len(b.late)+1] // reuses the memory of gaps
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

// appendValue appends a value with its gaps filled in.
func (l *lateRecord) appendValue(dst, value []byte, block *shape.Value) []byte {
	at, start := 0, len(dst)
	fields, next := l.form.lateFields, 0 // a field may occur twice, as a string and as a number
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

// blockField returns the part of a block that [shape.Late].Field selects.
func blockField(block *shape.Value, field int) *shape.Value {
	if field == 0 {
		return block
	}
	return &block.Items[field-1]
}

// fillHeaders returns a copy of a record's headers with the values of the late ones.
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

// skipBytes returns the offset after the header name or value that starts at an offset.
func skipBytes(headers []byte, at int) int {
	length, n := binary.Varint(headers[at:])
	return at + n + max(int(length), 0)
}
