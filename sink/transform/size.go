package transform

import (
	"math"
	"slices"
	"strconv"

	"cdcd/event"
	"cdcd/internal/base/java"
	"cdcd/sink/shape"
)

// Differences from Debezium:
//   - If EnforceRecordSize gets an oversized record with a DECIMAL or a BIT column, it truncates
//     text and bytes, but no DECIMAL; Debezium fails.
//   - Headers that a later transform adds to a truncated delete also reach its tombstone.
//   - The estimate assumes the usual number of offset entries. Debezium's is 100 bytes lower in
//     snapshots without GTIDs, and a few hundred higher with incremental snapshots or transaction
//     metadata.

// recordSize truncates the long columns of a record that is too large.
// Source: io.debezium.transforms.EnforceRecordSize.
type recordSize struct {
	maxBytes, minFieldSize int
	ratio                  float64
}

func newRecordSize(o *Options) Transform {
	t := &recordSize{maxBytes: o.readInt("max.bytes", 0), minFieldSize: o.readInt("min.field.size", 25000)}
	var err error
	if t.ratio, err = strconv.ParseFloat(java.Trim(o.readString("compression.ratio", "1.0")), 64); err != nil || !(t.ratio > 0) || math.IsInf(t.ratio, 0) {
		o.addError("compression.ratio", "must be a positive number")
	}
	if t.maxBytes <= 0 {
		o.addError("max.bytes", "must be a positive integer")
	}
	if t.minFieldSize < 0 {
		o.addError("min.field.size", "must not be negative")
	}
	return t
}

// differsFrom02 is always true, because cdcd 0.2 truncated less: it skipped default values, and
// records that lack the before or after field.
func (*recordSize) differsFrom02() bool { return true }

func (t *recordSize) Apply(c *Context, r *Record) (bool, error) {
	if r.IsTombstone() || r.Value.Schema.Kind != shape.Struct {
		return true, nil
	}
	before, after := r.Value.Field(envelopeBefore), r.Value.Field(envelopeAfter)
	if (!isStruct(before) && !isStruct(after)) || (c.legacyKeys && isStruct(before) != isStruct(after)) {
		return true, nil
	}
	envelope, err := copyFields(r.Value, false)
	if err != nil {
		return false, err
	}
	excess := t.excessBytes(r)
	inBefore, inAfter := truncatableColumns(c, before), truncatableColumns(c, after)
	for i, name := range envelope.names {
		switch name {
		case envelopeBefore:
			envelope.parts[i] = t.truncateRow(before, inBefore, inAfter, excess)
		case envelopeAfter:
			envelope.parts[i] = t.truncateRow(after, inAfter, inBefore, excess)
		}
	}
	r.Value = &shape.Node{Schema: r.Value.Schema, Parts: envelope.parts}
	return true, nil
}

// excessBytes returns a node that computes by how many bytes the record's estimated size
// exceeds max.bytes.
func (t *recordSize) excessBytes(r *Record) *shape.Node {
	fixed := int64(len(r.Topic)+8) + 100*int64(len(r.Headers))
	key, value := r.Key, r.Value
	n := &shape.Node{Schema: shape.Plain(shape.Int64), Source: shape.Computed(func(row *shape.Row) (shape.Value, error) {
		size := fixed + offsetSize(row.Event.Meta)
		for _, n := range []*shape.Node{key, value} {
			if n == nil {
				continue
			}
			v, err := n.Value(row)
			if err != nil {
				return v, err
			}
			size += estimateSize(n.Schema, &v)
		}
		return shape.Integer(shape.Int64, int64(math.Ceil(float64(size)*t.ratio))-int64(t.maxBytes)), nil
	})}
	return n.Cached()
}

// offsetSize returns Debezium's size estimate for the source partition and offset: 100 bytes
// per entry. For a snapshot row it assumes that the server has GTIDs.
//
// Source: BinlogOffsetContext.getOffset.
func offsetSize(m *event.Meta) int64 {
	switch {
	case m.Snapshot == event.LastRow: // 100 bytes each for server, gtids, file, pos and ts_sec
		return 500
	case m.Snapshot != "": // the same five entries, plus "snapshot"
		return 600
	case m.Txn != nil && m.Txn.GTID != "":
		return 800
	}
	// Debezium counts 100 bytes each for server, file, pos, ts_sec, server_id, event and row.
	return 700
}

