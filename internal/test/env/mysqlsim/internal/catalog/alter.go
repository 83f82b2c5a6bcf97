package catalog

import (
	"cmp"
	"math"
	"slices"
	"strconv"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/internal/test/env/mysqlsim/internal/sqlerr"
)

// Changes holds the clauses of CREATE TABLE or ALTER TABLE. As on a real server, drops apply
// first, whatever their order in the statement.
type Changes struct {
	DropColumns, DropIndexes []string
	Columns                  []ColumnChange
	AddIndexes               []Index
	DropForeignKeys          []string
	AddForeignKeys           []ForeignKey // Alter ignores them, because they depend on other tables
	Comment                  Value
	Rebuild                  bool // FORCE or ENGINE
}

// ColumnChange adds, redefines or renames a column.
type ColumnChange struct {
	Old   string // empty for a new column
	New   Column // without a type for RENAME COLUMN
	First bool
	After string
}

// Alteration is the result of applying [Changes] to a definition.
type Alteration struct {
	Table   *Table
	Rebuild bool  // older read views cannot read the table
	sources []int // the previous position of each column, or -1
	dialect Dialect
}

// Alter validates changes and applies them to a copy of old.
func (d Dialect) Alter(old *Table, changes *Changes) *Alteration {
	t := &Table{Columns: slices.Clone(old.Columns), Charset: old.Charset, Comment: cmp.Or(changes.Comment, Text(old.Comment)).String()}
	a := &Alteration{Table: t, dialect: d}
	for i := range old.Columns {
		a.sources = append(a.sources, i)
	}
	for _, name := range changes.DropColumns {
		if t.Column(name) < 0 {
			sqlerr.Raise(mysql.ER_CANT_DROP_FIELD_OR_KEY, name)
		}
		a.removeColumn(t.Column(name))
	}
	for _, change := range changes.Columns {
		a.changeColumn(old, change)
	}
	if len(t.Columns) == 0 {
		sqlerr.Raise(mysql.ER_CANT_REMOVE_ALL_FIELDS)
	}
	for i, c := range t.Columns {
		if t.Column(c.Name) != i {
			sqlerr.Raise(mysql.ER_DUP_FIELDNAME, c.Name)
		}
	}
	a.copyIndexes(old, changes.DropIndexes)
	for _, index := range changes.AddIndexes {
		t.addIndex(index)
	}
	t.copyForeignKeys(old, changes.DropForeignKeys)
	a.Rebuild = changes.Rebuild || a.needsRebuild(old, changes)
	return a
}

func (a *Alteration) removeColumn(i int) {
	a.Table.Columns, a.sources = slices.Delete(a.Table.Columns, i, i+1), slices.Delete(a.sources, i, i+1)
}

func (a *Alteration) changeColumn(old *Table, change ColumnChange) {
	column, source, position := change.New, -1, len(a.sources)
	if change.Old != "" {
		source = old.RequireColumn(change.Old)
		if position = slices.Index(a.sources, source); position < 0 {
			sqlerr.Raise(mysql.ER_BAD_FIELD_ERROR, change.Old, "field list")
		}
		a.removeColumn(position)
	}
	if column.Type == (Type{}) {
		column = old.Columns[source]
		column.Name = change.New.Name
	}
	if !column.Default.IsNull() {
		column.Default = column.Convert(column.Default, old.Charset)
	}
	if change.First {
		position = 0
	} else if change.After != "" {
		position = a.Table.RequireColumn(change.After) + 1
	}
	a.Table.Columns, a.sources = slices.Insert(a.Table.Columns, position, column), slices.Insert(a.sources, position, source)
}

