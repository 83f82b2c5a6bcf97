package children

import (
	"maps"
	"reflect"
	"slices"
	"sync/atomic"

	"cdcd/connector/internal/cascade"
	"cdcd/event"
	"cdcd/schema"
	"cdcd/snapshot"
)

// The actions of a [schema.ForeignKey].
const (
	cascades = "CASCADE"
	setsNull = "SET NULL"
)

// family holds the tables that cascading keys connect. It has a table only if it has all its ancestors.
// DDL replaces it.
type family struct {
	tables []*table
	source map[schema.ID]cascade.Link
	void   atomic.Bool // see [keyed.List.Void]

	journal *journal // nil while no changes are recorded; Tracer.mu guards it
}

// table is a member of a family. It is immutable.
type table struct {
	*schema.Table

	family            *family
	parents, children []*key
}

// key is a cascading foreign key. It is immutable.
type key struct {
	parent, child       *table
	columns, referenced []int
	onDelete, onUpdate  string
}

// action returns the effect of a parent's delete or change of key, or "".
func (k *key) action(deleted bool) string {
	if deleted {
		return k.onDelete
	}
	return k.onUpdate
}

// mayCascade reports whether an operation can change a child.
func (t *table) mayCascade(op event.Op) bool {
	return op != event.Create && slices.ContainsFunc(t.children, func(k *key) bool { return k.action(op == event.Delete) != "" })
}

// compileFamilies omits the tables whose rows cannot be followed, and their descendants. isLogged reports
// whether the binlog has the changes of a database.
func compileFamilies(links map[schema.ID]cascade.Link, isLogged func(database string) bool) (families []*family) {
	tables := map[schema.ID]*table{}
	for id, link := range links {
		if t := link.Table; t != nil && isLogged(id.Database) && (len(t.Key) > 0 || len(link.Keys) == 0) {
			if _, versioned := t.RowTimes(); !versioned { // its deletes are logged as updates
				tables[id] = &table{Table: t}
			}
		}
	}
	for size := -1; size != len(tables); {
		size = len(tables)
		maps.DeleteFunc(tables, func(id schema.ID, t *table) bool {
			return slices.ContainsFunc(links[id].Keys, func(k schema.ForeignKey) bool { return compileKey(k, tables[k.Parent], t) == nil })
		})
	}
	for id, t := range tables {
		for _, declared := range links[id].Keys {
			k := compileKey(declared, tables[declared.Parent], t)
			t.parents, k.parent.children = append(t.parents, k), append(k.parent.children, k)
		}
	}
	for id, t := range tables {
		if t.family == nil && links[id].Captured && len(t.parents) > 0 {
			f := &family{source: map[schema.ID]cascade.Link{}}
			f.add(t, links)
			families = append(families, f)
		}
	}
	return families
}

// add adds a table and its relatives.
func (f *family) add(t *table, links map[schema.ID]cascade.Link) {
	if t.family != nil {
		return
	}
	t.family, f.tables, f.source[t.ID] = f, append(f.tables, t), links[t.ID]
	for _, k := range slices.Concat(t.parents, t.children) {
		f.add(k.parent, links)
		f.add(k.child, links)
	}
}

// equal reports whether no DDL separates two families.
func (f *family) equal(other *family) bool {
	return maps.EqualFunc(f.source, other.source, func(a, b cascade.Link) bool {
		return a.Table == b.Table && a.Revision == b.Revision && reflect.DeepEqual(a.Keys, b.Keys)
	})
}

// compileKey returns nil if the parent is nil, or if the key's values cannot be compared or selected.
func compileKey(declared schema.ForeignKey, parent, child *table) *key {
	if parent == nil {
		return nil
	}
	k := &key{parent: parent, child: child, referenced: parent.Key, onDelete: declared.OnDelete, onUpdate: declared.OnUpdate}
	k.columns = findColumns(child.Table, declared.Columns)
	if len(declared.Referenced) > 0 {
		k.referenced = findColumns(parent.Table, declared.Referenced)
	}
	if len(k.columns) != len(k.referenced) || slices.Contains(k.columns, -1) || slices.Contains(k.referenced, -1) {
		return nil
	}
	for n, i := range k.columns {
		if !isCompatible(&child.Columns[i], &parent.Columns[k.referenced[n]]) {
			return nil
		}
	}
	if _, err := snapshot.NewKeySet(child.Table, k.columns, nil); err != nil {
		return nil
	}
	return k
}

func findColumns(t *schema.Table, names []string) (columns []int) {
	for _, name := range names {
		columns = append(columns, t.Column(name))
	}
	return columns
}

// isCompatible reports whether the values that InnoDB considers equal in two columns are decoded alike,
// apart from the collation and from trailing spaces.
func isCompatible(a, b *schema.Column) bool {
	switch a.Type {
	case schema.TypeChar, schema.TypeVarchar:
		return (b.Type == schema.TypeChar || b.Type == schema.TypeVarchar) && a.Charset == b.Charset
	case schema.TypeFloat, schema.TypeDouble, schema.TypeReal: // -0 equals 0
		return false
	case schema.TypeBinary, schema.TypeBit, schema.TypeDecimal:
		return a.Type == b.Type && a.Length == b.Length && max(a.Scale, 0) == max(b.Scale, 0)
	}
	return a.Type == b.Type && a.Unsigned == b.Unsigned && max(a.Scale, 0) == max(b.Scale, 0) && !a.Generated && !b.Generated
}
