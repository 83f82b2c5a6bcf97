package incremental

import (
	"fmt"

	"cdcd/connector/layout"
	"cdcd/schema"
	"cdcd/sink/format"
	"cdcd/sink/shape"
)

// planTombstone returns a function that appends a bare tombstone. That bypasses the transforms, so the
// topic must be one to which they route the table's inserts.
func (o repairOptions) planTombstone(t *schema.Table, topic string) (func(*format.Batch) error, error) {
	templates, err := o.encoder.Templates(t)
	if err != nil {
		return nil, err
	}
	insert := templates[0].Record
	explored := o.connector.Format.Transforms.Explore(insert, layout.SampleRow(t, insert), func([]shape.Value) error { return nil })
	for _, branch := range explored.Branches {
		if branch.Topic == topic && branch.Key != nil {
			return func(b *format.Batch) error { return o.encoder.AppendTombstone(b, topic, branch.Key.Schema) }, nil
		}
	}
	return nil, fmt.Errorf("the connector does not write its keys to topic %.249s", topic)
}
