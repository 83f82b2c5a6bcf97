package schema

import (
	"cmp"
	"fmt"
	"maps"
	"strings"

	"github.com/pingcap/tidb/pkg/parser/ast"

	"cdcd/internal/problem"
)

// Differences from Debezium:
//   - CREATE OR REPLACE TABLE, a swap of two column names, ANSI_QUOTES and ALTER DATABASE without a
//     name are applied as on the server. Debezium 3.6 fails for these.
//   - MariaDB's sequences, and the hidden columns of its hashed unique keys, are not published;
//     Debezium fails.

// ErrDDL means that a statement cannot be parsed or is unsupported. If the statement can affect
// only the tables that it names, [Tracker.Follow] marks their definitions as unknown instead of
// returning this error.
var ErrDDL = problem.New("table.definition", "unsupported or invalid DDL statement")

// ErrRows means that a statement changed rows but the binlog has no row events for it.
var ErrRows = problem.New("binlog.statement-format", "rows were changed by a statement that was logged in statement format; set binlog_format=ROW")

// Apply applies one statement to the tracked table definitions and returns its effect on each
// table, in order. A statement that changes no table returns no Change. An unsupported
// statement leaves the Tracker unchanged. The error then names the table and the kind of
// statement, but quotes nothing else from it.
//
// If a table's definition is unknown, altering it returns no Change, and [Tracker.Resolve] keeps
// rejecting its rows. A table that is renamed or copied from it is [Lost] too.
func (t *Tracker) Apply(d DDL) ([]Change, error) {
	k, tokens := scanStatement(d, t.flavor)
	if startsWith(tokens, "OPTIMIZE") {
		return t.rebuildTables(d), nil
	}
	if k == noTableChange {
		return t.retypeSequence(d)
	}
	if k == changesRows {
		return nil, ErrRows
	}
	if k == unknownKind {
		return nil, fmt.Errorf("%w: it begins with %q", ErrDDL, firstWords(tokens))
	}
	changes, err := t.applyTokens(d, k, tokens)
	if err != nil {
		return nil, fmt.Errorf("%s %s: %w", k, subjectName(tokens, d.Database), err)
	}
	return changes, nil
}

// firstWords returns the keywords that a statement begins with.
func firstWords(tokens []token) string {
	var out []string
	for _, t := range tokens[:min(2, len(tokens))] {
		if t.kind == tokenWord {
			out = append(out, t.text)
		}
	}
	return strings.Join(out, " ")
}

// subjectName returns the name of the table or database that a statement acts on, for error
// messages.
func subjectName(tokens []token, database string) string {
	if id := subjectOf(tokens, database); !id.IsDatabase() {
		return id.String()
	}
	return database
}

// subjectOf returns the table that a statement acts on: the first name after a keyword such as
// TABLE. If there is no such name, it returns an ID with only the given default database.
func subjectOf(tokens []token, database string) ID {
	return tableID(tokens[subjectIndex(tokens):], database)
}

// subjectIndex returns the position of the name that subjectOf reads, or len(tokens). That name
// may be a keyword too, such as TABLES or TRUNCATE.
func subjectIndex(tokens []token) int {
	if startsWith(tokens, "TRUNCATE") && !startsWith(tokens[1:], "TABLE") {
		return 1
	}
	for i, t := range tokens {
		if t.isAny("INDEX", "KEY", "TRIGGER") {
			if on := indexKeywords(tokens, "ON"); on >= 0 {
				return on + 1
			}
			break
		}
		if t.isAny("TABLE", "TABLES", "ON", "DATABASE", "SCHEMA") || isSequence(tokens, i) {
			return len(tokens) - len(afterExists(tokens[i+1:]))
		}
	}
	return len(tokens)
}

// tableID parses the table name at the start of tokens. An unqualified name belongs to the
// given default database. If there is no name, it returns an ID with only that database.
func tableID(tokens []token, database string) ID {
	if id, n := nameAt(tokens, database); n > 0 {
		return id
	}
	return ID{Database: database}
}

// isSequence reports whether tokens[i] is the keyword in CREATE, ALTER or DROP SEQUENCE, as opposed to
// an identifier.
func isSequence(tokens []token, i int) bool {
	return i > 0 && tokens[i].is("SEQUENCE") && ((i == 1 && tokens[0].isAny("CREATE", "ALTER", "DROP")) || tokens[i-1].is("REPLACE"))
}

// newApplier converts a DDL statement to syntax that the TiDB parser accepts, and parses it.
func (t *Tracker) newApplier(d DDL, k statementKind, tokens []token) (*applier, ast.StmtNode, error) {
	r, err := rewriteStatement(k, tokens, d.SQLMode, t.flavor)
	if err != nil {
		return nil, nil, fmt.Errorf("%w: %w", ErrDDL, err)
	}
	node, err := t.parse(r.text, d.Statement)
	return &applier{tracker: t, ddl: d, src: r, tables: map[ID]*Table{}}, node, err
}

// applyTokens applies a DDL statement to the table definitions.
func (t *Tracker) applyTokens(d DDL, k statementKind, tokens []token) ([]Change, error) {
	f, node, err := t.newApplier(d, k, tokens)
	if err != nil {
		return nil, err
	}
	if err := f.applyStatement(node); err != nil {
		return nil, err
	}
	return f.commit(), nil
}

// parse runs the TiDB parser on the output of rewriteStatement and recovers from its panics. It
// omits the parser's error messages, because they quote the statement, which may contain
// sensitive values.
func (t *Tracker) parse(text, original string) (node ast.StmtNode, err error) {
	defer func() {
		if recover() != nil {
			err = fmt.Errorf("%w: the parser failed", ErrDDL)
		}
	}()
	node, err = t.parser().ParseOneStmt(text, "utf8mb4", "")
	if err != nil {
		return nil, fmt.Errorf("%w%s", ErrDDL, errorLocation(text, original, err))
	}
	return node, nil
}

