package format

import (
	"slices"
	"strings"

	"cdcd/event"
	"cdcd/internal/problem"
	"cdcd/schema"
	"cdcd/sink/format/internal/exact"
	"cdcd/sink/shape"
)

// ErrUnknownLabels means that different values of a key column may get the same record key.
var ErrUnknownLabels = problem.New("table.key-labels", "cannot determine the ENUM or SET labels of a key column, because the server prints ? for four-byte characters")

// mayBeKey reports whether column i may be part of the change topic's record key.
func (enc *Encoder) mayBeKey(t *schema.Table, i int) bool {
	return slices.Contains(enc.keyColumns(t), i) || enc.cfg.Transforms.KeysFromValues()
}

// UnknownKeyLabels returns the columns of t whose labels are unknown, and that may be part of a
// record key. [Encoder.Plan] rejects a table that has any.
func (enc *Encoder) UnknownKeyLabels(t *schema.Table) (columns []int) {
	if !t.HasUnknownLabels() {
		return nil
	}
	contracts, _ := enc.bindContracts(t) // Plan reports the error
	for i := range t.Columns {
		inKey := enc.hasChangeTopic(t.ID) && (slices.Contains(enc.keyColumns(t), i) || (enc.mayBeKey(t, i) && enc.isCaptured(t.ID, t.Columns[i].Name)))
		for _, c := range contracts {
			inKey = inKey || slices.ContainsFunc(c.key, func(key *shape.Column) bool { return key.Index == i })
		}
		if inKey && t.Columns[i].UnknownLabels {
			columns = append(columns, i)
		}
	}
	return columns
}

// streamKeyColumns makes a snapshot encode key columns exactly as binlog streaming does. This
// affects both the record key and the record value, because consumers compare the two. If a
// transform derives keys from values, every column is treated as a key column.
func (enc *Encoder) streamKeyColumns(t *schema.Table, columns []column) {
	for i := range columns {
		if enc.mayBeKey(t, i) {
			columns[i].snapshot = columns[i].asStreamed()
		}
	}
}

// asStreamed returns the conversion that publishes a snapshot value exactly as if it came from
// the binlog.
func (col *column) asStreamed() shape.Reading {
	if col.restreamed != nil {
		return col.restreamed
	}
	return col.streamed
}

// KeyHazards lists, by index, the key columns of a table whose encoding is problematic: for
// example, one row may get two different Kafka keys, or two rows the same key.
type KeyHazards struct {
	// Snapshot lists columns that may be encoded differently in a snapshot and in the stream.
	// [Config.KeysAsStreamed] prevents that.
	Snapshot []int
	// Text lists columns whose value in a snapshot's SELECT result differs from their value in
	// the binlog, such as MySQL JSON columns. No setting prevents that.
	Text []int
	// Adjusted lists date columns in which years such as 99 and 1999 produce the same key,
	// because of enable.time.adjuster.
	Adjusted []int
	// Merged lists columns in which a [DatePattern] writes different values as the same text.
	Merged []int
	// ZeroDate lists columns in which a [DatePattern] can write the zero date as a valid date.
	ZeroDate []int
	// Labels lists ENUM and SET columns with an empty or repeated label, which gives two values the same text.
	Labels []int
	// HexDefault lists text columns whose DEFAULT is published as an undecoded hex literal,
	// because [Config.LegacyKeys] is set.
	HexDefault []int
}

// KeyHazards checks the key columns of t, and the columns that transforms add to the key.
func (enc *Encoder) KeyHazards(t *schema.Table, added []int) (h KeyHazards) {
	key := slices.Concat(enc.keyColumns(t), added)
	slices.Sort(key)
	for _, i := range slices.Compact(key) {
		c := &t.Columns[i]
		col, err := enc.compileColumn(t.ID, c)
		if c.Implicit || err != nil {
			continue // Encoder.Plan reports compile errors
		}
		// A snapshot may round a floating-point column unless the column is in the table's own
		// key (t.Key).
		rounded := (c.Type == schema.TypeFloat || c.Type == schema.TypeDouble || c.Type == schema.TypeReal) && !slices.Contains(t.Key, i)
		switch {
		case enc.cfg.ExactValues:
		case c.Type == schema.TypeJSON && enc.cfg.Connector != "mariadb", rounded && c.Type != schema.TypeFloat && c.Scale >= 0:
			h.Text = append(h.Text, i)
		case enc.cfg.KeysAsStreamed:
		case rounded && c.Type == schema.TypeFloat, col.differsInSnapshot(c):
			h.Snapshot = append(h.Snapshot, i)
		}
		if hasAmbiguousLabels(c) {
			h.Labels = append(h.Labels, i)
		}
		if col.mergesZero {
			h.ZeroDate = append(h.ZeroDate, i)
		}
		if col.mergesValues {
			h.Merged = append(h.Merged, i)
		} else if col.mergesYears(c) {
			h.Adjusted = append(h.Adjusted, i)
		}
	}
	h.HexDefault = enc.keptHexDefaults(t)
	return h
}

// hasAmbiguousLabels reports whether two values of c have the same text. That of the value 0 is empty.
func hasAmbiguousLabels(c *schema.Column) bool {
	seen := map[string]bool{"": true}
	for _, label := range exact.StoredLabels(c) {
		if seen[label] {
			return true
		}
		seen[label] = !c.UnknownLabels || !strings.Contains(label, "?")
	}
	return false
}

// differsInSnapshot reports whether a snapshot and the binlog stream may publish the same
// column value differently. It runs known problem values through both conversions and compares
// the results, so it accounts for time.precision.mode and custom converters.
func (col *column) differsInSnapshot(c *schema.Column) bool {
	var probes []event.Value
	switch c.Type {
	case schema.TypeTimestamp:
		probes = []event.Value{{Kind: event.Timestamp, Num: 1e6}}
	case schema.TypeYear:
		probes = []event.Value{{Kind: event.Year}}
	case schema.TypeDate, schema.TypeDatetime:
		probes = []event.Value{dateIn(0), dateIn(99), dateIn(1582)}
	case schema.TypeTinyInt, schema.TypeBool:
		if c.Unsigned || c.Zerofill {
			probes = []event.Value{{Kind: event.Uint, Num: 128}}
		}
	case schema.TypeUUID:
		probes = []event.Value{{Kind: event.Binary, Bytes: []byte{0: 1, 15: 0}}}
	}
	return slices.ContainsFunc(probes, func(v event.Value) bool {
		streamed, snapshot := readValue(col.asStreamed(), v), readValue(col.snapshot, v)
		return !streamed.Equal(&snapshot)
	})
}

func (col *column) mergesYears(c *schema.Column) bool {
	if c.Type != schema.TypeDate && c.Type != schema.TypeDatetime {
		return false
	}
	short, long := readValue(col.streamed, dateIn(99)), readValue(col.streamed, dateIn(1999))
	return short.Equal(&long)
}

// dateIn returns October 10 of a year. The Gregorian reform skipped that day in 1582.
func dateIn(year int) event.Value {
	return event.Value{Kind: event.Datetime, Num: event.Civil{Year: year, Month: 10, Day: 10}.Pack()}
}
