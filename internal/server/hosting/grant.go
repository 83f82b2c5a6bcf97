package hosting

import (
	"strings"

	"cdcd/schema"
)

var wildcardEscaper = strings.NewReplacer(`\`, `\\`, "_", `\_`, "%", `\%`)

// EscapeDatabase returns the name by which a GRANT on a whole database covers no other database.
// A GRANT on a table has no wildcards, and must use the plain name.
func (h Host) EscapeDatabase(name string) string {
	if h.PartialRevokes {
		return name
	}
	return wildcardEscaper.Replace(name)
}

// GrantDatabase returns the statement that lets an account read one database.
func (h Host) GrantDatabase(name, account string) string {
	return "GRANT SELECT ON " + schema.QuoteName(h.EscapeDatabase(name)) + ".* TO " + account + ";"
}

// GrantEachDatabase returns the advice that replaces [Host.GrantDatabase] if the names are unknown.
func (h Host) GrantEachDatabase(account string) string {
	return "for each captured database, run a statement like " + h.GrantDatabase("my_database", account)
}
