package compare

import (
	"context"
	"reflect"
	"slices"
	"strings"

	"cdcd/internal/verify/decode"
	"cdcd/internal/verify/topic"
	"cdcd/schema"
	"cdcd/sink/shape"
)

const reasonRenamed = "the record has another value under another name, and it is not known whether the column was renamed or replaced"

// explainAbsentField classifies field i of a row, which the record r lacks. The history does not
// distinguish a renamed column from a new one, so the value may be a former column's or the default.
func (c *Comparer) explainAbsentField(ctx context.Context, readings []Expected, i int, r *topic.Record) verdict {
	want := &readings[0].value[i]
	switch {
	case want.field == nil:
		return verdict{outcome: Different}
	case want.field.column < 0 || c.output.current.shortens || c.mayBeOverridden():
		return verdict{Outdated, reasonColumns}
	}
	outcome, recorded := Different, false
	for n, old := range c.versions() {
		if c.readAsVersion(ctx, old, r) {
			outcome, recorded = min(outcome, c.checkOrigin(readings, want, n)), true
		}
	}
	if !recorded {
		outcome = c.checkUnrecordedRename(readings, i)
	}
	return verdict{outcome, [...]string{Outdated: reasonColumns, Unknown: reasonRenamed, Different: ""}[outcome]}
}

// explainFormer reports whether a field that the current records lack belongs to no current column, and
// whether that column may have been renamed. The field may still contain a hidden value.
func (c *Comparer) explainFormer(id fieldID) (dropped, mayBeRenamed bool) {
	named := func(column schema.Column) bool {
		return column.Name == id.name || shape.AdjustFieldName(string(c.output.cfg.Format.FieldNames), column.Name) == id.name
	}
	// In StringConverter's output, an unknown field may be a part of the preceding one. If the whole value is
	// one column, such as a POINT, no member is known.
	r := c.topicValue
	if r.decoder.OmitsNulls() || r.selection.fields[0].name == "" || slices.ContainsFunc(c.output.Table.Columns, named) {
		return false, false
	}
	next := c.output.Table
	for _, old := range c.versions() {
		if slices.ContainsFunc(old.table.Columns, named) { // a statement that adds no column renames none
			return true, slices.ContainsFunc(next.Columns, func(column schema.Column) bool { return old.table.Column(column.Name) < 0 })
		}
		next = old.table
	}
	return true, true
}

// explainExtraField classifies a field of a record that the row's record lacks.
func (c *Comparer) explainExtraField(got *cell) verdict {
	exists := slices.ContainsFunc(c.output.Table.Columns, func(column schema.Column) bool { return column.Name == got.name })
	if exists && !c.isFormerField(got) {
		return verdict{Different, "the record contains a column that the connector now omits or renames"}
	}
	return verdict{Outdated, reasonColumns}
}

// isFormerField reports whether the current configuration publishes a field for an older version.
func (c *Comparer) isFormerField(got *cell) bool {
	return slices.ContainsFunc(c.versions(), func(old version) bool { return old.reader.selection.members[got.fieldID] != nil })
}

// checkOrigin returns Outdated if the changes since version n, as which the record was last read, can
// have produced the value of a field that this version lacks.
func (c *Comparer) checkOrigin(readings []Expected, want *cell, n int) Outcome {
	old, current := c.versions()[n], c.output.Table
	mayBeRenamed := false
	for i, from := range old.table.Columns {
		j := slices.IndexFunc(old.reader.cells, func(was cell) bool { return was.field.column == i })
		removed := current.Column(from.Name) < 0
		// A new column may have taken the name of a renamed one, which kept its position.
		if j >= 0 && (removed || i == want.field.column) && c.matchesAny(readings, want, &old.reader.cells[j]) {
			return Outdated
		}
		if !removed {
			continue
		}
		successor := c.findSuccessor(n, from.Name)
		if successor >= 0 && successor != want.field.column {
			continue
		}
		if j < 0 { // the records omit the column
			return Outdated
		}
		if was := &old.reader.cells[j]; c.isUnavailable(old.table, was) || c.checkConversion(old.table, was, want) != Different {
			return Outdated
		}
		mayBeRenamed = mayBeRenamed || successor >= 0
	}
	switch {
	case !c.mayBeInitialValue(readings, want, n):
		return Different
	case mayBeRenamed:
		return Unknown
	}
	return Outdated
}

