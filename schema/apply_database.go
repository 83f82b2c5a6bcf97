package schema

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"
)

// serverEncoding returns the server's default character set and collation.
func (f *applier) serverEncoding() encoding {
	if s := f.ddl.ServerCharset; s != "" {
		if name, err := charsetName(s); err == nil {
			return encoding{charset: name}
		}
		if name, err := charsetOf(s, ""); err == nil {
			return encoding{name, s}
		}
	}
	tb := f.tracker.tables[ID{}]
	return encoding{tb.Charset, tb.Collation}
}

// databaseEncoding returns a database's default character set and collation, or the server's if
// the database is unknown.
func (f *applier) databaseEncoding(name string) encoding {
	if tb := f.lookupTable(f.tracker.normalizeID(ID{Database: name})); tb != nil {
		return encoding{tb.Charset, tb.Collation}
	}
	return f.serverEncoding()
}

// explicitDefault resolves the clause CHARACTER SET DEFAULT. MySQL uses e, the inherited
// character set and collation. MariaDB inherits only the character set, and uses that character
// set's default collation.
func (f *applier) explicitDefault(e encoding) encoding {
	if f.tracker.flavor == FlavorMariaDB {
		return encoding{charset: e.charset}
	}
	return e
}

// convertDefault returns the character set and collation that CONVERT TO CHARACTER SET DEFAULT
// selects. MariaDB 10.9 and later use the defaults of the table's database; other servers use
// those of the session's current database. Source: MySQL sql/sql_yacc.yy, collation_database.
func (f *applier) convertDefault(database encoding) encoding {
	switch {
	case f.tracker.flavor == FlavorMariaDB && !f.tracker.serverOlderThan(10, 9, 0):
		return database
	case f.ddl.Database == "":
		return f.serverEncoding()
	}
	return f.databaseEncoding(f.ddl.Database)
}

func (f *applier) createDatabase(s *ast.CreateDatabaseStmt) error {
	id := f.tracker.normalizeID(ID{Database: s.Name.O})
	if f.src.replace {
		f.dropDatabase(s.Name.O)
	}
	if s.IfNotExists && f.lookupTable(id) != nil {
		return nil
	}
	return f.putDatabase(id, f.serverEncoding())
}

func (f *applier) alterDatabase(s *ast.AlterDatabaseStmt) error {
	id := f.tracker.normalizeID(ID{Database: cmp.Or(s.Name.O, f.ddl.Database)})
	if f.src.upgrade {
		f.upgradeDatabase(id)
		return nil
	}
	old := f.databaseEncoding(id.Database)
	if err := f.putDatabase(id, old); err != nil {
		return err
	}
	c := &f.changes[len(f.changes)-1]
	bothUTF8 := strings.HasPrefix(old.charset, "utf8") && strings.HasPrefix(c.Table.Charset, "utf8")
	c.MayUseOldCharset = f.tracker.flavor == FlavorMariaDB && old.charset != c.Table.Charset && !bothUTF8
	return nil
}

// oldDirectoryPrefix marks a database directory from before MySQL 5.1.
const oldDirectoryPrefix = "#mysql50#"

// upgradeDatabase applies UPGRADE DATA DIRECTORY NAME, which removes oldDirectoryPrefix.
func (f *applier) upgradeDatabase(id ID) {
	name := strings.TrimPrefix(id.Database, oldDirectoryPrefix)
	if name == id.Database {
		return
	}
	e := f.databaseEncoding(id.Database)
	f.putVersion(DatabaseChanged, &Table{ID: ID{Database: name}, Charset: e.charset, Collation: e.collation}, ID{})
	for _, tb := range f.tracker.Versions() {
		if tb.ID.Database == id.Database && !tb.ID.IsDatabase() {
			f.renameEntry(tb.ID, ID{Database: name, Name: tb.ID.Name}, tb.clone())
		}
	}
	f.removeDatabase(id)
}

// removeDatabase deletes the entry that holds a database's default character set and collation.
func (f *applier) removeDatabase(id ID) {
	f.tables[id] = nil
	f.changes = append(f.changes, Change{Kind: DatabaseChanged, ID: id, Table: &Table{ID: id, Dropped: true}})
}

// putDatabase records a database's default character set and collation. It falls back to the
// base encoding if the statement omits them.
func (f *applier) putDatabase(id ID, base encoding) error {
	e, err := f.src.charset.resolve(base, f.explicitDefault(f.serverEncoding()))
	if err == nil {
		f.putVersion(DatabaseChanged, &Table{ID: id, Charset: e.charset, Collation: e.collation}, ID{})
	}
	return err
}

// dropDatabase drops a database's tables and sequences in name order, and then the database's
// own entry.
func (f *applier) dropDatabase(name string) {
	id := f.tracker.normalizeID(ID{Database: name})
	for _, tb := range f.tracker.Versions() {
		if tb.ID.Database == id.Database && !tb.ID.IsDatabase() {
			f.dropEntry(tb.ID)
		}
	}
	for _, unknown := range slices.SortedFunc(maps.Keys(f.tracker.unknown), ID.compare) {
		if unknown.Database == id.Database {
			f.dropEntry(unknown)
		}
	}
	f.removeDatabase(id)
}
