package sqlgen

import (
	"database/sql"
	"slices"
	"strings"
)

// State describes the databases of a sequence, as read from information_schema.
type State struct {
	Databases []string
	Tables    []*Table // by database and name
}

// Table is the definition of a base table.
type Table struct {
	DB, Name, Engine, Collation string
	Columns                     []Column
	Indexes                     []Index
	Partitions                  []string
	Method                      string // of partitioning, "" when there is none
	Versioned                   bool
}

// Column is a row of information_schema.COLUMNS.
type Column struct {
	Name, DataType, ColumnType, Charset, Collation, Extra, Expression string

	Unlogged bool // updates and deletes omit the column, so its values are not compared
	Nullable bool
	Default  sql.NullString
	SRS      sql.NullString
}

// Index is an index of a table.
type Index struct {
	Name, Kind string
	Unique     bool
	Columns    []string // "" is an expression
}

// Key names a table.
type Key struct{ DB, Name string }

// Key returns the table's qualified name.
func (t *Table) Key() Key { return Key{t.DB, t.Name} }

// Generated reports whether column i is generated.
func (t *Table) Generated(i int) bool { return t.Columns[i].IsGenerated() }

// IsGenerated reports whether the server computes the column.
func (c Column) IsGenerated() bool { return strings.Contains(c.Extra, " GENERATED") }

// Column returns the column with that name, or nil.
func (t *Table) Column(name string) *Column {
	return First(t.Columns, func(c Column) bool { return c.Name == name })
}

// Quote writes a name.
func Quote(s string) string { return "`" + strings.ReplaceAll(s, "`", "``") + "`" }

// Names returns the names of the columns.
func (t *Table) Names() (out []string) {
	for i := range t.Columns {
		out = append(out, t.Columns[i].Name)
	}
	return out
}

// Table returns the table with that name, or nil.
func (s *State) Table(k Key) *Table {
	i := slices.IndexFunc(s.Tables, func(t *Table) bool { return t.Key() == k })
	if i < 0 {
		return nil
	}
	return s.Tables[i]
}

// Quoted returns the qualified name for a statement.
func (t *Table) Quoted() string { return Quote(t.DB) + "." + Quote(t.Name) }
