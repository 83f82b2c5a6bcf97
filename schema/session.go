package schema

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Session applies statements that no server has validated, such as those of a migration, to a
// [Tracker]. Unlike [Tracker.Apply], it rejects unknown names and run-on statements, and keeps the
// state of a client connection. Its errors contain no SQL literals.
type Session struct {
	*catalog

	tracker                   *Tracker
	database, defaultDatabase string
	variables                 map[string]string // known values, by lower-case name; a user variable starts with @
	temporary                 map[ID]bool
	texts                     texts
	loading                   bool // the statement is from a dump
}

// catalog holds the objects other than tables. The sessions of a tracker share it.
type catalog struct {
	databases  map[string]bool // databases that exist, although the tracker may have no entry for them
	views      map[ID]bool
	procedures map[ID]procedure // by lower-case name
}

// Outcome describes the effects of a statement in a [Session].
type Outcome struct {
	Changes []Change
	DDL     DDL // the statement, if it may change tables
	// RenamedColumns maps the lower-case old name of a renamed or redefined column to its new name,
	// and that of a dropped column to "".
	RenamedColumns  map[string]string
	Copied          ID   // the source of CREATE TABLE ... LIKE or ... SELECT
	Unknown         []ID // the affected tables whose definitions cannot be determined
	Unlogged        []UnloggedChange
	Cascades        bool // the statement declares a foreign key that changes the table's rows
	Written         []ID // the tables whose rows DML may change
	Copies          []ColumnCopy
	PartialRowImage bool // binlog_row_image is not FULL
	BinlogOff       bool // sql_log_bin is 0
	StatementFormat bool // binlog_format is not ROW
	// Hidden names a construct, such as EXECUTE, that may run DDL which the statement does not show.
	Hidden string
	// Contained means that [Session.RunAll] found the statement inside another.
	Contained bool
	// Assumption describes how [Session.RunAll] resolved a condition around DDL.
	Assumption string

	isDDL bool
}

// NewSession returns a session that modifies t. The default database may be "".
func NewSession(t *Tracker, database string) *Session {
	if t.catalog == nil {
		t.catalog = &catalog{databases: map[string]bool{}, views: map[ID]bool{}, procedures: map[ID]procedure{}}
	}
	t.catalog.databases[t.normalizeID(ID{Database: database}).Database] = true
	return &Session{
		catalog: t.catalog, tracker: t, database: database, defaultDatabase: database,
		variables: t.defaultVariables(), temporary: map[ID]bool{}, texts: texts{},
	}
}

// clone returns a session that can run statements without an effect on s or its tracker.
func (s *Session) clone() *Session {
	c, t := *s, *s.tracker
	t.tables, t.unknown, t.renamed, t.supplied = maps.Clone(t.tables), maps.Clone(t.unknown), maps.Clone(t.renamed), slices.Clone(t.supplied)
	t.catalog = &catalog{maps.Clone(s.databases), maps.Clone(s.views), maps.Clone(s.procedures)}
	c.tracker, c.catalog = &t, t.catalog
	c.variables, c.temporary, c.texts = maps.Clone(s.variables), maps.Clone(s.temporary), maps.Clone(s.texts)
	return &c
}

// ResetDatabase undoes USE statements, if the session has a default database.
func (s *Session) ResetDatabase() { s.database = cmp.Or(s.defaultDatabase, s.database) }

// LoadViews reads the names of a server's views, which [Load] omits.
func (s *Session) LoadViews(ctx context.Context, q Querier) error {
	rows, err := queryRows(ctx, q, 2, "SELECT TABLE_SCHEMA, TABLE_NAME FROM information_schema.TABLES WHERE TABLE_TYPE = 'VIEW'")
	if err != nil {
		return fmt.Errorf("list views: %w", err)
	}
	for _, row := range rows {
		s.views[s.tracker.normalizeID(ID{Database: row[0], Name: row[1]})] = true
	}
	return nil
}

