package unlogged

import (
	"slices"

	"cdcd/connector/internal/confirm"
	"cdcd/internal/mark"
	"cdcd/schema"
)

// collapse returns the first and last name of each table that ends a statement with another name.
func collapse(steps []schema.Rename) (renames []schema.Rename) {
	for _, step := range steps {
		if i := slices.IndexFunc(renames, func(r schema.Rename) bool { return r.To == step.From }); i >= 0 {
			renames[i].To = step.To
		} else {
			renames = append(renames, step)
		}
	}
	return slices.DeleteFunc(renames, func(r schema.Rename) bool { return r.From == r.To })
}

func (s *statement) checkRenames(renames []schema.Rename) {
	renames = slices.DeleteFunc(slices.Clone(renames), func(r schema.Rename) bool { return s.isView(r.From) })
	for _, r := range renames {
		follows := func(o mark.Output) bool {
			_, source := s.findContract(o)
			return source != nil && source.Matches(r.From) && source.Matches(r.To)
		}
		if !slices.ContainsFunc(renames, func(o schema.Rename) bool { return o.To == r.From }) {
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

// checkNewName handles a table that takes an unused name. follows selects the contracts that list both names.
func (s *statement) checkNewName(r schema.Rename, follows func(mark.Output) bool) {
	if s.empty[r.From] {
		return
	}
	s.add(Finding{
		UnloggedChange: schema.UnloggedChange{Table: r.To, Operation: renameTable, Adds: true}, From: r.From,
		Causes: s.findCause(mark.Incomplete, r.To, func(o mark.Output) bool { return follows(o) || s.cfg.IsBackfilled(o) }),
	})
	for _, c := range s.cfg.Connector.Format.Contracts {
		if o := (mark.Output{Table: r.To, Contract: c.Topic}); follows(o) {
			s.cfg.Move(mark.Output{Table: r.From, Contract: c.Topic}, o)
		}
	}
	if a := s.newAlteration(s.before[r.From], s.cfg.Tracker.Table(r.To)); a != nil || !s.parsed { // ALTER TABLE may have more clauses
		s.addValues(alterTable, r.To, a, func(o mark.Output) bool { return !follows(o) })
		s.checkDiscarded(r.To, a)
	}
}

// checkSwap handles the last step of gh-ost and pt-online-schema-change. Both copy with INSERT IGNORE.
func (s *statement) checkSwap(r schema.Rename) {
	a := s.newAlteration(s.before[r.To], s.cfg.Tracker.Table(r.To))
	if a != nil {
		if a.strict, a.origins = false, s.copies[r.From]; a.origins == nil { // the copy is older than the stream
			a.origins = origins{}
			for _, c := range a.after.Columns {
				a.origins[c.Name] = schema.ColumnOrigin{Name: c.Name, Redefined: true}
			}
		}
	}
	s.addValues("an online schema change", r.To, a, nil)
	if a != nil && a.mayHaveDuplicates() {
		s.addRows(schema.UnloggedChange{Table: r.To, Operation: alterIgnore, Removes: true})
	}
}
