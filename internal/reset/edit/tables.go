package edit

import (
	"fmt"
	"slices"

	"cdcd/event"
	"cdcd/schema"
)

// Table is a stored version of a table.
type Table struct {
	Name    string         `json:"table"`
	Version schema.Version `json:"version"`
	SQL     string         `json:"sql,omitempty"`
	From    string         `json:"from,omitempty"`    // the first transaction of a manual definition
	Unknown string         `json:"unknown,omitempty"` // the reason why there is no definition
	Dropped bool           `json:"dropped,omitempty"`
}

func newTable(t *schema.Table) Table {
	table := Table{Name: t.ID.String(), Version: t.Version}
	switch {
	case t.From != "":
		table.From, table.SQL = t.From, t.SQL()
	case t.Unread != "":
		table.Unknown = t.Unread
	case t.Dropped:
		table.Dropped = true
	default:
		table.SQL = t.SQL()
	}
	return table
}

// String returns the definition as SQL, preceded by a "--" comment. Control characters in that
// comment are escaped, because a line break would make the SQL invalid.
func (t Table) String() string {
	head := event.Printable(fmt.Sprintf("-- %s, version %d", t.Name, t.Version))
	switch {
	case t.From != "":
		return fmt.Sprintf("%s: set manually, applies from transaction %s\n%s;\n\n", head, event.Printable(t.From), t.SQL)
	case t.Unknown != "":
		return fmt.Sprintf("%s: definition unknown: %s\n\n", head, event.Printable(t.Unknown))
	case t.Dropped:
		return head + ": dropped\n\n"
	}
	return fmt.Sprintf("%s\n%s;\n\n", head, t.SQL)
}

// ListTables returns the versions of the named table or, without a name, the latest version of
// every table. It modifies history.
func ListTables(history []*schema.Table, name string) []Table {
	if name == "" {
		history = latestVersions(history)
	} else {
		history = slices.DeleteFunc(history, func(t *schema.Table) bool { return t.ID.IsDatabase() || t.ID.String() != name })
	}
	tables := make([]Table, len(history))
	for i, t := range history {
		tables[i] = newTable(t)
	}
	return tables
}

// latestVersions returns the latest version of each existing table, and the definitions from
// cdcd schema set.
func latestVersions(history []*schema.Table) []*schema.Table {
	last := map[schema.ID]*schema.Table{}
	for _, t := range history {
		if t.From == "" {
			last[t.ID] = t
		}
	}
	return slices.DeleteFunc(history, func(t *schema.Table) bool {
		gone := t.Dropped && t.Unread == ""
		return t.ID.IsDatabase() || (t.From == "" && (gone || last[t.ID] != t))
	})
}
