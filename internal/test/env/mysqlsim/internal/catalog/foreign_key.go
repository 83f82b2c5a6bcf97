package catalog

import (
	"slices"
	"strconv"
	"strings"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/internal/test/env/mysqlsim/internal/sqlerr"
)

// generatedInfix separates the table from the number in the generated name of a foreign key.
const generatedInfix = "_ibfk_"

// ForeignKey is a constraint of a child table. It restricts the changes that it does not cascade.
type ForeignKey struct {
	Name                           string
	Parent                         Name
	Columns, Referenced            []string
	CascadesDelete, CascadesUpdate bool
}

// IsKey reports whether the columns are the primary key.
func (t *Table) IsKey(columns []string) bool {
	return slices.EqualFunc(t.Key, columns, func(i int, name string) bool { return t.Column(name) == i })
}

// ForeignKey returns the position of a foreign key, or -1.
func (t *Table) ForeignKey(name string) int {
	return slices.IndexFunc(t.ForeignKeys, func(k ForeignKey) bool { return strings.EqualFold(k.Name, name) })
}

// WithForeignKeys returns a copy of t with other foreign keys.
func (t *Table) WithForeignKeys(keys []ForeignKey) *Table {
	changed := *t
	changed.ForeignKeys = slices.SortedFunc(slices.Values(keys), func(a, b ForeignKey) int { return strings.Compare(a.Name, b.Name) })
	return &changed
}

// NextForeignKeyName returns the name that the server generates for a foreign key of t.
func (t *Table) NextForeignKeyName(table string) string {
	last := 0
	for _, k := range t.ForeignKeys {
		n, _ := strconv.Atoi(strings.TrimPrefix(k.Name, table+generatedInfix))
		last = max(last, n)
	}
	return table + generatedInfix + strconv.Itoa(last+1)
}

// FollowRename returns the definition of the table self after a rename of itself or another table.
func (t *Table) FollowRename(self, from, to Name) *Table {
	keys := slices.Clone(t.ForeignKeys)
	for i, k := range keys {
		if k.Parent == from {
			keys[i].Parent = to
		}
		if number, ok := strings.CutPrefix(k.Name, from.Table+generatedInfix); ok && self == from {
			keys[i].Name = to.Table + generatedInfix + number
		}
	}
	return t.WithForeignKeys(keys)
}

func (t *Table) copyForeignKeys(old *Table, dropped []string) {
	t.ForeignKeys = slices.Clone(old.ForeignKeys)
	for _, name := range dropped {
		i := t.ForeignKey(name)
		if i < 0 {
			sqlerr.Raise(mysql.ER_CANT_DROP_FIELD_OR_KEY, name)
		}
		t.ForeignKeys = slices.Delete(t.ForeignKeys, i, i+1)
	}
}

// format returns the line of SHOW CREATE TABLE for a child in the given database.
func (k ForeignKey) format(database string) string {
	parent := Quote(k.Parent.Table)
	if k.Parent.Database != database {
		parent = Quote(k.Parent.Database) + "." + parent
	}
	text := "CONSTRAINT " + Quote(k.Name) + " FOREIGN KEY " + quoteList(k.Columns, ", ") + " REFERENCES " + parent + " " + quoteList(k.Referenced, ", ")
	if k.CascadesDelete {
		text += " ON DELETE CASCADE"
	}
	if k.CascadesUpdate {
		text += " ON UPDATE CASCADE"
	}
	return text
}
