package compare

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"regexp"
	"slices"
	"strings"

	"cdcd/internal/verify/decode"
	"cdcd/internal/verify/topic"
	"cdcd/schema"
	"cdcd/sink/shape"
)

// Outcome is the result of a comparison. A record has the highest outcome of its fields.
type Outcome uint8

// The outcomes.
const (
	Equal    Outcome = iota
	Outdated         // the record was written before an ALTER that explains the difference
	Unknown
	Different
)

// Result is the comparison of a record with its row.
type Result struct {
	Outcome Outcome
	Reason  string       // optional for Different; contains no row values
	Columns []Difference // the columns with this outcome
}

// Difference holds the values of a column as JSON. A value is empty if that side lacks the column.
type Difference struct{ Column, Table, Topic string }

// verdict is the comparison of one field.
type verdict struct {
	outcome Outcome
	reason  string
}

const (
	reasonColumns       = "the record was written before a column was added, dropped or renamed"
	reasonModified      = "the record was written before a column was modified"
	reasonMaybeModified = "the record may have been written before a column was modified, and the conversion of its value cannot be checked"
)

// Compare compares a record with the readings of its row. Each field may match any reading. If there
// are no readings, the row does not exist. An error is a failure of the schema registry.
func (c *Comparer) Compare(ctx context.Context, readings []Expected, r *topic.Record) (result Result, err error) {
	switch kind, err := c.readRecord(ctx, r, Decoded); {
	case errors.Is(err, decode.ErrUndecodable):
		return Result{Outcome: Unknown, Reason: err.Error()}, nil
	case err != nil:
		return result, err
	case kind == Unreadable:
		return Result{Outcome: Unknown, Reason: cmp.Or(r.Unresolved, "the record lacks the expected fields; other transforms or converters may have written it")}, nil
	case (kind == Live) != (len(readings) > 0):
		return Result{Outcome: Different}, nil
	case kind != Live:
		return result, nil
	}
	wanted, found := readings[0].value, c.topicValue.cells
	mayBeRenamed := slices.ContainsFunc(found, func(got cell) bool { return got.mayBeRenamed && !got.dropped && !got.isNull() })
	for i := range wanted {
		want, got := &wanted[i], findCell(found, wanted[i].fieldID)
		var v verdict
		switch {
		case got == nil && !mayBeRenamed && slices.ContainsFunc(readings, func(e Expected) bool { return findCell(e.value, want.fieldID).isNull() }):
			continue
		case got == nil:
			v = c.explainAbsentField(ctx, readings, i, r)
		case c.matchesAny(readings, want, got), c.isSameValue(want, got):
			continue
		default:
			v = c.explain(ctx, want, got, r)
		}
		result.add(v, Difference{c.valueColumnName(want), formatCell(want), c.formatPublished(want, got)})
	}
	for i := range found {
		if got := &found[i]; findCell(wanted, got.fieldID) == nil && !got.dropped && !got.isNull() {
			result.add(c.explainExtraField(got), Difference{Column: c.valueColumnName(got), Topic: c.formatPublished(got, got)})
		}
	}
	hidden, err := c.findHidden(ctx, r, true)
	if hidden.Outcome > result.Outcome {
		result = hidden
	}
	return result, err
}

func (r *Result) add(v verdict, d Difference) {
	if v.outcome > r.Outcome {
		*r = Result{Outcome: v.outcome, Reason: v.reason}
	}
	if v.outcome == r.Outcome && !slices.Contains(r.Columns, d) {
		r.Columns = append(r.Columns, d)
	}
}

// valueColumnName is like columnName, but hides a name that may be part of a string, because
// StringConverter does not escape its delimiters.
func (c *Comparer) valueColumnName(of *cell) string {
	if of.field == nil && c.topicValue.decoder.OmitsNulls() && !c.isFormerField(of) {
		return "(unknown)"
	}
	return c.columnName(of)
}

func formatCell(c *cell) string {
	if c == nil {
		return ""
	}
	return c.value.String()
}

// matchesAny reports whether got is equivalent to the field of want in any reading.
func (c *Comparer) matchesAny(readings []Expected, want, got *cell) bool {
	return slices.ContainsFunc(readings, func(e Expected) bool { return c.isEquivalent(findCell(e.value, want.fieldID), got) })
}

