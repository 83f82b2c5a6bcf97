package schema

import (
	"slices"
	"strings"

	"github.com/pingcap/tidb/pkg/parser"

	"cdcd/internal/base/sqlscan"
)

// tokenKind is the lexical class of a token.
type tokenKind uint8

const (
	tokenEnd    tokenKind = iota
	tokenWord             // a keyword or an unquoted name
	tokenName             // a quoted name
	tokenString           // a string literal
	tokenNumber           // a number, or a hex or bit literal in any notation
	tokenOp               // an operator or punctuation character
)

// token is a lexical element of a statement.
type token struct {
	// text is the token's source text. For a quoted name it is unquoted. For a string it is the
	// text between the quotes, still escaped.
	text string
	// from and to locate the token's start and end. Both count bytes backwards from the end of
	// the statement.
	from, to int
	kind     tokenKind
	quote    byte // the quote character of a string
	gap      bool // white space or a comment precedes the token
}

// is reports whether t is the keyword or operator s, which is in upper case.
func (t token) is(s string) bool {
	return len(t.text) == len(s) && (t.kind == tokenWord || t.kind == tokenOp) && strings.EqualFold(t.text, s)
}

// isAny reports whether t is one of the given keywords or operators.
func (t token) isAny(words ...string) bool {
	return slices.ContainsFunc(words, t.is)
}

// isName reports whether t can be an identifier.
func (t token) isName() bool { return t.kind == tokenWord || t.kind == tokenName }

// The sql_mode bits that affect tokenizing. Source: MySQL sql/system_variables.h, MariaDB
// sql/sql_class.h.
const (
	modeAnsiQuotes         = 1 << 2
	modeMSSQL              = 1 << 10 // MariaDB then accepts [name]
	modeNoBackslashEscapes = 1 << 20
)

// lexer splits a statement into tokens and skips comments. It reads executable comments
// (/*!80023 … */, /*M!100616 … */) as SQL. Their version numbers need no check: the binlog
// and SHOW CREATE TABLE contain only executable comments that apply to the server.
type lexer struct {
	rest   string
	mode   uint64
	flavor Flavor
	inExec bool // the lexer is inside a /*! ... */ comment
	prev   byte // the last byte consumed, or 0 at the start
}

// allTokens returns the remaining tokens, without trailing semicolons. Words that a dot joins are
// returned as names, because the server does not look them up as keywords.
// A long query loses its repetitions; see [condenser].
func (l *lexer) allTokens() []token {
	tokens, _ := l.readTokens(false) // only the limits cause errors
	return tokens
}

// readTokens is like allTokens. If limited is true, it applies the limits for statements that no
// server has accepted.
func (l *lexer) readTokens(limited bool) ([]token, error) {
	const bytesPerToken = 4 // deliberately low, so that the slice rarely has to grow
	out := make([]token, 0, min(len(l.rest), longStatement)/bytesPerToken+1)
	c, long := condenser{}, len(l.rest) > longStatement
	for t := l.next(); t.kind != tokenEnd; t = l.next() {
		if n := len(out); n > 0 && t.isName() && out[n-1].is(".") {
			out, t = joinName(out, t)
		}
		if long {
			out = c.condense(out, t)
		}
		switch out = append(out, t); {
		case !limited:
		case len(out) > maxTokens:
			return nil, errTooManyTokens
		case len(c.outer) > maxDepth:
			return nil, errTooManyLevels
		}
	}
	if limited && c.unclosed > maxNesting { // each would cause a search to the end of the statement
		return nil, errUnbalanced
	}
	for len(out) > 0 && out[len(out)-1].is(";") {
		out = out[:len(out)-1]
	}
	return out, nil
}

