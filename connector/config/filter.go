package config

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"

	"cdcd/connector/property"
	"cdcd/internal/base/java"
	"cdcd/internal/hide"
	"cdcd/internal/hide/columnlist"
	"cdcd/schema"
)

// Filter applies Debezium's include and exclude lists to databases, tables and columns. It is
// safe for concurrent use. The zero Filter captures everything except the system databases.
type Filter struct {
	hiddenColumns

	databases, tables, columns lists
	signals                    schema.ID      // the signal table, which is always captured; zero if unset
	contracts                  contractTables // captured regardless of the lists
	withoutContracts           *Filter        // nil if the connector has no contracts
	outliving                  *java.Matcher  // cdcd.repair.exclude.list
	lineage                    *hide.View     // nil unless the filter belongs to a [Config]
	// oldLists is the filter that Debezium 1.x properties such as table.whitelist would produce
	// if they were not ignored. It is used only for warnings, and is nil if none is set.
	oldLists *Filter
	// The ${provider:…} references in table.include.list and signal.data.collection. Messages
	// show them instead of the resolved values, which may be secret.
	tablesReference, signalsReference string
	// The results of [Filter.Lists].
	listsText   string
	listsSecret bool

	// The results of selects are cached, because it is called for every event and the
	// include and exclude lists may be long.
	mu    sync.RWMutex // guards cache
	cache map[schema.ID]bool
}

// hiddenColumns keeps the embedded field unexported.
type hiddenColumns = columnlist.Entries

// maxCachedTables limits a Filter's cache. Without a limit, short-lived tables with unique
// names would make it grow indefinitely.
const maxCachedTables = 10_000

// lists holds an include list and an exclude list. At most one is set.
type lists struct{ include, exclude *java.Matcher }

func (l lists) Allows(name string) bool {
	if l.include != nil {
		return l.include.Match(name)
	}
	return !l.exclude.Match(name)
}

func (l lists) IsSet() bool { return l.include != nil || l.exclude != nil }

func newFilter(v property.Values) *Filter {
	pair := func(kind string) lists {
		return lists{v.Matcher(kind + ".include.list"), v.Matcher(kind + ".exclude.list")}
	}
	f := &Filter{databases: pair("database"), tables: pair("table"), columns: pair("column"), signals: signalTable(v)}
	f.tablesReference, f.signalsReference = v.Reference("table.include.list"), v.Reference("signal.data.collection")
	f.outliving = v.Matcher("cdcd.repair.exclude.list")
	f.hiddenColumns = columnlist.Parse(v)
	f.lineage = &hide.View{}
	f.encodeLists(v)
	oldLists := &Filter{databases: f.databases, tables: f.tables, signals: f.signals}
	for name, list := range oldLists.tableLists() {
		if old := v.Lost(name); old != "" {
			*list, f.oldLists = v.Matcher(old), oldLists
		}
	}
	return f
}

// Unasked returns the sorted names of the tables that may be captured by mistake. A Debezium
// 1.x property such as table.whitelist would exclude these tables, but cdcd ignores such
// properties.
func (f *Filter) Unasked(tables []schema.ID) (names []string) {
	for _, id := range tables {
		if f.oldLists != nil && f.HasChangeTopic(id) && !f.oldLists.Table(id) {
			names = append(names, id.String())
		}
	}
	slices.Sort(names)
	return names
}

// Database reports whether tables in a database may be captured.
func (f *Filter) Database(name string) bool {
	return f.listsDatabase(name) || f.contracts.hasDatabase(name)
}

func (f *Filter) listsDatabase(name string) bool {
	return !IsSystemDatabase(name) && f.databases.Allows(name)
}

// CapturedDatabases returns a function that reports whether a database may contain captured
// tables. It uses the database lists, and the database names in table.include.list and in
// the contracts.
func (f *Filter) CapturedDatabases() func(database string) bool {
	named := map[string]bool{}
	for _, entry := range f.tables.include.Idle(nil) { // all entries of table.include.list
		database, rest, dotted := strings.Cut(entry, `\.`)
		if id, ok := LiteralName(entry); ok {
			database, rest, dotted = id.Database, "", true
		}
		if !dotted || strings.ContainsAny(database, regexpMetacharacters) || strings.Contains(rest, "|") {
			return f.Database // the entry may match tables in any database
		}
		named[strings.ToLower(database)] = true
	}
	return func(database string) bool {
		return (f.Database(database) && (len(named) == 0 || named[strings.ToLower(database)])) || f.contracts.hasDatabase(database)
	}
}

// Table reports whether a table is captured, which means that its rows are read. The signal table
// and the tables of contracts are always captured, and some helper tables never are.
func (f *Filter) Table(id schema.ID) bool { return f.selects(id) && !f.lineage.Withholds(id) }

