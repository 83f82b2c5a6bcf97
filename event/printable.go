package event

import (
	"strings"
	"unicode"
)

// Printable returns text as one line that is safe to print to a terminal. Error messages
// contain table names, which may contain any character. Newlines become spaces, and other
// unprintable characters become '?'.
func Printable(text string) string {
	return strings.Map(func(r rune) rune {
		if r == '\n' {
			return ' '
		}
		return printableRune(r)
	}, text)
}

// PrintableLines is like Printable, but keeps newlines and tabs.
func PrintableLines(text string) string {
	return strings.Map(func(r rune) rune {
		if r == '\n' || r == '\t' {
			return r
		}
		return printableRune(r)
	}, text)
}

func printableRune(r rune) rune {
	if unicode.IsPrint(r) {
		return r
	}
	return '?'
}
