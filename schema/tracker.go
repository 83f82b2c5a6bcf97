package schema

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/pingcap/tidb/pkg/parser"
	_ "github.com/pingcap/tidb/pkg/parser/test_driver" // provides the parser's types for literal values

	"cdcd/internal/problem"
)

// Flavor is the kind of server that the DDL comes from.
type Flavor uint8

// The server flavors. With FlavorUnknown, the content of MariaDB's /*M! ... */ comments is
// parsed as SQL.
const (
	FlavorUnknown Flavor = iota
	FlavorMySQL
	FlavorMariaDB
)

// Tracker holds the current definition of every table and applies DDL to create new versions of
// them. It is not safe for concurrent use, but the definitions that it returns are.
type Tracker struct {
	flavor    Flavor
	release   [3]int // the server's major, minor and patch version; zero if unknown
	lowerCase bool
	engine    string // the default storage engine
	filter    func(ID) bool
	parser    func() *parser.Parser

	// tables holds the current table definitions. It also has entries for MariaDB sequences and
	// for each database's default charset; see [Table.IsTable].
	tables map[ID]*Table
	// unknown holds the existing tables whose definitions are unknown, each with the reason.
	unknown map[ID]string
	renamed map[ID]*Table // see LastRenamed
	// supplied holds the definitions registered with [Tracker.Give], which take effect at a
	// later binlog transaction.
	supplied  []*Table
	version   Version
	lists     string // see SetLists
	contracts string // see SetContracts

	catalog *catalog // nil until the first [NewSession]
}

// Option configures a Tracker.
type Option func(*Tracker)

// WithFlavor sets the kind of server that the DDL comes from.
func WithFlavor(f Flavor) Option { return func(t *Tracker) { t.flavor = f } }

// Flavor returns the dialect that [WithFlavor] set.
func (t *Tracker) Flavor() Flavor { return t.flavor }

// WithLowerCaseNames declares that the server has lower_case_table_names=1. Load detects this
// automatically.
func WithLowerCaseNames() Option { return func(t *Tracker) { t.lowerCase = true } }

// WithDefaultEngine sets the server's default_storage_engine. The default is InnoDB.
func WithDefaultEngine(name string) Option {
	return func(t *Tracker) { t.engine = engineName(name) }
}

// WithRelease sets the server version. By default, the latest version is assumed.
func WithRelease(major, minor, patch int) Option {
	return func(t *Tracker) { t.release = [3]int{major, minor, patch} }
}

// WithFilter makes the Tracker ignore DDL on tables for which the given function returns false.
// System tables are always ignored.
func WithFilter(tracked func(ID) bool) Option { return func(t *Tracker) { t.filter = tracked } }

// New returns an empty Tracker. It assumes that the server's default charset is utf8mb4 unless
// SetDatabase or a statement specifies another.
func New(opts ...Option) *Tracker {
	t := &Tracker{parser: sync.OnceValue(parser.New), tables: map[ID]*Table{{}: {Charset: "utf8mb4"}}, unknown: map[ID]string{}, renamed: map[ID]*Table{}}
	for _, o := range opts {
		o(t)
	}
	return t
}

// Version returns the number of the newest entry in the schema history.
func (t *Tracker) Version() Version { return t.version }

// Table returns the current definition of a table, or nil if id is unknown or not a table.
func (t *Tracker) Table(id ID) *Table {
	if tb := t.tables[t.normalizeID(id)]; tb != nil && tb.IsTable() {
		return tb
	}
	return nil
}

// Tables returns the current definition of every table, ordered by name.
func (t *Tracker) Tables() []*Table {
	return slices.DeleteFunc(t.Versions(), func(tb *Table) bool { return !tb.IsTable() })
}

// Versions returns the schema history entries that [Tracker.Restore] needs to reproduce the
// current state: the tables, the sequences, and the default charsets of the databases and the
// server.
func (t *Tracker) Versions() []*Table {
	return slices.SortedFunc(maps.Values(t.tables), func(a, b *Table) int { return a.ID.compare(b.ID) })
}

// Unread returns the existing tables whose definitions are unknown, each with the reason.
func (t *Tracker) Unread() map[ID]string { return maps.Clone(t.unknown) }

// Put assigns tb the next version number and makes it the table's current definition. Use it
// for definitions that are read from the server instead of the binlog. The Tracker takes
// ownership of tb. If tb.Unread is set, the table becomes unknown. An entry that describes no table
// only receives its number.
func (t *Tracker) Put(tb *Table) Version {
	t.version++
	tb.Version = t.version
	if tb.Dropped && tb.ID.Database == "" {
		return t.version
	}
	tb.ID = t.normalizeID(tb.ID)
	t.tables[tb.ID] = tb
	delete(t.unknown, tb.ID)
	delete(t.renamed, tb.ID)
	if tb.Unread != "" {
		delete(t.tables, tb.ID)
		t.unknown[tb.ID] = tb.Unread
	}
	return t.version
}

// SetDatabase sets the default charset and collation of a database, or of the server if name is
// empty.
func (t *Tracker) SetDatabase(name, charset, collation string) {
	t.Put(&Table{ID: ID{Database: name}, Charset: charset, Collation: collation})
}

// The names of the entries from SetLists and SetContracts. They have no database, unlike every table.
const (
	listsName     = "lists"
	contractsName = "contracts"
)

// SetLists returns a new schema history entry that records a connector's encoded include and
// exclude lists. The entry is marked Dropped, so that it is never used as a table.
func (t *Tracker) SetLists(lists string) *Table {
	t.version++
	t.lists = lists
	return &Table{ID: ID{Name: listsName}, Dropped: true, Lists: lists, Version: t.version}
}

