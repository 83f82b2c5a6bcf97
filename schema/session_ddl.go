package schema

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser"
	"github.com/pingcap/tidb/pkg/parser/ast"
)

// strictApplier adds the checks that the server makes before it logs a statement.
type strictApplier struct {
	*applier
	session *Session
	out     *Outcome
}

// conflictError means that a well-formed statement does not fit the current definitions.
type conflictError struct{ error }

func (e conflictError) Unwrap() error { return e.error }

// asConflict returns a conflictError, unless the server may accept the statement that caused err.
func asConflict(err error) error {
	if errors.Is(err, ErrDDL) || errors.Is(err, errNoDatabase) || errors.Is(err, errNameCase) {
		return err
	}
	return conflictError{err}
}

func (s *Session) runDDL(d DDL, k statementKind, tokens []token, out *Outcome) error {
	if object, _ := cutObjectType(tokens); object.kind == tokenEnd && k != renameTable && k != truncateTable {
		return errSyntax
	}
	if err := checkReserved(k, tokens); err != nil {
		return err
	}
	if k == createTable && len(sourceQuery(tokens)) > 0 {
		return s.createFromQuery(d, tokens, out)
	}
	if k == alterTable {
		if err := checkClauses(tokens); err != nil {
			return err
		}
	}
	if s.runOnTemporary(k, ddlEffects(k, tokens, d.Database)) {
		return nil
	}
	f, node, err := s.tracker.newApplier(d, k, tokens)
	if err != nil {
		return err
	}
	out.Unlogged = slices.DeleteFunc(s.tracker.UnloggedChanges(d), func(c UnloggedChange) bool { return s.temporary[c.Table] })
	a := strictApplier{f, s, out}
	if err := a.checkAndApply(node); err != nil {
		return asConflict(err)
	}
	if err := errors.Join(a.checkDefinitions(), a.checkReferences(tokens)); err != nil {
		return asConflict(err)
	}
	out.Changes = f.commit()
	for _, c := range out.Changes {
		if t := s.tracker.Table(c.ID); t != nil {
			out.Copies = append(out.Copies, s.findGeneratedCopies(d, tokens, t)...)
		}
	}
	for _, id := range out.Unknown {
		s.tracker.unknown[id] = "the definition cannot be derived without a server"
	}
	return nil
}

// checkReserved returns an error if an unquoted table name is a word that every server reserves.
func checkReserved(k statementKind, tokens []token) error {
	subject, renames := subjectIndex(tokens), k == renameTable || k == alterTable
	for i := subject; i < len(tokens) && (k.changesNamedTables() || k == truncateTable); i++ {
		isName := i == subject || (renames && tokens[i-1].is("TO") && (k == renameTable || tokens[i-2].is("RENAME")))
		if t := tokens[i]; isName && nameLen(tokens[i:]) == 1 && !t.isAny(lateReserved...) &&
			slices.ContainsFunc(parser.Keywords, func(w parser.KeywordsType) bool { return w.Reserved && t.is(w.Word) }) {
			return fmt.Errorf("%w: %s is a reserved word; quote it", ErrDDL, t.text)
		}
	}
	return nil
}

// runOnTemporary applies a statement and returns true if it affects only temporary tables, or
// renames only views.
func (s *Session) runOnTemporary(k statementKind, e Effects) bool {
	sets := []map[ID]bool{s.temporary}
	if k == renameTable {
		sets = append(sets, s.views)
	}
	for _, set := range sets {
		if len(e.Tables) == 0 || slices.ContainsFunc(e.Tables, func(id ID) bool { return !set[s.tracker.normalizeID(id)] }) {
			continue
		}
		for i, to := range e.To {
			set[s.tracker.normalizeID(e.Tables[i])], set[s.tracker.normalizeID(to)] = false, true
		}
		return true
	}
	return false
}

// checkClauses detects a missing or trailing comma in ALTER TABLE, which the rewriter may ignore.
func checkClauses(tokens []token) error {
	_, rest := cutObjectType(tokens)
	for n, clause := range splitItems(afterWait(rest[nameLen(rest):])) {
		if len(clause) == 0 && n > 0 {
			return errors.New("a comma is followed by no clause; remove the extra comma")
		}
		for i := 1; i < len(clause); i++ {
			modifies := clause[i].is("MODIFY") && (clause[i-1].is(")") || startsWith(clause[i+1:], "COLUMN"))
			if modifies || (clause[i].isAny("ADD", "DROP", "CHANGE", "RENAME") && !clause[i-1].is(".") && !startsWith(clause[i:], "DROP", "DEFAULT")) {
				return fmt.Errorf("missing comma before %s", clause[i].text)
			}
		}
	}
	return nil
}

