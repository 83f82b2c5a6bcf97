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

// ReasonPlaceholder is the reason of a record with a placeholder.
const ReasonPlaceholder = "the row image lacked a column, so the record has a placeholder"

// ExpectPlaceholders makes a placeholder [Unknown] instead of [Different]. It is for a server that omits
// columns from all row images, so that the next update would undo a repair.
func (c *Comparer) ExpectPlaceholders() { c.placeholders = Unknown }
