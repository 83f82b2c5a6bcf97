package schema

import (
	"fmt"
	"slices"

	"github.com/pingcap/tidb/pkg/parser/ast"
)

func (f *applier) createTable(s *ast.CreateTableStmt) error {
	id := f.resolveName(s.Table)
	if f.ddl.Failed {
		if f.src.replace && s.TemporaryKeyword == ast.TemporaryNone {
			f.dropEntry(id)
		}
		return nil
	}
	switch {
	case s.TemporaryKeyword != ast.TemporaryNone, s.IfNotExists && f.lookupEntry(id) != nil:
		return nil
	case s.Select != nil:
		return fmt.Errorf("%w: CREATE TABLE ... SELECT requires binlog_format=ROW", ErrDDL)
	case s.ReferTable != nil:
		f.createLike(id, f.lookupEntry(f.resolveName(s.ReferTable)))
		return nil
	case f.src.sequence:
		f.makeSequence(id)
		return nil
	}
	tb, err := f.buildTable(id, s)
	if err != nil {
		return err
	}
	f.putVersion(Created, tb, ID{})
	return nil
}

// createLike applies CREATE TABLE ... LIKE. If the source table's definition is unknown (nil),
// the new table's is unknown too.
func (f *applier) createLike(id ID, source *Table) {
	if source == nil {
		f.tables[id] = nil
		return
	}
	tb := source.clone()
	tb.ID, tb.Comment = id, "" // Debezium does not copy the table comment
	f.putVersion(Created, tb, ID{})
}

// buildTable builds a table from its columns and constraints.
func (f *applier) buildTable(id ID, s *ast.CreateTableStmt) (*Table, error) {
	database := f.databaseEncoding(id.Database)
	e, err := f.src.charset.resolve(database, f.explicitDefault(database))
	if err != nil {
		return nil, err
	}
	tb := &Table{ID: id, Charset: e.charset, Collation: e.collation, Engine: f.tracker.engine}
	tb.Columns = make([]Column, 0, len(s.Cols))
	for _, def := range s.Cols {
		c, keys, err := f.buildColumn(def, e)
		if err != nil {
			return nil, err
		}
		tb.Columns = append(tb.Columns, c)
		tb.Indexes = append(tb.Indexes, keys...)
	}
	if err := tb.addDeclaredIndexes(f.src, nil); err != nil {
		return nil, err
	}
	for _, o := range s.Options {
		tb.applyOption(o)
	}
	if f.src.versioned && !f.src.period {
		tb.Columns = append(tb.Columns, rowTimes()...)
	}
	f.appendRowEndToKeys(tb)
	tb.Share()
	return tb, tb.finishIndexes()
}

// applyOption applies a table option.
func (t *Table) applyOption(o *ast.TableOption) {
	switch o.Tp {
	case ast.TableOptionComment:
		t.Comment = o.StrValue
	case ast.TableOptionEngine:
		t.Engine = engineName(o.StrValue)
	}
}

// clone returns a copy of the definition that DDL can modify without affecting t.
func (t *Table) clone() *Table {
	c := *t
	c.Columns = slices.Clone(t.Columns)
	c.Key = slices.Clone(t.Key)
	c.Indexes = slices.Clone(t.Indexes)
	for i := range c.Indexes {
		c.Indexes[i].Columns = slices.Clone(c.Indexes[i].Columns)
	}
	return &c
}

func (f *applier) dropTables(s *ast.DropTableStmt) {
	if s.TemporaryKeyword != ast.TemporaryNone || s.IsView {
		return
	}
	for _, n := range s.Tables {
		f.dropEntry(f.resolveName(n))
	}
}

func (f *applier) renameTables(s *ast.RenameTableStmt) {
	for _, r := range s.TableToTables {
		from, to := f.resolveName(r.OldTable), f.resolveName(r.NewTable)
		switch tb := f.lookupEntry(from); {
		case tb != nil:
			f.renameEntry(from, to, tb.clone())
		// The old name is unknown and the new name is taken, so the server must have skipped
		// this rename because of IF EXISTS.
		case f.src.ifExists && f.lookupEntry(to) != nil:
		default:
			f.tables[to] = nil
		}
	}
}

// renameEntry renames a table or sequence. If the Tracker's filter excludes the new name, the
// rename is treated as a drop.
func (f *applier) renameEntry(from, to ID, tb *Table) {
	if !f.tracker.isTracked(to) {
		f.dropEntry(from)
		return
	}
	if tb.Sequence {
		f.dropEntry(from)
	}
	f.tables[from] = nil
	tb.ID = to
	f.putVersion(Renamed, tb, from)
}

func (f *applier) truncateTable(id ID) {
	if tb := f.lookupTable(id); tb != nil {
		f.changes = append(f.changes, Change{Kind: Truncated, ID: id, Table: tb})
	}
}