// findSuccessor returns the index of the current column that a column of version n may have been renamed
// to, or -1. A rename keeps the position and the definition.
func (c *Comparer) findSuccessor(n int, name string) int {
	for ; n >= 0; n-- {
		last, next := c.versions()[n].table, c.output.Table
		if n > 0 {
			next = c.versions()[n-1].table
		}
		if next.Column(name) >= 0 {
			continue
		}
		i := last.Column(name)
		if i >= len(next.Columns) || last.Column(next.Columns[i].Name) >= 0 || !haveSameDefinition(last.Columns[i], next.Columns[i]) {
			return -1
		}
		name = next.Columns[i].Name
	}
	return c.output.Table.Column(name)
}

// mayBeInitialValue reports whether an ADD COLUMN after version n can have stored the value of want.
func (c *Comparer) mayBeInitialValue(readings []Expected, want *cell, n int) bool {
	f, current := want.field, c.output.Table
	column := current.Columns[f.column]
	for _, v := range c.versions()[:n] {
		if slices.ContainsFunc(v.table.Columns, func(earlier schema.Column) bool {
			temporary := current.Column(earlier.Name) < 0 && c.versions()[n].table.Column(earlier.Name) < 0
			return (temporary || earlier.Name == column.Name) && !haveSameDefinition(earlier, column)
		}) {
			return true
		}
	}
	if f.source == nil || f.source.Given == nil || column.AutoIncrement || column.Implicit || !hasExactDefault(&column) {
		return true
	}
	return slices.ContainsFunc(readings, func(e Expected) bool {
		stored := findCell(e.value, f.fieldID)
		v, ok := stored.value.Connect(f.schema)
		switch {
		case ok && v.Equal(f.source.Given):
			return true
		case column.Default.Kind == schema.DefaultLiteral:
			return false
		}
		// A mask applies to Null, but not to an implicit default.
		return (ok && v.Equal(&f.source.Null)) || mayBeNull(stored) || mayBeNullAsZero(stored) || (!column.Nullable && mayReplaceNull(stored))
	})
}

// hasExactDefault reports whether a column's DEFAULT clause determines the published value,
// regardless of time zones and floating-point formats.
func hasExactDefault(c *schema.Column) bool {
	switch c.Type {
	case schema.TypeBool, schema.TypeTinyInt, schema.TypeSmallInt, schema.TypeMediumInt, schema.TypeInt, schema.TypeBigInt, schema.TypeDecimal,
		schema.TypeChar, schema.TypeVarchar, schema.TypeTinyText, schema.TypeText, schema.TypeMediumText, schema.TypeLongText, schema.TypeEnum:
		return !strings.Contains(c.Default.Text, "?") // SHOW CREATE TABLE replaces some characters
	case schema.TypeVector: // Protobuf writes null as an empty array
		return false
	}
	return c.Nullable && c.Default.Kind != schema.DefaultLiteral
}

// mayBeNullAsZero reports whether a cell is the zero that Protobuf writes in place of null.
func mayBeNullAsZero(c *cell) bool {
	s := c.field.schema
	v, ok := c.value.Connect(s)
	return ok && s.Optional && c.written.WritesNullAsZero() && v.Equal(&shape.Value{Kind: s.Kind})
}

// checkUnrecordedRename classifies field i for a record that fits no stored version.
func (c *Comparer) checkUnrecordedRename(readings []Expected, i int) Outcome {
	wanted, found := readings[0].value, c.topicValue.cells
	if len(found) != len(wanted) || found[i].field != nil {
		return Outdated
	}
	want, was := &wanted[i], found[i]
	was.field = want.field
	// A former field without a schema keeps its JSON type, so a decimal is a string.
	if haveOtherKinds(want, &was) || want.value.Kind == decode.Composite || want.written.Differs(was.written) || c.matchesAny(readings, want, &was) {
		return Outdated
	}
	return Unknown
}

// haveSameDefinition reports whether two columns differ only in their names and comments.
func haveSameDefinition(a, b schema.Column) bool {
	a.Name, a.Comment, a.EmptyComment = b.Name, b.Comment, b.EmptyComment
	return reflect.DeepEqual(a, b)
}
