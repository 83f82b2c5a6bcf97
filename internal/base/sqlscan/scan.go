package sqlscan

import "strings"

// Comment returns the length of a comment, without the newline that ends it, or 0 if there is none.
// A versioned comment counts as an ordinary one. If it is unterminated, it extends to the end of s
// and ok is false.
func Comment(s string) (n int, ok bool) {
	switch {
	case strings.HasPrefix(s, "#"), strings.HasPrefix(s, "--") && (len(s) == 2 || s[2] <= ' '):
		line, _, _ := strings.Cut(s, "\n")
		return len(line), true
	case strings.HasPrefix(s, "/*"):
		_, rest, closed := strings.Cut(s[2:], "*/")
		return len(s) - len(rest), closed
	}
	return 0, true
}

// Versioned returns the opener of a comment that a server may execute, and the digits that follow
// it. The opener is "/*!", "/*M!" if only MariaDB executes it, or "" if there is no such comment.
func Versioned(s string) (opener, digits string) {
	rest, ok := strings.CutPrefix(s, "/*!")
	if !ok {
		if rest, ok = strings.CutPrefix(s, "/*M!"); !ok {
			return "", ""
		}
	}
	return s[:len(s)-len(rest)], rest[:len(rest)-len(strings.TrimLeft(rest, "0123456789"))]
}

// Quoted returns the length of the string or name that s[0] opens, including its quotes. A doubled
// quote does not end it. If escapes is true, a backslash escapes the next byte, except between
// backquotes. If the token is unterminated, it extends to the end of s and ok is false.
func Quoted(s string, escapes bool) (n int, ok bool) {
	quote := s[0]
	if quote == '[' { // MariaDB with sql_mode=MSSQL
		quote = ']'
	}
	for i := 1; i < len(s); i++ {
		switch {
		case s[i] == '\\' && escapes && quote != '`', s[i] == quote && i+1 < len(s) && s[i+1] == quote:
			i++
		case s[i] == quote:
			return i + 1, true
		}
	}
	return len(s), false
}

// Unescape returns the value of a string literal, given the text between its quotes. escapes is
// false with sql_mode=NO_BACKSLASH_ESCAPES. Source: MySQL sql/sql_lex.cc, get_text.
func Unescape(s string, quote byte, escapes bool) string {
	if strings.IndexByte(s, quote) < 0 && !strings.Contains(s, `\`) {
		return s
	}
	var b strings.Builder
	for i := 0; i < len(s); i++ {
		c := s[i]
		switch {
		case i+1 == len(s):
		case c == quote && s[i+1] == quote:
			i++
		case c == '\\' && escapes && s[i+1] != '%' && s[i+1] != '_': // the server keeps these two for LIKE
			i++
			c = s[i]
			if j := strings.IndexByte("0bnrtZ", c); j >= 0 {
				c = "\x00\b\n\r\t\x1a"[j]
			}
		}
		b.WriteByte(c)
	}
	return b.String()
}

// Word returns the length of a keyword or an unquoted name, or 0 if there is none.
func Word(s string) (n int) {
	for n < len(s) && IsWordByte(s[n]) {
		n++
	}
	return n
}

// IsWordByte reports whether c can be part of a keyword or an unquoted name.
func IsWordByte(c byte) bool {
	return (c >= '0' && c <= '9') || (c|0x20 >= 'a' && c|0x20 <= 'z') || c == '_' || c == '$' || c >= 0x80
}
