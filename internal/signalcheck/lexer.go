package signalcheck

import (
	"errors"
	"regexp"
	"strings"

	"cdcd/internal/base/sqlscan"
)

var (
	errComment   = errors.New("contains a comment")
	errVariable  = errors.New("contains a variable")
	errBackslash = errors.New("escapes a quote with a backslash; double the quote instead")
	errSyntax    = errors.New("is not a plain condition")
)

type tokenKind uint8

const (
	end          tokenKind = iota
	word                   // a keyword or an unquoted name
	quotedName             // `name`
	doubleQuoted           // a string, or a name with ANSI_QUOTES
	literal                // a number or a single-quoted string
	symbol
)

type token struct {
	kind tokenKind
	text string // without the quotes of a name
}

// A longer symbol precedes its prefixes.
var (
	numberPattern = regexp.MustCompile(`^(0x[[:xdigit:]]+|0b[01]+|[xXbB]'[[:xdigit:]]*'|(\d+\.?\d*|\.\d+)([eE][-+]?\d+)?)`)
	symbolPattern = regexp.MustCompile(`^(<=>|->>|->|<=|>=|<>|!=|<<|>>|&&|\|\||[-+*/%=<>&|^~!(),.;])`)
)

// lexer splits SQL into tokens. It fails if the result could depend on the server or its sql_mode.
type lexer struct {
	rest      string
	afterName bool // the previous token is a name or keyword, and no space follows it
}

func (l *lexer) next() (token, error) {
	s := strings.TrimLeft(l.rest, " \t\r\n")
	if s == "" {
		return token{}, nil
	}
	t, n, err := scanToken(s, l.afterName && len(s) == len(l.rest))
	l.rest, l.afterName = s[n:], t.kind == word || t.kind == quotedName
	return t, err
}

// scanToken returns the first token of s and its length.
func scanToken(s string, afterName bool) (t token, n int, err error) {
	switch c := s[0]; {
	case c == '#', strings.HasPrefix(s, "--"), strings.HasPrefix(s, "/*"):
		return t, 0, errComment
	case c == '@':
		return t, 0, errVariable
	case c == '\'', c == '"', c == '`':
		return scanQuoted(s)
	case c == '.' && afterName:
		return token{symbol, "."}, 1, nil
	}
	if n = len(numberPattern.FindString(s)); n > 0 {
		if n < len(s) && (sqlscan.IsWordByte(s[n]) || s[n] == '.') { // the server may read 1a or 1e1.a as a name
			return t, 0, errSyntax
		}
		return token{kind: literal}, n, nil
	}
	if n = sqlscan.Word(s); n > 0 {
		return token{word, s[:n]}, n, nil
	}
	if text := symbolPattern.FindString(s); text != "" {
		return token{symbol, text}, len(text), nil
	}
	return t, 0, errSyntax
}

// scanQuoted scans a string or name that ends at the same quote with and without
// NO_BACKSLASH_ESCAPES.
func scanQuoted(s string) (t token, n int, err error) {
	quote, escaped := s[:1], false
	for n = 1; n < len(s); n++ {
		switch {
		case s[n] != s[0]:
			escaped = s[n] == '\\' && !escaped && quote != "`"
		case escaped:
			return t, 0, errBackslash
		case strings.HasPrefix(s[n+1:], quote):
			n++
		default:
			kind := map[string]tokenKind{"'": literal, `"`: doubleQuoted, "`": quotedName}[quote]
			return token{kind, strings.ReplaceAll(s[1:n], quote+quote, quote)}, n + 1, nil
		}
	}
	return t, 0, errSyntax
}
