package ledger

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"cdcd/internal/hide"
	"cdcd/schema"
)

// suspect is protected data that may have received another name without a statement.
type suspect struct {
	source     part
	origins    []hide.Link // the protected names of source
	candidates []part      // the parts that may hold the data now
}

// Arrival is the way in which a definition reaches the tracker without a statement.
type Arrival uint8

// The kinds of Arrival.
const (
	Added   Arrival = iota // an edit explains a new table
	Loaded                 // all tables were read, so the tracker lacks the former name of a renamed one
	Adopted                // rows needed it, and any known table may have been renamed
)

// Accept checks the tracker's definitions that no statement has produced.
func (l *Ledger) Accept(tables []*schema.Table, how Arrival) error {
	var changed []*schema.Table
	var ids []schema.ID
	for _, t := range tables {
		if !t.Dropped && t != l.known[t.ID] && l.policy.hidesAny() {
			changed, ids = append(changed, t), append(ids, t.ID)
		}
	}
	sources := sync.OnceValue(l.listSources)
	for _, t := range changed {
		var suspects []suspect
		if before := l.findPrevious(t.ID); before != nil {
			suspects = l.findSuspects(before, t)
		}
		arrival := how
		if how == Added && l.links.records[t.ID].Formers != nil { // a statement has renamed an unknown table
			arrival = Adopted
		}
		if arrival != Added && !resembles(l.known[t.ID], t) {
			suspects = append(suspects, l.findMoved(sources(), t, arrival)...)
		}
		l.reviveLinks(t, "")
		l.linkFormers(t.ID)
		l.inheritNames(t.ID)
		l.links.stale = l.links.stale || len(l.links.records[t.ID].Links) > 0
		if err := l.resolve(t.ID, suspects); err != nil {
			return err
		}
	}
	err := l.checkKeys(ids)
	l.remember(changed...)
	return cmp.Or(err, l.check(ids))
}

// findPrevious returns the last definition of a name, or nil. A removed one counts too, because the rest of a
// swap or a reload may have been skipped.
func (l *Ledger) findPrevious(id schema.ID) *schema.Table {
	if l.known[id] == nil && l.links.records[id].Formers != nil { // other links are those of an earlier table
		return l.describe(id)
	}
	return cmp.Or(l.known[id], l.removed[id])
}

// findSuspects returns the protected columns of a definition that its successor lacks, or has displaced.
// The displaced ones come first, because each has only one candidate.
func (l *Ledger) findSuspects(before, after *schema.Table) []suspect {
	if after == nil || haveSameNames(before, after) {
		return nil
	}
	var displaced, missing []suspect
	added := listAdded(before, after)
	for _, x := range partsOf(before)[1:] {
		s, column := suspect{source: x, origins: l.listOrigins(x)}, x.name().Column
		switch inPlace := (part{after, x.index}); {
		case len(s.origins) == 0:
		case !hasExactly(after, column):
			s.candidates = added
			if len(added) > 0 || !l.isOnlyOmitted(x) {
				missing = append(missing, s)
			}
		case x.index >= len(after.Columns) || inPlace.name().Column == column || !haveSameType(before.Columns[x.index], after.Columns[x.index]):
		case (slices.Contains(added, inPlace) && l.isNamed(x)) || (before.Column(inPlace.name().Column) == after.Column(column) && l.evaluate(x).hidesColumn()):
			s.candidates = []part{inPlace}
			displaced = append(displaced, s)
		}
	}
	// If the displaced columns explain all new names, a missing one may have kept its position and taken their name.
	hasOtherName := slices.ContainsFunc(added, func(x part) bool {
		return !slices.ContainsFunc(displaced, func(d suspect) bool { return d.candidates[0] == x })
	})
	for i, s := range missing {
		x := s.source
		if !hasOtherName && slices.ContainsFunc(displaced, func(d suspect) bool { return after.Column(d.source.name().Column) == x.index }) &&
			haveSameType(before.Columns[x.index], after.Columns[x.index]) {
			missing[i].candidates = append(slices.Clone(added), part{after, x.index})
		}
	}
	return append(displaced, missing...)
}

