package hiding

import (
	"cmp"
	"maps"
	"slices"

	"cdcd/internal/hide"
	"cdcd/schema"
)

// suspect is protected data that may have received another name without a statement.
type suspect struct {
	source     part
	origins    []hide.Link // the protected names of source
	candidates []part      // the parts that may hold the data now
}

// Accept checks the tracker's definitions that no statement has produced. If mayBeRenamed is set, a new
// table may be a known one under another name.
func (l *Ledger) Accept(tables []*schema.Table, mayBeRenamed bool) error {
	var changed []*schema.Table
	var ids, known []schema.ID
	for _, t := range tables {
		if !t.Dropped && t != l.known[t.ID] && l.policy.hidesAny() {
			changed, ids = append(changed, t), append(ids, t.ID)
		}
	}
	if mayBeRenamed && changed != nil {
		known = sortIDs(slices.Collect(maps.Keys(l.known)))
	}
	for _, t := range changed {
		var suspects []suspect
		if before := cmp.Or(l.known[t.ID], l.describe(t.ID)); before != nil {
			suspects = l.findSuspects(before, t)
		}
		for i := 0; l.known[t.ID] == nil && i < len(known); i++ {
			suspects = append(suspects, l.findMoved(l.known[known[i]], t)...)
		}
		l.inheritNames(t.ID)
		l.links.stale = l.links.stale || len(l.links.records[t.ID].Links) > 0
		if err := l.resolve(t.ID, suspects); err != nil {
			return err
		}
	}
	l.remember(changed...)
	return l.check(ids)
}

// findSuspects returns the protected columns of a definition that its successor lacks, or has displaced.
func (l *Ledger) findSuspects(before, after *schema.Table) (suspects []suspect) {
	if haveSameNames(before, after) {
		return nil
	}
	added := slices.DeleteFunc(partsOf(after)[1:], func(x part) bool { return hasExactly(before, x.name().Column) })
	for _, x := range partsOf(before)[1:] {
		s, column := suspect{source: x, origins: l.listOrigins(x)}, x.name().Column
		switch inPlace := (part{after, x.index}); {
		case len(s.origins) == 0:
		case !hasExactly(after, column):
			s.candidates = added
			if len(added) > 0 || !l.isOnlyOmitted(x) {
				suspects = append(suspects, s)
			}
		case x.index >= len(after.Columns) || inPlace.name().Column == column || !haveSameType(before.Columns[x.index], after.Columns[x.index]):
		case (slices.Contains(added, inPlace) && !l.isOnlyOmitted(x)) || before.Column(inPlace.name().Column) == after.Column(column):
			s.candidates = []part{inPlace}
			suspects = append(suspects, s)
		}
	}
	return suspects
}

// isOnlyOmitted reports whether a column is hidden as any other unlisted one would be.
func (l *Ledger) isOnlyOmitted(x part) bool {
	unlisted := l.policy.evaluate(x, hide.Link{Origin: hide.Name{Table: x.table.ID, Column: "cdcd_unlisted"}, Omitted: true})
	return unlisted.findLost(l.evaluate(x)) == ""
}

// findMoved returns the protected parts of old, which may be nil, if the new table t resembles it.
func (l *Ledger) findMoved(old, t *schema.Table) (suspects []suspect) {
	if old == nil || hide.IsHelperOf(old.ID, t.ID) {
		return nil
	}
	gone, sameTypes := l.cfg.Tracker.Table(old.ID) == nil, slices.EqualFunc(old.Columns, t.Columns, haveSameType)
	if !gone && !haveSameNames(old, t) {
		return nil
	}
	for _, x := range partsOf(old) {
		candidate, found := findPart(t, x.name().Column)
		if !found || x.index == rows {
			candidate, found = part{t, x.index}, sameTypes
		}
		if !found {
			continue
		}
		origins := slices.DeleteFunc(l.listOrigins(x), func(o hide.Link) bool { return x.index == rows && o.Omitted && !gone })
		if len(origins) > 0 {
			suspects = append(suspects, suspect{x, origins, []part{candidate}})
		}
	}
	return suspects
}

func hasExactly(t *schema.Table, column string) bool {
	return slices.ContainsFunc(t.Columns, func(c schema.Column) bool { return c.Name == column })
}

func haveSameNames(a, b *schema.Table) bool {
	return slices.EqualFunc(a.Columns, b.Columns, func(x, y schema.Column) bool { return x.Name == y.Name })
}

// haveSameType ignores the differences between a declaration and the server's output.
func haveSameType(a, b schema.Column) bool {
	printed := map[schema.Type]schema.Type{schema.TypeBool: schema.TypeTinyInt, schema.TypeReal: schema.TypeDouble, schema.TypeJSON: schema.TypeLongText}
	return cmp.Or(printed[a.Type], a.Type) == cmp.Or(printed[b.Type], b.Type)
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
		i := slices.IndexFunc(s.candidates, func(x part) bool { return !taken[claim(x)] && l.covers(l.evaluate(x), s) })
		if i < 0 {
			return l.explain(s)
		}
		taken[claim(s.candidates[i])] = true
	}
	return nil
}

func (l *Ledger) covers(p protection, s suspect) bool {
	return !slices.ContainsFunc(s.origins, func(o hide.Link) bool { return p.findLost(l.policy.evaluate(s.source, o)) != "" })
}

func (l *Ledger) explain(s suspect) error {
	origin := s.origins[0]
	lost := protection{published: true}.findLost(l.policy.evaluate(s.source, origin))
	if len(s.candidates) == 1 {
		return exposedf("%s may hold the data of %s, after a change that cdcd could not follow. Make %s cover both %[1]s and %[4]s, or neither",
			s.candidates[0].name(), s.source.name(), lost, origin.Origin)
	}
	return exposedf("%s no longer exists, after a change that cdcd could not follow. Make %s cover its new name or, if it was dropped, no longer cover %s",
		s.source.name(), lost, origin.Origin)
}

// assume links each candidate in an uncaptured table to its suspect, in case the table is published later.
func (l *Ledger) assume(suspects []suspect) {
	for _, s := range suspects {
		for _, x := range s.candidates {
			l.addLinks(x.table.ID, l.carryPart(s.source, x, move{}))
		}
	}
}
