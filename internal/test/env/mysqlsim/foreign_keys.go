package mysqlsim

import (
	"cmp"
	"slices"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/internal/test/env/mysqlsim/internal/catalog"
	"cdcd/internal/test/env/mysqlsim/internal/sqlerr"
)

// reference is a foreign key and its table.
type reference struct {
	catalog.ForeignKey
	child catalog.Name
}

// references returns the foreign keys that refer to a table.
func (s *Server) references(parent catalog.Name) (found []reference) {
	for name, t := range s.tables {
		for _, k := range t.ForeignKeys {
			if k.Parent == parent {
				found = append(found, reference{k, name})
			}
		}
	}
	slices.SortStableFunc(found, func(a, b reference) int { return a.child.Compare(b.child) })
	return found
}

func (s *Session) checksForeignKeys() bool { return s.setting("foreign_key_checks").IsTrue() }

// addForeignKeys returns a new or altered definition with more foreign keys.
func (s *Session) addForeignKeys(name catalog.Name, t *catalog.Table, added []catalog.ForeignKey) *catalog.Table {
	for _, k := range added {
		k.Name, k.Parent.Database = cmp.Or(k.Name, t.NextForeignKeyName(name.Table)), cmp.Or(k.Parent.Database, name.Database)
		hasName := func(other catalog.Name) bool { return other != name && s.server.tables[other].ForeignKey(k.Name) >= 0 }
		switch {
		case k.Parent == name || slices.Contains(s.server.descendants(name), k.Parent):
			panic(sqlerr.Unsupported("cycle of foreign keys"))
		case s.server.tables[k.Parent] == nil && s.checksForeignKeys():
			s.rejectForeignKey(mysql.ER_FK_CANNOT_OPEN_PARENT, k)
		case t.ForeignKey(k.Name) >= 0 || slices.ContainsFunc(s.server.tableNames(name.Database), hasName):
			s.rejectForeignKey(mysql.ER_FK_DUP_NAME, k)
		}
		t = t.WithForeignKeys(append(slices.Clip(t.ForeignKeys), k))
	}
	s.server.checkKeyColumns(name, t)
	return t
}

func (s *Session) rejectForeignKey(mysqlCode uint16, k catalog.ForeignKey) {
	sqlerr.Raisef(catalog.Choose(s.server.dialect, mysqlCode, mysql.ER_CANT_CREATE_TABLE), "Cannot add foreign key '%s'", k.Name)
}

// checkKeyColumns requires that the foreign keys from and to a table connect primary keys.
func (s *Server) checkKeyColumns(name catalog.Name, t *catalog.Table) {
	supported := true
	for _, k := range t.ForeignKeys {
		parent := s.tables[k.Parent]
		supported = supported && t.IsKey(k.Columns) && (parent == nil || parent.IsKey(k.Referenced))
	}
	for _, k := range s.references(name) {
		supported = supported && t.IsKey(k.Referenced)
	}
	if !supported {
		panic(sqlerr.Unsupported("foreign key on other columns than the primary key"))
	}
}

// descendants returns the children of a table, their children, and so on.
func (s *Server) descendants(parent catalog.Name) (names []catalog.Name) {
	for _, k := range s.references(parent) {
		names = append(append(names, k.child), s.descendants(k.child)...)
	}
	return names
}

// checkUnreferenced raises an error if a table that is not among names refers to one that is.
func (s *Session) checkUnreferenced(code uint16, names ...catalog.Name) {
	for _, name := range names {
		for _, k := range s.server.references(name) {
			if s.checksForeignKeys() && s.server.tables[name] != nil && !slices.Contains(names, k.child) {
				sqlerr.Raisef(code, "Table '%s' is referenced by foreign key '%s'", name, k.Name)
			}
		}
	}
}

func (s *Server) listForeignKeys() result {
	rules := map[bool]string{true: "CASCADE", false: catalog.Choose(s.dialect, "NO ACTION", "RESTRICT")}
	r := newResult("CONSTRAINT_SCHEMA CONSTRAINT_NAME UNIQUE_CONSTRAINT_SCHEMA UPDATE_RULE DELETE_RULE TABLE_NAME REFERENCED_TABLE_NAME")
	for _, name := range s.tableNames("") {
		for _, k := range s.tables[name].ForeignKeys {
			r.add(name.Database, k.Name, k.Parent.Database, rules[k.CascadesUpdate], rules[k.CascadesDelete], name.Table, k.Parent.Table)
		}
	}
	return r
}
