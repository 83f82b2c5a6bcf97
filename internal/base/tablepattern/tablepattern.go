package tablepattern

import (
	"fmt"
	"regexp"
	"strings"
	"unicode"
)

// Quote returns a list entry that matches a name. It never contains `\.`, which separates names.
func Quote(name string) string {
	var b strings.Builder
	for _, r := range name {
		switch {
		case r == '.':
			b.WriteString("[.]")
		case strings.ContainsRune(` ,\`, r) || !unicode.IsPrint(r): // a list is split at commas, and its entries are trimmed
			fmt.Fprintf(&b, `\x{%x}`, r)
		default:
			b.WriteString(regexp.QuoteMeta(string(r)))
		}
	}
	return b.String()
}

var escapeOrGroup = regexp.MustCompile(`\\.|\([^()]*\)`)

// Split returns the expressions for the database and the table in an entry of table.include.list.
// It fails if the boundary is ambiguous, or if an alternative or a group crosses it.
func Split(entry string) (database, table string, ok bool) {
	database, table, _ = strings.Cut(entry, `\.`)
	ok = strings.Count(entry, `\.`) == 1 && database != "" &&
		!strings.ContainsAny(escapeOrGroup.ReplaceAllString(database, "")+escapeOrGroup.ReplaceAllString(table, ""), "|()")
	return database, table, ok
}

// Literal returns the only name that an expression matches, apart from letter case.
func Literal(expression string) (name string, ok bool) {
	re, err := regexp.Compile(strings.TrimPrefix(expression, "^"))
	if err != nil {
		return "", false
	}
	return re.LiteralPrefix()
}
