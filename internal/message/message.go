// Package message formats lists and shell commands in messages for operators.
package message

import (
	"fmt"
	"regexp"
	"strings"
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

// ShellQuote quotes s as one word of a POSIX shell.
func ShellQuote(s string) string { return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'" }