var (
	errNoDatabase = errors.New("no database is selected; pass --database, or add a USE statement")
	errNameCase   = errors.New("only with lower_case_table_names=1")
)

func (s *Session) checkDatabase(name string) error {
	t := s.tracker
	switch id := t.normalizeID(ID{Database: name}); {
	case name == "":
		return errNoDatabase
	case s.databases[id.Database], t.tables[id] != nil, !t.isTracked(id), t.Holds(id.Database, func(ID) bool { return true }):
		return nil
	}
	return fmt.Errorf("unknown database %s", name)
}

// exists reports whether a permanent table or a sequence has the normalized name id.
func (s *Session) exists(id ID) bool {
	return s.tracker.tables[id] != nil || s.tracker.unknown[id] != ""
}

// checkTable returns an error if a table is known not to exist.
func (s *Session) checkTable(id ID) error {
	switch id = s.tracker.normalizeID(id); {
	case id.Database == "":
		return errNoDatabase
	case s.exists(id), s.temporary[id], s.views[id], !s.tracker.isTracked(id):
		return nil
	}
	if s.exists(lowerID(id)) {
		return fmt.Errorf("unknown table %s; it matches %s %w", id, lowerID(id), errNameCase)
	}
	return fmt.Errorf("unknown table %s", id)
}

// checkReferenced is like checkTable, but accepts a table in an unknown database, because a dump may
// omit the databases that a migration only refers to.
func (s *Session) checkReferenced(id ID) error {
	if id.Database == "" || s.checkDatabase(id.Database) == nil {
		return s.checkTable(id)
	}
	return nil
}

func (s *Session) checkNewTable(id ID) error {
	if s.exists(id) {
		return fmt.Errorf("table %s already exists", id)
	}
	return s.checkDatabase(id.Database)
}

func (a strictApplier) checkAndApply(node ast.StmtNode) error {
	create, creates := node.(*ast.CreateTableStmt)
	if creates && create.IfNotExists && a.session.exists(a.resolveName(create.Table)) {
		return nil
	}
	if err := a.checkNames(node); err != nil {
		return err
	}
	if creates && len(a.out.Unknown) > 0 {
		a.tables[a.out.Unknown[0]] = nil
		return nil
	}
	return a.applyStatement(node)
}

// checkNames checks that the objects of a statement exist, or that their names are free.
func (a strictApplier) checkNames(node ast.StmtNode) error {
	s := a.session
	switch n := node.(type) {
	case *ast.CreateTableStmt:
		return a.checkCreate(n)
	case *ast.AlterTableStmt:
		return a.checkAlter(n)
	case *ast.RenameTableStmt:
		return a.checkRenames(n)
	case *ast.DropTableStmt:
		return a.checkDrop(n)
	case *ast.TruncateTableStmt:
		return s.checkTable(a.resolveName(n.Table))
	case *ast.CreateIndexStmt:
		return s.checkTable(a.resolveName(n.Table))
	case *ast.DropIndexStmt:
		return s.checkTable(a.resolveName(n.Table))
	case *ast.CreateDatabaseStmt:
		if !n.IfNotExists && !a.src.replace && s.exists(a.qualifyID(ID{Database: n.Name.O})) {
			return fmt.Errorf("database %s already exists", n.Name.O)
		}
	case *ast.AlterDatabaseStmt:
		return s.checkDatabase(a.qualifyID(ID{Database: n.Name.O}).Database)
	case *ast.DropDatabaseStmt:
		if !n.IfExists {
			return s.checkDatabase(n.Name.O)
		}
	}
	return nil
}

func (a strictApplier) checkCreate(n *ast.CreateTableStmt) error {
	s, id := a.session, a.resolveName(n.Table)
	if n.ReferTable != nil {
		a.out.Copied = a.resolveName(n.ReferTable)
		if err := s.checkTable(a.out.Copied); err != nil {
			return err
		}
		if a.lookupEntry(a.out.Copied) == nil || s.temporary[a.out.Copied] {
			a.out.Unknown = []ID{id}
		}
	}
	if a.src.replace {
		return s.checkDatabase(id.Database)
	}
	return s.checkNewTable(id)
}

