package mysqlsim

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/internal/test/env/mysqlsim/internal/catalog"
	"cdcd/internal/test/env/mysqlsim/internal/sqlerr"
	"cdcd/internal/test/env/mysqlsim/internal/syntax"
)

func systemDatabases() []string {
	return []string{"information_schema", "mysql", "performance_schema", "sys"}
}

func isSystemDatabase(name string) bool {
	return slices.Contains(systemDatabases(), strings.ToLower(name))
}

func checkUserDatabase(name string) {
	if isSystemDatabase(name) {
		panic(sqlerr.Unsupported("this use of database %s", name))
	}
}

func (s *Server) databaseNames() []string {
	names := slices.AppendSeq(systemDatabases(), maps.Keys(s.databases))
	slices.Sort(names)
	return names
}

// systemTable generates the table that a query reads, with some of its columns.
func (s *Session) systemTable(n *syntax.Select) result {
	switch strings.ToLower(n.Table.String()) {
	case "information_schema.tables":
		return s.server.listTables()
	case "information_schema.schemata":
		r := newResult("SCHEMA_NAME DEFAULT_CHARACTER_SET_NAME DEFAULT_COLLATION_NAME")
		for _, name := range s.server.databaseNames() {
			charset := cmp.Or(s.server.databases[name], s.server.dialect.Charset(""))
			r.add(name, charset.Name, charset.Collation)
		}
		return r
	case "information_schema.referential_constraints":
		return s.server.listForeignKeys()
	case "information_schema.triggers":
		return newResult("TRIGGER_SCHEMA TRIGGER_NAME EVENT_OBJECT_SCHEMA EVENT_OBJECT_TABLE")
	case "information_schema.routines":
		return newResult("ROUTINE_SCHEMA ROUTINE_NAME ROUTINE_TYPE")
	case catalog.Choose(s.server.dialect, "performance_schema", "information_schema") + ".global_variables":
		return newResult("VARIABLE_NAME VARIABLE_VALUE", s.listVariables(true, n.Where)...)
	case "information_schema.global_variables":
		sqlerr.Raise(mysql.ER_UNKNOWN_TABLE, n.Table.Table, n.Table.Database)
	case "mysql.rds_configuration":
		sqlerr.Raise(mysql.ER_NO_SUCH_TABLE, n.Table.Database, n.Table.Table)
	}
	panic(sqlerr.Unsupported("table %s", n.Table))
}

func (s *Server) listTables() result {
	const pageSize, bytesPerValue = 16 << 10, 16
	r := newResult("TABLE_SCHEMA TABLE_NAME TABLE_TYPE ENGINE TABLE_ROWS DATA_LENGTH TABLE_COLLATION TABLE_COMMENT")
	for _, name := range s.tableNames("") {
		t, count := s.tables[name], 0
		for range t.rows(readView{commit: uncommitted}) {
			count++
		}
		pages := 1 + count*len(t.Columns)*bytesPerValue/pageSize
		r.add(name.Database, name.Table, "BASE TABLE", "InnoDB", count, pages*pageSize, t.Charset.Collation, t.Comment)
	}
	return r
}

func (s *Session) listLabels(n syntax.Labels) result {
	t, r := s.openTable(n.Table, lockDefinition, forStatement), newResult("n label")
	for i, label := range t.Columns[t.RequireColumn(n.Column)].Type.Codec.Labels {
		r.add(i+1, formatHex(catalog.NewRow(label)))
	}
	return r
}
