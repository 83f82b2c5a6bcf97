// Package userselect prepares the user-defined SELECT statements of snapshots.
package userselect

import (
	"slices"
	"strings"

	"cdcd/connector/config"
	"cdcd/schema"
)

// Statement is a user-defined SELECT for a snapshot, from snapshot.select.statement.overrides
// or from the filter in a blocking snapshot signal.
type Statement struct {
	Text    string // the statement without trailing semicolons and comments, usable as a subquery
	Ordered bool   // the statement has a top-level ORDER BY
}

// Parse parses a user-defined SELECT without knowing the server's sql_mode. It assumes
// NO_BACKSLASH_ESCAPES only if a string literal would otherwise be unterminated.
func Parse(statement string) Statement {
	for _, escapes := range []bool{true, false} {
		if s, ok := scanSelect(statement, escapes); ok {
			return s
		}
	}
	return Statement{Text: statement} // The server reports the syntax error.
}

// scanSelect parses a SELECT with or without backslash escapes. It returns false if a string,
// quoted name or comment is unterminated.
func scanSelect(statement string, escapes bool) (s Statement, ok bool) {
	depth, previous := 0, ""
	for at := 0; at < len(statement); {
		n, blank := tokenLength(statement[at:], escapes)
		if n == 0 {
			return s, false
		}
		token := statement[at : at+n]
		at += n
		switch {
		case blank, token == ";":
			continue
		case token == "(":
			depth++
		case token == ")":
			depth--
		case depth == 0 && strings.EqualFold(previous, "ORDER") && strings.EqualFold(token, "BY"):
			s.Ordered = true
		}
		s.Text, previous = statement[:at], token
	}
	return s, s.Text != ""
}

// tokenLength returns the length of the first SQL token of s, or 0 if the token is
// unterminated. The blank result is true for white space and for a comment that the server
// ignores.
func tokenLength(s string, escapes bool) (n int, blank bool) {
	switch c := s[0]; {
	case c <= ' ':
		return 1, true
	case c == '#', strings.HasPrefix(s, "--") && (len(s) == 2 || s[2] <= ' '):
		line, _, _ := strings.Cut(s, "\n")
		return len(line), true
	case strings.HasPrefix(s, "/*"):
		body, _, closed := strings.Cut(s[2:], "*/")
		if !closed {
			return 0, false
		}
		return len("/**/") + len(body), !strings.HasPrefix(body, "!") && !strings.HasPrefix(body, "M!")
	case c == '\'', c == '"', c == '`':
		return quotedLength(s, escapes && c != '`'), false
	}
	for n < len(s) && isNameByte(s[n]) {
		n++
	}
	return max(n, 1), false
}

// quotedLength returns the length of the quoted token at the start of s, including the quotes.
// It returns 0 if the token is unterminated. A doubled quote splits the token: "a""b" is read
// as "a" and "b".
func quotedLength(s string, escapes bool) int {
	for i := 1; i < len(s); i++ {
		switch {
		case s[i] == s[0]:
			return i + 1
		case s[i] == '\\' && escapes:
			i++
		}
	}
	return 0
}

func isNameByte(c byte) bool {
	return c >= 0x80 || c == '_' || c == '$' || '0' <= c && c <= '9' || 'a' <= c|0x20 && c|0x20 <= 'z'
}

// Complete wraps a user-defined SELECT so that it returns every column of the table. It
// selects NULL for excluded non-key columns, so the user's statement need not return them.
func Complete(cfg *config.Config, t *schema.Table, statement string) string {
	if statement == "" {
		return ""
	}
	keys := t.Key
	if custom := cfg.Format.KeyColumns; custom != nil {
		keys = slices.Concat(keys, custom(t))
	}
	columns, omits := make([]string, len(t.Columns)), false
	for i := range t.Columns {
		name := t.Columns[i].Name
		columns[i] = schema.QuoteName(name)
		if !cfg.Filter.Column(t.ID, name) && !slices.Contains(keys, i) {
			columns[i], omits = "NULL AS "+columns[i], true
		}
	}
	if !omits {
		return statement
	}
	return "SELECT " + strings.Join(columns, ", ") + " FROM (" + statement + ") AS " + schema.QuoteName(t.ID.Name)
}
