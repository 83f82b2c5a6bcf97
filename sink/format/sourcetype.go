package format

import (
	"strconv"

	"cdcd/schema"
	"cdcd/sink/shape"
)

// PropagateType adds the source type of a column to its schema.
// Source: PropagateSourceMetadataToSchemaParameter.
func PropagateType() Action {
	return Action{apply: func(enc *Encoder, c *schema.Column, col *column) {
		col.schema.Params = append(col.schema.Params, enc.sourceType(c)...)
	}}
}

func (enc *Encoder) sourceType(c *schema.Column) []shape.Param {
	const prefix = "__debezium.source.column."
	list := []shape.Param{{Key: prefix + "type", Value: typeName(c)}}
	if n := typeLength(c); n >= 0 {
		list = append(list, shape.Param{Key: prefix + "length", Value: strconv.Itoa(n)})
	}
	if n := typeScale(c); n >= 0 {
		list = append(list, shape.Param{Key: prefix + "scale", Value: strconv.Itoa(n)})
	}
	if enc.comments && c.Commented() {
		list = append(list, shape.Param{Key: prefix + "comment", Value: c.Comment})
	}
	return append(list, shape.Param{Key: prefix + "name", Value: c.Name})
}

// typeName is the type as Debezium's parser names it.
func typeName(c *schema.Column) string {
	name := c.TypeText
	if c.Unsigned || c.Zerofill {
		name += " UNSIGNED"
	}
	if c.Zerofill {
		name += " ZEROFILL"
	}
	return name
}

// typeLength returns the length that Debezium's DDL parser assigns to a column type, or -1 if
// there is none. For a temporal type, the length is the number of fractional digits. For a SET,
// each label and each comma counts as 1, so SET('a','bc') has length 3. An ENUM has length 1.
func typeLength(c *schema.Column) int {
	switch c.Type {
	case schema.TypeTime, schema.TypeDatetime, schema.TypeTimestamp:
		return c.Scale
	case schema.TypeEnum:
		return 1
	case schema.TypeSet:
		return 2*len(c.Members) - 1
	case schema.TypeDecimal:
		if c.Length <= 0 {
			return 10
		}
	}
	return c.Length
}

func typeScale(c *schema.Column) int {
	switch c.Type {
	case schema.TypeDecimal:
		return max(c.Scale, 0)
	case schema.TypeFloat, schema.TypeDouble, schema.TypeReal:
		return c.Scale
	}
	return -1
}
