package schema

import "slices"

// serverOlderThan reports whether the server version is known and lower than the given one.
func (t *Tracker) serverOlderThan(major, minor, patch int) bool {
	return t.release != [3]int{} && slices.Compare(t.release[:], []int{major, minor, patch}) < 0
}

// hasContextualCollations reports whether the server resolves a column's BINARY and COLLATE DEFAULT
// against the table's defaults. Source: MariaDB sql/lex_charset.h.
func (t *Tracker) hasContextualCollations() bool {
	return t.flavor == FlavorMariaDB && !t.serverOlderThan(10, 9, 0)
}

// PrintedCharset returns a character set's name as the server's SHOW CREATE TABLE prints it.
// Older servers print utf8mb3 as utf8.
func (t *Tracker) PrintedCharset(name string) string {
	if name == "utf8mb3" && ((t.flavor == FlavorMariaDB && t.serverOlderThan(10, 6, 1)) || (t.flavor != FlavorMariaDB && t.serverOlderThan(8, 0, 28))) {
		return "utf8"
	}
	return name
}
