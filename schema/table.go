package schema

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"strings"
)

// ID names a table. Names are as the server stores them, without quotes.
type ID struct {
	Database string `json:"db"`
	Name     string `json:"name"`
}

// String returns "database.table", the form Debezium's filters match.
func (id ID) String() string { return id.Database + "." + id.Name }

func (id ID) compare(o ID) int {
	return cmp.Or(strings.Compare(id.Database, o.Database), strings.Compare(id.Name, o.Name))
}

// IsDatabase reports whether the ID names a database instead of a table. A Table with such an
// ID holds the database's default charset and collation, or the server's if Database is empty.
func (id ID) IsDatabase() bool { return id.Name == "" }

// Version is the sequence number of an entry in a connector's schema history. All tables share
// one sequence. The Kafka state topic stores the current Version with the binlog position. When
// the connector resumes, it discards any newer entries.
type Version uint64

// Table is the definition of a table at one point in the schema history. It is immutable once
// the [Tracker] has returned it, so any number of goroutines may share it.
type Table struct {
	ID      ID       `json:"id"`
	Columns []Column `json:"columns"`
	// Key lists the columns that identify a row, as positions in Columns, in key order. It is
	// the primary key or, if there is none, the first unique index whose columns are all NOT
	// NULL. It is empty if there is neither.
	Key []int `json:"key,omitempty"`
	// PrimaryKey reports whether Key is the declared primary key.
	PrimaryKey bool `json:"pk,omitempty"`
	// Indexes lists all indexes in declaration order. The order matters because the first
	// suitable unique index becomes Key if the primary key is dropped.
	Indexes   []Index `json:"indexes,omitempty"`
	Charset   string  `json:"charset,omitempty"`
	Collation string  `json:"collation,omitempty"`
	Comment   string  `json:"comment,omitempty"`
	// Engine is the storage engine, or "" for InnoDB. If CREATE TABLE names none, the server's
	// global default_storage_engine is assumed, because the session's value is not in the
	// binlog.
	Engine string `json:"engine,omitempty"`
	// Sequence means that ID names a MariaDB sequence, not a table. Its row events in the
	// binlog are not data changes. Columns is empty if an earlier release stored the entry.
	Sequence bool `json:"sequence,omitempty"`
	// Dropped is true in three cases:
	//   - The table no longer exists. Its schema history entry then holds only ID.
	//   - The definition is unknown (see Unread).
	//   - The definition is not in effect yet (see From).
	Dropped bool `json:"dropped,omitempty"`
	// Unread is the text of the DDL error that made the table's definition unknown, or "" if it
	// is known. The wording depends on the cdcd release that stored it, so do not match on it.
	Unread string `json:"unread,omitempty"`
	// From is the ID of the binlog transaction at which this definition takes effect. It is set
	// only for a definition that is registered in advance with [Tracker.Give].
	From string `json:"from,omitempty"`
	// Lists is set only in the entries from [Tracker.SetLists], which describe no table.
	Lists string `json:"lists,omitempty"`
	// Contracts is set only in the entries from [Tracker.SetContracts], which describe no table.
	Contracts string `json:"contracts,omitempty"`
	// Lineage is set only in entries that describe no table. It holds the other names of hidden columns.
	Lineage string `json:"lineage,omitempty"`
	// Pruned is set only in an entry that describes no table. The history is incomplete from that
	// entry's version until before this one.
	Pruned Version `json:"pruned,omitempty"`
	// Version is the definition's number in the schema history. The Tracker assigns it, and
	// [Table.Hash] ignores it.
	Version Version `json:"-"`
}

// Index is an index of a table. Its column names are spelled as in Table.Columns.
type Index struct {
	Name    string   `json:"name"` // "PRIMARY" for the primary key
	Unique  bool     `json:"unique,omitempty"`
	Columns []string `json:"columns,omitempty"`
	// Expression means that at least one key part is an expression.
	Expression bool `json:"expression,omitempty"`
	// Foreign marks a foreign key's implicit index, which exists only while no other index
	// starts with the same columns.
	Foreign bool `json:"foreign,omitempty"`
	// Hash means that the index was declared with USING HASH.
	Hash bool `json:"hash,omitempty"`
}

// IsTable reports whether t is a table, not a database (see ID.IsDatabase) or a sequence.
func (t *Table) IsTable() bool { return !t.ID.IsDatabase() && !t.Sequence }

// Column returns the index of the named column, or -1. Column names are case-insensitive, as in
// MySQL.
func (t *Table) Column(name string) int {
	for i := range t.Columns {
		if equalFold(t.Columns[i].Name, name) {
			return i
		}
	}
	return -1
}

// Hash is the SHA-256 hash of a table definition.
type Hash [sha256.Size]byte

// Hash returns the hash of all fields except Version. It is computed from the JSON encoding of
// Table, so changing that encoding changes the hashes.
func (t *Table) Hash() (Hash, error) {
	b, err := json.Marshal(t)
	return sha256.Sum256(b), err
}
