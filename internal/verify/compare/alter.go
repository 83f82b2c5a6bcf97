package compare

import (
	"context"
	"reflect"
	"slices"

	"cdcd/internal/verify/decode"
	"cdcd/internal/verify/topic"
	"cdcd/schema"
	"cdcd/sink/shape"
)

// version is an older definition of a table.
type version struct {
	table  *schema.Table
	reader *reader // decodes a value without a schema by the types of this version
}

// olderVersions returns the versions whose columns differ from those of their successor, newest first.
func (o *Output) olderVersions() (versions []version) {
	next := o.Table
	for _, t := range o.lineage.versions {
		if reflect.DeepEqual(t.Columns, next.Columns) {
			continue
		}
		if s, err := o.describe(t); err == nil { // otherwise it wrote no comparable records
			versions = append(versions, version{t, newReader(o.values, decode.Topic, s.value)})
		}
		next = t
	}
	return versions
}

// explainByAlter returns the most favorable verdict of the versions that can have written r.
func (c *Comparer) explainByAlter(ctx context.Context, want, got *cell, r *topic.Record) verdict {
	best := verdict{outcome: Different}
	retyped := want.typeHash != 0 && got.typeHash != 0 && want.typeHash != got.typeHash
	isOlder := retyped || !c.topicValue.hasExactFields()
	wasAbsent, knownChange := false, false
	for _, old := range c.versions() {
		if old.reader.selection.members[want.fieldID] == nil {
			wasAbsent = true
			continue
		}
		if old.reader.read(ctx, r.Value, c.headers) != nil || !old.reader.hasExactFields() {
			continue
		}
		was := findCell(old.reader.cells, want.fieldID)
		knownChange = knownChange || !reflect.DeepEqual(was.field.schema, want.field.schema)
		outcome := c.checkConversion(old.table, was, want)
		if wasAbsent { // the current column only has the same name
			outcome = Unknown
		}
		if outcome == Outdated || outcome == Unknown && (isOlder || haveOtherKinds(want, got)) {
			return verdict{Outdated, reasonModified}
		}
		if outcome == Unknown {
			best = verdict{Unknown, "a column was modified, and the record does not show whether it was written before that"}
		}
	}
	if !knownChange && (retyped || haveOtherKinds(want, got)) && fitsUnrecordedChange(want, got) {
		return verdict{Outdated, reasonModified}
	}
	return best
}

// explainOmittedField classifies a field that a converter omitted, either because it was null or
// because its column did not yet exist. It returns false if the column always existed.
func (c *Comparer) explainOmittedField(want *cell) (verdict, bool) {
	if !want.field.schema.Optional {
		return verdict{Outdated, reasonColumns}, true
	}
	added := slices.ContainsFunc(c.versions(), func(old version) bool { return old.reader.selection.members[want.fieldID] == nil })
	return verdict{Unknown, "a column was added, and StringConverter writes a missing column and NULL alike"}, added
}

// checkConversion returns Outdated if the change from version t converts the value was to want,
// Different if it does not, and Unknown if the server's conversion is not known.
func (c *Comparer) checkConversion(t *schema.Table, was, want *cell) Outcome {
	if was.field.column < 0 || want.field.column < 0 { // a contract's field without a column is null
		return outdatedIf(was.field.column >= 0 || was.value.Kind == decode.Null)
	}
	from, to := &t.Columns[was.field.column], &c.output.Table.Columns[want.field.column]
	switch wasNull := from.Nullable && mayBeNull(was); {
	case wasNull && !to.Nullable && mayReplaceNull(want), wasNull && mayBeNull(want) && from.Default != to.Default:
		return Outdated
	case to.Generated && !from.Generated:
		return Unknown
	case was.value.Kind == decode.Null || want.value.Kind == decode.Null:
		return Different
	}
	lossless := from.ConvertsUnchanged(to)
	if matches, known := isConverted(was.value, was.field.schema, want.value, want.field.schema, to, lossless); known {
		return outdatedIf(matches)
	}
	if lossless && from.Type == to.Type && was.field.schema.Kind == want.field.schema.Kind {
		return Different
	}
	return Unknown
}

// fitsUnrecordedChange reports whether a change of type or default that precedes the connector's
// history can explain a difference. Only the record's value is known, not its unit.
func fitsUnrecordedChange(want, got *cell) bool {
	s := want.field.schema
	switch {
	case s.Optional && mayBeNull(want):
		return true
	case got.value.Kind == decode.Null:
		return !s.Optional && mayReplaceNull(want)
	case timeUnit(s) != nil:
		return true
	}
	matches, known := isConverted(got.value, s, want.value, s, &schema.Column{Scale: s.Scale()}, !isNumeric(want.value))
	return matches || !known && haveOtherKinds(want, got)
}

func outdatedIf(explained bool) Outcome {
	if explained {
		return Outdated
	}
	return Different
}

// mayBeNull reports whether a cell is null, or the default that converters write in place of null.
func mayBeNull(c *cell) bool {
	v, ok := c.value.Connect(c.field.schema)
	return ok && (v.Null() || v.Equal(c.field.schema.Or(new(shape.Value))))
}

// mayReplaceNull reports whether a server can store a cell's value in place of NULL when its column
// becomes NOT NULL. A TIMESTAMP gets the current time.
func mayReplaceNull(c *cell) bool {
	n := quantity(c.value, c.field.schema)
	return n != nil && n.Sign() == 0 || len(c.value.Bytes) == 0 || mayBeNull(c) || timeUnit(c.field.schema) != nil
}

func haveOtherKinds(a, b *cell) bool {
	return a.value.Kind != b.value.Kind && a.value.Kind != decode.Null && b.value.Kind != decode.Null
}

// hasExactFields reports whether the last record has the selected fields and no others.
func (r *reader) hasExactFields() bool {
	return len(r.cells) == len(r.selection.fields) &&
		!slices.ContainsFunc(r.selection.fields, func(f *field) bool { return findCell(r.cells, f.fieldID) == nil })
}
