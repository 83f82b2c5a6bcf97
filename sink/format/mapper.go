package format

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"cdcd/internal/java"
	"cdcd/schema"
	"cdcd/sink/shape"
)

// Mapper changes the values or the schema of columns. Keys keep theirs.
type Mapper struct {
	Property string // where it comes from, for errors: without a secret
	// Matches is asked with the column's name and its type, as "BIGINT UNSIGNED".
	Matches func(id schema.ID, column, typeName string) bool
	Action  Action
}

// Action is what a [Mapper] does. It may hold a salt, and prints without it.
type Action struct {
	masks bool // what a value was cannot be read any more
	apply func(j *JSON, c *schema.Column, col *column)
}

// mapped is how a column of a value is printed: as the first mapper that matches
// it says, as in Debezium. Where that leaves a column readable that another one
// would mask, or that has a type which Debezium does not mask, it is an error.
// Source: ColumnMappers.mapperFor, MaskStrings.create.
func (j *JSON) mapped(id schema.ID, c *schema.Column, col column) (column, error) {
	var first *Mapper
	for i := range j.cfg.Mappers {
		m := &j.cfg.Mappers[i]
		if !m.Matches(id, c.Name, typeName(c)) {
			continue
		}
		if first == nil {
			first = m
		}
		if m.Action.masks && !first.Action.masks {
			return col, fmt.Errorf("column %s: %s would not mask it, because %s comes first: leave the column out of one of them", c.Name, m.Property, first.Property)
		}
	}
	switch {
	case first == nil:
		return col, nil
	case first.Action.masks && !isText(c.Type):
		return col, fmt.Errorf("column %s: %s would not mask it, because it is of type %s: only CHAR, VARCHAR, TEXT, ENUM and SET are masked; leave it out, or exclude the column", c.Name, first.Property, c.TypeText)
	}
	col.schema.Params = slices.Clip(col.schema.Params)
	first.Action.apply(j, c, &col)
	return col, nil
}

// isText tells the types that are characters to Debezium's DDL parser.
func isText(t schema.Type) bool {
	switch t {
	case schema.TypeChar, schema.TypeVarchar, schema.TypeTinyText, schema.TypeText, schema.TypeMediumText, schema.TypeLongText,
		schema.TypeEnum, schema.TypeSet:
		return true
	}
	return false
}

// Truncate cuts text to n UTF-16 units and binary values to n bytes, whatever the
// type of the column is. A column that is not longer than that stays as it is.
// Source: TruncateColumn.
func Truncate(n int) Action {
	return Action{apply: func(_ *JSON, c *schema.Column, col *column) {
		if length := typeLength(c); length >= 0 && length <= n {
			return
		}
		col.schema.Params = append(col.schema.Params, shape.Param{Key: "truncateLength", Value: strconv.Itoa(n)})
		switch {
		case col.schema.Kind == shape.String:
			col.rewrite(c, cutText(n))
		case col.schema.Kind == shape.Bytes && col.schema.Name == "": // others are no ByteBuffer in Java
			col.rewrite(c, func(dst []byte, start int) []byte { return dst[:min(len(dst), start+n)] })
		}
	}}
}

// Mask has n asterisks for every value and for NULL.
// Source: MaskStrings.MaskingValueConverter.
func Mask(n int) Action {
	stars := shape.Text(strings.Repeat("*", n))
	return Action{masks: true, apply: func(_ *JSON, _ *schema.Column, col *column) {
		col.schema.Params = append(col.schema.Params, masked)
		col.streamed = shape.ConstantReading{Value: stars}
		col.copied, col.null, col.absent = col.streamed, stars, &stars
	}}
}

// masked is the parameter of a schema whose values cannot be read any more.
var masked = shape.Param{Key: "masked", Value: "true"}

// rewriter changes the text or the bytes that stand in dst from start on.
type rewriter func(dst []byte, start int) []byte

// rewrite has every value of the column changed. NULL stays NULL, and so does the
// default that a converter may have for it; in a column without NULL its stand-in is a
// value.
func (col *column) rewrite(c *schema.Column, change rewriter) {
	col.streamed, col.copied = shape.Rewritten(col.streamed, change), shape.Rewritten(col.copied, change)
	changed := func(v shape.Value) shape.Value {
		v.Bytes = change(bytes.Clone(v.Bytes), 0)
		return v
	}
	if !c.Nullable {
		col.null = changed(col.null)
	}
	if col.absent != nil {
		col.absent = new(changed(*col.absent))
	}
}

// cutText keeps the first n UTF-16 units of a text.
func cutText(n int) rewriter {
	return func(dst []byte, start int) []byte { return java.TruncateString(dst, start, n) }
}
