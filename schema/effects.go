package schema

import "slices"

// Effects describes which tables a statement affects, based only on its text. It is used to
// track temporary tables and to analyze row changes that are logged in statement format.
type Effects struct {
	// Rows is true if the statement is DML, such as INSERT. Fills is true if it is a CREATE
	// TABLE ... SELECT, which inserts rows into the new table.
	Rows, Fills bool
	// Tables lists the tables whose definition or rows the statement changes, with these
	// limits:
	//   - For DML, the list may be incomplete.
	//   - For DROP, only temporary tables are listed.
	//   - For CREATE, the table is listed only if it is temporary or filled by a SELECT.
	Tables []ID
	// To holds the new name of each entry in Tables, if the statement renames them.
	To []ID
	// Like is the source table of CREATE TABLE ... LIKE, or zero.
	Like ID
	// Makes is true for CREATE TEMPORARY TABLE, and Drops for DROP TEMPORARY TABLE. Other
	// statements do not reveal whether a table is temporary.
	Makes, Drops bool
	Renames      bool // the statement is RENAME TABLE
	Truncates    bool
	// Calls means that the statement may call stored functions, which can change any table.
	Calls bool
	// ThreadSpecific means that the server marks the DDL statement as thread-specific even without a
	// temporary table, because it replaces a table or calls CONNECTION_ID().
	ThreadSpecific bool
	// Rebuilds is true for OPTIMIZE TABLE on MariaDB, which can move implicit period columns.
	Rebuilds bool
	// DropsTrigger is the name in DROP TRIGGER, or zero.
	DropsTrigger ID
}

// EffectsOf reports which tables a statement affects, based only on its text.
func EffectsOf(d DDL, flavor Flavor) Effects {
	head, first := leadingTokens(d, flavor)
	k, temporary := classify(first), isTemporary(first)
	if startsWith(first, "DROP", "TRIGGER") {
		return Effects{DropsTrigger: tableID(afterExists(first[2:]), d.Database)}
	}
	if (k == noTableChange || k == unknownKind) && !temporary {
		return Effects{Rebuilds: flavor == FlavorMariaDB && startsWith(first, "OPTIMIZE")}
	}
	if k != changesRows && !temporary {
		tokens := head.allTokens()
		e := ddlEffects(k, tokens, d.Database)
		e.ThreadSpecific = (k == createTable && startsWith(tokens, "CREATE", "OR", "REPLACE")) ||
			containsAny(tokens, "CONNECTION_ID")
		return e
	}
	tokens, complete := head.sparseTokens()
	e := Effects{}
	if temporary {
		e = temporaryEffects(tokens, d.Database)
	} else {
		e = rowEffects(tokens, d.Database)
	}
	e.Calls = e.Calls || !complete
	return e
}

func ddlEffects(k statementKind, tokens []token, database string) Effects {
	switch k {
	case renameTable:
		e := Effects{Renames: true}
		e.Tables, e.To = renamedTables(tokens, database)
		return e
	case createTable:
		query := sourceQuery(tokens)
		e := Effects{Fills: len(query) > 0, Calls: mayCallStoredFunction(query)}
		if e.Fills {
			e.Tables = []ID{subjectOf(tokens, database)}
		}
		if i := indexAny(tokens, "LIKE"); i > 0 && !e.Fills {
			e.Like, _ = nameAt(tokens[i+1:], database)
		}
		return e
	case alterTable:
		e := Effects{Tables: []ID{subjectOf(tokens, database)}}
		if to, ok := renameTarget(tokens, database); ok {
			e.To = []ID{to}
		}
		return e
	case truncateTable, createIndex, dropIndex:
		return Effects{Tables: []ID{subjectOf(tokens, database)}, Truncates: k == truncateTable}
	case unknownKind, noTableChange, changesRows, dropTable, createDatabase, alterDatabase, dropDatabase, createSequence, dropSequence:
	}
	// A plain DROP TABLE needs no tracking. If the table is temporary, the server always logs
	// the statement as DROP TEMPORARY TABLE.
	return Effects{}
}

// isTemporary reports whether the statement creates or drops a temporary table or sequence. An index
// or database may be named "temporary".
func isTemporary(tokens []token) bool {
	return startsWith(tokens, "CREATE", "TEMPORARY") || startsWith(tokens, "DROP", "TEMPORARY") || startsWith(tokens, "CREATE", "OR", "REPLACE", "TEMPORARY")
}

