package schema

import (
	"cmp"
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

// Version is a sequence number across all table versions of one connector. When the connector
// resumes, the history is truncated to the version in the state record.
type Version uint64

// Table is one version of one table. It is immutable once published, so that
// any number of goroutines may share it.
type Table struct {
	ID      ID       `json:"id"`
	Columns []Column `json:"columns"`
	// Key holds indexes into Columns, in key order: the primary key, else the
	// first unique index whose columns are all NOT NULL, else empty.
	Key []int `json:"key,omitempty"`
	// PrimaryKey reports whether Key is the declared primary key.
	PrimaryKey bool `json:"pk,omitempty"`
	// Indexes lists all indexes in declaration order, which determines the next Key if the
	// current one is dropped.
	Indexes   []Index `json:"indexes,omitempty"`
	Charset   string  `json:"charset,omitempty"`
	Collation string  `json:"collation,omitempty"`
	Comment   string  `json:"comment,omitempty"`
	// Engine is the storage engine, or "" for InnoDB. If the statement names none, the server's
	// default is assumed, because a session's default is not logged.
	Engine string `json:"engine,omitempty"`
	// Sequence means that ID names a MariaDB sequence, whose rows are not table changes.
	// Columns is empty.
	Sequence bool `json:"sequence,omitempty"`
	// Dropped means that the table no longer exists. Such a version holds only ID, unless
	// Unread or From is set.
	Dropped bool `json:"dropped,omitempty"`
	// Unread is the reason why the table's definition became unknown, if it did. It contains
	// the text of a DDL error, whose wording depends on the release that stored it.
	Unread string `json:"unread,omitempty"`
	// From, if set, marks a supplied definition that is not current yet. It is the ID of the
	// transaction from which the definition applies. See [Tracker.Give].
	From string `json:"from,omitempty"`
	// Version is assigned by the Tracker and is not part of the content hash.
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
