package monitor

import (
	"context"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"cdcd/event"
	"cdcd/internal/base/message"
	"cdcd/schema"
)

// nameList is a comma-separated replication filter, as the server prints it.
type nameList string

// contains reports whether the list contains name, even if the name itself contains commas.
func (l nameList) contains(name string, foldCase bool) bool {
	list, item := ","+string(l)+",", ","+name+","
	if foldCase {
		list, item = strings.ToLower(list), strings.ToLower(item)
	}
	return l != "" && strings.Contains(list, item)
}

// compilePatterns compiles a list of LIKE patterns. It returns nil for an empty list.
func (l nameList) compilePatterns(foldCase bool) *regexp.Regexp {
	if l == "" {
		return nil
	}
	var expr strings.Builder
	escaped := false
	for _, r := range string(l) {
		switch {
		case escaped:
			expr.WriteString(regexp.QuoteMeta(string(r)))
		case r == '%':
			expr.WriteString(".*")
		case r == '_':
			expr.WriteString(".")
		case r == ',':
			expr.WriteString("|")
		case r != '\\':
			expr.WriteString(regexp.QuoteMeta(string(r)))
		}
		escaped = !escaped && r == '\\'
	}
	flags := "(?s)"
	if foldCase {
		flags = "(?is)"
	}
	return regexp.MustCompile(flags + "^(?:" + expr.String() + ")$")
}

// filters holds the replicate-* filter options of a MySQL replication channel.
type filters struct {
	doDB, ignoreDB       nameList
	doTable, ignoreTable nameList
	wildDo, wildIgnore   nameList
	rewrite              string // replicate-rewrite-db: "(from,to),…" on MySQL, "from->to,…" on MariaDB
}

// caseRules specifies which kinds of replication filter are case-insensitive.
type caseRules struct{ databases, tables, patterns bool }

// caseRules returns the case sensitivity of the server's replication filters.
func (c *checker) caseRules() caseRules {
	fold := c.info.LowerCaseTables != 0
	switch {
	case c.info.Flavor == event.MariaDB:
		return caseRules{databases: fold, tables: true, patterns: true}
	case !c.info.Release.AtLeast(5, 7, 0):
		return caseRules{databases: fold, tables: fold, patterns: true}
	}
	return caseRules{fold, fold, fold}
}

// compile returns a function that tests a table against the replication filters. The function
// returns the name of the option that excludes the table, or "" if the table is replicated. It
// follows the order in the MySQL manual, "How Servers Evaluate Replication Filtering Rules".
func (f filters) compile(fold caseRules) func(schema.ID) string {
	wildDo, wildIgnore := f.wildDo.compilePatterns(fold.patterns), f.wildIgnore.compilePatterns(fold.patterns)
	rewritten := f.rewrittenDatabases()
	return func(id schema.ID) string {
		name := id.Database + "." + id.Name
		switch {
		case rewritten[id.Database]:
			return "replicate-rewrite-db"
		case f.doDB != "" && !f.doDB.contains(id.Database, fold.databases):
			return "replicate-do-db"
		case f.doDB == "" && f.ignoreDB.contains(id.Database, fold.databases):
			return "replicate-ignore-db"
		case f.doTable.contains(name, fold.tables):
			return ""
		case f.ignoreTable.contains(name, fold.tables):
			return "replicate-ignore-table"
		case wildDo != nil && wildDo.MatchString(name):
			return ""
		case wildIgnore != nil && wildIgnore.MatchString(name):
			return "replicate-wild-ignore-table"
		case f.doTable != "":
			return "replicate-do-table"
		case wildDo != nil:
			return "replicate-wild-do-table"
		}
		return ""
	}
}

