package schema

import (
	"errors"
	"slices"
	"strings"
)

var errSyntax = errors.New("unsupported syntax")

// rewriteStatement converts a DDL statement to syntax that the TiDB parser accepts. The rules
// are listed in rewrite.go.
func rewriteStatement(kind statementKind, tokens []token, mode uint64, flavor Flavor) (*rewritten, error) {
	r := &rewriter{mode: mode, flavor: flavor, oracle: mode&modeOracle != 0 && flavor != FlavorMySQL}
	var err error
	switch kind {
	case createTable:
		err = r.createTable(tokens)
	case alterTable:
		err = r.alterTable(tokens)
	case createIndex:
		err = r.createIndex(tokens)
	case dropIndex:
		err = r.dropIndex(tokens)
	case createDatabase, alterDatabase:
		err = r.rewriteDatabase(tokens)
	case renameTable: // RENAME TABLE or RENAME TABLES
		r.writeRaw("RENAME TABLE")
		r.ifExists = startsWith(tokens[2:], "IF", "EXISTS")
		r.writeNames(afterExists(tokens[2:]))
	case createSequence:
		err = r.createSequence(tokens)
	case dropDatabase, dropTable, dropSequence:
		names := afterExists(tokens[2:])
		r.writeRaw(kind.String())
		r.writeTokens(tokens[2 : len(tokens)-len(names)]...)
		r.writeNames(names)
	case truncateTable:
		r.writeRaw("TRUNCATE TABLE")
		rest := afterWait(r.writeName(tokens[subjectIndex(tokens):]))
		if startsWith(rest, "DROP", "STORAGE") || startsWith(rest, "REUSE", "STORAGE") { // valid in ORACLE mode
			rest = rest[2:]
		}
		r.writeTokens(rest...)
	case unknownKind, noTableChange, changesRows:
		err = errSyntax
	}
	r.text = r.out.String()
	return &r.rewritten, err
}

// writeNames writes a list of names that commas or TO separate. It omits MariaDB's WAIT and NOWAIT,
// and a final RESTRICT or CASCADE.
func (r *rewriter) writeNames(tokens []token) {
	for {
		tokens = afterWait(r.writeName(tokens))
		if len(tokens) == 0 || !tokens[0].isAny(",", "TO") {
			break
		}
		r.writeTokens(tokens[0])
		tokens = tokens[1:]
	}
	if len(tokens) != 1 || !tokens[0].isAny("RESTRICT", "CASCADE") {
		r.writeTokens(tokens...) // let the parser reject the unexpected tokens
	}
}

// createTable rewrites CREATE [OR REPLACE] [EXTERNAL] TABLE for the TiDB parser.
func (r *rewriter) createTable(tokens []token) error {
	rest := r.writeCreateTable(tokens)
	size := parenLen(rest)
	switch {
	case startsWith(rest, "LIKE"):
		r.writeRaw("LIKE")
		r.writeTokens(r.writeName(rest[1:])...)
	case startsWith(rest, "(", "LIKE"):
		r.writeRaw("(LIKE")
		r.writeTokens(r.writeName(rest[2:])...)
	case !startsWith(rest, "("), startsWith(rest, "(", "SELECT"):
		r.writeTokens(rest...)
	case size == 0:
		return errSyntax
	default:
		if err := r.rewriteItems(rest[:size]); err != nil {
			return err
		}
		options := withoutPartitions(rest[size:])
		r.rewriteOptions(options)
		r.writePartitionEngine(rest[size+len(options):])
	}
	return nil
}

// writeCreateTable writes CREATE TABLE with the name in a statement that creates a table or
// sequence. It returns the tokens after the name.
func (r *rewriter) writeCreateTable(tokens []token) []token {
	tokens = r.withoutReplace(tokens)
	name := subjectIndex(tokens)
	r.writeRaw("CREATE")
	if !tokens[1].isAny("TABLE", "SEQUENCE", "EXTERNAL") {
		r.writeTokens(tokens[1]) // let the parser reject the modifier
	}
	r.writeRaw("TABLE")
	if tokens[name-1].is("EXISTS") {
		r.writeTokens(tokens[name-3 : name]...)
	}
	return r.writeName(tokens[name:])
}

// writePartitionEngine writes the storage engine that a PARTITION BY clause specifies, if any. It
// is the table's too.
func (r *rewriter) writePartitionEngine(clause []token) {
	for i, t := range clause {
		value := afterEquals(clause[i+1:])
		if t.is("ENGINE") && len(value) > 0 && engines[strings.ToLower(value[0].text)].name != "" {
			r.writeRaw("ENGINE=" + QuoteText(value[0].text))
			return
		}
	}
}

// withoutReplace removes OR REPLACE and records it in r.replace.
func (r *rewriter) withoutReplace(tokens []token) []token {
	if !startsWith(tokens[1:], "OR", "REPLACE") {
		return tokens
	}
	r.replace = true
	return append(tokens[:1:1], tokens[3:]...)
}

// rewriteItems rewrites a parenthesized list of columns and constraints for the TiDB parser.
func (r *rewriter) rewriteItems(tokens []token) error {
	const tokensPerColumn = 8 // an estimate, for preallocation
	r.notes = slices.Grow(r.notes, len(tokens)/tokensPerColumn+1)
	for rest := tokens; len(rest) > 1; {
		r.writeRaw(rest[0].text) // the opening parenthesis or a comma
		var it []token
		it, rest = cutItem(rest[1:])
		if err := r.rewriteItem(it); err != nil {
			return err
		}
	}
	r.writeRaw(")")
	return nil
}

