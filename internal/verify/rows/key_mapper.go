package rows

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"cdcd/event"
	"cdcd/internal/verify/decode"
	"cdcd/internal/verify/repair"
	"cdcd/schema"
	"cdcd/sink/shape"
	"cdcd/snapshot"
)

// maxKeyTuples limits the combinations of column values that one record key may stand for.
const maxKeyTuples = 64

// KeyField is a field of a record key that comes from a column.
type KeyField struct {
	Column int
	Schema *shape.Schema
	// Sources holds the connector's conversions for snapshots and for the stream. It is empty if a
	// transform converts the value.
	Sources []*shape.Column
}

// KeyMapper converts record keys to column values. It guesses values, and keeps those that the
// connector's own conversions turn into the key. It is not safe for concurrent use.
type KeyMapper struct {
	// MapsInvalidDates reports whether a key may contain [repair.InvalidDates] for a column, which no index can find.
	MapsInvalidDates func(column int) bool

	def    *schema.Table
	fields []KeyField
	row    []event.Value
	arena  shape.Arena
}

// NewKeyMapper returns an error with the reason if no key with these fields can be mapped.
func NewKeyMapper(def *schema.Table, fields []KeyField) (*KeyMapper, error) {
	hidesValue := func(p shape.Param) bool { return p.Key == "masked" || p.Key == "truncateLength" }
	var columns []int
	for _, f := range fields {
		if len(f.Sources) == 0 || slices.ContainsFunc(f.Schema.Params, hidesValue) {
			return nil, fmt.Errorf("key column %s of table %s is transformed, masked or truncated", def.Columns[f.Column].Name, def.ID)
		}
		if isRounded(&def.Columns[f.Column]) && !slices.Contains(def.Key, f.Column) {
			return nil, fmt.Errorf("snapshots may round key column %s of table %s", def.Columns[f.Column].Name, def.ID)
		}
		columns = append(columns, f.Column)
	}
	if _, err := snapshot.NewKeySet(def, columns, nil); err != nil {
		return nil, err
	}
	return &KeyMapper{MapsInvalidDates: func(int) bool { return true }, def: def, fields: fields, row: make([]event.Value, len(def.Columns))}, nil
}

// Map returns all column values that produce a key, given as one value for each field. It returns
// false if there are none or too many, as for a DATETIME(6) that is published in milliseconds.
func (m *KeyMapper) Map(values []decode.Value) (Key, bool) {
	var key Key
	tuples := 1
	for i, value := range values {
		f := &m.fields[i]
		var found []event.Value
		if published, ok := connectValue(value, f.Schema); ok {
			found = m.mapField(f, published)
		}
		if tuples *= len(found); tuples == 0 || tuples > maxKeyTuples {
			return nil, false
		}
		for n := range found {
			key = appendKeyValue(key, f.Column, &found[n])
		}
	}
	return key, len(values) == len(m.fields)
}

// IsOneToOne reports whether snapshots and the stream give a row the same record key, and no other
// values of its key columns have that key.
func (m *KeyMapper) IsOneToOne(row []event.Value) bool {
	const uuidBytes = 16
	for i := range m.fields {
		f := &m.fields[i]
		v := &row[f.Column]
		if m.def.Columns[f.Column].Type == schema.TypeUUID && len(bytes.TrimRight(v.Bytes, "\x00")) < uuidBytes { // the binlog omits those bytes
			return false
		}
		inSnapshot, snapshotErr := f.Sources[0].Value(row, new(shape.Arena))
		streamed, streamErr := f.Sources[1].Value(row, new(shape.Arena))
		if snapshotErr != nil || streamErr != nil || !inSnapshot.Equal(&streamed) || len(m.mapField(f, streamed)) != 1 {
			return false
		}
	}
	return true
}

