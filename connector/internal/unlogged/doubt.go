package unlogged

import (
	"maps"
	"slices"

	"cdcd/connector/internal/confirm"
	"cdcd/internal/mark"
	"cdcd/schema"
)

// findDoubts leaves each output of the statement's tables unverified, unless the statement is harmless
// for it, or has set a mark whose remedy covers all its effects.
func (s *statement) findDoubts() {
	ids := slices.Collect(maps.Keys(s.before))
	for _, ch := range s.rows {
		ids = append(ids, ch.Table)
	}
	for _, r := range s.renames {
		ids = append(ids, r.To)
	}
	slices.SortFunc(ids, func(a, b schema.ID) int { return mark.Output{Table: a}.Compare(mark.Output{Table: b}) })
	marked := map[mark.Output][]mark.Cause{}
	for _, f := range s.findings {
		for _, c := range f.Causes {
			for _, o := range c.Outputs {
				marked[o] = append(marked[o], c)
			}
		}
	}
	for _, id := range slices.Compact(ids) {
		if id.IsDatabase() {
			continue
		}
		s.addDoubt(s.describeOperation(id), id, func(o mark.Output) bool {
			result := s.examine(o)
			// A snapshot can clear a mark of values, but deletes no keys.
			covers := func(c mark.Cause) bool { return c.Reason != mark.Values || c.KeyChanged || result == keptKeys }
			return result == keptAll || slices.ContainsFunc(marked[o], covers)
		})
	}
}

// addDoubt leaves the outputs of a table unverified, except those that hold events and those that skip selects.
func (s *statement) addDoubt(operation string, id schema.ID, skip func(mark.Output) bool) {
	if outputs := slices.DeleteFunc(s.cfg.Marks.Outputs(id, mark.Values), skip); len(outputs) > 0 {
		s.add(Finding{
			UnloggedChange: schema.UnloggedChange{Table: id, Operation: operation},
			Causes:         []mark.Cause{{Reason: mark.Unverified, Outputs: outputs, Alters: true}},
		})
	}
}

func (s *statement) describeOperation(id schema.ID) string {
	switch {
	case slices.ContainsFunc(s.renames, func(r schema.Rename) bool { return r.To == id && confirm.IsShadowName(r.From, r.To) }):
		return onlineChange
	case slices.Contains(s.clauses, "REPAIR"):
		return "REPAIR TABLE"
	case slices.Contains(s.clauses, "OPTIMIZE"):
		return "OPTIMIZE TABLE"
	case s.clauses != nil:
		return alterTable
	}
	return "DDL"
}

// examine returns the part of an output that the statement provably leaves unchanged.
func (s *statement) examine(o mark.Output) kept {
	id := o.Table
	_, existed := s.before[id]
	hasRows := func(matches func(schema.UnloggedChange) bool) bool {
		return slices.ContainsFunc(s.rows, func(ch schema.UnloggedChange) bool { return ch.Table == id && matches(ch) })
	}
	arrival := slices.IndexFunc(s.renames, func(r schema.Rename) bool { return r.To == id })
	departure := slices.IndexFunc(s.renames, func(r schema.Rename) bool { return r.From == id })
	switch {
	case hasRows(func(ch schema.UnloggedChange) bool { return ch.Adds }), arrival >= 0 && existed:
		return keptNothing
	case arrival >= 0:
		return s.examineNewName(s.renames[arrival], o)
	case s.isEmpty(id), departure >= 0 && s.follows(o, s.renames[departure]):
		return keptAll
	case departure >= 0, hasRows(func(ch schema.UnloggedChange) bool { return ch.Operation != alterIgnore }):
		if !slices.Contains(s.cfg.Marks.Outputs(id, mark.Removed), o) || s.publishesTruncate(o) { // it keeps or publishes removed rows
			return keptAll
		}
		return keptNothing
	case s.isRestored(id):
		return keptAll
	}
	return s.findKept(s.newAlteration(s.before[id], s.cfg.Tracker.Table(id)), o)
}

// isRestored reports whether RENAME TABLE has only moved a table away and back.
func (s *statement) isRestored(id schema.ID) bool {
	return s.clauses == nil && slices.ContainsFunc(s.cfg.Tracker.Renames(s.ddl), func(r schema.Rename) bool { return r.From == id })
}

// examineNewName handles an output of a table that has taken an unused name.
func (s *statement) examineNewName(r schema.Rename, o mark.Output) kept {
	before, after := s.before[r.From], s.cfg.Tracker.Table(r.To)
	keepsRecords := s.follows(o, r) || (o.Contract == "" && s.cfg.Connector.Filter.HasChangeTopic(r.From) && s.mayKeepTopic(before, after))
	switch {
	case s.isEmpty(r.From), !keepsRecords && s.cfg.IsBackfilled(o):
		return keptAll
	case !keepsRecords, o.Contract == "": // the old records of a change topic name the former table
		return keptNothing
	case s.clauses == nil:
		return keptAll
	}
	return s.findKept(s.newAlteration(before, after), o)
}