// isEquivalent reports whether got is the expected value, or a spelling of it that Debezium uses.
func (c *Comparer) isEquivalent(want, got *cell) bool {
	if want == nil || got.isFormerZero() {
		return false
	}
	if want.field == got.field && want.value.Equal(got.value) {
		return true
	}
	a, b := c.rowValue.normalize(want), c.topicValue.normalize(got)
	if same := a.Equal(b); same || a.Kind != b.Kind || want.field == nil || want.field.column < 0 || c.output.contract != nil {
		return same
	}
	switch column := &c.output.Table.Columns[want.field.column]; column.Type {
	case schema.TypeEnum, schema.TypeSet: // streamed labels are escaped
		return string(a.Bytes) == strings.NewReplacer(`\,`, `,`, `\\`, `\`).Replace(string(b.Bytes))
	case schema.TypeBool, schema.TypeTinyInt: // true stands for every value but 0
		mayBeBool := want.value.Kind == decode.Boolean || column.Type == schema.TypeBool || column.Length == 1
		return mayBeBool && want.value.Kind != got.value.Kind && string(a.Bytes) != "0" && string(b.Bytes) != "0"
	case schema.TypeTimestamp, schema.TypeFloat: // releases differ in the number of digits
		return isSameQuantity(a, b, want.field.schema)
	}
	return false
}

// isSameValue reports whether got is the expected number or time at another precision, which its text or
// its schema reveals.
func (c *Comparer) isSameValue(want, got *cell) bool {
	f := want.field
	if f == nil || f.column < 0 {
		return false
	}
	switch c.output.Table.Columns[f.column].Type {
	case schema.TypeDecimal, schema.TypeDatetime, schema.TypeTimestamp, schema.TypeTime:
	default:
		return false
	}
	if want.value.Kind == decode.String && got.value.Kind == decode.String {
		return f.source != nil && bytes.Equal(trimFraction(want.value.Bytes), trimFraction(got.value.Bytes))
	}
	written := &shape.Schema{Name: got.written.LogicalName()}
	if timeUnit(written) == nil || withoutUnit.Replace(written.Name) != withoutUnit.Replace(f.schema.Name) {
		return false
	}
	a, b := quantity(want.value, f.schema), quantity(got.value, written)
	return a != nil && b != nil && a.Cmp(b) == 0
}

var withoutUnit = strings.NewReplacer(".Micro", ".", ".Nano", ".")

var zerosOfFraction = regexp.MustCompile(`(\.\d*[1-9])0*(Z?)$|\.0+(Z?)$`)

func trimFraction(text []byte) []byte { return zerosOfFraction.ReplaceAll(text, []byte("$1$2$3")) }

// explain classifies a field whose values differ.
func (c *Comparer) explain(ctx context.Context, want, got *cell, r *topic.Record) verdict {
	f := want.field
	switch {
	case f == nil:
		return verdict{outcome: Different}
	case c.isUnavailable(c.output.Table, got):
		return verdict{c.placeholders, ReasonPlaceholder}
	case c.output.current.shortens && (isPrefix(got.value, want.value) || isPrefix(want.value, got.value)):
		return verdict{Unknown, "EnforceRecordSize may have shortened a value"}
	case c.mayBeOverridden():
		return verdict{Unknown, "snapshot.select.statement.overrides may have changed a value"}
	case got.value.Kind == decode.Null && c.topicValue.decoder.OmitsNulls():
		if v, ok := c.explainOmittedField(want); ok {
			return v
		}
	}
	return c.explainByAlter(ctx, want, got, r)
}

// mayBeOverridden reports whether the last record can be a row of a snapshot override.
func (c *Comparer) mayBeOverridden() bool {
	return c.output.hasOverride() && c.topicValue.unmatched&snapshotRow == 0
}

// isUnavailable reports whether a field of the last record replaces a value that was not logged.
// t is the version that defines the field.
func (c *Comparer) isUnavailable(t *schema.Table, got *cell) bool {
	f := got.field
	for _, h := range c.headers {
		if h.Name == "cdcd.unavailable" && f.column >= 0 {
			name := shape.AdjustFieldName(string(c.output.cfg.Format.FieldNames), t.Columns[f.column].Name)
			return strings.Contains(","+string(h.Value)+",", ","+name+",")
		}
	}
	return len(f.placeholder.Bytes) > 0 && bytes.Equal(got.value.Bytes, f.placeholder.Bytes) // Debezium adds no header
}
