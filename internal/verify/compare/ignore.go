package compare

import "slices"

// IgnoreColumns treats the value fields that read one of the columns as null, in rows and in records. It must
// precede the first comparison.
func (c *Comparer) IgnoreColumns(columns []int) {
	var fields []*field
	for _, f := range c.output.current.value.fields {
		if slices.ContainsFunc(f.inputs, func(i int) bool { return slices.Contains(columns, i) }) {
			fields = append(fields, f)
		}
	}
	c.rowValue.ignored, c.topicValue.ignored = fields, fields
}
