package sqlfiles

import (
	"regexp"
	"strings"

	"cdcd/internal/base/sqlscan"
)

// commentLength is like [sqlscan.Comment], but returns 0 for an executable comment. Between
// statements, clients do not require a space after "--".
func commentLength(text string, betweenStatements bool) (n int, ok bool) {
	switch {
	case betweenStatements && strings.HasPrefix(text, "--"):
		line, _, _ := strings.Cut(text, "\n")
		return len(line), true
	case executablePrefixLength(text) > 0:
		return 0, true
	}
	return sqlscan.Comment(text)
}

// executablePrefixLength returns the length of a leading /*! or /*M! and its version, or 0. No
// server executes version 999999, which mariadb-dump uses for its sandbox command.
func executablePrefixLength(text string) int {
	opener, version := sqlscan.Versioned(text)
	if strings.HasPrefix(version, "999999") {
		return 0
	}
	return len(opener) + len(version)
}

var (
	dollarQuote        = regexp.MustCompile(`^\$\w*\$`) // encloses the body of a JavaScript routine
	leadingPlaceholder = regexp.MustCompile(`^` + placeholder.String())
)

// tokenLength returns the length of the token that starts text, and false if it is unterminated.
func (s *splitter) tokenLength(text string) (n int, ok bool) {
	switch text[0] {
	case '\'', '"', '`':
		return sqlscan.Quoted(text, !s.noBackslash)
	case '$':
		if quote := dollarQuote.FindString(text); quote != "" && strings.EqualFold(s.body.last, "AS") {
			_, rest, closed := strings.Cut(text[len(quote):], quote)
			return len(text) - len(rest), closed
		}
		if name := leadingPlaceholder.FindString(text); name != "" {
			return len(name), true
		}
	}
	for n < len(text) && sqlscan.IsWordByte(text[n]) && !strings.HasPrefix(text[n:], s.delimiter) && !strings.HasPrefix(text[n:], "${") {
		n++
	}
	return max(n, 1), true
}