// joinName adjusts tokens that end with a dot, and the name t that follows them.
func joinName(tokens []token, t token) ([]token, token) {
	switch n := len(tokens); {
	case isLeadingDot(tokens):
		t.kind, t.gap, t.from = tokenName, tokens[n-1].gap, tokens[n-1].from
		tokens = tokens[:n-1]
	case n > 2 && tokens[n-3].is("@"): // a variable, such as @@session.sql_mode
	case tokens[n-2].isName():
		tokens[n-2].kind, t.kind = tokenName, tokenName
	}
	return tokens, t
}

// isLeadingDot reports whether the last token is the dot in ".t", which means table t in the
// session's database. MariaDB and old MySQL versions accept this form. A word directly before
// the dot is a database name, even if it is also a keyword.
func isLeadingDot(tokens []token) bool {
	last := len(tokens) - 1
	switch {
	case !tokens[last].is("."):
		return false
	case last == 0 || tokens[last-1].kind == tokenOp:
		return true
	case !tokens[last].gap:
		return false
	case last < 3 && tokens[last-1].isAny("TRUNCATE", "TABLES"), isSequence(tokens, last-1):
		return true
	}
	return tokens[last-1].isAny("TABLE", "EXISTS", "LIKE", "REFERENCES", "RENAME", "TO", "AS", "ON", "FOR",
		"ADD", "CHANGE", "MODIFY", "ALTER", "DROP", "COLUMN", "KEY", "INDEX", "CONSTRAINT", "DEFAULT")
}

// next returns the next token.
func (l *lexer) next() token {
	gap := l.skipBlanks()
	from := len(l.rest)
	t := l.scan()
	t.gap, t.from, t.to = gap, from, len(l.rest)
	return t
}

// advance consumes n bytes and returns them.
func (l *lexer) advance(n int) string {
	n = min(n, len(l.rest))
	s := l.rest[:n]
	if n > 0 {
		l.prev = s[n-1]
	}
	l.rest = l.rest[n:]
	return s
}

// skipBlanks skips white space and comments, and reports whether there were any.
func (l *lexer) skipBlanks() bool {
	before := len(l.rest)
	for l.skipSpace() || l.skipComment() {
	}
	return len(l.rest) != before
}

func (l *lexer) skipSpace() bool {
	trimmed := strings.TrimLeft(l.rest, " \t\r\n\v\f\x00")
	return len(l.advance(len(l.rest)-len(trimmed))) > 0
}

// skipComment skips a comment, or the opening or closing delimiter of an executable comment.
func (l *lexer) skipComment() bool {
	if l.inExec && strings.HasPrefix(l.rest, "*/") {
		l.inExec = false
		l.advance(2)
		return true
	}
	n, _ := sqlscan.Comment(l.rest)
	if n == 0 {
		return false
	}
	if prefix := l.execPrefixLen(); prefix > 0 && !l.inExec {
		l.inExec, n = true, prefix
	}
	l.advance(n)
	return true
}

// execPrefixLen returns the length of a leading /*! or /*M! and its version number, or 0 for an
// ordinary comment. On MySQL, /*M! starts an ordinary comment, because only MariaDB executes
// it.
func (l *lexer) execPrefixLen() int {
	opener, version := sqlscan.Versioned(l.rest)
	n, digits := len(opener), len(version)
	switch after := l.rest[n+digits:]; {
	case opener == "", opener == "/*M!" && l.flavor == FlavorMySQL:
		return 0
	case digits < 5: // they belong to the statement
		return n
	case digits == 5, l.flavor == FlavorMySQL && (digits > 6 || (after != "" && after[0] > ' ')):
		return n + 5 // MySQL reads a sixth digit only before white space
	}
	return n + 6
}