// errorLocation returns " near WORD" for a parser error at an unquoted word, and "" otherwise.
func errorLocation(text, original string, err error) string {
	var line, column int
	if _, scanErr := fmt.Sscanf(err.Error(), "line %d column %d", &line, &column); scanErr != nil || line != 1 {
		return ""
	}
	l := lexer{rest: text}
	for t := l.next(); t.kind != tokenEnd; t = l.next() {
		if len(text)-len(l.rest) < column {
			continue
		}
		if t.kind == tokenWord && !mayBeValue(t, original[:strings.LastIndex(original, t.text)+1]) { // the rewrite adds quotes
			return " near " + t.text
		}
		return ""
	}
	return ""
}

// applier applies one DDL statement to copies of the table definitions. Its commit method
// stores the copies in the [Tracker], so a failed statement changes nothing.
type applier struct {
	tracker *Tracker
	ddl     DDL
	src     *rewritten
	tables  map[ID]*Table // the changed tables; a nil value marks a removed table
	changes []Change
	origins map[string]ColumnOrigin // nil except in [Tracker.ColumnOrigins]

	droppedUnique   bool // DROP CONSTRAINT has removed a unique key
	inheritsCharset bool // the statement uses the character set of a database
}

func (f *applier) applyStatement(node ast.StmtNode) error {
	switch s := node.(type) {
	case *ast.CreateTableStmt:
		return f.createTable(s)
	case *ast.AlterTableStmt:
		return f.alterTable(s)
	case *ast.DropTableStmt:
		f.dropTables(s)
		return nil
	case *ast.RenameTableStmt:
		f.renameTables(s)
		return nil
	case *ast.TruncateTableStmt:
		f.truncateTable(f.resolveName(s.Table))
		return nil
	case *ast.DropSequenceStmt:
		f.dropSequences(s)
		return nil
	case *ast.CreateIndexStmt:
		return f.createIndex(s)
	case *ast.DropIndexStmt:
		return f.dropIndex(s)
	case *ast.CreateDatabaseStmt:
		return f.createDatabase(s)
	case *ast.AlterDatabaseStmt:
		return f.alterDatabase(s)
	case *ast.DropDatabaseStmt:
		f.dropDatabase(s.Name.O)
		return nil
	}
	return ErrDDL
}

// resolveName returns the ID of a table name in the statement.
func (f *applier) resolveName(n *ast.TableName) ID {
	return f.qualifyID(ID{Database: n.Schema.O, Name: n.Name.O})
}

// qualifyID adds the statement's default database to an unqualified table name, and converts
// the name to lower case if lower_case_table_names=1.
func (f *applier) qualifyID(id ID) ID {
	id.Database = cmp.Or(id.Database, f.ddl.Database)
	return f.tracker.normalizeID(id)
}

// lookupTable returns a table's definition, including this statement's changes so far. It
// returns nil if id is unknown or names a MariaDB sequence.
func (f *applier) lookupTable(id ID) *Table {
	if tb := f.lookupEntry(id); tb != nil && !tb.Sequence {
		return tb
	}
	return nil
}

// lookupEntry returns the current definition of a table or MariaDB sequence, or nil if id is
// unknown.
func (f *applier) lookupEntry(id ID) *Table {
	if tb, changed := f.tables[id]; changed {
		return tb
	}
	return f.tracker.tables[id]
}

// putVersion records tb as its table's new definition, unless the Tracker's filter excludes the
// table.
func (f *applier) putVersion(kind ChangeKind, tb *Table, previous ID) {
	if !tb.ID.IsDatabase() && !f.tracker.isTracked(tb.ID) {
		f.tables[tb.ID] = nil
		return
	}
	if tb.Sequence {
		kind, previous = SequenceChanged, ID{}
	}
	f.tables[tb.ID] = tb
	c := Change{Kind: kind, ID: tb.ID, Previous: previous, Table: tb}
	if f.tracker.flavor == FlavorMariaDB {
		c.MayKeepUnique, c.MayUseOldCharset = f.droppedUnique, f.inheritsCharset && f.ddl.Database != ""
	}
	f.changes = append(f.changes, c)
}

// dropEntry removes a table or sequence.
func (f *applier) dropEntry(id ID) {
	before := f.lookupEntry(id)
	f.tables[id] = nil
	switch {
	case !f.tracker.isTracked(id):
	case before != nil && before.Sequence:
		f.changes = append(f.changes, Change{Kind: SequenceChanged, ID: id, Table: &Table{ID: id, Dropped: true}})
	default:
		f.changes = append(f.changes, Change{Kind: Dropped, ID: id, Absent: before == nil && f.unknownReason(id) == ""})
	}
}

// commit assigns version numbers to the changed table definitions and stores them in the
// Tracker.
func (f *applier) commit() []Change {
	t := f.tracker
	for i := range f.changes {
		c := &f.changes[i]
		if c.Kind != Truncated {
			t.version++
		}
		c.Version = t.version
		if c.Table != nil && c.Kind != Truncated {
			c.Table.Version = t.version
		}
	}
	maps.Copy(t.tables, f.tables)
	for id, tb := range f.tables {
		if tb == nil {
			delete(t.tables, id)
		}
		delete(t.unknown, id)
	}
	for _, c := range f.changes {
		if c.Kind == Lost {
			t.unknown[c.ID] = c.Table.Unread
		} else {
			delete(t.unknown, c.ID) // a later part of RENAME TABLE may reuse a name
		}
		t.noteRenamed(c)
	}
	return f.changes
}
