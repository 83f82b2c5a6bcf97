package format

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"cdcd/internal/base/java"
	"cdcd/schema"
	"cdcd/sink/shape"
)

// Mapper changes the values or the schema of columns. It does not affect keys.
type Mapper struct {
	Property string // property name for error messages; must not contain a secret
	// Matches reports whether the mapper applies to a column. typeName is, for example, "BIGINT
	// UNSIGNED".
	Matches func(id schema.ID, column, typeName string) bool
	Action  Action
}

// Action is the change that a [Mapper] applies, such as masking, hashing or truncation.
// Printing an Action does not reveal a hash's salt.
type Action struct {
	masks     bool // true if the action hides the original value
	truncates bool
	apply     func(enc *Encoder, c *schema.Column, col *column)
}

// applyMapper applies the first mapper that matches a column, as Debezium does. It returns an
// error if a mask would have no effect, either because another mapper takes precedence or
// because Debezium does not mask the column's type.
// Source: ColumnMappers.mapperFor, MaskStrings.create.
func (enc *Encoder) applyMapper(id schema.ID, c *schema.Column, col column) (column, error) {
	var first *Mapper
	for i := range enc.cfg.Mappers {
		m := &enc.cfg.Mappers[i]
		if !m.Matches(id, c.Name, typeName(c)) {
			continue
		}
		if first == nil {
			first = m
		}
		if m.Action.masks && !first.Action.masks {
			return col, fmt.Errorf("column %s: %s would not mask it, because %s takes precedence; remove the column from one of these properties", c.Name, m.Property, first.Property)
		}
	}
	switch {
	case first == nil:
		return col, nil
	case first.Action.masks && !isText(c.Type):
		return col, fmt.Errorf("column %s: %s would not mask it, because it is of type %s, not CHAR, VARCHAR, TEXT, ENUM or SET; "+
			"remove the column from the property, or exclude the column", c.Name, first.Property, c.TypeText)
	}
	col.schema.Params = slices.Clip(col.schema.Params)
	first.Action.apply(enc, c, &col)
	return col, nil
}

// isText reports whether Debezium's DDL parser treats t as a character type.
func isText(t schema.Type) bool {
	switch t {
	case schema.TypeChar, schema.TypeVarchar, schema.TypeTinyText, schema.TypeText, schema.TypeMediumText, schema.TypeLongText,
		schema.TypeEnum, schema.TypeSet:
		return true
	}
	return false
}

// Truncate limits strings to n UTF-16 code units and binary values to n bytes, regardless of
// the column type. A column whose declared length is at most n is unchanged.
// Source: TruncateColumn.
func Truncate(n int) Action {
	return Action{truncates: true, apply: func(_ *Encoder, c *schema.Column, col *column) {
		if length := typeLength(c); length >= 0 && length <= n {
			return
		}
		col.schema.Params = append(col.schema.Params, shape.Param{Key: "truncateLength", Value: strconv.Itoa(n)})
		switch {
		case col.schema.Kind == shape.String:
			col.rewriteValues(c, truncateString(n))
		case col.schema.Kind == shape.Bytes && col.schema.Name == "": // Debezium does not truncate logical types such as Decimal
			col.rewriteValues(c, func(dst []byte, start int) []byte { return dst[:min(len(dst), start+n)] })
		}
	}}
}

// Mask replaces every value, including NULL, with n asterisks.
// Source: MaskStrings.MaskingValueConverter.
func Mask(n int) Action {
	stars := shape.Text(strings.Repeat("*", n))
	return Action{masks: true, apply: func(_ *Encoder, _ *schema.Column, col *column) {
		col.schema.Params = append(col.schema.Params, maskedParam)
		col.streamed = shape.ConstantReading{Value: stars}
		col.snapshot, col.null, col.placeholder = col.streamed, stars, &stars
	}}
}

// maskedParam marks the schema of a masked or hashed column.
var maskedParam = shape.Param{Key: "masked", Value: "true"}

// rewriter changes the string or bytes in dst[start:] and returns the updated dst.
type rewriter func(dst []byte, start int) []byte

// rewriteValues makes the column apply a rewriter, such as truncation, to its values. NULL is
// not rewritten, even if the converter writes the column's default in its place. A NOT NULL
// column publishes a substitute for NULL (col.null), and that substitute is rewritten.
func (col *column) rewriteValues(c *schema.Column, change rewriter) {
	col.streamed, col.snapshot = shape.Rewritten(col.streamed, change), shape.Rewritten(col.snapshot, change)
	changed := func(v shape.Value) shape.Value {
		v.Bytes = change(bytes.Clone(v.Bytes), 0)
		return v
	}
	if !c.Nullable {
		col.null = changed(col.null)
	}
	if col.placeholder != nil {
		col.placeholder = new(changed(*col.placeholder))
	}
}

// truncateString returns a rewriter that keeps the first n UTF-16 code units.
func truncateString(n int) rewriter {
	return func(dst []byte, start int) []byte { return java.TruncateString(dst, start, n) }
}