// scan reads the token at the start of the remaining input.
func (l *lexer) scan() token {
	if l.rest == "" {
		return token{}
	}
	c := l.rest[0]
	switch {
	case c == '`', c == '"' && l.mode&modeAnsiQuotes != 0:
		return token{kind: tokenName, text: unquote(l.scanQuoted(false), c)}
	case c == '[' && l.mode&modeMSSQL != 0 && l.flavor != FlavorMySQL:
		return token{kind: tokenName, text: unquote(l.scanQuoted(false), ']')}
	case strings.HasPrefix(l.rest, `\N`):
		l.advance(2)
		return token{kind: tokenWord, text: "NULL"}
	case c == '\'', c == '"':
		return token{kind: tokenString, quote: c, text: l.scanQuoted(l.mode&modeNoBackslashEscapes == 0)}
	case c == '.' && len(l.rest) > 1 && isDigit(l.rest[1]) && !sqlscan.IsWordByte(l.prev), isDigit(c) && l.prev != '.':
		return l.scanNumber()
	case sqlscan.IsWordByte(c):
		return l.scanWord()
	}
	return token{kind: tokenOp, text: l.advance(1)}
}

// scanQuoted consumes a quoted token and returns the text between the quotes, still escaped.
func (l *lexer) scanQuoted(escapes bool) string {
	n, closed := sqlscan.Quoted(l.rest, escapes)
	if !closed {
		return l.advance(n)[1:]
	}
	return l.advance(n)[1 : n-1]
}

// unquote replaces each doubled quote in a name with a single one.
func unquote(s string, quote byte) string {
	return strings.ReplaceAll(s, string([]byte{quote, quote}), string(quote))
}

// scanWord reads a keyword or an unquoted name, or a literal that begins like one:
// x'41', b'1', n'text'.
func (l *lexer) scanWord() token {
	n := sqlscan.Word(l.rest)
	if n == 1 && len(l.rest) > 1 && l.rest[1] == '\'' {
		switch l.rest[0] {
		case 'x', 'X', 'b', 'B':
			prefix := l.advance(1)
			return token{kind: tokenNumber, text: prefix + "'" + l.scanQuoted(false) + "'"}
		case 'n', 'N':
			l.advance(1)
			return l.scan()
		}
	}
	return token{kind: tokenWord, text: l.advance(n)}
}

// scanNumber reads a number, or an identifier that starts with a digit, such as 1st.
func (l *lexer) scanNumber() token {
	n := 0
	for n < len(l.rest) && (isDigit(l.rest[n]) || l.rest[n] == '.') {
		n++
	}
	exponent := exponentLen(l.rest[n:])
	n += exponent
	word := sqlscan.Word(l.rest)
	if word <= n || exponent > 0 {
		return token{kind: tokenNumber, text: l.advance(n)}
	}
	if s := l.rest[:word]; isPrefixedNumber(s, "0x", "0123456789abcdefABCDEF") || isPrefixedNumber(s, "0b", "01") {
		return token{kind: tokenNumber, text: l.advance(word)}
	}
	return token{kind: tokenWord, text: l.advance(word)}
}

// exponentLen returns the length of the exponent that s begins with.
func exponentLen(s string) int {
	if s == "" || s[0]|0x20 != 'e' {
		return 0
	}
	n := 1
	if n < len(s) && (s[n] == '+' || s[n] == '-') {
		n++
	}
	digits := n
	for n < len(s) && isDigit(s[n]) {
		n++
	}
	if n == digits {
		return 0
	}
	return n
}

// isPrefixedNumber reports whether s consists of the given prefix, such as "0x", and one or
// more of the given digits.
func isPrefixedNumber(s, prefix, digits string) bool {
	s, ok := strings.CutPrefix(s, prefix)
	return ok && s != "" && strings.Trim(s, digits) == ""
}

func isDigit(c byte) bool { return c >= '0' && c <= '9' }

// mayBeValue reports whether a misplaced quote in the preceding text could have turned a part of a
// string into the word t.
func mayBeValue(t token, preceding string) bool {
	return strings.ContainsAny(preceding, `'"`) && !slices.ContainsFunc(parser.Keywords, func(k parser.KeywordsType) bool { return t.is(k.Word) })
}
