package contract

import "cdcd/schema"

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
}

// Source describes what one table publishes.
type Source struct {
	// Name is the field of the record's data that holds this source's fields. It is empty if the
	// contract has no "tables" list.
	Name   string
	Tables []schema.ID // the alternative names of the table
	Fields []Field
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

// Type is the type of a field.
type Type struct {
	Kind             Kind
	Precision, Scale int // set only for Decimal
}

// Kind is the name of a type, without its parameters.
type Kind string

// The kinds of types.
const (
	Boolean   Kind = "boolean"
	Int32     Kind = "int32"
	Int64     Kind = "int64"
	Float32   Kind = "float32"
	Float64   Kind = "float64"
	Decimal   Kind = "decimal"
	String    Kind = "string"
	Bytes     Kind = "bytes"
	JSON      Kind = "json"
	Date      Kind = "date"      // days since 1970-01-01
	Time      Kind = "time"      // microseconds
	Timestamp Kind = "timestamp" // microseconds since the Unix epoch
)
