package catalog

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/internal/test/env/mysqlsim/internal/codec"
	"cdcd/internal/test/env/mysqlsim/internal/sqlerr"
)

// Name identifies a table.
type Name struct{ Database, Table string }

func (n Name) String() string { return n.Database + "." + n.Table }

// Compare orders names by database and table.
func (n Name) Compare(other Name) int {
	return cmp.Or(strings.Compare(n.Database, other.Database), strings.Compare(n.Table, other.Table))
}

// Type is a column type.
type Type struct {
	Name string // in lower case
	Code byte   // in the binlog
	Size int    // bytes for an integer and for the length prefix of TEXT, characters for VARCHAR

	Codec *codec.Codec // replaces Code and Size for all other types
}

// Equal reports whether two types are the same.
func (t Type) Equal(other Type) bool { return t.Name == other.Name && t.Size == other.Size }

// IsText reports whether the type holds strings.
func (t Type) IsText() bool {
	return t.Code == mysql.MYSQL_TYPE_VARCHAR || t.Code == mysql.MYSQL_TYPE_BLOB
}

// Column is a column definition.
type Column struct {
	Name    string
	Type    Type
	NotNull bool
	Default Value
	Comment string

	DefaultNow string // the default's text if it is the current time; it appears only in SHOW CREATE TABLE
}

// Convert returns v as the column stores it, with the checks of strict mode.
func (c *Column) Convert(v Value, charset Charset) Value {
	switch {
	case v.IsNull():
		if c.NotNull {
			sqlerr.Raise(mysql.ER_BAD_NULL_ERROR, c.Name)
		}
		return v
	case c.Type.Codec != nil:
		return codecValue(c.Type.Codec, v.String())
	case c.Type.IsText():
		text := v.String()
		length, limit := len(charset.Encode(text)), 1<<(8*c.Type.Size)-1
		if c.Type.Code == mysql.MYSQL_TYPE_VARCHAR {
			length, limit = utf8.RuneCountInString(text), c.Type.Size
		}
		if length > limit {
			sqlerr.Raisef(mysql.ER_DATA_TOO_LONG, "Data too long for column '%s'", c.Name)
		}
		return Text(text)
	case v.isText:
		if _, err := strconv.ParseInt(v.text, 10, 64); err != nil {
			sqlerr.Raisef(mysql.ER_TRUNCATED_WRONG_VALUE_FOR_FIELD, "Incorrect integer value for column '%s'", c.Name)
		}
	}
	n := v.Int()
	if c.Type.Code == mysql.MYSQL_TYPE_LONG && n != int64(int32(n)) {
		sqlerr.Raisef(mysql.ER_WARN_DATA_OUT_OF_RANGE, "Out of range value for column '%s'", c.Name)
	}
	return Int(n)
}

func codecValue(c *codec.Codec, literal string) Value {
	v := Text(literal)
	if c.Pad != nil {
		v.text = c.Pad(literal)
	}
	if c.Number != nil {
		v.number = c.Number(literal)
	}
	return v
}

// ImplicitDefault returns the value that existing rows get if the column is added.
func (c *Column) ImplicitDefault() Value {
	switch {
	case !c.NotNull || !c.Default.IsNull():
		return c.Default
	case c.Type.Codec != nil:
		return codecValue(c.Type.Codec, c.Type.Codec.Zero)
	case c.Type.IsText():
		return Text("")
	}
	return Int(0)
}

// Primary is the index name of a primary key.
const Primary = "PRIMARY"

// Index is a primary key or a non-unique index.
type Index struct {
	Name    string
	Columns []string
}

// Table is an immutable table definition.
type Table struct {
	Columns []Column
	Indexes []Index // the primary key is first
	Key     []int   // the columns of the primary key
	Charset Charset
	Comment string

	ForeignKeys []ForeignKey // sorted by name
}

// Column returns the position of a column, or -1.
func (t *Table) Column(name string) int {
	return slices.IndexFunc(t.Columns, func(c Column) bool { return strings.EqualFold(c.Name, name) })
}

// RequireColumn returns the position of a column, or raises an error.
func (t *Table) RequireColumn(name string) int {
	i := t.Column(name)
	if i < 0 {
		sqlerr.Raise(mysql.ER_BAD_FIELD_ERROR, name, "field list")
	}
	return i
}

// Index returns the position of an index, or -1.
func (t *Table) Index(name string) int {
	return slices.IndexFunc(t.Indexes, func(x Index) bool { return strings.EqualFold(x.Name, name) })
}

// ColumnNames returns the names in table order.
func (t *Table) ColumnNames() []string {
	names := make([]string, len(t.Columns))
	for i := range names {
		names[i] = t.Columns[i].Name
	}
	return names
}
