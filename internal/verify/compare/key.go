package compare

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"cdcd/internal/verify/decode"
	"cdcd/internal/verify/topic"
	"cdcd/sink/shape"
)

// maxFormerKeyNames limits how many former names of key fields are remembered.
const maxFormerKeyNames = 64

// readKey decodes the key of a record into c.topicKey. If it has the fields of the current key, under
// their current or former names, it puts them in the current order and returns true.
func (c *Comparer) readKey(ctx context.Context, r *topic.Record) (current bool, err error) {
	c.readHeaders(r)
	if err = c.topicKey.read(ctx, r.Key, c.headers); err == nil && c.learnRenamedKey() {
		err = c.topicKey.read(ctx, r.Key, c.headers)
	}
	return err == nil && c.topicKey.orderKey(), err
}

func (c *Comparer) readHeaders(r *topic.Record) {
	c.headers = c.headers[:0]
	for _, h := range r.Headers {
		c.headers = append(c.headers, shape.Label{Name: h.Key, Value: h.Value})
	}
}

// learnRenamedKey treats an unknown key field as a former name of the field at its position, if the
// history shows that rename. It reports whether the key must be decoded again, which
// gives a field without a schema its type.
func (c *Comparer) learnRenamedKey() (learned bool) {
	k := c.topicKey
	if len(k.cells) != len(k.selection.fields) || k.unmatched != 0 || len(k.selection.members) > maxFormerKeyNames {
		return false
	}
	s := k.selection
	for i := range k.cells {
		old, f := &k.cells[i], s.fields[i]
		if old.field != nil || old.name == "" || len(f.path) != 1 || findCell(k.cells, f.fieldID) != nil {
			continue
		}
		if c.wasRenamed(old.fieldID, f.column) {
			s, learned = s.withAlias(old.fieldID, f), true
		}
	}
	if learned {
		c.topicKey = newReader(c.output.keys, decode.Topic, s)
	}
	return learned
}

// wasRenamed reports whether the column of a former key field has become a current column.
func (c *Comparer) wasRenamed(id fieldID, column int) bool {
	for n, old := range c.versions() {
		if f := old.key.members[id]; f != nil {
			return c.findSuccessor(n, old.table.Columns[f.column].Name) == column
		}
	}
	return false
}

// HasFormerKey reports whether the key of a record has other fields than the current keys.
func (c *Comparer) HasFormerKey(ctx context.Context, r *topic.Record) bool {
	current, _ := c.readKey(ctx, r)
	return !current
}

// orderKey sorts the cells like the selected fields, and reports whether these are all the cells.
func (r *reader) orderKey() bool {
	if len(r.cells) != len(r.selection.fields) {
		return false
	}
	for i, f := range r.selection.fields {
		rest := r.cells[i:]
		j := slices.IndexFunc(rest, func(c cell) bool { return c.field == f })
		if j < 0 {
			return false
		}
		rest[0], rest[j] = rest[j], rest[0]
	}
	return true
}

// KeyValues returns the value of each field of [Output.Key] in a record that [Comparer.Record] has
// accepted. It returns false if the record's key has other fields, or if a value is ambiguous.
func (c *Comparer) KeyValues(ctx context.Context, r *topic.Record) (values []decode.Value, ok bool) {
	if current, _ := c.readKey(ctx, r); !current {
		return nil, false
	}
	for _, cell := range c.topicKey.cells {
		if mayBeNullAsZero(&cell) || c.mayHaveOtherUnit(&cell) {
			return nil, false
		}
		values = append(values, cell.value.Clone())
	}
	return values, true
}

// mayHaveOtherUnit reports whether a field of a record's key may have been written with another time
// unit or decimal scale. Its value would then select the wrong row, and a repair would delete
// the key of a row that exists.
func (c *Comparer) mayHaveOtherUnit(got *cell) bool {
	s := got.field.schema
	if name := got.written.LogicalName(); name != "" { // the decoder has applied the record's own scale
		return haveOtherTimeUnits(&shape.Schema{Name: name}, s)
	}
	return slices.ContainsFunc(c.versions(), func(old version) bool {
		f := old.key.members[got.fieldID]
		return f != nil && (haveOtherTimeUnits(f.schema, s) || f.schema.Scale() != s.Scale())
	})
}

// haveOtherTimeUnits reports whether two types differ, and at least one is a date or time.
func haveOtherTimeUnits(a, b *shape.Schema) bool {
	return a.Name != b.Name && (timeUnit(a) != nil || timeUnit(b) != nil)
}

// RecordKey returns the printable key of a record, or "" if it has no decodable key.
func (c *Comparer) RecordKey(ctx context.Context, r *topic.Record) string {
	if _, err := c.readKey(ctx, r); err != nil {
		return ""
	}
	return c.formatKey(c.topicKey.cells)
}

// RowKey returns the printable key of an expected record.
func (c *Comparer) RowKey(e Expected) string { return c.formatKey(e.key) }

// Rejection returns the printable key of the [Keyless] row that [Comparer.Rows] is visiting, and the reason
// why it cannot be encoded. Both are those of its dead letter, so they reveal no hidden columns.
func (c *Comparer) Rejection() (key, reason string) {
	var letter struct {
		Key    map[string]json.RawMessage
		Reason string
	}
	_ = json.Unmarshal(c.batch.Value(c.row), &letter) // the encoder has just written it
	var parts []string
	for _, column := range c.output.Table.Columns {
		if value, ok := letter.Key[column.Name]; ok {
			parts = append(parts, column.Name+"="+string(value))
		}
	}
	return strings.Join(parts, ", "), letter.Reason
}

func (c *Comparer) formatKey(cells []cell) string {
	parts := make([]string, len(cells))
	for i := range cells {
		value := redacted
		if !c.isHiddenKey(&cells[i]) {
			value = cells[i].value.String()
		}
		parts[i] = c.columnName(&cells[i]) + "=" + value
	}
	return strings.Join(parts, ", ")
}

// columnName returns the name of a cell's column, or of its field if it has no current column.
func (c *Comparer) columnName(of *cell) string {
	if of.field == nil || of.field.column < 0 {
		return of.name
	}
	return c.output.Table.Columns[of.field.column].Name
}
