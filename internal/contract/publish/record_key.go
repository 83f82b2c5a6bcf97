package publish

import (
	"reflect"
	"slices"

	"cdcd/connector/layout"
	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/format"
	"cdcd/sink/shape"
)

type tableKey struct {
	table   *schema.Table
	columns []int
}

// customKey returns the columns of the change topic's record key after the transforms. It returns nil if
// they contain the table's key, or if the records are outbox events, which replace no row. o may be nil.
func (o *Outputs) customKey(t *schema.Table) []int {
	if o == nil || !o.cfg.Filter.HasChangeTopic(t.ID) {
		return nil
	}
	key := o.keys[t.ID]
	if key.table != t {
		key = tableKey{t, o.traceRecordKey(t)}
		if !slices.ContainsFunc(t.Key, func(i int) bool { return !t.Columns[i].Implicit && !slices.Contains(key.columns, i) }) {
			key.columns = nil
		}
		o.keys[t.ID] = key
	}
	return key.columns
}

func (o *Outputs) traceRecordKey(t *schema.Table) (columns []int) {
	templates, err := o.encoder.Templates(t)
	if err != nil {
		return nil // the pipeline reports the error
	}
	read := templates[slices.IndexFunc(templates, func(t format.Template) bool { return t.Op == event.Read })]
	sample := layout.SampleRow(t, templates[0].Record)
	e := o.cfg.Format.Transforms.Explore(read.Record, sample, func([]shape.Value) error { return nil })
	if e.Outbox {
		return nil
	}
	for _, b := range e.Branches {
		columns = appendInputs(columns, b.Key, sample)
	}
	slices.Sort(columns)
	return slices.Compact(columns)
}

// appendInputs appends the columns on which n depends. n may be nil.
func appendInputs(columns []int, n *shape.Node, sample *shape.Row) []int {
	if n == nil {
		return columns
	}
	for _, part := range n.Parts {
		columns = appendInputs(columns, part, sample)
	}
	if c, ok := n.Source.(*shape.Column); ok {
		return append(columns, c.Index)
	}
	compute, ok := n.Source.(shape.Computed)
	if !ok {
		return columns
	}
	// A computed field depends on a column if removing the column changes the result.
	want, wantErr := compute(sample)
	values := sample.Images[shape.After] // all images share their values
	for i, v := range values {
		values[i] = event.Value{Kind: event.Absent}
		if got, err := compute(sample); !reflect.DeepEqual(got, want) || (err == nil) != (wantErr == nil) {
			columns = append(columns, i)
		}
		values[i] = v
	}
	return columns
}
