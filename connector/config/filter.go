package config

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"

	"cdcd/connector/property"
	"cdcd/internal/java"
	"cdcd/schema"
)

// Filter tells what is captured, by Debezium's include and exclude lists. Its
// methods may be called concurrently. The zero Filter captures everything but
// the server's own schemas.
type Filter struct {
	databases, tables, columns lists
	signals                    schema.ID // is captured in any case; zero for none
	// lost is what old names ask for that have no effect; nil for nothing.
	lost *Filter
	// The references in table.include.list and signal.data.collection, for messages.
	tablesReference, signalsReference string

	// Table is asked for every event, and lists may be long.
	mu    sync.RWMutex // guards known
	known map[schema.ID]bool
}

// knownTables bounds what a Filter remembers: names of temporary tables never
// end.
const knownTables = 10_000

// lists is a pair of which at most one is set.
type lists struct{ include, exclude *java.Matcher }

func (l lists) Allows(name string) bool {
	if l.include != nil {
		return l.include.Match(name)
	}
	return !l.exclude.Match(name)
}

func (l lists) IsSet() bool { return l.include != nil || l.exclude != nil }

func newFilter(v property.Values) *Filter {
	pair := func(what string) lists {
		return lists{v.Matcher(what + ".include.list"), v.Matcher(what + ".exclude.list")}
	}
	f := &Filter{databases: pair("database"), tables: pair("table"), columns: pair("column"), signals: signalTable(v)}
	f.tablesReference, f.signalsReference = v.Reference("table.include.list"), v.Reference("signal.data.collection")
	lost := &Filter{databases: f.databases, tables: f.tables, signals: f.signals}
	for name, list := range map[string]**java.Matcher{
		"database.include.list": &lost.databases.include, "database.exclude.list": &lost.databases.exclude,
		"table.include.list": &lost.tables.include, "table.exclude.list": &lost.tables.exclude,
	} {
		if old := v.Lost(name); old != "" {
			*list, f.lost = v.Matcher(old), lost
		}
	}
	return f
}

// Unasked returns the captured ones of some tables that lists under old names, which have no
// effect, would leave out.
func (f *Filter) Unasked(tables []schema.ID) (names []string) {
	for _, id := range tables {
		if f.lost != nil && f.Table(id) && !f.lost.Table(id) {
			names = append(names, id.String())
		}
	}
	slices.Sort(names)
	return names
}

// Database tells whether tables of a database may be captured.
func (f *Filter) Database(name string) bool {
	return !IsSystemDatabase(name) && f.databases.Allows(name)
}

// CapturedDatabases tells which databases may have captured tables: beside the lists of databases
// the names count with which the entries of table.include.list begin.
func (f *Filter) CapturedDatabases() func(database string) bool {
	named := map[string]bool{}
	for _, entry := range f.tables.include.Idle(nil) { // all of them
		database, rest, dotted := strings.Cut(entry, `\.`)
		if id, ok := LiteralName(entry); ok {
			database, rest, dotted = id.Database, "", true
		}
		if !dotted || strings.ContainsAny(database, special) || strings.Contains(rest, "|") {
			return f.Database // it may match tables of any
		}
		named[strings.ToLower(database)] = true
	}
	return func(database string) bool {
		return f.Database(database) && (len(named) == 0 || named[strings.ToLower(database)])
	}
}

// Table tells whether a table is captured. That of signals is, whatever the lists say.
// Source: RelationalTableFilters.
func (f *Filter) Table(id schema.ID) bool {
	f.mu.RLock()
	captured, ok := f.known[id]
	f.mu.RUnlock()
	if !ok {
		captured = f.Signals(id) || f.Database(id.Database) && f.tables.Allows(id.String())
		f.remember(id, captured)
	}
	return captured
}

// Signals tells whether a table is that of signals.
func (f *Filter) Signals(id schema.ID) bool {
	return f.signals != schema.ID{} && strings.EqualFold(f.signals.Database, id.Database) && strings.EqualFold(f.signals.Name, id.Name)
}

// HasIncludeList tells whether the configuration lists what is captured, not only what is not.
func (f *Filter) HasIncludeList() bool { return f.databases.include != nil || f.tables.include != nil }

// Idle returns the entries of table.include.list that capture none of the tables, and
// the table of signals that is not one of them. The result is for messages: an entry of a
// property with a reference is described by its position.
func (f *Filter) Idle(tables []schema.ID) []string {
	entries, signals := f.unmatched(tables)
	if f.tablesReference != "" {
		positions := map[string]int{}
		for i, entry := range f.tables.include.Idle(nil) {
			positions[entry] = i + 1
		}
		for i, entry := range entries {
			entries[i] = fmt.Sprintf("number %d in the list with %s", positions[entry], f.tablesReference)
		}
	}
	if signals {
		entries = append(entries, cmp.Or(f.signalsReference, f.signals.String()))
	}
	return entries
}

// unmatched returns the entries of table.include.list that match none of the tables, and
// reports whether the signal table is missing.
func (f *Filter) unmatched(tables []schema.ID) (entries []string, signals bool) {
	var names []string
	for _, id := range tables {
		if f.Database(id.Database) {
			names = append(names, id.String())
		}
	}
	return f.tables.include.Idle(names), f.signals != (schema.ID{}) && !slices.ContainsFunc(tables, f.Signals)
}

// Missing returns the tables that entries of table.include.list name, not as a pattern, and
// that are none of those given.
func (f *Filter) Missing(tables []schema.ID) (ids []schema.ID) {
	entries, signals := f.unmatched(tables)
	if signals {
		entries = append(entries, f.signals.String())
	}
	for _, entry := range entries {
		if id, ok := LiteralName(entry); ok {
			ids = append(ids, id)
		}
	}
	return ids
}

// LiteralName is the table that a regular expression names, if it is the only one.
func LiteralName(expression string) (schema.ID, bool) {
	name := strings.ReplaceAll(expression, `\.`, ".")
	database, table, _ := strings.Cut(name, ".")
	return schema.ID{Database: database, Name: table}, database != "" && table != "" && !strings.ContainsAny(database+table, special)
}

// special are the characters that mean something else in a regular expression.
const special = `.\*+?[](){}|^$`

// Sort puts captured tables in the order in which they are copied: that of the
// entries of table.include.list, by name where one matches several. One that the list
// leaves out, as it may that of signals, comes last.
// Source: RelationalSnapshotChangeEventSource.addSignalingCollectionAndSort.
func (f *Filter) Sort(tables []schema.ID) {
	entry := make(map[schema.ID]int, len(tables))
	for _, id := range tables {
		entry[id] = f.tables.include.Index(id.String())
	}
	slices.SortFunc(tables, func(a, b schema.ID) int {
		return cmp.Or(cmp.Compare(entry[a], entry[b]), strings.Compare(a.String(), b.String()))
	})
}

func (f *Filter) remember(id schema.ID, captured bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.known == nil || len(f.known) >= knownTables {
		f.known = map[schema.ID]bool{}
	}
	f.known[schema.ID{Database: strings.Clone(id.Database), Name: strings.Clone(id.Name)}] = captured
}

// Column tells whether a column of a captured table is part of the value. Keys
// keep their columns.
func (f *Filter) Column(id schema.ID, column string) bool {
	return f.columns.Allows(id.String() + "." + column)
}

// IsSystemDatabase tells the server's own schemas, which are never captured.
func IsSystemDatabase(database string) bool {
	switch strings.ToLower(database) {
	case "mysql", "information_schema", "performance_schema", "sys":
		return true
	}
	return false
}