// Lists returns the latest lists in the schema history, or "" if there are none.
func (t *Tracker) Lists() string { return t.lists }

// SetContracts is like [Tracker.SetLists], for a connector's encoded contracts.
func (t *Tracker) SetContracts(contracts string) *Table {
	t.version++
	t.contracts = contracts
	return &Table{ID: ID{Name: contractsName}, Dropped: true, Contracts: contracts, Version: t.version}
}

// Contracts returns the latest contracts in the schema history, or "" if there are none.
func (t *Tracker) Contracts() string { return t.contracts }

// Forget discards all table definitions, but keeps the lower_case_table_names setting that
// [Load] detected. Call it before restoring many tables, so that the old and new definitions
// are not in memory together.
func (t *Tracker) Forget() {
	t.tables, t.supplied, t.version = map[ID]*Table{{}: {Charset: "utf8mb4"}}, nil, 0
	clear(t.unknown)
	clear(t.renamed)
}

// Restore resets t to its state at version v of a schema history, using each table's newest
// definition up to v. New definitions are numbered from v+1. The history may be in any order,
// but must contain version v.
func (t *Tracker) Restore(history []*Table, v Version) error {
	tables, complete := map[ID]*Table{{}: {Charset: "utf8mb4"}}, v == 0
	var supplied []*Table
	for _, tb := range history {
		complete = complete || tb.Version == v
		old := tables[tb.ID]
		switch {
		case tb.Version > v:
		case tb.Pruned > v:
			return problem.Errorf("history.pruned", "version %d of the schema history was pruned, and the oldest complete one is %d; reset the offsets to \"kafka\" or \"now\", and start the connector", v, tb.Pruned)
		case tb.From != "":
			supplied = append(supplied, tb)
		case old == nil || old.Version <= tb.Version:
			tables[tb.ID] = tb
		}
	}
	if !complete {
		return fmt.Errorf("the stored schema history does not contain version %d", v)
	}
	t.tables, t.version, t.lists, t.contracts = tables, v, "", ""
	if entry := tables[ID{Name: contractsName}]; entry != nil {
		t.contracts = entry.Contracts
	}
	if entry := tables[ID{Name: listsName}]; entry != nil {
		t.lists = entry.Lists
	}
	t.restoreRenamed(history)
	t.removeDropped()
	t.restoreSupplied(supplied)
	return nil
}

// Untrack removes the tables that the current filter excludes. A restored schema history can
// contain such tables. Their definitions would become outdated, because their DDL is ignored.
// Untrack returns one history entry, marked Dropped, for each removed table.
func (t *Tracker) Untrack() (dropped []*Table) {
	for _, tb := range t.Versions() {
		if tb.ID.IsDatabase() || t.isTracked(tb.ID) {
			continue
		}
		t.version++
		delete(t.tables, tb.ID)
		dropped = append(dropped, &Table{ID: tb.ID, Dropped: true, Version: t.version})
	}
	maps.DeleteFunc(t.unknown, func(id ID, _ string) bool { return !t.isTracked(id) })
	return dropped
}

// removeDropped removes the entries that are marked Dropped from t.tables. It also rebuilds
// t.unknown from the entries of tables whose definitions are unknown.
func (t *Tracker) removeDropped() {
	clear(t.unknown)
	maps.DeleteFunc(t.tables, func(id ID, tb *Table) bool {
		if tb.Unread != "" {
			t.unknown[id] = tb.Unread
		}
		return tb.Dropped
	})
}

// restoreSupplied repeats the [Tracker.Give] calls for the given definitions from the schema
// history. It skips definitions that are older than the last [Load], because Load replaced
// them. Every Load rewrites the server's default charset entry, t.tables[ID{}], so that entry's
// version marks the last Load.
func (t *Tracker) restoreSupplied(supplied []*Table) {
	t.supplied = nil
	slices.SortStableFunc(supplied, func(a, b *Table) int { return cmp.Compare(a.Version, b.Version) })
	for _, g := range supplied {
		if g.Version > t.tables[ID{}].Version {
			t.Give(g)
		}
	}
}

// normalizeID converts id to lower case if the server stores names that way.
func (t *Tracker) normalizeID(id ID) ID {
	if t.lowerCase {
		return lowerID(id)
	}
	return id
}

// Stored returns a table name as the server stores it: in lower case if
// lower_case_table_names=1.
func (t *Tracker) Stored(id ID) ID { return t.normalizeID(id) }

// Holds reports whether a database contains a table that satisfies the match function. Tables
// with unknown definitions are included.
func (t *Tracker) Holds(database string, match func(ID) bool) bool {
	for id, tb := range t.tables {
		if id.Database == database && tb.IsTable() && match(id) {
			return true
		}
	}
	for id := range t.unknown {
		if id.Database == database && match(id) {
			return true
		}
	}
	return false
}

// isTracked reports whether the Tracker maintains a table's definition: the table passes the
// filter and is not a system table.
func (t *Tracker) isTracked(id ID) bool {
	return !isSystem(id.Database) && (t.filter == nil || t.filter(id))
}

// IsSystem reports whether the table is in a system database.
func (id ID) IsSystem() bool { return isSystem(id.Database) }

// isSystem reports whether database is one of the server's system databases.
func isSystem(database string) bool {
	return slices.Contains([]string{"mysql", "sys", "information_schema", "performance_schema"}, strings.ToLower(database))
}
