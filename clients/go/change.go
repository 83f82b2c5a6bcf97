package cdcd

import "fmt"

// Record is a Kafka record, independent of the client library. A nil Key or Value represents
// Kafka's null.
type Record struct {
	Topic      string
	Partition  int32
	Offset     int64
	Key, Value []byte
	Headers    map[string][]byte
}

// String returns the record's topic, partition and offset, but none of its content.
func (r Record) String() string { return fmt.Sprintf("%s[%d]@%d", r.Topic, r.Partition, r.Offset) }

// Row maps column names to values. A value is nil, a bool, an int64, a float64, an
// [encoding/json.Number] for a decimal, a string, a []byte, a []any or a Row.
type Row = map[string]any

// Op is the operation of a change.
type Op string

// The operations, with Debezium's op codes. A tombstone is decoded as a Delete. A row with
// neither a Debezium envelope nor an __op field or header is decoded as an Update.
const (
	Create   Op = "c"
	Update   Op = "u"
	Delete   Op = "d"
	Read     Op = "r"
	Truncate Op = "t"
)

// Change is a change of one row, or a TRUNCATE. Fields that the record lacks are zero.
//
// The Context field contains all headers as written, except those that start with "cdcd.",
// "apicurio." or "__".
type Change struct {
	Record                     Record
	Op                         Op
	Key, Before, After, Source Row
	Revision                   int64
	Stream                     string
	// Transaction is the source transaction's id, from the cdcd.gtid header. It is empty if the
	// change has no transaction, such as a snapshot row.
	Transaction string
	Seq         int64             // the index of the row in its transaction
	Context     map[string]string // the application's headers, such as traceparent
	// Unavailable lists the columns whose values the binlog omitted. In the After row they hold
	// nil or a placeholder instead of the real value.
	Unavailable []string
}

// Boundary is a BEGIN or END record from the transaction metadata topic.
type Boundary struct {
	Record      Record
	Transaction string
	End         bool
	Counts      map[string]int64 // the number of changes for each "database.table"
}