// Run applies one statement. After an error, the tracker is unchanged.
func (s *Session) Run(statement string) (out Outcome, err error) {
	d, k, tokens, err := s.scan(statement)
	if err != nil {
		return out, err
	}
	return s.runScanned(d, k, tokens)
}

func (s *Session) runScanned(d DDL, k statementKind, tokens []token) (out Outcome, err error) {
	if len(tokens) == 0 {
		return out, nil
	}
	if err := s.describeLogging(d, &out); err != nil {
		return out, err
	}
	if out.Hidden = s.findHiddenDDL(tokens, &out); out.Hidden != "" {
		return out, nil
	}
	if object, _ := cutObjectType(tokens); object.isAny("PROCEDURE", "FUNCTION", "TRIGGER", "EVENT", "PACKAGE") && !tokens[0].is("DROP") {
		return out, s.defineProgram(d, tokens)
	}
	if err := checkSingleStatement(tokens); err != nil {
		return out, err
	}
	switch k { //nolint:exhaustive // all other kinds are DDL
	case changesRows:
		err = s.checkDML(d, tokens, &out)
	case noTableChange, unknownKind:
		err = s.runOther(k, tokens)
	default:
		out.isDDL, out.DDL = true, d
		if err = s.runDDL(d, k, tokens, &out); err != nil {
			err = fmt.Errorf("%s %s: %w", k, strings.TrimPrefix(subjectName(tokens, d.Database), "."), err)
		}
	}
	return out, err
}

// Load applies one statement of a schema dump. It skips rows, and allows references to tables that
// are defined later.
func (s *Session) Load(statement string) error {
	_, first := leadingTokens(DDL{Statement: statement}, s.tracker.flavor)
	switch {
	case classify(first) == changesRows:
		return nil
	case startsWith(first, "USE") && len(first) > 1:
		s.databases[s.tracker.normalizeID(ID{Database: first[1].text}).Database] = true
	case classify(first) == createTable:
		s.databases[s.tracker.normalizeID(subjectOf(first, s.database)).Database] = true
	}
	s.variables[foreignKeysVariable], s.loading = "0", true
	defer func() { s.loading = false }()
	out, err := s.Run(statement)
	if out.Hidden == sourceCommand {
		return errors.New("SOURCE is not supported in a schema dump; concatenate the files")
	}
	return err
}

// scan returns a statement with its session context, its kind and its tokens.
func (s *Session) scan(statement string) (DDL, statementKind, []token, error) {
	if strings.HasPrefix(statement, `\.`) {
		statement = sourceCommand
	}
	d := DDL{Database: s.database, SQLMode: s.sqlMode(), ImplicitTimestamps: s.isOff(timestampsVariable)}
	d.Statement = s.tracker.disableNewerComments(statement, d.SQLMode)
	head, first := leadingTokens(d, s.tracker.flavor)
	tokens, err := head.readTokens(true)
	return d, classify(first), tokens, err
}

// runOther runs a statement that changes no permanent table.
func (s *Session) runOther(k statementKind, tokens []token) error {
	object, rest := cutObjectType(tokens)
	switch {
	case tokens[0].is("SET"):
		return s.setVariables(tokens[1:])
	case tokens[0].is("USE"):
		if len(tokens) != 2 || !tokens[1].isName() {
			return errors.New("USE needs one database name, as in USE shop")
		}
		s.database = tokens[1].text
		return s.checkDatabase(s.database)
	case isTemporary(tokens):
		e := temporaryEffects(tokens, s.database)
		for _, id := range e.Tables {
			s.temporary[s.tracker.normalizeID(id)] = e.Makes
		}
	case object.is("VIEW") && tokens[0].is("DROP"):
		for _, name := range splitItems(rest) {
			delete(s.views, s.tracker.normalizeID(tableID(name, s.database)))
		}
	case object.is("VIEW"):
		s.views[s.tracker.normalizeID(tableID(rest, s.database))] = true
	case object.is("PROCEDURE"): // only DROP remains
		delete(s.procedures, lowerID(tableID(rest, s.database)))
	case tokens[0].isAny("PREPARE", "DEALLOCATE", "EXPLAIN", "DESCRIBE", "DESC", "TABLE", "VALUES", "GET", "SIGNAL", "("), startsWith(tokens, "DROP", "PREPARE"):
	case k == unknownKind, tokens[0].isAny("CREATE", "ALTER", "DROP") && object.kind == tokenEnd,
		tokens[0].is("CHANGE") && !startsWith(tokens[1:], "MASTER") && !startsWith(tokens[1:], "REPLICATION"):
		return errors.New("unknown statement; check its first words, and the quotes and delimiter before it")
	}
	return nil
}

