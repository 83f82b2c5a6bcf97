package mysqlsim

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/internal/test/env/mysqlsim/internal/catalog"
	"cdcd/internal/test/env/mysqlsim/internal/eventlog"
	"cdcd/internal/test/env/mysqlsim/internal/sqlerr"
	"cdcd/internal/test/env/mysqlsim/internal/syntax"
)

// executeDDL validates a statement under exclusive locks, logs it, and then applies it.
func (s *Session) executeDDL(node any) {
	s.commitLocal()
	s.beginWrite()
	logged := s.describeStatement()
	var apply func() // nil if the statement is not logged
	switch n := node.(type) {
	case syntax.CreateDatabase:
		apply, logged.Database, logged.SuppressUse = s.planCreateDatabase(n), n.Name, true
	case syntax.DropDatabase:
		apply, logged.Database, logged.SuppressUse = s.planDropDatabase(n), n.Name, true
	case *syntax.CreateTable:
		apply = s.planCreateTable(n)
	case *syntax.AlterTable:
		apply = s.planAlterTable(n)
	case syntax.DropTables:
		apply, logged.Text = s.planDropTables(n), s.rewriteDrop(n)
	case syntax.RenameTables:
		apply = s.planRename(s.lockNames(n...))
	case syntax.Truncate:
		name := s.lockNames(n.Table)[0]
		s.checkUnreferenced(mysql.ER_TRUNCATE_ILLEGAL_FK, name)
		apply = s.planEmptyTable(name, s.server.requireTable(name).Table)
	default:
		panic(sqlerr.Unsupported("statement %T", node))
	}
	if apply != nil {
		s.logGroup(&eventlog.Group{Kind: eventlog.DDL, Statements: []eventlog.Statement{logged}, Unchanged: s.isSkipped(node)})
		s.server.lastCommit++
		apply()
	}
}

// isSkipped reports whether IF EXISTS or IF NOT EXISTS leaves a valid statement without an effect.
func (s *Session) isSkipped(node any) bool {
	exists := func(name catalog.Name) bool { return s.server.tables[s.qualify(name)] != nil }
	switch n := node.(type) {
	case syntax.CreateDatabase:
		return slices.Contains(s.server.databaseNames(), n.Name)
	case syntax.DropDatabase:
		return !slices.Contains(s.server.databaseNames(), n.Name)
	case *syntax.CreateTable:
		return exists(n.Table)
	case syntax.DropTables:
		return !slices.ContainsFunc(n.Tables, exists)
	}
	return false
}

// lockNames locks table names exclusively, in sorted order, and returns them qualified.
func (s *Session) lockNames(names ...catalog.Name) []catalog.Name {
	qualified := make([]catalog.Name, len(names))
	for i, name := range names {
		qualified[i] = s.qualify(name)
		s.lockDatabase(qualified[i].Database, lockWrite)
	}
	for _, name := range slices.SortedFunc(slices.Values(qualified), catalog.Name.Compare) {
		s.acquire(lockRequest{scope: tableScope, name: name, mode: lockExclusive})
	}
	return qualified
}

func (s *Session) lockDatabase(name string, mode lockMode) {
	checkUserDatabase(name)
	s.acquire(lockRequest{scope: schemaScope, name: catalog.Name{Database: name}, mode: mode})
}

func (s *Session) planCreateDatabase(n syntax.CreateDatabase) func() {
	s.lockDatabase(n.Name, lockExclusive)
	charset, exists := s.server.databases[n.Name]
	if !exists {
		charset = s.server.dialect.Charset(n.Charset)
	} else if !n.IfNotExists {
		sqlerr.Raise(mysql.ER_DB_CREATE_EXISTS, n.Name)
	}
	return func() { s.server.databases[n.Name] = charset }
}

func (s *Session) planDropDatabase(n syntax.DropDatabase) func() {
	s.lockDatabase(n.Name, lockExclusive)
	if _, exists := s.server.databases[n.Name]; !exists && !n.IfExists {
		sqlerr.Raise(mysql.ER_DB_DROP_EXISTS, n.Name)
	}
	dropTables := s.planDropTables(syntax.DropTables{Tables: s.server.tableNames(n.Name)})
	return func() {
		dropTables()
		delete(s.server.databases, n.Name)
		if s.database == n.Name {
			s.database = ""
		}
	}
}