// checkDrop also drops the temporary tables of n, and removes them from it.
func (a strictApplier) checkDrop(n *ast.DropTableStmt) error {
	for _, name := range n.Tables {
		if err := a.session.checkTable(a.resolveName(name)); err != nil && (!n.IfExists || errors.Is(err, errNoDatabase)) {
			return err
		}
	}
	n.Tables = slices.DeleteFunc(n.Tables, func(name *ast.TableName) bool {
		defer delete(a.session.temporary, a.resolveName(name))
		return a.session.temporary[a.resolveName(name)]
	})
	return nil
}

func (a strictApplier) checkAlter(n *ast.AlterTableStmt) error {
	s, id := a.session, a.resolveName(n.Table)
	if a.src.ifExists && id.Database != "" && !s.exists(id) {
		return nil
	}
	for _, named := range []ID{id, a.src.exchanged, a.src.fromTable} {
		if err := s.checkTable(a.qualifyID(named)); err != nil && !named.IsDatabase() {
			return err
		}
	}
	target, renamed := id, map[string]string{}
	for _, spec := range n.Specs {
		switch spec.Tp {
		case ast.AlterTableModifyColumn:
			// After a DROP or CHANGE, the name refers to an added column.
			name := spec.NewColumns[0].Name
			if _, taken := renamed[lowerName(name)]; !taken {
				renamed[lowerName(name)] = name.Name.O
			}
		case ast.AlterTableChangeColumn:
			renamed[lowerName(spec.OldColumnName)] = spec.NewColumns[0].Name.Name.O
		case ast.AlterTableRenameColumn:
			renamed[lowerName(spec.OldColumnName)] = spec.NewColumnName.Name.O
		case ast.AlterTableDropColumn:
			renamed[lowerName(spec.OldColumnName)] = ""
		case ast.AlterTableRenameTable:
			target = a.resolveName(spec.NewTable)
		}
	}
	a.out.RenamedColumns = renamed
	if a.lookupEntry(id) == nil {
		a.tables[id], a.out.Unknown = nil, []ID{target}
	}
	if target == id {
		return nil
	}
	return s.checkNewTable(target)
}

func (a strictApplier) checkRenames(n *ast.RenameTableStmt) error {
	s, taken := a.session, map[ID]bool{} // the names that earlier pairs have taken or freed
	for _, pair := range n.TableToTables {
		from, to := a.resolveName(pair.OldTable), a.resolveName(pair.NewTable)
		exists, moved := taken[from]
		if !exists && (moved || s.checkTable(from) != nil) {
			if a.src.ifExists {
				continue
			}
			return fmt.Errorf("unknown table %s", from)
		}
		if inUse, changed := taken[to]; inUse {
			return fmt.Errorf("table %s already exists", to)
		} else if err := s.checkNewTable(to); !changed && err != nil {
			return err
		}
		if i := slices.Index(a.out.Unknown, from); i >= 0 {
			a.out.Unknown[i] = to
		} else if !moved && a.lookupEntry(from) == nil {
			a.tables[from], a.out.Unknown = nil, append(a.out.Unknown, to)
		}
		taken[from], taken[to] = false, true
	}
	return nil
}

// checkDefinitions rejects a resulting table without columns or with duplicate names.
func (a strictApplier) checkDefinitions() error {
	for _, t := range a.tables {
		if t == nil || !t.IsTable() {
			continue
		}
		if len(t.Columns) == 0 {
			return errors.New("a table needs at least one column")
		}
		if err := t.checkDuplicateColumns(); err != nil {
			return err
		}
		for i, ix := range t.Indexes {
			if first := t.findIndex(ix.Name); first != i && !ix.Foreign && !t.Indexes[first].Foreign {
				return fmt.Errorf("duplicate index %s", ix.Name)
			}
		}
	}
	return nil
}

var cascadingActions = []string{"ON DELETE CASCADE", "ON DELETE SET NULL", "ON UPDATE CASCADE", "ON UPDATE SET NULL"}

// checkReferences checks the parent tables of foreign keys, and sets Outcome.Cascades.
func (a strictApplier) checkReferences(tokens []token) error {
	for i, t := range tokens {
		if t.is("ON") && slices.ContainsFunc(cascadingActions, func(action string) bool { return startsWith(tokens[i:], strings.Fields(action)...) }) {
			a.out.Cascades = true
		}
		if !t.is("REFERENCES") || a.session.isOff(foreignKeysVariable) {
			continue
		}
		parent := a.qualifyID(tableID(tokens[i+1:], subjectOf(tokens, a.ddl.Database).Database))
		if err := a.session.checkReferenced(parent); err != nil && a.lookupEntry(parent) == nil {
			return err
		}
	}
	return nil
}
