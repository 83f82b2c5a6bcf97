package contract

import (
	"slices"

	"cdcd/event"
	"cdcd/schema"
)

// Contract defines one published topic. It is immutable.
type Contract struct {
	Topic string
	Doc   string
	// Key names the fields of the record key. Every source has them, with the same types.
	Key []string
	// Stream is true for an event stream, in which rows may share a key. A stream has no
	// tombstones. Otherwise the key identifies a row of the only source.
	Stream   bool
	Backfill bool // the existing rows are published when a source is added
	Sources  []*Source
	// DecimalStrings is true if decimal fields are published as strings. Conditions still read numbers.
	DecimalStrings bool

	node *node
}

// Source describes what one table publishes.
type Source struct {
	// Name is the field of the record's data that holds this source's fields. It is empty if the
	// contract has no "tables" list.
	Name   string
	Tables []schema.ID // the alternative names of the table
	Fields []Field
	Where  *Condition // nil if every row is published
	Events []Event    // the first match names the event

	node *node
}

// Matches reports whether id is one of the source's table names. Letter case matters, because a
// server may have two tables whose names differ only in case.
func (s *Source) Matches(id schema.ID) bool { return slices.Contains(s.Tables, id) }

// Reads reports whether any condition of the source reads the field.
func (s *Source) Reads(field string) bool {
	return s.Where.Reads(field) || slices.ContainsFunc(s.Events, func(e Event) bool { return e.When.Reads(field) })
}

// fieldIndex returns the index of the named field, or -1.
func (s *Source) fieldIndex(name string) int {
	return slices.IndexFunc(s.Fields, func(f Field) bool { return f.Name == name })
}

// Event is a rule that names the type of a record.
type Event struct {
	Type string
	On   event.Op   // Create, Update or Delete
	When *Condition // nil if the rule always matches
}

// Field is a public name and type for a column.
type Field struct {
	Name          string
	Doc           string
	Type          Type
	From          []string // column names; the first that exists is used
	Optional      bool
	NullIfMissing bool // the field is null if no column of From exists
	NullIfInvalid bool // a value outside the type, such as a zero date, is null instead of an error
	Hidden        bool // only conditions read the field
}
