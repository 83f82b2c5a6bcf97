package schema

import "strings"

// hiddenPrefix is the name prefix of MariaDB's hidden hash columns.
const hiddenPrefix = "DB_ROW_HASH_"

// Hidden returns the number of MariaDB hash columns that follow the table's columns in m.
// MariaDB adds one for each unique key on a whole TEXT or BLOB, or that exceeds the storage
// engine's key length. They are eight bytes each and appear in no definition. Hidden returns 0
// if the extra columns are not hash columns. Source: MariaDB sql/sql_table.cc, add_hash_field.
func (t *Table) Hidden(m *TableMap) int {
	n := len(m.Columns) - len(t.Columns)
	if n <= 0 || n > t.maxHiddenColumns() {
		return 0
	}
	for i := len(t.Columns); i < len(m.Columns); i++ {
		if m.Columns[i].Type != WireLongLong || m.Meta != nil && !isHidden(m.Meta, i) {
			return 0
		}
	}
	return n
}

// isHidden reports whether the optional metadata of column i is consistent with a hidden hash
// column.
func isHidden(m *Metadata, i int) bool {
	return (m.Unsigned == nil || elementAt(m.Unsigned, i)) && (m.Names == nil || strings.HasPrefix(elementAt(m.Names, i), hiddenPrefix))
}

// maxHiddenColumns returns how many unique keys could have a hidden column. Whether they do
// also depends on the storage engine, the row format and the lengths of key parts.
func (t *Table) maxHiddenColumns() int {
	n := 0
	for i := range t.Indexes {
		if ix := &t.Indexes[i]; ix.Unique && ix.Name != primary && (ix.Hash || t.isLong(ix)) {
			n++
		}
	}
	return n
}

// isLong reports whether an index could exceed some storage engine's key length limit.
func (t *Table) isLong(ix *Index) bool {
	const minKeyLimit = 767 // InnoDB's lowest key length limit in any row format
	size := 0
	for _, name := range ix.Columns {
		switch c := &t.Columns[t.Column(name)]; {
		case c.Type == TypeVarchar, c.Type == TypeVarbinary, c.Type == TypeChar, c.Type == TypeBinary:
			size += c.maxBytes()
		case c.matchesWire(WireColumn{Type: WireBlob}):
			return true
		}
	}
	return size > minKeyLimit
}
