// Package message formats lists and shell commands in messages for operators.
package message

import (
	"fmt"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"
)

// QuotedString matches a string formatted with %q. Callers use it to redact a message.
var QuotedString = regexp.MustCompile(`"(?:[^"\\]|\\.)*"`)

// List joins names with commas. Names beyond the limit are summarized as "and N more".
func List(names []string, limit int) string {
	if more := len(names) - limit; more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:limit], ", "), more)
	}
	return strings.Join(names, ", ")
}

// ShellQuote quotes s as one word of a POSIX shell. The result is printable, so it is still
// correct after a log or terminal filter has replaced unprintable characters. Those are written
// as octal escapes in $'…', which requires bash, zsh or a POSIX.1-2024 shell.
func ShellQuote(s string) string {
	var b strings.Builder
	b.WriteByte('\'')
	for s != "" {
		r, size := utf8.DecodeRuneInString(s)
		switch {
		case r == '\'':
			b.WriteString(`'\''`)
		case unicode.IsPrint(r) && r != utf8.RuneError:
			b.WriteRune(r)
		default:
			b.WriteString(`'$'`)
			for _, c := range []byte(s[:size]) {
				fmt.Fprintf(&b, `\%03o`, c)
			}
			b.WriteString(`''`)
		}
		s = s[size:]
	}
	return b.String() + "'"
}

// ShellWord is like ShellQuote, but returns s unchanged if it needs no quotes.
func ShellWord(s string) string {
	if s != "" && strings.Trim(s, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_.,:=/-") == "" {
		return s
	}
	return ShellQuote(s)
}