func temporaryEffects(tokens []token, database string) Effects {
	e := Effects{Makes: tokens[0].is("CREATE"), Drops: tokens[0].is("DROP")}
	i := indexAny(tokens, "TABLE", "TABLES", "SEQUENCE")
	for rest := skipAny(tokens[i+1:], "IF", "NOT", "EXISTS"); ; rest = rest[1:] {
		id, n := nameAt(rest, database)
		if n == 0 {
			break
		}
		e.Tables = append(e.Tables, id)
		if rest = rest[n:]; e.Makes || !startsWith(rest, ",") {
			break
		}
	}
	e.Calls = e.Makes && mayCallStoredFunction(sourceQuery(tokens))
	return e
}

// nameAt parses the table name at the start of tokens. It also returns the number of tokens
// consumed, which is 0 if there is no name.
func nameAt(tokens []token, database string) (ID, int) {
	switch n := nameLen(tokens); n {
	case 0:
		return ID{}, 0
	case 1:
		return ID{Database: database, Name: tokens[0].text}, n
	default:
		return ID{Database: tokens[0].text, Name: tokens[2].text}, n
	}
}

// renamedTables returns the old and new names in a RENAME TABLE statement.
func renamedTables(tokens []token, database string) (from, to []ID) {
	for i, t := range tokens {
		if !t.is("TO") || i == 0 || tokens[i-1].is(".") {
			continue
		}
		start := i
		for start > subjectIndex(tokens) && !tokens[start-1].is(",") {
			start--
		}
		old, n := nameAt(tokens[start:], database)
		name, m := nameAt(tokens[i+1:], database)
		if n > 0 && m > 0 {
			from, to = append(from, old), append(to, name)
		}
	}
	return from, to
}

// renameTarget returns the new table name in ALTER TABLE ... RENAME.
func renameTarget(tokens []token, database string) (ID, bool) {
	depth := 0
	for i, t := range tokens {
		depth += depthDelta(t)
		if depth > 0 || !t.is("RENAME") || i+1 == len(tokens) || tokens[i+1].isAny("COLUMN", "INDEX", "KEY") {
			continue
		}
		i++
		if tokens[i].isAny("TO", "AS", "=") {
			i++
		}
		if id, n := nameAt(tokens[min(i, len(tokens)):], database); n > 0 {
			return id, true
		}
	}
	return ID{}, false
}

// KeepsColumns reports whether a statement certainly leaves the name, columns and primary key of
// its table unchanged, because it changes only secondary indexes, constraints or storage options.
func KeepsColumns(d DDL, flavor Flavor) bool {
	k, tokens := scanStatement(d, flavor)
	if k != alterTable && k != createIndex && k != dropIndex {
		return false
	}
	if slices.ContainsFunc(tokens, func(t token) bool { return (t.isName() && equalFold(t.text, "PRIMARY")) || t.is("VERSIONING") }) {
		return false
	}
	if k != alterTable {
		return true
	}
	tokens = tokens[indexAny(tokens, "TABLE")+1:]
	_, start := nameAt(tokens, d.Database)
	depth := 0
	for i, t := range tokens {
		if i == start && !isIndexOrOption(tokens[i:]) {
			return false
		}
		if depth += depthDelta(t); depth == 0 && t.is(",") {
			start = i + 1
		}
	}
	return true
}

// isIndexOrOption reports whether tokens start with a clause of ALTER TABLE that changes no column.
func isIndexOrOption(tokens []token) bool {
	if tokens[0].isAny("ADD", "DROP", "RENAME", "ALTER") {
		return len(tokens) > 1 && tokens[1].isAny("INDEX", "KEY", "UNIQUE", "FULLTEXT", "SPATIAL", "FOREIGN", "CHECK", "CONSTRAINT", "PARTITION")
	}
	return tokens[0].isAny("ALGORITHM", "LOCK", "COMMENT", "AUTO_INCREMENT", "ENGINE", "ROW_FORMAT", "FORCE", "ENABLE", "DISABLE")
}

func depthDelta(t token) int {
	switch {
	case t.is("("):
		return 1
	case t.is(")"):
		return -1
	}
	return 0
}

// sourceQuery returns the tokens starting at the SELECT, TABLE or VALUES that populates a
// CREATE TABLE, or nil if there is none.
func sourceQuery(tokens []token) []token {
	tables := 0
	for i, word := range tokens {
		if word.is("TABLE") {
			tables++
		}
		if tables > 1 || word.is("SELECT") || startsWith(tokens[i:], "VALUES", "ROW") || startsWith(tokens[i:], "VALUES", "(") {
			return tokens[i:]
		}
	}
	return nil
}
