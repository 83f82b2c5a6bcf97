package schema

import "strings"

// hiddenPrefix is the name prefix of MariaDB's hidden hash columns.
const hiddenPrefix = "DB_ROW_HASH_"

// Hidden returns the number of hidden MariaDB hash columns at the end of the TABLE_MAP event m.
// MariaDB adds one for each unique key that covers a whole TEXT or BLOB or exceeds the storage
// engine's key length. They are eight bytes each and do not appear in DDL. Hidden returns 0 if
// the event's extra columns are not hash columns. Source: MariaDB sql/sql_table.cc,
// add_hash_field.
func (t *Table) Hidden(m *TableMap) int {
	n := len(m.Columns) - len(t.Columns)
	if n <= 0 || n > t.maxHiddenColumns() {
		return 0
	}
	for i := len(t.Columns); i < len(m.Columns); i++ {
		if m.Columns[i].Type != WireLongLong || (m.Meta != nil && !isHidden(m.Meta, i)) {
			return 0
		}
	}
	return n
}

// isHidden reports whether column i could be a hidden MariaDB hash column, judging by its
// signedness and name in the TABLE_MAP metadata.
func isHidden(m *Metadata, i int) bool {
	return (m.Unsigned == nil || elementAt(m.Unsigned, i)) && (m.Names == nil || strings.HasPrefix(elementAt(m.Names, i), hiddenPrefix))
}

// maxHiddenColumns returns the number of unique keys for which MariaDB may have added a hidden
// hash column. It is an upper bound, because the real number also depends on the storage
// engine, the row format and the key prefix lengths.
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
