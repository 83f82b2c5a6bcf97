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

// version is an older definition of a table.
type version struct {
	table  *schema.Table
	key    *selection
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
			versions = append(versions, version{t, s.key, newReader(o.values, decode.Topic, s.value)})
		}
		next = t
	}
	return versions
}

// readAsVersion decodes r into old.reader, and reports whether it has the fields of that version.
func (c *Comparer) readAsVersion(ctx context.Context, old version, r *topic.Record) bool {
	return old.reader.read(ctx, r.Value, c.headers) == nil && old.reader.hasExactFields()
}

// explainByAlter returns the most favorable verdict of the versions that can have written r. No version
// excuses an encoding that consumers misread.
func (c *Comparer) explainByAlter(ctx context.Context, want, got *cell, r *topic.Record) verdict {
	best := Different
	retyped := want.written.Differs(got.written) || haveOtherKinds(want, got)
	fitsNewer := c.topicValue.hasExactFields() // a version that does not explain the difference
	wasAbsent, knownChange, reencoded := false, false, false
	for _, old := range c.versions() {
		if old.reader.selection.members[want.fieldID] == nil {
			wasAbsent = true
			continue
		}
		if !c.readAsVersion(ctx, old, r) {
			continue
		}
		was := findCell(old.reader.cells, want.fieldID)
		if hasOtherLogicalType(was) {
			continue
		}
		knownChange = knownChange || !reflect.DeepEqual(was.field.schema, want.field.schema)
		outcome := c.checkConversion(old.table, was, want)
		if wasAbsent { // the current column only has the same name
			outcome = Unknown
		}
		if outcome == Unknown && (retyped || !fitsNewer) {
			outcome = Outdated
		}
		if outcome != Different && was.field.encoding != want.field.encoding && was.value.Kind != decode.Null {
			outcome, reencoded = Different, true
		}
		best, fitsNewer = min(best, outcome), true
	}
	switch {
	case !retyped || knownChange:
	case want.field.encoding.isSchemaless() && haveOtherKinds(want, got):
		reencoded = true
	default:
		best = min(best, checkUnrecordedChange(want, got))
	}
	if best == Different && reencoded {
		return verdict{Different, reasonEncoding}
	}
	return verdict{best, [...]string{Outdated: reasonModified, Unknown: reasonMaybeModified, Different: ""}[best]}
}

// hasOtherLogicalType reports whether a record's schema contradicts the definition of a field.
func hasOtherLogicalType(c *cell) bool {
	name := c.written.LogicalName()
	return name != "" && name != c.field.schema.Name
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

// checkUnrecordedChange is like checkConversion, for a change of type or default that precedes the
// connector's history. Only the record's own schema describes the old column.
func checkUnrecordedChange(want, got *cell) Outcome {
	s := want.field.schema
	switch {
	case s.Optional && mayBeNull(want) && (got.value.Kind == decode.Null || got.written.MayBeDefault(got.value)):
		return Outdated
	case got.value.Kind == decode.Null || want.value.Kind == decode.Null:
		return outdatedIf(!s.Optional && mayReplaceNull(want))
	}
	old, to := &shape.Schema{Kind: s.Kind, Name: got.written.LogicalName()}, &schema.Column{Scale: s.Scale()}
	if strings.HasSuffix(s.Name, ".Date") {
		to.Type = schema.TypeDate
	}
	if matches, known := isConverted(got.value, old, want.value, s, to, !isNumeric(want.value)); known {
		return outdatedIf(matches)
	}
	if timeUnit(s) != nil || haveOtherKinds(want, got) {
		return Unknown
	}
	return Different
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
	return (n != nil && n.Sign() == 0) || len(c.value.Bytes) == 0 || mayBeNull(c) || strings.HasSuffix(c.field.schema.Name, ".ZonedTimestamp")
}

func haveOtherKinds(a, b *cell) bool {
	return a.value.Kind != b.value.Kind && a.value.Kind != decode.Null && b.value.Kind != decode.Null
}

// hasExactFields reports whether the last record has the selected fields and no others.
func (r *reader) hasExactFields() bool {
	return len(r.cells) == len(r.selection.fields) &&
		!slices.ContainsFunc(r.selection.fields, func(f *field) bool { return findCell(r.cells, f.fieldID) == nil })
}
