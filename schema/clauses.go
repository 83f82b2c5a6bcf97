package schema

import "strings"

// Clauses returns the tables of an ALTER TABLE, CREATE INDEX, DROP INDEX, OPTIMIZE TABLE or REPAIR TABLE
// statement, and names its clauses by their keywords. It returns nil for other statements.
//
// A clause about a part of a table has a verb and a noun, as in "ADD COLUMN", "DROP INDEX" or "ADD PARTITION".
// An option has its first keyword, as in "COMMENT". Only ALGORITHM includes its value.
func (t *Tracker) Clauses(d DDL) (tables []ID, clauses []string) {
	head, first := leadingTokens(d, t.flavor)
	k := classify(first)
	maintains := startsWith(first, "OPTIMIZE") || startsWith(first, "REPAIR")
	if k != alterTable && k != createIndex && k != dropIndex && !maintains {
		return nil, nil
	}
	if head.rest != d.Statement {
		clauses = append(clauses, "SET STATEMENT")
	}
	tokens := head.allTokens()
	lead, rest := tokens[:subjectIndex(tokens)], tokens[subjectIndex(tokens):]
	tables = append(tables, t.normalizeID(subjectOf(tokens, d.Database)))
	switch {
	case maintains:
		for _, item := range splitItems(rest)[1:] {
			id, _ := nameAt(item, d.Database)
			tables = append(tables, t.normalizeID(id))
		}
		return tables, append(clauses, strings.ToUpper(tokens[0].text))
	case k == alterTable && containsAny(lead, "IGNORE"):
		clauses = append(clauses, "IGNORE")
	case k == dropIndex:
		clauses = append(clauses, "DROP INDEX")
	case k == createIndex && containsAny(lead, "UNIQUE"):
		clauses = append(clauses, "ADD UNIQUE")
	case k == createIndex && containsAny(lead, "FULLTEXT"):
		clauses = append(clauses, "ADD FULLTEXT")
	case k == createIndex:
		clauses = append(clauses, "ADD INDEX")
	}
	rest = afterWait(rest[nameLen(rest):])
	if k == alterTable {
		return tables, append(clauses, nameClauses(rest)...)
	}
	if i := indexKeywords(rest, "ALGORITHM"); i >= 0 {
		clauses = append(clauses, nameOptions(rest[i:])...)
	}
	return tables, clauses
}

// nameClauses names the clauses of ALTER TABLE.
func nameClauses(tokens []token) (names []string) {
	for _, clause := range splitItems(tokens) {
		if isPartitionClause(clause) { // the remaining commas belong to it
			return append(names, strings.ToUpper(clause[0].text)+" PARTITION")
		}
		own := withoutPartitions(clause)
		if len(own) > 1 && own[0].isAny("ADD", "DROP", "MODIFY", "CHANGE", "ALTER", "RENAME") {
			names = append(names, strings.ToUpper(own[0].text)+" "+nameObject(own))
		} else {
			names = append(names, nameOptions(own)...)
		}
		if len(own) < len(clause) {
			names = append(names, "PARTITION BY")
		}
	}
	return names
}

// nameObject returns the noun of a clause that starts with a verb.
func nameObject(clause []token) string {
	rest := clause[1:]
	_, namesPeriod := periodName(rest)
	switch {
	case rest[0].isAny("INDEX", "KEY", "SPATIAL"):
		return "INDEX"
	case rest[0].isAny("COLUMN", "FULLTEXT", "UNIQUE", "PRIMARY", "FOREIGN", "CHECK", "CONSTRAINT"), startsWith(rest, "SYSTEM", "VERSIONING"), namesPeriod, isPeriod(rest):
		return strings.ToUpper(rest[0].text)
	case clause[0].is("RENAME"):
		return "TABLE"
	}
	return "COLUMN"
}

// nameOptions names table options, which need no commas between them.
func nameOptions(tokens []token) (names []string) {
	for tokens = skipAny(tokens, "DEFAULT"); len(tokens) > 0; tokens = skipAny(tokens, "DEFAULT") {
		name, rest := strings.ToUpper(tokens[0].text), tokens[1:]
		if tokens[0].isAny("CHARACTER", "CHAR") {
			name, rest = "CHARSET", skipAny(rest, "SET")
		}
		n := valueLen(rest)
		if name == "ALGORITHM" && n > 0 {
			name += " " + strings.ToUpper(rest[n-1].text)
		}
		names, tokens = append(names, name), rest[n:]
	}
	return names
}