// unlistedName stands for any name that a configuration does not mention.
const unlistedName = "cdcd_unlisted"

// isNamed reports whether a setting names a column in order to hide it.
func (l *Ledger) isNamed(x part) bool {
	return l.evaluate(x).hidesColumn() && !l.isOnlyOmitted(x)
}

// isOnlyOmitted reports whether a column is hidden as any other unlisted one would be.
func (l *Ledger) isOnlyOmitted(x part) bool {
	unlisted := l.policy.evaluate(x, hide.Link{Origin: hide.Name{Table: x.table.ID, Column: unlistedName}, Omitted: true})
	return unlisted.findLost(l.evaluate(x)) == ""
}

// listSources returns the protected parts of each known table. One table stands for all existing ones
// with the same columns and protections, of which a server may have thousands.
func (l *Ledger) listSources() (sources [][]suspect) {
	seen := map[string]bool{}
	for _, id := range sortIDs(slices.Collect(maps.Keys(l.known))) {
		var protected []suspect
		key := fmt.Append(nil, l.cfg.Tracker.Table(id) == nil)
		for _, x := range partsOf(l.known[id]) {
			key = fmt.Appendln(key, x.name().Column)
			origins := l.listOrigins(x)
			for _, o := range origins {
				key = fmt.Append(key, l.policy.evaluate(x, o), hide.MayBeHelper(o.Origin.Table))
			}
			if len(origins) > 0 {
				protected = append(protected, suspect{source: x, origins: origins})
			}
		}
		if protected != nil && !seen[string(key)] {
			sources, seen[string(key)] = append(sources, protected), true
		}
	}
	return sources
}

// findMoved returns the protected parts that the new table t may hold. It may be a copy of a table, or one
// that may have lost its name. Among the latter, those with all columns of t rule out the others.
func (l *Ledger) findMoved(sources [][]suspect, t *schema.Table, how Arrival) (suspects []suspect) {
	var renamed []suspect
	best, explained := 0, l.mayBeNewlyTracked(t.ID)
	for _, protected := range sources {
		old := protected[0].source.table
		shared, similar := countShared(old, t), resembles(old, t)
		gone := l.cfg.Tracker.Table(old.ID) == nil || (how == Adopted && similar && !explained)
		switch {
		case old.ID == t.ID:
		case gone && shared > best && shared == len(t.Columns):
			best, renamed = shared, l.matchParts(protected, t, true)
		case gone && shared >= best:
			renamed = append(renamed, l.matchParts(protected, t, true)...)
		case !gone && shared == len(old.Columns) && !explained:
			suspects = append(suspects, l.matchParts(protected, t, false)...)
		}
	}
	return append(suspects, renamed...)
}

// matchParts finds the candidates in t for the protected parts of one table.
func (l *Ledger) matchParts(protected []suspect, t *schema.Table, gone bool) (suspects []suspect) {
	old := protected[0].source.table
	similar := resembles(old, t)
	for _, s := range protected {
		x := s.source
		candidate, found := findPart(t, x.name().Column)
		switch {
		case found && (similar || l.isNamed(x)):
			s.candidates = []part{candidate}
		case similar:
			s.candidates = listAdded(old, t)
		}
		s.origins = slices.DeleteFunc(slices.Clone(s.origins), func(o hide.Link) bool {
			return hide.IsHelperOf(o.Origin.Table, t.ID) || (x.index == rows && o.Omitted && !gone)
		})
		if len(s.candidates) > 0 && len(s.origins) > 0 {
			suspects = append(suspects, s)
		}
	}
	return suspects
}

// mayBeNewlyTracked reports whether an edit explains that a table was unknown.
func (l *Ledger) mayBeNewlyTracked(id schema.ID) bool {
	if history := l.cfg.Connector.SchemaChanges; !history.OnlyTables && !history.OnlyDatabases {
		return false
	}
	for known := range l.known {
		if known.Database == id.Database && !l.cfg.Connector.Filter.Signals(known) {
			return false
		}
	}
	return true
}

