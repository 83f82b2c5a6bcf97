package schema

// TableMap is a decoded TABLE_MAP event: the physical column types of the following row images,
// and any optional metadata. Servers send the metadata from MySQL 8.0.1 and MariaDB 10.5 on;
// names, members and key require binlog_row_metadata=FULL. Source: MySQL internals,
// libbinlogevents rows_event.h, Table_map_event.
type TableMap struct {
	// TableNumber is the server's table id. It changes whenever the table is reopened, so it is
	// useful only as a cache key.
	TableNumber uint64
	ID          ID
	Columns     []WireColumn
	Meta        *Metadata // nil when the server sent none
}

// IsFull reports whether m was logged with binlog_row_metadata=FULL. If so, a matching
// definition has the same names, types, labels and primary key.
func (m *TableMap) IsFull() bool { return m.Meta != nil && m.Meta.Names != nil }

// WireColumn describes how a column is encoded in row images.
type WireColumn struct {
	Type     uint8  // enum_field_types, with STRING resolved to ENUM or SET if applicable
	Meta     uint16 // type-specific, little-endian as decoded by libbinlogevents
	Nullable bool
}

// Metadata is the optional part of a TABLE_MAP event. A slice is nil if the server did not send
// the field. Per-column slices have one entry for every column, which is zero if the field does
// not apply to it.
type Metadata struct {
	Unsigned     []bool     // applies to numeric columns
	Collations   []uint64   // collation ids of character, ENUM and SET columns
	Names        []string   // FULL: column names
	Members      [][]string // FULL: labels of ENUM and SET columns, raw bytes in the column's charset
	GeometryType []uint64   // FULL: subtypes of spatial columns
	Key          []int      // FULL: primary key columns, in key order
	KeyPrefix    []uint64   // FULL: prefix lengths, 0 for whole columns; nil unless a prefix is used
	Invisible    []bool     // the inverse of the event's visibility bits
	VectorDim    []uint64
}
