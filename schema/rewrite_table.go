package schema

import (
	"errors"
	"slices"
)

var errSyntax = errors.New("unsupported syntax")

// rewriteStatement converts a DDL statement to syntax that the TiDB parser accepts. The rules
// are listed in rewrite.go.
func rewriteStatement(kind statementKind, tokens []token, mode uint64, flavor Flavor) (*rewritten, error) {
	r := &rewriter{mode: mode, oracle: mode&modeOracle != 0 && flavor != FlavorMySQL}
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
		rest := afterExists(withoutWait(tokens)[2:])
		r.ifExists = startsWith(tokens[2:], "IF", "EXISTS")
		r.writeTokens(rest...)
	case createSequence:
		err = r.createSequence(tokens)
	case dropDatabase:
		r.writeRaw("DROP DATABASE")
		r.writeTokens(tokens[2:]...)
	case dropTable, truncateTable, dropSequence:
		r.writeTokens(withoutWait(tokens)...)
	case unknownKind, noTableChange, changesRows:
		err = errSyntax
	}
	r.text = r.out.String()
	return &r.rewritten, err
}

// withoutWait removes MariaDB's WAIT n and NOWAIT.
func withoutWait(tokens []token) []token {
	var out []token
	for i := 0; i < len(tokens); i++ {
		switch {
		case tokens[i].is("WAIT") && i+1 < len(tokens) && tokens[i+1].kind == tokenNumber:
			i++
		case tokens[i].is("NOWAIT") && i > 2:
		default:
			out = append(out, tokens[i])
		}
	}
	return out
}

// createTable rewrites CREATE [OR REPLACE] [TEMPORARY] TABLE for the TiDB parser.
func (r *rewriter) createTable(tokens []token) error {
	tokens = r.withoutReplace(tokens)
	open := indexKeywords(tokens, "LIKE")
	if open >= 0 {
		r.writeTokens(tokens...)
		return nil
	}
	head := 0
	for head < len(tokens) && !tokens[head].is("(") {
		head++
	}
	r.writeTokens(tokens[:head]...)
	if head == len(tokens) || head+1 < len(tokens) && tokens[head+1].isAny("LIKE", "SELECT") {
		r.writeTokens(tokens[head:]...)
		return nil
	}
	size := parenLen(tokens[head:])
	if size == 0 {
		return errSyntax
	}
	if err := r.rewriteItems(tokens[head : head+size]); err != nil {
		return err
	}
	r.rewriteOptions(withoutPartitions(tokens[head+size:]))
	return nil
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
		r.writeTokens(tokens[0])
		tokens = tokens[1:]
	}
}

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
	case len(tokens) > 2 && tokens[1].is("=") && tokens[2].kind != tokenOp:
		return 3
	case tokens[1].kind != tokenOp && tokens[0].isAny("ENCRYPTED", "ENCRYPTION_KEY_ID", "PAGE_COMPRESSED",
		"PAGE_COMPRESSION_LEVEL", "PAGE_CHECKSUM", "TRANSACTIONAL", "ENGINE_ATTRIBUTE", "SECONDARY_ENGINE_ATTRIBUTE",
		"SECONDARY_ENGINE", "AUTOEXTEND_SIZE", "IETF_QUOTES", "ROW_FORMAT"):
		return 2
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
