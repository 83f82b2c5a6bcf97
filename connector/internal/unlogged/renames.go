package unlogged

import (
	"slices"

	"cdcd/connector/internal/confirm"
	"cdcd/internal/mark"
	"cdcd/schema"
)

// follows reports whether an output is a contract that lists both names of a renamed table.
func (s *statement) follows(o mark.Output, r schema.Rename) bool {
	_, source := s.findContract(o)
	return source != nil && source.Matches(r.From) && source.Matches(r.To)
}

func (s *statement) checkRenames() {
	for _, r := range s.renames {
		follows := func(o mark.Output) bool { return s.follows(o, r) }
		_, known := s.before[r.From]
		published := known || !s.cfg.Marks.IsUnknown(r.From)
		if published && !slices.ContainsFunc(s.renames, func(o schema.Rename) bool { return o.To == r.From }) {
			s.add(Finding{
				UnloggedChange: schema.UnloggedChange{Table: r.From, Operation: renameTable, Removes: true},
				Causes:         s.findCause(mark.Removed, r.From, follows),
			})
		}
		switch _, replaces := s.before[r.To]; {
		case !replaces:
			s.checkNewName(r, follows)
		case confirm.IsShadowName(r.From, r.To):
			s.checkSwap(r)
		default:
			s.add(Finding{
				UnloggedChange: schema.UnloggedChange{Table: r.To, Operation: renameTable, Removes: true, Adds: true},
				Causes:         s.findCause(mark.Replaced, r.To, nil),
			})
		}
	}
}

// isView reports whether a renamed object is certainly not a table, because the tracker would know it.
func (s *statement) isView(id schema.ID) bool {
	_, exists := s.before[id]
	return !exists && s.cfg.Tracker.Tracks(id) && s.cfg.IsVisible(id)
}

// mayKeepTopic compares the destinations of a renamed table, whose definitions may be nil.
func (s *statement) mayKeepTopic(before, after *schema.Table) bool {
	if before == nil || after == nil {
		return len(s.cfg.Connector.Format.Transforms) > 0
	}
	return s.cfg.Marks.ChangeTopic(before) == s.cfg.Marks.ChangeTopic(after)
}

// checkNewName handles a table that takes an unused name. follows selects the contracts that list both names.
func (s *statement) checkNewName(r schema.Rename, follows func(mark.Output) bool) {
	if s.isEmpty(r.From) {
		return
	}
	before, after := s.before[r.From], s.cfg.Tracker.Table(r.To)
	rekeys := before != nil && after != nil && s.cfg.Rekeys(before, after)
	f := Finding{UnloggedChange: schema.UnloggedChange{Table: r.To, Operation: renameTable, Adds: true}, From: r.From}
	f.KeepsTopic = rekeys || (s.cfg.Connector.Filter.HasChangeTopic(r.From) && s.mayKeepTopic(before, after))
	f.Causes = s.findCause(mark.Incomplete, r.To, func(o mark.Output) bool {
		if o.Contract == "" && f.KeepsTopic {
			return rekeys
		}
		return follows(o) || s.cfg.IsBackfilled(o)
	})
	if rekeys {
		f.Causes = append(f.Causes, mark.Cause{Reason: mark.Incomplete, Outputs: []mark.Output{{Table: r.To}}, Rekeys: true})
	}
	s.add(f)
	for _, c := range s.cfg.Connector.Format.Contracts {
		if o := (mark.Output{Table: r.To, Contract: c.Topic}); follows(o) {
			s.cfg.Marks.Move(mark.Output{Table: r.From, Contract: c.Topic}, o)
		}
	}
	if a := s.newAlteration(before, after); a != nil || !s.parsed { // ALTER TABLE may have more clauses
		s.addValues(alterTable, r.To, a, func(o mark.Output) bool { return !follows(o) })
		s.checkDiscarded(r.To, a)
	}
}