// truncatableColumns returns the fields of a row image, with nil in place of each field that is
// not a string or bytes. The returned fields replace a null value with their default, unless
// c.legacyKeys is set.
func truncatableColumns(c *Context, row *shape.Node) []*shape.Node {
	if !isStruct(row) {
		return nil
	}
	columns := slices.Clone(row.Open())
	for i, part := range columns {
		switch s := part.Schema; {
		case s.Kind != shape.String && (s.Kind != shape.Bytes || s.Name == shape.DecimalName):
			columns[i] = nil
		case !c.legacyKeys:
			columns[i] = part.Defaulted()
		}
	}
	return columns
}

// truncateRow shortens the long columns of a row image to fit max.bytes. The excess bytes are
// divided between the before and after images, and then between the columns of each, in
// proportion to their lengths.
func (t *recordSize) truncateRow(row *shape.Node, columns, otherImage []*shape.Node, excess *shape.Node) *shape.Node {
	if len(columns) == 0 {
		return row
	}
	parts := slices.Clone(row.Open())
	for i, column := range columns {
		if column == nil {
			continue
		}
		original := parts[i]
		parts[i] = &shape.Node{Schema: original.Schema, Source: shape.Computed(func(r *shape.Row) (shape.Value, error) {
			v, err := column.Value(r)
			if err != nil {
				return v, err
			}
			switch length, err := t.truncatedLength(r, t.truncatableLength(&v), columns, otherImage, excess); {
			case err != nil:
				return v, err
			case length >= 0 && v.Kind == shape.String:
				v.Bytes = java.TruncateString(slices.Clone(v.Bytes), 0, length)
			case length >= 0:
				v.Bytes = v.Bytes[:length]
			case column != original:
				// Nothing was truncated. Return the original value, because v may hold the
				// column's default in place of a null.
				return original.Value(r)
			}
			return v, nil
		})}
	}
	return &shape.Node{Schema: row.Schema, Parts: parts}
}

// truncatedLength returns the new length of a value, or -1 if it is not truncated.
func (t *recordSize) truncatedLength(r *shape.Row, length int, columns, otherImage []*shape.Node, excess *shape.Node) (int, error) {
	if length == 0 {
		return -1, nil
	}
	over, err := excess.Value(r)
	if err != nil || over.Int64() <= 0 {
		return -1, err
	}
	own, err := t.totalLength(r, columns)
	if err != nil {
		return -1, err
	}
	other, err := t.totalLength(r, otherImage)
	share := math.Ceil(own / (own + other) * float64(over.Int64()))
	return max(0, length-int(math.Ceil(float64(length)/own*share))), err
}

func (t *recordSize) totalLength(r *shape.Row, columns []*shape.Node) (sum float64, err error) {
	for _, column := range columns {
		if column == nil {
			continue
		}
		v, err := column.Value(r)
		if err != nil {
			return 0, err
		}
		sum += float64(t.truncatableLength(&v))
	}
	return sum, nil
}

// truncatableLength returns the length of a value, or 0 if it does not exceed min.field.size.
func (t *recordSize) truncatableLength(v *shape.Value) int {
	n := len(v.Bytes)
	if v.Kind == shape.String && n > t.minFieldSize {
		n = java.StringLength(v.Bytes)
	}
	if n <= t.minFieldSize {
		return 0
	}
	return n
}

// estimateSize returns Debezium's estimate of the memory that Java needs for a value.
// Source: io.debezium.util.ApproximateStructSizeCalculator.
func estimateSize(s *shape.Schema, v *shape.Value) int64 {
	switch {
	case v.Kind == shape.Pending: // the transaction block is not known yet
		return 0
	case s.Kind == shape.String && !v.Null():
		return 56 + int64(len(v.Bytes))
	case s.Kind == shape.Bytes && !v.Null():
		return 24 + int64(len(v.Bytes))
	case s.Kind == shape.String, s.Kind == shape.Bytes, s.Kind >= shape.Array && v.Null():
		return 0
	case s.Kind < shape.Array:
		return 24
	}
	size := map[shape.Kind]int64{shape.Struct: 56, shape.Array: 64, shape.Map: 88}[s.Kind]
	for i := range v.Items {
		of := s.Items
		switch {
		case s.Kind == shape.Struct:
			of = s.Fields[i].Schema
		case s.Kind == shape.Map && i%2 == 0:
			of = s.Keys
		}
		size += 8 + estimateSize(of, &v.Items[i])
	}
	return size
}
