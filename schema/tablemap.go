package schema

// TableMap is a decoded TABLE_MAP event: the physical column types of the following row images,
// and any optional metadata. Servers send the metadata from MySQL 8.0.1 and MariaDB 10.5 on.
// Column names, ENUM and SET labels and the primary key require binlog_row_metadata=FULL.
// Source: MySQL internals, libbinlogevents rows_event.h, Table_map_event.
type TableMap struct {
	// TableNumber is the server's table id. It changes whenever the table is reopened, so it is
	// useful only as a cache key.
	TableNumber uint64
	ID          ID
	Columns     []WireColumn
	Meta        *Metadata // the optional metadata; nil if the server sent none
}

// IsFull reports whether m was logged with binlog_row_metadata=FULL. If so, a table definition
// can also be checked against its column names, ENUM and SET labels and primary key.
func (m *TableMap) IsFull() bool { return m.Meta != nil && m.Meta.Names != nil }

// WireColumn describes how a column is encoded in row images.
type WireColumn struct {
	// Type is MySQL's type code (enum_field_types). ENUM and SET columns, which the binlog
	// reports as STRING, have their real code.
	Type uint8
	// Meta is type-specific metadata, such as a length or precision, little-endian as decoded
	// by MySQL's libbinlogevents.
	Meta     uint16
	Nullable bool
}

// Metadata is the optional part of a TABLE_MAP event. A slice is nil if the server did not send
// the field. Per-column slices have one entry for every column, which is zero if the field does
// not apply to it.
type Metadata struct {
	Unsigned   []bool   // true for each UNSIGNED numeric column
	Collations []uint64 // collation ids of character, ENUM and SET columns
	// Names holds the column names. Like the next four fields, it requires
	// binlog_row_metadata=FULL.
	Names        []string
	Members      [][]string // ENUM and SET labels, as bytes in the column's charset
	GeometryType []uint64   // subtype of each spatial column, such as POINT
	Key          []int      // positions of the primary key columns, in key order
	// KeyPrefix holds the prefix length of each primary key column, or 0 if the whole column is
	// indexed. It is nil if no column has a prefix.
	KeyPrefix []uint64
	Invisible []bool // true for each INVISIBLE column
	VectorDim []uint64
}