// ignoredNames returns the tables and patterns listed in the replicate-ignore-* and
// replicate-wild-ignore-table filters. Such tables may exist only on the primary, so listing
// the replica's tables would miss them.
func (f filters) ignoredNames() (ids []schema.ID) {
	for name := range strings.SplitSeq(string(f.ignoreTable)+","+strings.ReplaceAll(string(f.wildIgnore), `\`, ""), ",") {
		if database, table, ok := strings.Cut(name, "."); ok {
			ids = append(ids, schema.ID{Database: database, Name: table})
		}
	}
	for database := range strings.SplitSeq(string(f.ignoreDB), ",") {
		if database != "" {
			ids = append(ids, schema.ID{Database: database, Name: "%"})
		}
	}
	return ids
}

var rewriteRule = regexp.MustCompile(`\(([^,]*),([^)]*)\)|([^,]*)->([^,]*)`)

// rewrittenDatabases returns the databases that receive no changes because replicate-rewrite-db
// redirects them: those on the "from" side of a rule and on no "to" side.
func (f filters) rewrittenDatabases() map[string]bool {
	rules := rewriteRule.FindAllStringSubmatch(f.rewrite, -1)
	rewritten := map[string]bool{}
	for _, rule := range rules {
		rewritten[rule[1]+rule[3]] = true
	}
	for _, rule := range rules {
		delete(rewritten, rule[2]+rule[4])
	}
	return rewritten
}

// checkFilters reports captured tables that replication filters exclude. If the replica has
// several channels, a table is reported only if all of them exclude it.
func (c *checker) checkFilters(ctx context.Context) error {
	channels := c.status.Channels
	if len(channels) == 0 || slices.ContainsFunc(channels, func(ch Channel) bool { return ch.filters == filters{} }) {
		*c.tables = tableList{}
		return nil
	}
	tables, err := c.capturedTables(ctx)
	if err != nil {
		return err
	}
	var rules []func(schema.ID) string
	for _, channel := range channels {
		rules = append(rules, channel.filters.compile(c.caseRules()))
		for _, id := range channel.filters.ignoredNames() {
			same := func(t schema.ID) bool {
				return strings.EqualFold(t.Name, id.Name) && strings.EqualFold(t.Database, id.Database)
			}
			if c.cfg.Filter.HasIncludeList() && !c.ignoresTable(id) && !slices.ContainsFunc(tables, same) {
				tables = append(slices.Clip(tables), id)
			}
		}
	}
	c.status.rules = rules
	var excluded []string
	requested := false
	options := map[string]bool{}
	for _, id := range tables {
		if !c.status.Excludes(id) {
			continue
		}
		excluded, requested = append(excluded, id.String()), requested || c.isRequested(id)
		for _, excludes := range rules {
			options[excludes(id)] = true
		}
	}
	c.status.FilteredTables = len(excluded)
	if len(excluded) == 0 {
		return nil
	}
	slices.Sort(excluded)
	names := message.List(excluded, maxNames)
	c.status.FilteredNames = names
	p := c.addProblem("replication.filter", "filter "+names, "a replication filter (%s) excludes captured tables: changes made to %s on the source are never published",
		strings.Join(slices.Sorted(maps.Keys(options)), ", "), names).
		withFix("remove the filter, reload these tables on the replica and take a snapshot of them, or do not capture them")
	// Without an include list, excluded tables are expected: the connector captures whatever
	// the replica receives. Such a connector becomes unready only if all of its tables are
	// excluded.
	if requested || len(excluded) == len(tables) {
		p.markBlocking()
	}
	return nil
}

// isRequested reports whether a captured name is a table, not a pattern, that a contract or an
// include list selects.
func (c *checker) isRequested(id schema.ID) bool {
	return c.cfg.Filter.HasContract(id) || (c.cfg.Filter.HasIncludeList() && !strings.Contains(id.String(), "%"))
}

// maxNames limits the number of tables that a message names.
const maxNames = 10

// tableList caches the names of the captured tables, because a server may have tens of
// thousands of tables to list.
type tableList struct {
	ids     []schema.ID
	expires time.Time
}

const tableListTTL = time.Minute

// ignoresTable reports whether the replication filter check skips a table. It skips tables that
// are not captured, and the signal table, which may be written directly on the replica.
func (c *checker) ignoresTable(id schema.ID) bool {
	return !c.cfg.Filter.Table(id) || c.cfg.Filter.Signals(id)
}

// capturedTables returns the captured tables. It includes tables that are named in
// table.include.list or a contract but do not exist on the server, because a replication filter
// may have skipped their CREATE TABLE.
func (c *checker) capturedTables(ctx context.Context) ([]schema.ID, error) {
	if time.Now().Before(c.tables.expires) {
		return c.tables.ids, nil
	}
	rows, err := c.server.Query(ctx, "SELECT TABLE_SCHEMA, TABLE_NAME FROM information_schema.TABLES WHERE TABLE_TYPE NOT LIKE '%VIEW'")
	if err != nil {
		return nil, err
	}
	var ids []schema.ID
	for _, row := range rows {
		ids = append(ids, schema.ID{Database: row[0].String, Name: row[1].String})
	}
	ids = append(ids, c.cfg.Filter.MissingPrintable(ids)...)
	ids = slices.Clone(slices.DeleteFunc(ids, c.ignoresTable))
	*c.tables = tableList{ids, time.Now().Add(tableListTTL)}
	return ids, nil
}
