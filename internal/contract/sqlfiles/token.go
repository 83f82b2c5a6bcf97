package sqlfiles

import (
	"regexp"
	"strings"
)

// commentLength returns the length of the comment that starts text, 0 if there is none, or -1 if
// it is unterminated. Between statements, clients do not require a space after "--".
func commentLength(text string, betweenStatements bool) int {
	switch {
	case text[0] == '#', strings.HasPrefix(text, "--") && (betweenStatements || len(text) == 2 || text[2] <= ' '):
		line, _, _ := strings.Cut(text, "\n")
		return len(line)
	case strings.HasPrefix(text, "/*") && executablePrefixLength(text) == 0:
		return enclosedLength(text, "*/")
	}
	return 0
}

// executablePrefixLength returns the length of a leading /*! or /*M! and its version, or 0. No
// server executes version 999999, which mariadb-dump uses for its sandbox command.
func executablePrefixLength(text string) int {
	rest, ok := strings.CutPrefix(text, "/*!")
	if !ok {
		rest, ok = strings.CutPrefix(text, "/*M!")
	}
	if !ok || strings.HasPrefix(rest, "999999") {
		return 0
	}
	return len(text) - len(strings.TrimLeft(rest, "0123456789"))
}

// enclosedLength returns the length of text up to and including closer, or -1. The text starts
// with an opener of the same length.
func enclosedLength(text, closer string) int {
	n := strings.Index(text[len(closer):], closer)
	if n < 0 {
		return -1
	}
	return n + 2*len(closer)
}

var (
	dollarQuote        = regexp.MustCompile(`^\$\w*\$`) // encloses the body of a JavaScript routine
	leadingPlaceholder = regexp.MustCompile(`^` + placeholder.String())
)

// tokenLength returns the length of the token that starts text, or -1 if it is unterminated.
func (s *splitter) tokenLength(text string) int {
	switch text[0] {
	case '\'', '"', '`':
		return quotedLength(text, text[0] != '`' && !s.noBackslash)
	case '$':
		if quote := dollarQuote.FindString(text); quote != "" && strings.EqualFold(s.body.last, "AS") {
			return enclosedLength(text, quote)
		}
		if name := leadingPlaceholder.FindString(text); name != "" {
			return len(name)
		}
	}
	n := 0
	for n < len(text) && isWordByte(text[n]) && !strings.HasPrefix(text[n:], s.delimiter) && !strings.HasPrefix(text[n:], "${") {
		n++
	}
	return max(n, 1)
}

// quotedLength returns the length of a quoted token, or -1. A doubled quote ends one token and
// starts another, which does not affect the end of the statement.
func quotedLength(text string, escapes bool) int {
	for i := 1; i < len(text); i++ {
		if text[i] == text[0] {
			return i + 1
		}
		if escapes && text[i] == '\\' {
			i++
		}
	}
	return -1
}

func isWordByte(c byte) bool {
	return c >= '0' && c <= '9' || c|0x20 >= 'a' && c|0x20 <= 'z' || c == '_' || c == '$' || c >= 0x80
}
