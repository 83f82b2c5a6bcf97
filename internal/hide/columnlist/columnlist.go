package columnlist

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"cdcd/connector/property"
	"cdcd/event"
	"cdcd/internal/base/java"
	"cdcd/internal/hide"
	"cdcd/schema"
)

const (
	timeLimit   = 2 * time.Second // the check delays a connector's start
	maxFindings = 100
)

// Entries holds the entries of all properties that hide columns.
type Entries struct{ all []entry }

type entry struct {
	pattern *java.Regexp
	label   string // names the entry and its property without secrets
}

func (e Entries) columnEntries() []entry { return e.all } //nolint:unused // called through Filter, which another package implements

// Filter is a connector's filter. It embeds [Entries], which adds nothing to its public API.
type Filter interface {
	Table(id schema.ID) bool
	Lineage() *hide.View
	columnEntries() []entry
}

// Parse returns the entries of a configuration.
func Parse(v property.Values) (e Entries) {
	for _, rest := range slices.Sorted(maps.Keys(v.Under("column."))) {
		if rest != "exclude.list" && !strings.HasPrefix(rest, "mask.") && !strings.HasPrefix(rest, "truncate.") {
			continue
		}
		name := "column." + rest
		for i, re := range v.Matcher(name).Items() {
			text := re.Pattern()
			if v.Reference(name) != "" {
				text = fmt.Sprint("entry ", i+1)
			}
			e.all = append(e.all, entry{re, text + " in " + property.PublicName(name)})
		}
	}
	return e
}

// SpellingFix is the fix for an entry that cannot have followed a renamed column.
const SpellingFix = "check the spelling, and write each entry as database.table.column"

// A check without the connector's state cannot see which renames an entry follows.
const fix = "if the column or its table was renamed, add the new name before you remove this entry, which may still hide it; otherwise " + SpellingFix

// Result is the result of [FindUnmatched].
type Result struct {
	Unmatched  []event.Finding // one for each entry
	incomplete bool
}

// Findings returns the unmatched entries, and a warning if there may be more.
func (r Result) Findings() []event.Finding {
	if !r.incomplete {
		return r.Unmatched
	}
	return append(slices.Clip(r.Unmatched),
		event.Finding{Text: "the check of excluded, masked and truncated columns reached its limit, so more entries may match no column", Fix: SpellingFix})
}

// FindUnmatched returns the entries that match no column of the captured tables.
func FindUnmatched(filter Filter, tables []*schema.Table) (r Result) {
	entries := filter.columnEntries()
	if len(entries) == 0 {
		return r
	}
	s := newSearch(filter, tables)
	for _, e := range entries {
		switch matches, complete := s.match(e.pattern); {
		case matches:
		case !complete || len(r.Unmatched) == maxFindings:
			r.incomplete = true
			return r
		default:
			r.Unmatched = append(r.Unmatched, event.Finding{Text: e.label + " matches no column of a captured table", Fix: fix})
		}
	}
	return r
}

// search avoids matching every entry against every column.
type search struct {
	tables   []*schema.Table
	names    []string                 // for each table, its name and those of its columns, in lower case
	byName   map[string]*schema.Table // by lower-case name
	deadline time.Time
}

func newSearch(filter Filter, tables []*schema.Table) search {
	s := search{byName: map[string]*schema.Table{}}
	for _, t := range listCaptured(filter, tables) {
		names := append(make([]string, 0, 1+len(t.Columns)), t.ID.String())
		for i := range t.Columns {
			names = append(names, t.Columns[i].Name)
		}
		s.tables, s.names = append(s.tables, t), append(s.names, strings.ToLower(strings.Join(names, ".")))
		s.byName[strings.ToLower(names[0])] = t
	}
	s.deadline = time.Now().Add(timeLimit)
	return s
}

// listCaptured returns the captured tables, and a table for each former name of their columns.
func listCaptured(filter Filter, tables []*schema.Table) (all []*schema.Table) {
	for _, t := range tables {
		if !filter.Table(t.ID) {
			continue
		}
		for i := range t.Columns {
			for _, link := range filter.Lineage().Aliases(t.ID, t.Columns[i].Name) {
				all = append(all, &schema.Table{ID: link.Origin.Table, Columns: []schema.Column{{Name: link.Origin.Column}}})
			}
		}
		all = append(all, t)
	}
	return all
}

// match reports whether re matches a column, and whether the search ended before the deadline.
func (s search) match(re *java.Regexp) (matches, complete bool) {
	words := requiredWords(re.Pattern())
	if len(words) > 1 {
		if t := s.byName[words[0]+"."+words[1]]; t != nil {
			if matches, complete = s.matchTable(re, t); matches || !complete {
				return matches, complete
			}
		}
	}
	for i, t := range s.tables {
		if slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(s.names[i], word) }) {
			continue
		}
		if matches, complete = s.matchTable(re, t); matches || !complete {
			return matches, complete
		}
	}
	return false, true
}

func (s search) matchTable(re *java.Regexp, t *schema.Table) (matches, complete bool) {
	prefix := t.ID.String() + "."
	for i := range t.Columns {
		if time.Now().After(s.deadline) {
			return false, false
		}
		if matches, err := re.Matches(prefix + t.Columns[i].Name); matches || err != nil {
			return matches, err == nil
		}
	}
	return false, true
}

var (
	simplePattern = regexp.MustCompile(`^(\w|-|\\\.|\.[*+]?)*$`)
	wordPattern   = regexp.MustCompile(`[\w-]+`)
)

// requiredWords returns lower-case strings that every match contains. It returns nil unless the
// pattern consists of words, dots and wildcards.
func requiredWords(pattern string) []string {
	if !simplePattern.MatchString(pattern) {
		return nil
	}
	return wordPattern.FindAllString(strings.ToLower(pattern), -1)
}
