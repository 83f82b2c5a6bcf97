package schema

import (
	"cmp"
	"strings"
)

// declaredKey is an index, or a foreign key, as a statement declares it.
type declaredKey struct {
	Index
	kind        string // the first keyword, such as UNIQUE or FOREIGN
	ifNotExists bool
	inline      bool // the key is an attribute of a column
	// period is p in MariaDB's UNIQUE (..., p WITHOUT OVERLAPS), the name of an
	// application-time period.
	period string
}

// effectiveName returns the index's name or, if it has none, that of its first column. IF NOT
// EXISTS compares this name.
func (k *declaredKey) effectiveName() string {
	if k.Name == "" && len(k.Columns) > 0 {
		return k.Columns[0]
	}
	return k.Name
}

// isDuplicateOf reports whether two indexes have the same kind and name, in which case IF NOT
// EXISTS skips the later one.
func (k *declaredKey) isDuplicateOf(o declaredKey) bool {
	return k.kind == o.kind && equalFold(k.effectiveName(), o.effectiveName())
}

// isKey reports whether tokens declare a constraint or index, not a column.
func isKey(tokens []token) bool {
	switch {
	case len(tokens) < 2:
		return false
	case tokens[0].is("VECTOR"), tokens[0].is("CLUSTERING"):
		return tokens[1].isAny("INDEX", "KEY", "(") || startsWith(tokens[1:], "IF", "NOT", "EXISTS") ||
			(len(tokens) > 2 && tokens[2].is("(") && typeNames[oracleType(strings.ToUpper(tokens[1].text), true)] == TypeUnknown)
	}
	return tokens[0].isAny("CONSTRAINT", "PRIMARY", "UNIQUE", "INDEX", "KEY", "FULLTEXT", "SPATIAL", "FOREIGN", "CHECK")
}

// readKey parses a constraint or index. It discards CHECK constraints.
func (r *rewriter) readKey(tokens []token) error {
	var k declaredKey
	symbol := ""
	if tokens[0].is("CONSTRAINT") {
		tokens = afterExists(tokens[1:])
		if len(tokens) > 0 && (!isKey(tokens) || tokens[0].isAny("VECTOR", "CLUSTERING")) {
			n := columnLen(tokens)
			if n == 0 {
				return errSyntax
			}
			symbol, tokens = tokens[n-1].text, tokens[n:]
		}
	}
	if !isKey(tokens) {
		return errSyntax
	}
	k.kind = strings.ToUpper(tokens[0].text)
	if k.kind == "CHECK" {
		return nil
	}
	k.Unique, k.Foreign = tokens[0].isAny("PRIMARY", "UNIQUE"), k.kind == "FOREIGN"
	if tokens = tokens[1:]; startsWith(tokens, "CLUSTERING", "KEY") || startsWith(tokens, "CLUSTERING", "INDEX") {
		tokens = tokens[1:]
	}
	if len(tokens) > 0 && tokens[0].isAny("INDEX", "KEY") {
		tokens = tokens[1:]
	}
	rest := afterExists(tokens)
	k.ifNotExists = len(rest) < len(tokens)
	if n := columnLen(rest); n > 0 && !rest[0].is("USING") {
		k.Name, rest = rest[n-1].text, rest[n:]
	}
	switch {
	case k.kind == "PRIMARY":
		k.Name = primary
	case k.Foreign:
		k.Name = cmp.Or(symbol, k.Name)
	default:
		k.Name = cmp.Or(k.Name, symbol)
	}
	return r.readKeyParts(k, rest)
}

// readKeyParts parses the index type, key parts and options that follow an index name.
func (r *rewriter) readKeyParts(k declaredKey, tokens []token) error {
	at := 0
	for at < len(tokens) && !tokens[at].is("(") {
		at++
	}
	size := parenLen(tokens[at:])
	if size == 0 {
		return errSyntax
	}
	k.Hash = k.Unique && (indexKeywords(tokens, "USING", "HASH") >= 0 || indexKeywords(tokens, "TYPE", "HASH") >= 0)
	for _, part := range splitItems(tokens[at+1 : at+size-1]) {
		if err := k.readPart(part); err != nil {
			return err
		}
	}
	r.keys = append(r.keys, k)
	return nil
}

// readPart parses one element of an index's column list: an expression in parentheses, a column
// with an optional length and direction, or MariaDB's "period WITHOUT OVERLAPS".
func (k *declaredKey) readPart(tokens []token) error {
	switch {
	case len(tokens) == 0:
		return errSyntax
	case tokens[0].is("("):
		k.Expression = true
		return nil
	case !tokens[0].isName():
		return errSyntax
	case startsWith(tokens[1:], "WITHOUT", "OVERLAPS"):
		k.period = tokens[0].text
		return nil
	}
	rest := tokens[1:]
	rest = rest[parenLen(rest):]
	if len(rest) > 0 && !rest[0].isAny("ASC", "DESC") {
		return errSyntax
	}
	k.Columns = append(k.Columns, tokens[0].text)
	return nil
}

// afterExists skips IF [NOT] EXISTS.
func afterExists(tokens []token) []token {
	switch {
	case startsWith(tokens, "IF", "EXISTS"):
		return tokens[2:]
	case startsWith(tokens, "IF", "NOT", "EXISTS"):
		return tokens[3:]
	}
	return tokens
}

// columnLen returns the number of tokens in a leading column or key name, including any table
// and database qualifiers.
func columnLen(tokens []token) int {
	n := nameLen(tokens)
	if n == 3 && len(tokens) > 4 && tokens[3].is(".") && tokens[4].isName() {
		n = 5
	}
	return n
}