// Lineage returns the names that DDL has given to hidden data. It is for use within cdcd.
func (f *Filter) Lineage() *hide.View { return f.lineage }

// selects reports whether the configuration selects a table's name.
// Source: RelationalTableFilters.
func (f *Filter) selects(id schema.ID) bool {
	f.mu.RLock()
	captured, ok := f.cache[id]
	f.mu.RUnlock()
	if !ok {
		captured = f.Signals(id) || f.HasContract(id) || (f.listsDatabase(id.Database) && f.tables.Allows(id.String()))
		f.cacheResult(id, captured)
	}
	return captured
}

// Signals reports whether id is the signal table.
func (f *Filter) Signals(id schema.ID) bool {
	return f.signals != schema.ID{} && equalFold(f.signals, id)
}

// OutlivesRows reports whether cdcd.repair.exclude.list names a table: its topics are meant to keep removed rows.
func (f *Filter) OutlivesRows(id schema.ID) bool {
	return f.outliving.Match(id.String())
}

// HasIncludeList reports whether database.include.list or table.include.list is set.
func (f *Filter) HasIncludeList() bool { return f.databases.include != nil || f.tables.include != nil }

// Idle returns the entries of table.include.list and signal.data.collection that match none of
// the given tables. If table.include.list contains a ${provider:…} reference, Idle returns
// entry numbers instead of the text, which may be secret.
func (f *Filter) Idle(tables []schema.ID) []string {
	entries, signals := f.unmatchedEntries(tables)
	if f.tablesReference != "" {
		positions := map[string]int{}
		for i, entry := range f.tables.include.Idle(nil) {
			positions[entry] = i + 1
		}
		for i, entry := range entries {
			entries[i] = fmt.Sprintf("entry %d (of the list that uses %s)", positions[entry], f.tablesReference)
		}
	}
	if signals {
		entries = append(entries, cmp.Or(f.signalsReference, f.signals.String()))
	}
	return entries
}

// unmatchedEntries returns the entries of table.include.list that match none of the tables, and
// reports whether the signal table is missing.
func (f *Filter) unmatchedEntries(tables []schema.ID) (entries []string, signals bool) {
	var names []string
	for _, id := range tables {
		if f.listsDatabase(id.Database) {
			names = append(names, id.String())
		}
	}
	return f.tables.include.Idle(names), f.signals != (schema.ID{}) && !slices.ContainsFunc(tables, f.Signals)
}

// Missing returns the tables that the configuration names but that are not in the given list.
// It checks signal.data.collection, table.include.list and the contracts, and skips patterns.
func (f *Filter) Missing(tables []schema.ID) (ids []schema.ID) {
	entries, signals := f.unmatchedEntries(tables)
	if signals {
		entries = append(entries, f.signals.String())
	}
	return appendNew(literalNames(entries), f.MissingContractTables(tables))
}

// MissingPrintable is like [Filter.Missing], but omits the names in a property with a
// ${provider:…} reference, which may be secret.
func (f *Filter) MissingPrintable(tables []schema.ID) []schema.ID {
	return appendNew(literalNames(f.Idle(tables)), f.MissingContractTables(tables))
}

func literalNames(entries []string) (ids []schema.ID) {
	for _, entry := range entries {
		if id, ok := LiteralName(entry); ok {
			ids = append(ids, id)
		}
	}
	return ids
}

// LiteralName returns the table that a regular expression names, and reports whether the
// expression is a plain database.table name.
func LiteralName(expression string) (schema.ID, bool) {
	name := strings.ReplaceAll(expression, `\.`, ".")
	database, table, _ := strings.Cut(name, ".")
	return schema.ID{Database: database, Name: table}, database != "" && table != "" && !strings.ContainsAny(database+table, regexpMetacharacters)
}

const regexpMetacharacters = `.\*+?[](){}|^$`

// Sort sorts captured tables into snapshot order: by their entry in table.include.list, then by
// name. Unlisted tables, such as the signal table, come last.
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

func (f *Filter) cacheResult(id schema.ID, captured bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.cache == nil || len(f.cache) >= maxCachedTables {
		f.cache = map[schema.ID]bool{}
	}
	f.cache[schema.ID{Database: strings.Clone(id.Database), Name: strings.Clone(id.Name)}] = captured
}

// Column reports whether a column of a captured table is included in the record value. Keys are
// not filtered.
func (f *Filter) Column(id schema.ID, column string) bool {
	if f.columns.include != nil {
		return f.lineage.Includes(f.columns.include, id, column)
	}
	return !f.lineage.Matches(f.columns.exclude, id, column)
}

// IsSystemDatabase reports whether database is a system database. These are never captured.
func IsSystemDatabase(database string) bool {
	return slices.Contains([]string{"mysql", "information_schema", "performance_schema", "sys"}, strings.ToLower(database))
}
