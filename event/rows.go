package event

import (
	"cdcd/internal/problem"
	"cdcd/schema"
)

// ErrDamaged means that an event does not contain valid rows for its table.
var ErrDamaged = problem.Kind{Code: "binlog.undecodable", Generic: true}.
	New("the rows cannot be decoded")

// Op is the kind of a change, as Debezium's op field prints it.
type Op byte

// Values of the op field of a change event. Read is a snapshot row.
const (
	Create   Op = 'c'
	Update   Op = 'u'
	Delete   Op = 'd'
	Read     Op = 'r'
	Truncate Op = 't'
)

// Snapshot is Debezium's source.snapshot marker. The zero value is a streamed
// change.
type Snapshot string

// Values of source.snapshot, as defined by Debezium's SnapshotRecord.
const (
	FirstRow        Snapshot = "first"
	FirstOfTable    Snapshot = "first_in_data_collection"
	AnyRow          Snapshot = "true"
	LastOfTable     Snapshot = "last_in_data_collection"
	LastRow         Snapshot = "last"
	IncrementalRead Snapshot = "incremental"
)

// Meta is the source metadata that all rows of one event share.
type Meta struct {
	Txn      *Txn
	ServerID uint32
	File     string
	Pos      uint64 // offset where the event starts in File
	Micros   int64  // event time in microseconds since the epoch
	Query    string // the original statement, when the server logs it
	Tags     *Tags  // the statement's sqlcommenter tags; nil if it has none
	Snapshot Snapshot
}

// Tags holds the sqlcommenter tag values of a statement, in the order of the configured tag
// names. A missing tag is "".
type Tags []string

// RowReader decodes the row changes of one event. The "before" and "after" slices have one
// entry per column. The reader fills only the images that apply to the operation. If an
// update's after image omits a column, the column is unchanged, so the reader copies its value
// from the before image if present.
type RowReader interface {
	// Next decodes one row change, and returns false at the end. It fails permanently if a row
	// image does not match the table definition. The error wraps ErrDamaged and contains no row
	// values.
	Next(before, after []Value) (bool, error)
	// Again returns an independent reader of the same rows. It must be called before Next.
	Again() RowReader
}

// Rows holds the row changes of one binlog rows event for one table version. They are decoded
// lazily by Next, which is not safe for concurrent use.
type Rows struct {
	Table   *schema.Table
	Op      Op
	Meta    Meta
	Size    int  // size of the event in bytes, for buffer limits
	Partial bool // row images may omit columns (kinds Absent and Default)
	// Secondary marks rows for one Output that metrics must not count, because another item
	// represents them.
	Secondary bool
	// Period identifies the row start and row end columns of a MariaDB system-versioned table,
	// for [Rows.Shown]. It is nil for other tables.
	Period *Period
	Reader RowReader
	// Output restricts snapshot rows to the contract with this topic, or is [ChangeTopicOnly]. If
	// it is empty, the rows go to the table's change topic and to all its contracts.
	Output string
	// Skipped is the number of the event's rows that precede those of Reader, for example because an
	// earlier session or the snapshot published them. They still count in source.row.
	Skipped int
}

// ChangeTopicOnly is the [Rows.Output] of rows that no contract receives. It is not a valid topic
// name.
const ChangeTopicOnly = "(change topic)"

// Recycler is a [RowReader] whose memory, including its [Rows], can be reused for another
// event.
type Recycler interface {
	// Recycle releases the memory. The rows and the values read from them must not be used
	// afterwards. Readers returned by Again stay valid.
	Recycle()
}

// Escaper is a [RowReader] that can return JSON values already escaped, which saves a JSON
// encoder a second pass.
type Escaper interface {
	// EscapeJSON allows the reader to return JSON values already escaped for embedding in a
	// JSON string; see [Escaped]. It must be called before Next.
	EscapeJSON()
}

// ExactReader is a [RowReader] whose values reproduce Debezium's by default, but that can also
// return the stored values.
type ExactReader interface {
	// UseExactValues selects JSON in the format of a SELECT result. It must precede EscapeJSON.
	UseExactValues()
	// Fork returns a second reader of the remaining rows. Unlike the result of Again, it is valid
	// only until the rows are recycled. It may reuse spare, which is nil or an earlier result.
	Fork(spare RowReader) RowReader
}

// Escaped is a flag in [Value.Num]. It marks a JSON value whose Bytes can be embedded directly
// in a JSON string: quotes and backslashes are escaped, and the text is valid UTF-8 without
// four-byte characters.
const Escaped = 1

// Again returns a copy of r that another goroutine can read. It must be called before Next.
func (r *Rows) Again() *Rows {
	clone := *r
	clone.Reader = r.Reader.Again()
	return &clone
}

// Next decodes one row change into the before image (Update, Delete) and the after image
// (Create, Update, Read). Both slices must have length len(r.Table.Columns). It returns false
// after the last row.
func (r *Rows) Next(before, after []Value) (bool, error) { return r.Reader.Next(before, after) }
