package schema

import "strings"

// statementKind classifies a statement by its first words.
type statementKind uint8

const (
	unknownKind   statementKind = iota
	noTableChange               // a recognized statement that changes no table definition
	changesRows                 // DML that is logged in statement format
	createTable
	alterTable
	dropTable
	renameTable
	truncateTable
	createIndex
	dropIndex
	createDatabase
	alterDatabase
	dropDatabase
	createSequence // MariaDB
	dropSequence
)

// String returns the name of the kind for error messages.
func (k statementKind) String() string {
	return [...]string{
		"statement", "statement", "change of rows", "CREATE TABLE", "ALTER TABLE", "DROP TABLE", "RENAME TABLE",
		"TRUNCATE TABLE", "CREATE INDEX", "DROP INDEX", "CREATE DATABASE", "ALTER DATABASE", "DROP DATABASE",
		"CREATE SEQUENCE", "DROP SEQUENCE",
	}[k]
}

// verbs maps a statement's first keyword to the statement's kind. CREATE, ALTER, DROP and
// RENAME are absent, because their kind depends on later words.
var verbs = map[string]statementKind{
	"TRUNCATE": truncateTable,
	"INSERT":   changesRows, "UPDATE": changesRows, "DELETE": changesRows, "REPLACE": changesRows, "LOAD": changesRows,
	"SELECT": changesRows, "WITH": changesRows, "DO": changesRows, "CALL": changesRows,
	"USE": noTableChange, "SET": noTableChange, "FLUSH": noTableChange, "ANALYZE": noTableChange, "OPTIMIZE": noTableChange, "REPAIR": noTableChange,
	"CHECK": noTableChange, "CHECKSUM": noTableChange, "GRANT": noTableChange, "REVOKE": noTableChange, "SAVEPOINT": noTableChange,
	"RELEASE": noTableChange, "ROLLBACK": noTableChange, "COMMIT": noTableChange, "BEGIN": noTableChange, "START": noTableChange, "XA": noTableChange,
	"INSTALL": noTableChange, "UNINSTALL": noTableChange, "LOCK": noTableChange, "UNLOCK": noTableChange, "KILL": noTableChange, "PURGE": noTableChange,
	"RESET": noTableChange, "CHANGE": noTableChange, "STOP": noTableChange, "CACHE": noTableChange, "SHOW": noTableChange, "BACKUP": noTableChange,
	"RESTART": noTableChange, "SHUTDOWN": noTableChange, "DELIMITER": noTableChange, "BINLOG": noTableChange, "HANDLER": noTableChange,
}

// objects maps an object type, such as TABLE, to the statement kinds for {CREATE, ALTER, DROP}.
// A statement is classified by the first object type in it, after any modifiers such as
// DEFINER.
var objects = map[string][3]statementKind{
	"TABLE": {createTable, alterTable, dropTable}, "TABLES": {unknownKind, unknownKind, dropTable},
	"INDEX": {createIndex, unknownKind, dropIndex}, "KEY": {createIndex, unknownKind, dropIndex},
	"SEQUENCE": {createSequence, noTableChange, dropSequence},
	"DATABASE": {createDatabase, alterDatabase, dropDatabase}, "SCHEMA": {createDatabase, alterDatabase, dropDatabase},
}

// nonTableObjects lists the object types that do not affect table definitions.
var nonTableObjects = strings.Fields(`VIEW TRIGGER PROCEDURE FUNCTION EVENT USER ROLE SERVER TABLESPACE LOGFILE
	PACKAGE REFERENCE RESOURCE INSTANCE LIBRARY POLICY COMPRESSION_DICTIONARY`)

// classify returns the kind of a statement from its first tokens.
func classify(tokens []token) statementKind {
	if len(tokens) == 0 {
		return noTableChange // the statement contains only comments
	}
	if k, ok := verbs[strings.ToUpper(tokens[0].text)]; ok && tokens[0].kind == tokenWord {
		if tokens[0].is("ANALYZE") && !containsAny(tokens[:min(len(tokens), 3)], "TABLE", "TABLES") {
			return changesRows // MariaDB's ANALYZE UPDATE ... also runs the UPDATE
		}
		return k
	}
	switch {
	case startsWith(tokens, "RENAME"):
		return classifyRename(tokens[1:])
	case startsWith(tokens, "CREATE"):
		return classifyObject(tokens[1:], 0)
	case startsWith(tokens, "ALTER"):
		return classifyObject(tokens[1:], 1)
	case startsWith(tokens, "DROP"):
		return classifyObject(tokens[1:], 2)
	}
	return unknownKind
}

func classifyRename(tokens []token) statementKind {
	switch {
	case startsWith(tokens, "TABLE"), startsWith(tokens, "TABLES"):
		return renameTable
	case startsWith(tokens, "USER"):
		return noTableChange
	}
	return unknownKind
}

// classifyObject classifies a statement by the type of object that it names, such as TABLE or
// VIEW. The verb argument is 0 for CREATE, 1 for ALTER and 2 for DROP.
func classifyObject(tokens []token, verb int) statementKind {
	for i, t := range tokens {
		if t.kind != tokenWord {
			continue
		}
		if t.isAny(nonTableObjects...) {
			return noTableChange
		}
		if kinds, ok := objects[strings.ToUpper(t.text)]; ok {
			if i > 0 && tokens[i-1].is("TEMPORARY") {
				return noTableChange
			}
			return kinds[verb]
		}
	}
	return unknownKind
}

// maxLeadingTokens is how many tokens are read to determine a statement's kind.
const maxLeadingTokens = 24

// scanStatement tokenizes and classifies a statement. Unless it is recognized DDL, only the
// leading tokens are returned.
func scanStatement(d DDL, flavor Flavor) (statementKind, []token) {
	head, first := leadingTokens(d, flavor)
	k := classify(first)
	if k == noTableChange || k == changesRows || k == unknownKind {
		return k, first
	}
	return k, head.allTokens()
}

// leadingTokens returns enough tokens to classify a statement, and a lexer positioned at the
// statement's start. Both skip MariaDB's SET STATEMENT ... FOR prefix.
func leadingTokens(d DDL, flavor Flavor) (lexer, []token) {
	head := afterSetStatement(lexer{rest: d.Statement, mode: d.SQLMode, flavor: flavor})
	l := head
	first := make([]token, 0, maxLeadingTokens)
	for t := l.next(); t.kind != tokenEnd && len(first) < maxLeadingTokens; t = l.next() {
		first = append(first, t)
	}
	return head, first
}

// afterSetStatement skips MariaDB's SET STATEMENT … FOR, which may be repeated.
func afterSetStatement(l lexer) lexer {
	for {
		before := l
		if !l.next().is("SET") || !l.next().is("STATEMENT") {
			return before
		}
		for t, depth := l.next(), 0; depth != 0 || !t.is("FOR"); t = l.next() {
			if t.kind == tokenEnd {
				return before
			}
			depth += depthDelta(t)
		}
	}
}