// cutObjectType returns the object type of a CREATE, ALTER or DROP statement, and the tokens from
// the object's name on. Unlike classifyObject, it returns no type after an unknown word.
func cutObjectType(tokens []token) (object token, rest []token) {
	if !tokens[0].isAny("CREATE", "ALTER", "DROP") {
		return token{}, nil
	}
	for i := 1; i < len(tokens); i++ {
		t := tokens[i]
		switch _, isTable := objects[strings.ToUpper(t.text)]; {
		case t.kind != tokenWord, tokens[i-1].isAny("=", "@", "."):
		case isTable, t.isAny(nonTableObjects...):
			return t, afterExists(tokens[i+1:])
		case !t.isAny("OR", "REPLACE", "TEMPORARY", "ONLINE", "OFFLINE", "IGNORE", "UNIQUE", "FULLTEXT", "SPATIAL", "VECTOR",
			"ALGORITHM", "DEFINER", "SQL", "SECURITY", "INVOKER", "AGGREGATE", "UNDO", "JSON", "RELATIONAL", "DUALITY"):
			return token{}, nil
		}
	}
	return token{}, nil
}

var errRunOn = errors.New("another statement begins inside this one; add the missing delimiter")

// checkSingleStatement detects a missing delimiter or parenthesis. The parser cannot, because it
// sees only parts of some statements.
func checkSingleStatement(tokens []token) error {
	start := 1
	switch {
	case tokens[0].isAny("GRANT", "REVOKE"): // privileges have the names of statements
		start = max(1, indexAny(tokens, "TO", "FROM"))
	case tokens[0].is("SHOW"):
		start = 2
	}
	wrapsDML, depth := tokens[0].isAny("WITH", "EXPLAIN", "ANALYZE", "DESCRIBE", "DESC", "LOAD"), 0
	for i, t := range tokens {
		depth += depthDelta(t)
		if i >= start && !tokens[i-1].isAny(".", "@", "ON") && (t.is(";") || startsDDL(tokens[i:]) || (!wrapsDML && startsDML(tokens[i:]))) {
			return errRunOn
		}
	}
	if depth != 0 {
		return errUnbalanced
	}
	return nil
}

// startsDDL reports whether tokens begin a statement, not a clause, that changes permanent tables.
func startsDDL(tokens []token) bool {
	switch object, rest := cutObjectType(tokens); {
	case object.isAny("INDEX", "KEY"):
		return tokens[0].is("CREATE") || (len(rest) > 1 && rest[1].is("ON"))
	case object.isAny("TABLE", "DATABASE", "SCHEMA"), startsWith(tokens, "DROP", "TABLES"):
		return len(rest) > 0 && rest[0].isName() && !isTemporary(tokens)
	case tokens[0].is("TRUNCATE"):
		n := 1 + nameLen(tokens[1:])
		return startsWith(tokens[1:], "TABLE") || (n > 1 && typeNames[strings.ToUpper(tokens[1].text)] == TypeUnknown && (n == len(tokens) || tokens[n].is(";")))
	}
	return tokens[0].is("RENAME") && classifyRename(tokens[1:]) == renameTable
}

func startsDML(tokens []token) bool {
	return startsWith(tokens, "INSERT", "INTO") || startsWith(tokens, "REPLACE", "INTO") || startsWith(tokens, "DELETE", "FROM") ||
		(tokens[0].is("UPDATE") && startsWith(tokens[1+nameLen(tokens[1:]):], "SET"))
}