func (a *Alteration) copyIndexes(old *Table, dropped []string) {
	kept := Table{Indexes: slices.Clone(old.Indexes)}
	for _, name := range dropped {
		i := kept.Index(name)
		if i < 0 {
			sqlerr.Raise(mysql.ER_CANT_DROP_FIELD_OR_KEY, name)
		}
		kept.Indexes = slices.Delete(kept.Indexes, i, i+1)
	}
	for _, index := range kept.Indexes {
		var columns []string
		var missing string
		for _, name := range index.Columns {
			if i := slices.Index(a.sources, old.Column(name)); i >= 0 {
				columns = append(columns, a.Table.Columns[i].Name)
			} else {
				missing = name
			}
		}
		if len(columns) == 0 {
			continue
		}
		if a.dialect.MariaDB && index.Name == Primary && missing != "" {
			sqlerr.Raise(mysql.ER_KEY_COLUMN_DOES_NOT_EXITS, missing)
		}
		a.Table.addIndex(Index{index.Name, columns})
	}
}

func (t *Table) addIndex(index Index) {
	for _, name := range index.Columns {
		if i := t.Column(name); i < 0 {
			sqlerr.Raise(mysql.ER_KEY_COLUMN_DOES_NOT_EXITS, name)
		} else if t.Columns[i].Type.Code == mysql.MYSQL_TYPE_BLOB {
			panic(sqlerr.Unsupported("index on TEXT column %s", name))
		}
	}
	if index.Name == "" {
		index.Name = index.Columns[0]
		for n := 2; t.Index(index.Name) >= 0; n++ {
			index.Name = index.Columns[0] + "_" + strconv.Itoa(n)
		}
	}
	if index.Name != Primary {
		if t.Index(index.Name) >= 0 {
			sqlerr.Raise(mysql.ER_DUP_KEYNAME, index.Name)
		}
		t.Indexes = append(t.Indexes, index)
		return
	}
	if t.Key != nil {
		sqlerr.Raise(mysql.ER_MULTIPLE_PRI_KEY)
	}
	for _, name := range index.Columns {
		i := t.Column(name)
		t.Key, t.Columns[i].NotNull = append(t.Key, i), true
	}
	t.Indexes = slices.Insert(t.Indexes, 0, index)
}

func (a *Alteration) needsRebuild(old *Table, changes *Changes) bool {
	if !slices.EqualFunc(a.Table.Key, old.Key, func(i, previous int) bool { return a.sources[i] == previous }) {
		return true
	}
	var kept []int
	for i, source := range a.sources {
		if source < 0 {
			continue
		}
		if !old.Columns[source].extendsTo(&a.Table.Columns[i], old.Charset) {
			return true
		}
		kept = append(kept, source)
	}
	addsOrDrops := len(kept) != len(a.sources) || len(kept) != len(old.Columns)
	if a.dialect.MariaDB {
		return addsOrDrops && len(changes.AddIndexes) > 0
	}
	return addsOrDrops || !slices.IsSorted(kept)
}

// extendsTo reports whether the stored values of c are valid for another definition.
func (c *Column) extendsTo(other *Column, charset Charset) bool {
	return c.NotNull == other.NotNull && c.Type.Name == other.Type.Name && c.Type.Size <= other.Type.Size &&
		(c.Type.Size*charset.MaxBytes > math.MaxUint8) == (other.Type.Size*charset.MaxBytes > math.MaxUint8)
}

// Convert returns a row of the old table in the new definition. It preserves nil.
func (a *Alteration) Convert(old Row) Row {
	if old == nil {
		return nil
	}
	row := make(Row, len(a.sources))
	for i, source := range a.sources {
		switch c := &a.Table.Columns[i]; {
		case source < 0:
			row[i] = c.ImplicitDefault()
		case c.NotNull && old[source].IsNull():
			sqlerr.Raisef(Choose[uint16](a.dialect, mysql.ER_INVALID_USE_OF_NULL, mysql.WARN_DATA_TRUNCATED), "Invalid use of NULL value")
		default:
			row[i] = c.Convert(old[source], a.Table.Charset)
		}
	}
	return row
}