// rewriteItem rewrites one column or constraint definition for the TiDB parser.
func (r *rewriter) rewriteItem(tokens []token) error {
	switch {
	case len(tokens) == 0:
		return errSyntax
	case isPeriod(tokens):
		r.writeRaw("CHECK (1)")
		return r.readPeriod(tokens)
	case isKey(tokens):
		r.writeRaw("CHECK (1)")
		return r.readKey(tokens)
	default:
		return r.rewriteColumn(tokens)
	}
}

// rewriteOptions copies the table options for the TiDB parser. It replaces the character set,
// the collation and unsupported options with an option that has no effect.
func (r *rewriter) rewriteOptions(tokens []token) {
	for len(tokens) > 0 {
		used := r.charset.read(tokens)
		if used == 0 {
			used = r.ignoredOption(tokens)
		}
		if used > 0 {
			r.writeRaw(noop)
			tokens = tokens[min(used, len(tokens)):]
			continue
		}
		if value := afterEquals(tokens[1:]); tokens[0].is("ENGINE") && len(value) > 0 && value[0].kind != tokenOp {
			r.writeRaw("ENGINE=" + QuoteText(value[0].text))
			tokens = value[1:]
			continue
		}
		r.writeTokens(tokens[0])
		tokens = tokens[1:]
	}
}

// afterEquals skips the optional "=" before the value of an option.
func afterEquals(tokens []token) []token {
	if startsWith(tokens, "=") {
		return tokens[1:]
	}
	return tokens
}

// valueLen returns the number of tokens in an option's value, including an optional "=". It
// returns 0 if there is no value.
func valueLen(tokens []token) int {
	value := afterEquals(tokens)
	if startsWith(value, "+") {
		value = value[1:]
	}
	if len(value) == 0 || (value[0].kind == tokenOp && parenLen(value) == 0) {
		return 0
	}
	return len(tokens) - len(value) + max(parenLen(value), 1)
}

// storageOptions lists the table options that have one value, and do not affect the definition.
// Source: sql/sql_yacc.yy, rule "create_table_option", in MySQL and MariaDB.
var storageOptions = strings.Fields(`ALLOW_MISSING_FILES AUTOEXTEND_SIZE AUTO_INCREMENT AUTO_REFRESH AUTO_REFRESH_SOURCE
	AVG_ROW_LENGTH CHECKSUM COMPRESSION CONNECTION DELAY_KEY_WRITE ENCRYPTION FILES FILE_FORMAT INSERT_METHOD KEY_BLOCK_SIZE
	MAX_ROWS MIN_ROWS PACK_KEYS PASSWORD STATS_AUTO_RECALC STATS_PERSISTENT STATS_SAMPLE_PAGES STORAGE STRICT_LOAD TABLESPACE
	TABLE_CHECKSUM UNION VERIFY_KEY_CONSTRAINTS`)

// ignoredOption returns the length, in tokens, of a leading table option that must be hidden
// from the TiDB parser, or 0 if there is none.
func (r *rewriter) ignoredOption(tokens []token) int {
	switch {
	case startsWith(tokens, "START", "TRANSACTION"):
		return 2
	case startsWith(tokens, "WITH", "SYSTEM", "VERSIONING"):
		r.versioned = true
		return 3
	case startsWith(tokens, "SEQUENCE"):
		return r.sequenceOption(tokens)
	case tokens[0].isAny(storageOptions...) && valueLen(tokens[1:]) > 0:
		return 1 + valueLen(tokens[1:])
	}
	return engineOption(tokens)
}

// engineOption returns the length, in tokens, of a leading storage option that does not affect
// how rows are decoded, or 0 if there is none. Any name=value pair except ENGINE, TYPE and
// COMMENT counts as such an option.
func engineOption(tokens []token) int {
	switch {
	case len(tokens) < 2 || !tokens[0].isName() || tokens[0].isAny("ENGINE", "TYPE", "COMMENT"):
		return 0
	case tokens[0].isAny("DATA", "INDEX") && tokens[1].is("DIRECTORY"):
		if startsWith(tokens[2:], "=") {
			return 4
		}
		return 3
	case valueLen(tokens[1:]) == 0:
	case tokens[1].is("="), tokens[0].isAny("EXTERNAL_FORMAT", "ENCRYPTED", "ENCRYPTION_KEY_ID", "PAGE_COMPRESSED",
		"PAGE_COMPRESSION_LEVEL", "PAGE_CHECKSUM", "TRANSACTIONAL", "ENGINE_ATTRIBUTE", "SECONDARY_ENGINE_ATTRIBUTE",
		"SECONDARY_ENGINE", "AUTOEXTEND_SIZE", "IETF_QUOTES", "ROW_FORMAT"):
		return 1 + valueLen(tokens[1:])
	}
	return 0
}

// withoutPartitions removes a trailing PARTITION BY or REMOVE PARTITIONING. It removes nothing
// if a SELECT follows, so that CREATE TABLE ... SELECT is still detected and rejected.
func withoutPartitions(tokens []token) []token {
	if n := len(tokens); n > 1 && startsWith(tokens[n-2:], "REMOVE", "PARTITIONING") {
		return tokens[:n-2]
	}
	at := indexKeywords(tokens, "PARTITION", "BY")
	if at < 0 || indexKeywords(tokens, "SELECT") >= 0 {
		return tokens
	}
	return tokens[:at]
}