// resembles reports whether t may be a later version of old. Either may be nil.
func resembles(old, t *schema.Table) bool {
	if old == nil || t == nil {
		return false
	}
	shared := countShared(old, t)
	return 2*shared > max(len(old.Columns), 2) || (shared > 0 && slices.EqualFunc(old.Columns, t.Columns, haveSameType))
}

func countShared(old, t *schema.Table) (n int) {
	for i := range old.Columns {
		if t.Column(old.Columns[i].Name) >= 0 {
			n++
		}
	}
	return n
}

func listAdded(before, after *schema.Table) []part {
	return slices.DeleteFunc(partsOf(after)[1:], func(x part) bool { return hasExactly(before, x.name().Column) })
}

func hasExactly(t *schema.Table, column string) bool {
	return slices.ContainsFunc(t.Columns, func(c schema.Column) bool { return c.Name == column })
}

func haveSameNames(a, b *schema.Table) bool {
	return a != nil && b != nil && slices.EqualFunc(a.Columns, b.Columns, func(x, y schema.Column) bool { return x.Name == y.Name })
}

// haveSameType ignores the differences between a declaration and the server's output. A column
// without TypeText is known only by name.
func haveSameType(a, b schema.Column) bool {
	printed := map[schema.Type]schema.Type{schema.TypeBool: schema.TypeTinyInt, schema.TypeReal: schema.TypeDouble, schema.TypeJSON: schema.TypeLongText}
	return a.TypeText != "" && cmp.Or(printed[a.Type], a.Type) == cmp.Or(printed[b.Type], b.Type)
}

// resolve returns an error unless each suspect of a captured table has a candidate that is as protected.
func (l *Ledger) resolve(id schema.ID, suspects []suspect) error {
	if !l.isCaptured(id) {
		l.assume(suspects)
		return nil
	}
	l.refresh()
	taken := map[[2]hide.Name]bool{} // a candidate explains one column of each table
	for _, s := range suspects {
		claim := func(x part) [2]hide.Name { return [2]hide.Name{{Table: s.source.table.ID}, x.name()} }
		i := slices.IndexFunc(s.candidates, func(x part) bool { return !taken[claim(x)] && l.findUncovered(x, s) == "" })
		if i < 0 {
			return l.explain(s)
		}
		taken[claim(s.candidates[i])] = true
		if l.policy.omitsAll(s.candidates[i].table) { // its names protect nothing later
			l.assume([]suspect{s})
		}
	}
	return nil
}

// findUncovered returns a property that protects a suspect but not its candidate x, or "".
func (l *Ledger) findUncovered(x part, s suspect) string {
	p := l.evaluate(x)
	for _, o := range s.origins {
		if lost := p.findLost(l.policy.evaluate(s.source, o)); lost != "" {
			return lost
		}
	}
	return ""
}

// explain returns the error for a suspect whose candidates are all uncovered, or explain other columns.
func (l *Ledger) explain(s suspect) error {
	var lost []string
	for _, x := range s.candidates {
		if name := l.findUncovered(x, s); name != "" && !slices.Contains(lost, name) {
			lost = append(lost, name)
		}
	}
	origin := s.origins[0]
	switch {
	case lost == nil:
		lost = []string{protection{published: true}.findLost(l.policy.evaluate(s.source, origin))}
	case len(s.candidates) == 1:
		return exposedf("%s may hold the data of %s, after a change that cdcd could not follow. Make %s cover it too; if it holds other data, undo that once the connector runs",
			s.candidates[0].name(), s.source.name(), lost[0])
	}
	return exposedf("%s no longer exists, after a change that cdcd could not follow. Make %s cover its new name or, if it was dropped, exempt only %s",
		s.source.name(), strings.Join(lost, " and "), origin.Origin)
}

// assume links each candidate in an uncaptured or omitted table to its suspect, in case it is published later.
func (l *Ledger) assume(suspects []suspect) {
	for _, s := range suspects {
		for _, x := range s.candidates {
			l.addLinks(x.table.ID, l.carryPart(s.source, x, move{}))
		}
	}
}
