package userselect

import (
	"slices"
	"strings"

	"cdcd/connector/config"
	"cdcd/internal/base/sqlscan"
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
		n, blank, closed := tokenLength(statement[at:], escapes)
		if !closed {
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

// tokenLength returns the length of the first SQL token of s. blank is true for white space and
// for a comment that the server ignores. ok is false if the token is unterminated.
func tokenLength(s string, escapes bool) (n int, blank, ok bool) {
	if n, ok = sqlscan.Comment(s); n > 0 {
		opener, _ := sqlscan.Versioned(s)
		return n, opener == "", ok
	}
	if c := s[0]; c == '\'' || c == '"' || c == '`' {
		n, ok = sqlscan.Quoted(s, escapes)
		return n, false, ok
	}
	return max(sqlscan.Word(s), 1), s[0] <= ' ', true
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