func (m *KeyMapper) mapField(f *KeyField, published shape.Value) (found []event.Value) {
	c := &m.def.Columns[f.Column]
	g := guessValues(c, f.Schema, &published)
	if r, ok := f.Sources[0].Reading.(shape.ComputedReading); ok && r.Invert != nil {
		values, complete := r.Invert(string(published.Bytes))
		if !complete {
			return nil
		}
		g.candidates = append(g.candidates, values...)
	}
	isNew := func(v event.Value) bool {
		return m.produces(f, v, &published) && !slices.ContainsFunc(found, func(o event.Value) bool { return o.Same(&v) })
	}
	for _, v := range g.candidates {
		if isNew(v) && m.isSelectable(f.Column, v) {
			found = append(found, v)
		}
	}
	mergesInvalid := len(g.invalidDates) > 0 && !slices.ContainsFunc(g.invalidDates, func(v event.Value) bool { return !m.produces(f, v, &published) })
	switch {
	case slices.ContainsFunc(g.probes, isNew):
		return nil
	case mergesInvalid && len(found) > 0 && m.MapsInvalidDates(f.Column): // a repair's delete needs a real first value
		return append(found, repair.InvalidDates())
	case mergesInvalid || slices.ContainsFunc(g.invalidDates, isNew):
		return nil
	}
	// No row has this key any longer. NULL selects no row either, so a repair deletes the key.
	if len(found) == 0 && !c.Nullable && published.Kind == shape.String && isPrintedValue(c, string(published.Bytes)) {
		return []event.Value{{Kind: event.Null}}
	}
	return found
}

// isPrintedValue reports whether text is not a value of an ENUM or SET column, but becomes one if its
// question marks are replaced by four-byte characters. Release 0.3 published such values.
func isPrintedValue(c *schema.Column, text string) bool {
	labels := []string{text}
	if c.Type == schema.TypeSet {
		labels = strings.Split(text, ",")
	}
	labels = slices.DeleteFunc(labels, func(label string) bool { return slices.Contains(c.Members, label) })
	return len(labels) > 0 && !slices.ContainsFunc(labels, func(label string) bool {
		return !strings.Contains(label, "?") || !slices.ContainsFunc(c.Members, func(member string) bool { return printsAs(c, member, label) })
	})
}

// printsAs reports whether SHOW CREATE TABLE prints a member of c as label.
func printsAs(c *schema.Column, member, label string) bool {
	withLabel := func(label string) *schema.Table {
		return &schema.Table{Columns: []schema.Column{{Type: c.Type, Charset: c.Charset, Members: []string{label}}}}
	}
	return withLabel(label).ReadsAs(withLabel(member))
}

func (m *KeyMapper) isSelectable(column int, v event.Value) bool {
	if v.Kind == event.Int || v.Kind == event.Uint { // NewKeyMapper has checked the column
		return true
	}
	_, err := snapshot.NewKeySet(m.def, []int{column}, [][]event.Value{{v}})
	return err == nil
}

// produces reports whether the connector can publish v as the given value of f.
func (m *KeyMapper) produces(f *KeyField, v event.Value, published *shape.Value) bool {
	m.row[f.Column] = v
	return slices.ContainsFunc(f.Sources, func(source *shape.Column) bool {
		m.arena = shape.Arena{}
		got, err := source.Value(m.row, &m.arena)
		return err == nil && (got.Equal(published) || f.Schema.Or(&got).Equal(published))
	})
}

// connectValue is like [decode.Value.Connect], and also converts the structs of
// time.precision.mode=structured.
func connectValue(v decode.Value, s *shape.Schema) (shape.Value, bool) {
	if v.Kind == decode.Null {
		return shape.Value{}, true
	}
	if s.Kind != shape.Struct {
		return v.Connect(s)
	}
	var members map[string]any
	err := json.Unmarshal(v.Bytes, &members)
	fields := make([]shape.Value, len(s.Fields))
	for i, f := range s.Fields {
		switch member := members[f.Name].(type) {
		case float64:
			fields[i] = shape.Integer(f.Schema.Kind, int64(member))
		case string:
			fields[i] = shape.Text(member)
		}
	}
	return shape.Fields(fields...), err == nil
}
