package schema

import (
	"cmp"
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
	case s.TemporaryKeyword != ast.TemporaryNone, s.IfNotExists && (f.lookupEntry(id) != nil || (f.unknownReason(id) != "" && !f.ddl.Executed)):
		return nil
	case s.Select != nil:
		return fmt.Errorf("%w: CREATE TABLE ... SELECT requires binlog_format=ROW", ErrDDL)
	case s.ReferTable != nil:
		if like := f.resolveName(s.ReferTable); f.isNoOp(s, f.lookupEntry(like)) {
			f.noteExisting(id, reasonExisted)
		} else {
			f.createLike(id, like)
		}
		return nil
	}
	tb, err := f.buildTable(id, s)
	if err != nil {
		return err
	}
	switch {
	case f.src.sequence:
		f.makeSequence(tb)
	case f.isNoOp(s, tb):
		f.noteExisting(id, reasonExisted)
	default:
		f.putVersion(Created, tb, ID{})
	}
	return nil
}

const reasonExisted = "the table existed before CREATE TABLE IF NOT EXISTS"

// isNoOp reports whether the server skipped a statement that would have created tb. The creation of an
// InnoDB table is always atomic.
func (f *applier) isNoOp(s *ast.CreateTableStmt, tb *Table) bool {
	return s.IfNotExists && f.ddl.NotAtomic && tb != nil && tb.Engine == ""
}

// createLike applies CREATE TABLE ... LIKE. If the source table's definition is unknown, the new
// table's is unknown too.
func (f *applier) createLike(id, like ID) {
	source := f.lookupEntry(like)
	if source == nil {
		f.noteExisting(id, cmp.Or(f.unknownReason(like), "the table was created from "+like.String()+", which is not in the schema history"))
		return
	}
	tb := source.clone()
	tb.moveImplicitLast()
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
	if other, err := f.src.charset.resolve(encoding{}, encoding{}); err != nil || other.charset == "" {
		f.inheritsCharset = id.Database == f.qualifyID(ID{}).Database
	}
	tb := &Table{ID: id, Charset: e.charset, Collation: e.collation, Engine: f.tracker.engine}
	tb.Columns = make([]Column, 0, len(s.Cols))
	for _, def := range s.Cols {
		c, err := f.buildColumn(def, e)
		if err != nil {
			return nil, err
		}
		tb.Columns = append(tb.Columns, c)
	}
	if err := tb.addDeclaredIndexes(f.src, nil); err != nil {
		return nil, err
	}
	for _, o := range s.Options {
		tb.applyOption(o)
	}
	if (f.src.versioned || f.src.versionedColumn) && !f.src.period {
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
			f.renameUnknown(from, to)
		}
	}
}

// unknownReason returns why the definition of an existing table is unknown, including this
// statement's changes so far. It returns "" for any other table.
func (f *applier) unknownReason(id ID) string {
	for _, c := range slices.Backward(f.changes) {
		if c.ID == id && c.Kind == Lost {
			return c.Table.Unread
		} else if c.ID == id {
			return ""
		}
	}
	return f.tracker.unknown[id]
}

// noteExisting records that a table exists although the statement does not define it, so that CREATE
// TABLE IF NOT EXISTS cannot define it either. It uses a definition that is supplied for the statement.
func (f *applier) noteExisting(id ID, reason string) {
	if i := slices.IndexFunc(f.tracker.supplied, func(g *Table) bool { return g.From == f.ddl.Group && g.ID == id }); i >= 0 {
		f.putSupplied(f.tracker.supplied[i])
	} else {
		f.loseTable(id, reason)
	}
}

// loseTable makes the definition of a table unknown.
func (f *applier) loseTable(id ID, reason string) {
	f.tables[id] = nil
	if f.tracker.isTracked(id) {
		f.changes = append(f.changes, Change{Kind: Lost, ID: id, Table: &Table{ID: id, Dropped: true, Unread: reason}})
	}
}

// renameUnknown renames a table that has no definition.
func (f *applier) renameUnknown(from, to ID) {
	switch reason := f.unknownReason(from); {
	case reason != "":
		f.noteExisting(to, reason)
		f.dropEntry(from)
	case !f.tracker.isTracked(from):
		f.noteExisting(to, "the table was renamed from "+from.String()+", which is not in the schema history")
	default: // probably a view or a temporary table
		f.tables[to] = nil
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
