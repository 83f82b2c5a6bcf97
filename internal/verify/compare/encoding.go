package compare

import (
	"slices"

	"cdcd/connector/layout"
	"cdcd/internal/verify/decode"
	"cdcd/schema"
)

const reasonEncoding = "the record has no schema, and was written with another unit, scale or JSON type"

// encoding holds the facts that a consumer needs for a field of a record without a schema. It is zero if the
// records have a schema.
type encoding struct {
	kind  decode.Kind
	unit  string // the seconds per unit of a date or time that is a number
	scale int    // the scale of a decimal that is written without its point
}

func (e encoding) isSchemaless() bool { return e != encoding{} }

// setEncodings sets the encoding of each field of a value.
func (s *selection) setEncodings(values *decode.Converter) {
	for _, f := range s.fields {
		kind, schemaless := values.WrittenKind(s.schema, f.schema)
		if !schemaless {
			return
		}
		f.encoding.kind = kind
		if unit := timeUnit(f.schema); unit != nil && kind == decode.Number {
			f.encoding.unit = unit.String()
		}
		if kind == decode.Bytes {
			f.encoding.scale = f.schema.Scale()
		}
	}
}

// ListReencoded returns the columns, or a contract's fields, that a consumer misreads in the records of
// an old table version, because they have no schema and another unit, scale or JSON type. name is an
// [Output.Name].
func (a *Analyzer) ListReencoded(before, after *schema.Table, name string) (columns []string) {
	kind := a.findKind(name)
	if kind == nil {
		return nil
	}
	o := new(*kind)
	o.Table = after
	old := o.listValueFields(before)
	if len(old) == 0 || !old[0].encoding.isSchemaless() {
		return nil
	}
	for _, f := range o.listValueFields(after) {
		i := slices.IndexFunc(old, func(was *field) bool { return slices.Equal(was.path, f.path) })
		switch {
		case i < 0, old[i].encoding == f.encoding:
		case o.contract != nil:
			columns = append(columns, f.name)
		default:
			columns = append(columns, after.Columns[f.column].Name)
		}
	}
	return columns
}

// listValueFields returns the fields of a version's values, even if its records cannot be compared. If the
// result of the transforms is unknown, it returns their input.
func (o *Output) listValueFields(t *schema.Table) []*field {
	s, _ := o.describe(t)
	if s.value != nil {
		return s.value.fields
	}
	templates, err := o.encoder.Templates(t)
	if err != nil || o.contract != nil {
		return nil // the connector reports the error, and a stream's events stay valid
	}
	insert := templates[0].Record
	tracer := &tracer{sample: layout.SampleRow(t, insert)}
	value := tracer.selectFields(tracer.instrument(insert.Value))
	value.setEncodings(o.values)
	return value.fields
}