func (s *Session) planCreateTable(n *syntax.CreateTable) func() {
	d, name := s.server.dialect, s.qualify(n.Table)
	var definition *catalog.Table
	if n.Like.Table != "" {
		definition = s.openTable(n.Like, lockRead, forStatement).WithForeignKeys(nil)
	}
	if s.server.tables[name] == nil {
		s.lockNames(name)
	}
	if s.server.tables[name] != nil {
		if !n.IfNotExists {
			sqlerr.Raise(mysql.ER_TABLE_EXISTS_ERROR, name.Table)
		}
		return catalog.Choose(d, func() {}, nil)
	}
	charset := s.server.requireDatabase(name.Database)
	if n.Charset != "" {
		charset = d.Charset(n.Charset)
	}
	if definition == nil {
		definition = d.Alter(&catalog.Table{Charset: charset}, &n.Changes).Table
	}
	return s.planEmptyTable(name, s.addForeignKeys(name, definition, n.Changes.AddForeignKeys))
}

func (s *Session) planEmptyTable(name catalog.Name, definition *catalog.Table) func() {
	return func() {
		s.server.install(name, &table{Table: definition, dialect: s.server.dialect, built: s.server.lastCommit})
	}
}

func (s *Session) planAlterTable(n *syntax.AlterTable) func() {
	names := s.lockNames(n.Table, cmp.Or(n.RenameTo, n.Table))
	old := s.server.requireTable(names[0])
	rename := func() {}
	if names[0] != names[1] {
		rename = s.planRename(names)
	}
	alteration := s.server.dialect.Alter(old.Table, &n.Changes)
	alteration.Table = s.addForeignKeys(names[0], alteration.Table, n.Changes.AddForeignKeys)
	altered := old.alter(alteration)
	if n.Changes.AddForeignKeys != nil && s.checksForeignKeys() { // the server copies the table
		alteration.Rebuild = true
		for row := range altered.rows(readView{commit: allCommits}) {
			s.requireParents(altered, row)
		}
	}
	return func() {
		if alteration.Rebuild {
			altered.built = s.server.lastCommit
		}
		for _, index := range altered.Indexes {
			if old.Index(index.Name) < 0 {
				altered.indexBuilt[index.Name] = s.server.lastCommit
			}
		}
		s.server.install(names[0], altered)
		rename()
	}
}

// planRename takes locked names, in which old and new ones alternate.
func (s *Session) planRename(names []catalog.Name) func() {
	tables := maps.Clone(s.server.tables)
	for pair := range slices.Chunk(names, 2) {
		from, to := pair[0], pair[1]
		if tables[to] != nil && (tables[from] != nil || !s.server.dialect.MariaDB) {
			sqlerr.Raise(mysql.ER_TABLE_EXISTS_ERROR, to.Table)
		}
		if tables[from] == nil {
			sqlerr.Raise(mysql.ER_NO_SUCH_TABLE, from.Database, from.Table)
		}
		s.server.requireDatabase(to.Database)
		tables[from], tables[to] = nil, tables[from]
	}
	return func() {
		for pair := range slices.Chunk(names, 2) {
			for name, t := range s.server.tables {
				t.Table = t.FollowRename(name, pair[0], pair[1])
			}
			s.server.install(pair[1], s.server.tables[pair[0]])
			delete(s.server.tables, pair[0])
		}
	}
}

func (s *Session) planDropTables(n syntax.DropTables) func() {
	const codeCannotDropParent = 3730
	names := s.lockNames(n.Tables...)
	s.checkUnreferenced(catalog.Choose[uint16](s.server.dialect, codeCannotDropParent, mysql.ER_ROW_IS_REFERENCED_2), names...)
	for _, name := range names {
		if s.server.tables[name] == nil && !s.toleratesMissing(n) {
			sqlerr.Raise(mysql.ER_BAD_TABLE_ERROR, name)
		}
	}
	return func() {
		for _, name := range names {
			delete(s.server.tables, name)
		}
	}
}

// toleratesMissing reports whether IF EXISTS applies. A MariaDB replica adds it.
func (s *Session) toleratesMissing(n syntax.DropTables) bool {
	return n.IfExists || (s.server.dialect.MariaDB && s.replaying != nil)
}

// rewriteDrop returns the text that the server logs for DROP TABLE.
func (s *Session) rewriteDrop(n syntax.DropTables) string {
	names := make([]string, len(n.Tables))
	for i, name := range n.Tables {
		names[i] = catalog.Quote(name.Table)
		if s.qualify(name).Database != s.database {
			names[i] = catalog.Quote(name.Database) + "." + names[i]
		}
	}
	text := "DROP TABLE "
	if s.toleratesMissing(n) {
		text += "IF EXISTS "
	}
	return text + strings.Join(names, ",") + " /* generated by server */"
}
