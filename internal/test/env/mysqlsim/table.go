package mysqlsim

import (
	"iter"
	"maps"
	"math"
	"slices"

	"github.com/go-mysql-org/go-mysql/mysql"

	"cdcd/internal/test/env/mysqlsim/internal/catalog"
	"cdcd/internal/test/env/mysqlsim/internal/sqlerr"
)

// table holds the rows of one version of a table. DDL replaces it.
type table struct {
	*catalog.Table
	dialect    catalog.Dialect
	name       catalog.Name
	id         int
	built      int            // the commit that created or rebuilt it
	records    []*record      // in key order, or in insertion order without a key
	indexBuilt map[string]int // the commit that added each index with ALTER TABLE
}

// record holds the history of one primary key.
type record struct {
	key    catalog.Row // a row with that key
	latest *version
	locker *transaction
}

// version is an immutable state of a record. Its row is nil after a delete.
type version struct {
	row      catalog.Row
	writer   *transaction
	previous *version
}

// readView selects the row versions that a statement sees.
type readView struct {
	commit int // the last visible commit
	own    *transaction
}

const (
	uncommitted = math.MaxInt // the commit number of an open transaction
	allCommits  = uncommitted - 1
)

// read returns the visible row, or nil.
func (r *record) read(view readView) catalog.Row {
	for v := r.latest; v != nil; v = v.previous {
		if v.writer.commit <= view.commit || v.writer == view.own {
			return v.row
		}
	}
	return nil
}

// current returns the latest row, committed or not.
func (r *record) current() catalog.Row { return r.read(readView{commit: uncommitted}) }

func (t *table) rows(view readView) iter.Seq[catalog.Row] {
	return func(yield func(catalog.Row) bool) {
		for _, r := range t.records {
			if row := r.read(view); row != nil && !yield(row) {
				return
			}
		}
	}
}

func (t *table) compareKeys(a, b catalog.Row) int {
	for _, i := range t.Key {
		if c := t.dialect.Compare(a[i], b[i]); c != 0 {
			return c
		}
	}
	return 0
}

// recordFor returns the record for a row's key, and adds it if necessary.
func (t *table) recordFor(row catalog.Row) *record {
	i, found := len(t.records), false
	if t.Key != nil {
		i, found = slices.BinarySearchFunc(t.records, row, func(r *record, row catalog.Row) int { return t.compareKeys(r.key, row) })
	}
	if !found {
		t.records = slices.Insert(t.records, i, &record{key: row})
	}
	return t.records[i]
}

func (r *record) checkVacant() {
	if r.current() != nil {
		sqlerr.Raisef(mysql.ER_DUP_ENTRY, "Duplicate entry for key 'PRIMARY'")
	}
}

// load fills t with the committed rows of another table, without their history.
func (t *table) load(from *table, convert func(catalog.Row) catalog.Row) {
	loader := &transaction{}
	for row := range from.rows(readView{commit: allCommits}) {
		row = convert(row)
		r := t.recordFor(row)
		r.checkVacant()
		r.latest = &version{row: row, writer: loader}
	}
}

// alter returns an altered copy of t. Unless it is rebuilt, old read views can still read it.
func (t *table) alter(a *catalog.Alteration) *table {
	altered := &table{Table: a.Table, dialect: t.dialect, built: t.built, indexBuilt: map[string]int{}}
	maps.Copy(altered.indexBuilt, t.indexBuilt)
	if a.Rebuild {
		altered.load(t, a.Convert)
		return altered
	}
	for _, r := range t.records {
		altered.records = append(altered.records, &record{key: a.Convert(r.key), latest: r.latest.alter(a)})
	}
	return altered
}

func (v *version) alter(a *catalog.Alteration) *version {
	if v == nil {
		return nil
	}
	return &version{a.Convert(v.row), v.writer, v.previous.alter(a)}
}

func (s *Server) requireTable(name catalog.Name) *table {
	t := s.tables[name]
	if t == nil {
		checkUserDatabase(name.Database)
		if !s.dialect.MariaDB {
			s.requireDatabase(name.Database)
		}
		sqlerr.Raise(mysql.ER_NO_SUCH_TABLE, name.Database, name.Table)
	}
	return t
}

func (s *Server) requireDatabase(name string) catalog.Charset {
	charset, ok := s.databases[name]
	if !ok {
		checkUserDatabase(name)
		sqlerr.Raise(mysql.ER_BAD_DB_ERROR, name)
	}
	return charset
}

// tableNames returns the sorted tables of a database, or of all databases for "".
func (s *Server) tableNames(database string) []catalog.Name {
	return slices.DeleteFunc(slices.SortedFunc(maps.Keys(s.tables), catalog.Name.Compare),
		func(n catalog.Name) bool { return database != "" && n.Database != database })
}

// install stores a table under a new table ID.
func (s *Server) install(name catalog.Name, t *table) {
	s.lastTableID++
	t.name, t.id, s.tables[name] = name, s.lastTableID, t
}
