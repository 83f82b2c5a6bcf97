package transform

import (
	"math"
	"slices"
	"strconv"

	"cdcd/event"
	"cdcd/internal/java"
	"cdcd/sink/shape"
)

// recordSize cuts the long columns of a record that is too large.
// Source: io.debezium.transforms.EnforceRecordSize.
type recordSize struct {
	limit, least int
	ratio        float64
}

func newRecordSize(o *Options) Transform {
	t := &recordSize{limit: o.int("max.bytes", 0), least: o.int("min.field.size", 25000)}
	var err error
	if t.ratio, err = strconv.ParseFloat(o.text("compression.ratio", "1.0"), 64); err != nil || t.ratio <= 0 {
		o.fail("compression.ratio", "want a number above 0")
	}
	if t.limit <= 0 {
		o.fail("max.bytes", "want a number above 0")
	}
	if t.least < 0 {
		o.fail("min.field.size", "want a number that is not negative")
	}
	return t
}

func (t *recordSize) Apply(_ *Context, r *Record) (bool, error) {
	if r.IsTombstone() || r.Value.Schema.Kind != shape.Struct {
		return true, nil
	}
	before, after := r.Value.Field(envelopeBefore), r.Value.Field(envelopeAfter)
	if !isStruct(before) || !isStruct(after) {
		return true, nil
	}
	fixed := int64(len(r.Topic)+8) + 100*int64(len(r.Headers))
	key, value := r.Key, r.Value
	excess := func(row *shape.Row) (int64, error) {
		size := fixed + offsetSize(row.Event.Meta)
		for _, n := range []*shape.Node{key, value} {
			if n == nil {
				continue
			}
			v, err := n.Value(row)
			if err != nil {
				return 0, err
			}
			size += estimate(n.Schema, &v)
		}
		return int64(math.Ceil(float64(size)*t.ratio)) - int64(t.limit), nil
	}
	change, err := open(r.Value, false)
	if err != nil {
		return false, err
	}
	long := [2][]*shape.Node{t.long(before), t.long(after)}
	for i, name := range change.names {
		switch name {
		case envelopeBefore:
			change.parts[i] = t.cut(before, long[0], long[1], excess)
		case envelopeAfter:
			change.parts[i] = t.cut(after, long[1], long[0], excess)
		}
	}
	r.Value = &shape.Node{Schema: r.Value.Schema, Parts: change.parts}
	return true, nil
}

// offsetSize is what Debezium counts for the source's partition and offset: 100 for each
// entry. A copied row does not tell whether the server has GTIDs; most have them.
// Source: BinlogOffsetContext.getOffset.
func offsetSize(m *event.Meta) int64 {
	switch {
	case m.Snapshot == event.LastRow: // server; gtids, file, pos, ts_sec
		return 500
	case m.Snapshot != "": // and snapshot
		return 600
	case m.Txn != nil && m.Txn.GTID != "":
		return 800
	}
	return 700 // server; file, pos, ts_sec, server_id, event, row
}

// long are the columns of a row that may be cut.
func (t *recordSize) long(row *shape.Node) (parts []*shape.Node) {
	for _, part := range row.Open() {
		if part.Schema.Kind == shape.String || part.Schema.Kind == shape.Bytes && part.Schema.Name != shape.DecimalName {
			parts = append(parts, part)
		}
	}
	return parts
}

// cut is a row whose long columns give what is in excess. The rows before and after the
// change share it by how long their columns are, and so do the columns of a row.
func (t *recordSize) cut(row *shape.Node, long, others []*shape.Node, excess func(*shape.Row) (int64, error)) *shape.Node {
	if row.IsNull() {
		return row
	}
	parts := slices.Clone(row.Open())
	for i, part := range parts {
		if !slices.Contains(long, part) {
			continue
		}
		parts[i] = &shape.Node{Schema: part.Schema, Source: shape.Computed(func(r *shape.Row) (shape.Value, error) {
			v, err := part.Value(r)
			size := t.size(&v)
			if err != nil || size == 0 {
				return v, err
			}
			over, err := excess(r)
			if err != nil || over <= 0 {
				return v, err
			}
			own, err := t.sum(long, r)
			if err != nil {
				return v, err
			}
			other, err := t.sum(others, r)
			if err != nil {
				return v, err
			}
			share := math.Ceil(own / (own + other) * float64(over))
			left := max(0, size-int(math.Ceil(float64(size)/own*share)))
			if v.Kind == shape.String {
				v.Bytes = java.TruncateString(slices.Clone(v.Bytes), 0, left)
			} else {
				v.Bytes = v.Bytes[:left]
			}
			return v, nil
		})}
	}
	return &shape.Node{Schema: row.Schema, Parts: parts}
}

// sum is how long the values are that may be cut.
func (t *recordSize) sum(long []*shape.Node, r *shape.Row) (sum float64, err error) {
	for _, part := range long {
		v, err := part.Value(r)
		if err != nil {
			return 0, err
		}
		sum += float64(t.size(&v))
	}
	return sum, nil
}

// size is how long a value is that may be cut, 0 for a shorter one.
func (t *recordSize) size(v *shape.Value) int {
	n := len(v.Bytes)
	if v.Kind == shape.String {
		n = java.StringLength(v.Bytes)
	}
	if n <= t.least {
		return 0
	}
	return n
}

// estimate is about how much memory Java needs for a value.
// Source: io.debezium.util.ApproximateStructSizeCalculator.
func estimate(s *shape.Schema, v *shape.Value) int64 {
	switch {
	case v.Kind == shape.Pending: // the transaction's block, null unless it is asked for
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
		size += 8 + estimate(of, &v.Items[i])
	}
	return size
}
