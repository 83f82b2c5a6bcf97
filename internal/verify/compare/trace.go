package compare

import (
	"slices"

	"cdcd/event"
	"cdcd/sink/shape"
	"cdcd/sink/transform"
)

// inputs lists what a value is computed from.
type inputs struct {
	columns []int // in any row image; sorted
	before  bool  // a column is read from the row before the change
	event   bool  // metadata of the change is read, such as its time or position
}

// onlyRow reports whether the row after the change determines the value.
func (in inputs) onlyRow() bool { return !in.before && !in.event }

// tracer finds the inputs of transformed fields. Transforms hide them in closures, so it instruments
// a template's sources, and evaluates the fields for a sample row.
type tracer struct {
	sample *shape.Row
	seen   inputs
	probe  *shape.Value // if set, it replaces the number or bytes of every column
}

// tracedReading notifies a tracer when its column is read.
type tracedReading struct {
	tracer *tracer
	column *shape.Column
}

func (r tracedReading) Read(v *event.Value, room *shape.Arena) shape.Value {
	r.tracer.noteColumn(r.column)
	read := r.column.Reading.Read(v, room)
	switch probe := r.tracer.probe; {
	case probe == nil:
	case read.Kind == shape.String || read.Kind == shape.Bytes:
		read.Bytes = slices.Clone(probe.Bytes)
	case read.Kind == shape.Array:
		read.Items = nil
	default:
		read.Num = probe.Num
	}
	return read
}

func (t *tracer) noteColumn(c *shape.Column) {
	t.seen.columns = append(t.seen.columns, c.Index)
	t.seen.before = t.seen.before || c.Image == shape.Before || c.Image == shape.Other
}

func (t *tracer) instrumentRecord(r transform.Record) transform.Record {
	r.Key, r.Value, r.Deleted = t.instrument(r.Key), t.instrument(r.Value), t.instrument(r.Deleted)
	r.Headers = slices.Clone(r.Headers)
	for i := range r.Headers {
		r.Headers[i].Value = t.instrument(r.Headers[i].Value)
	}
	return r
}

func (t *tracer) instrument(n *shape.Node) *shape.Node {
	if n == nil {
		return nil
	}
	traced := &shape.Node{Schema: n.Schema, Source: n.Source}
	switch from := n.Source.(type) {
	case *shape.Column:
		column := *from
		column.Reading, traced.Source = tracedReading{t, from}, &column
	case shape.EventInt, shape.EventString, shape.RowNumber, shape.Computed:
		traced.Source = shape.Computed(func(r *shape.Row) (shape.Value, error) {
			t.seen.event = true
			return n.Value(r)
		})
	case shape.Constant, shape.Late:
	}
	for _, part := range n.Parts {
		traced.Parts = append(traced.Parts, t.instrument(part))
	}
	return traced
}

// trace returns the combined inputs of instrumented nodes, which may be nil.
func (t *tracer) trace(nodes ...*shape.Node) inputs {
	t.seen = inputs{}
	for _, n := range nodes {
		visitLeaves(n, nil, func(_ []string, leaf *shape.Node) {
			if c, ok := leaf.Source.(*shape.Column); ok {
				t.noteColumn(c)
			} else {
				t.evaluate(leaf)
			}
		})
	}
	slices.Sort(t.seen.columns)
	t.seen.columns = slices.Clip(slices.Compact(t.seen.columns))
	return t.seen
}

// evaluate returns the value of n in the sample row, or null if a transform rejects the sample.
func (t *tracer) evaluate(n *shape.Node) shape.Value {
	t.sample.Room.Reset()
	v, err := n.Value(t.sample)
	if err != nil {
		return shape.Value{}
	}
	return v.Clone()
}

// evaluateWith is like evaluate, with another value in one column.
func (t *tracer) evaluateWith(n *shape.Node, column int, v event.Value) shape.Value {
	cell := &t.sample.Images[shape.After][column] // all images share their values
	defer func(original event.Value) { *cell = original }(*cell)
	*cell = v
	return t.evaluate(n)
}

// distinguishes reports whether the field n keeps different values of a column apart. It returns
// false for a converted column that is not an integer or a string, because a sample cannot reveal
// a loss of precision.
func (t *tracer) distinguishes(n *shape.Node, column int) bool {
	if hasTruncateLength(n.Schema) {
		return false
	}
	if c := copiedColumn(n); c != nil {
		_, masked := c.Reading.(shape.ConstantReading)
		return !masked
	}
	kind := t.sample.Images[shape.After][column].Kind
	if kind != event.Int && kind != event.String {
		return false
	}
	first, second := t.evaluate(n), t.evaluateWith(n, column, event.Value{Kind: kind, Num: 2, Bytes: []byte("2")})
	return !first.Equal(&second)
}

// copiedColumn returns the original column that the instrumented node n copies unchanged, or nil.
func copiedColumn(n *shape.Node) *shape.Column {
	if c, ok := n.Source.(*shape.Column); ok {
		if traced, ok := c.Reading.(tracedReading); ok {
			return traced.column
		}
	}
	return nil
}

// visitLeaves calls visit for each node below n that has a source. n may be nil.
func visitLeaves(n *shape.Node, path []string, visit func(path []string, leaf *shape.Node)) {
	if n == nil {
		return
	}
	if n.Source != nil {
		visit(path, n)
		return
	}
	for i, part := range n.Parts {
		visitLeaves(part, append(slices.Clip(path), n.Schema.Fields[i].Name), visit)
	}
}

// nodeAt returns the field of n at path, or nil.
func nodeAt(n *shape.Node, path []string) *shape.Node {
	for _, name := range path {
		if n != nil {
			n = n.Field(name)
		}
	}
	return n
}
