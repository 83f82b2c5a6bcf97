package cdcd

import "fmt"

// Record is a Kafka record, from any client. A nil Key or Value is null.
type Record struct {
	Topic      string
	Partition  int32
	Offset     int64
	Key, Value []byte
	Headers    map[string][]byte
}

// String returns the record's topic, partition and offset, but none of its content.
func (r Record) String() string { return fmt.Sprintf("%s[%d]@%d", r.Topic, r.Partition, r.Offset) }

// Row holds values by column: nil, bool, int64, float64, [encoding/json.Number] for a
// decimal, string, []byte, []any and Row.
type Row = map[string]any

// Op is the operation of a change.
type Op string

// The operations. A tombstone is a Delete. An unwrapped row without an operation is an Update.
const (
	Create   Op = "c"
	Update   Op = "u"
	Delete   Op = "d"
	Read     Op = "r"
	Truncate Op = "t"
)

// Change is a change of one row, or a TRUNCATE. Fields that the record lacks are zero.
type Change struct {
	Record                     Record
	Op                         Op
	Key, Before, After, Source Row
	Revision                   int64
	Stream                     string
	Transaction                string            // cdcd.gtid; empty outside a transaction, as for a snapshot row
	Seq                        int64             // the index of the row in its transaction
	Context                    map[string]string // the application's headers, such as traceparent
	Unavailable                []string          // the columns that the binlog omitted; in After they contain nil or a placeholder
}

// Boundary is a BEGIN or an END from the transaction topic.
type Boundary struct {
	Record      Record
	Transaction string
	End         bool
	Counts      map[string]int64 // the number of changes for each "database.table"
}
