package ledger

import (
	"cmp"
	"maps"
	"slices"

	"cdcd/internal/hide"
	"cdcd/schema"
)

// describe returns the last known definition of a name, with its linked columns and the given ones, or nil
// if it has none. The tracker may have lost the table, or may not track its database.
func (l *Ledger) describe(id schema.ID, columns ...string) *schema.Table {
	for _, link := range l.links.records[id].Links {
		if l.links.isLive(link) {
			columns = slices.Insert(columns, 0, link.Column)
		}
	}
	return withColumns(l.known[id], id, columns)
}

// withColumns returns t with the given columns, of which only the names are known. t may be nil.
func withColumns(t *schema.Table, id schema.ID, columns []string) *schema.Table {
	for _, column := range columns {
		if hide.Has(t, column) {
			continue
		}
		t = new(*cmp.Or(t, &schema.Table{ID: id}))
		if column != "" {
			t.Columns = append(slices.Clip(t.Columns), schema.Column{Name: column, Type: schema.TypeText, Nullable: true})
		}
	}
	return t
}

// isPartial reports whether t has only the columns that statements have named.
func isPartial(t *schema.Table) bool { return t.Version == 0 }

// losesEvidence reports whether the result of a move must not replace the last definition of its name. The unknown
// table may have that definition's hidden data, and only a comparison with it can show where.
func (l *Ledger) losesEvidence(last *schema.Table, m move) bool {
	t := m.result()
	if (isPartial(t) && !isPartial(last)) || m.before.ID == m.to {
		return isPartial(t) && !isPartial(last)
	}
	return slices.ContainsFunc(l.findSuspects(last, t), func(s suspect) bool {
		return !slices.ContainsFunc(l.links.records[m.to].Links, func(link hide.Link) bool {
			return link.Origin == s.source.name() && l.links.isLive(link) && hide.Has(t, link.Column)
		})
	})
}

// listNamed returns the columns of t that a setting hides by their own names.
func (l *Ledger) listNamed(t *schema.Table) (columns []string) {
	for _, x := range partsOf(t)[1:] {
		if l.policy.evaluateOwn(x, schema.ID{}).hidesColumn() && !l.isOnlyOmitted(x) {
			columns = append(columns, x.name().Column)
		}
	}
	return columns
}

// listLost returns the tables whose definitions are unknown at the end of a history.
func listLost(history []*schema.Table) []schema.ID {
	lost := map[schema.ID]bool{}
	for _, t := range history {
		if t.Unread != "" {
			lost[t.ID] = true
		} else if t.From == "" {
			delete(lost, t.ID)
		}
	}
	return sortIDs(slices.Collect(maps.Keys(lost)))
}

// reconstruct returns the columns that an unknown table may have, or nil. The history omits what statements
// have revealed about it, so these are the last definition of any of its names, and its linked columns.
func (l *Ledger) reconstruct(id schema.ID) *schema.Table {
	t, r := l.known[id], l.links.records[id]
	for _, former := range r.Formers {
		if last := cmp.Or(l.known[former], l.removed[former]); t == nil && last != nil {
			t = move{before: last, to: id}.result()
		}
	}
	if t == nil && r.Formers == nil { // the links are those of an earlier table
		return nil
	}
	var columns []string
	for _, link := range r.Links {
		hasOldName := slices.ContainsFunc(l.links.listLive(hide.Name{Table: id, Column: link.Column}), func(o hide.Link) bool {
			x, found := findPart(t, o.Origin.Column)
			return found && o.Origin.Table == id && len(l.listOrigins(x)) > 0
		})
		if l.links.isLive(link) && !hasOldName {
			columns = append(columns, link.Column)
		}
	}
	return withColumns(t, id, columns)
}

// listFormers returns the former names of each table that a statement is about to rename or copy from an
// unknown definition.
func (l *Ledger) listFormers(renames []schema.Rename) map[schema.ID][]schema.ID {
	tracker, formers := l.cfg.Tracker, map[schema.ID][]schema.ID{}
	for _, r := range renames {
		if !r.From.IsDatabase() && tracker.Table(r.From) == nil {
			formers[r.To] = append(slices.Clone(l.links.records[r.From].Formers), r.From)
		}
	}
	return formers
}

// noteFormers stores the result of listFormers. It omits uncaptured views, and moves among untracked tables.
func (l *Ledger) noteFormers(formers map[schema.ID][]schema.ID, changes []schema.Change) {
	for id, names := range formers {
		r := l.links.record(id)
		if len(changes) > 0 || len(names) > 1 || l.isCaptured(id) {
			r.Formers = sortIDs(names)
			l.links.put(r)
		}
	}
}

// checkFormers returns an error if a restart would forget the captured name of a table that was never known.
func (l *Ledger) checkFormers(id schema.ID) error {
	formers := l.links.records[id].Formers
	if formers == nil || len(l.policy.Columns) == 0 || l.cfg.CanStore() || l.cfg.Tracker.Unread()[id] == "" { // a view is not unread
		return nil
	}
	for _, former := range formers {
		if cmp.Or(l.known[former], l.removed[former]) == nil && l.isCaptured(former) && !hide.IsHelperOf(id, former) {
			return exposedf("%s holds the data of %s, whose unknown columns cannot be followed before the cluster is finalized. Run cdcd cluster finalize and restart the connector", id, former)
		}
	}
	return nil
}

// linkFormers replaces the former names of a table with links, once its columns are known.
func (l *Ledger) linkFormers(id schema.ID) {
	t, r := l.cfg.Tracker.Table(id), l.links.record(id)
	if t == nil || r.Formers == nil {
		return
	}
	formers := r.Formers
	r.Formers = nil
	l.links.put(r)
	for _, former := range formers {
		l.addLinks(id, l.carry(move{before: part{t, rows}.renamed(hide.Name{Table: former}), to: id}))
	}
}

// reviveLinks hides the formerly hidden names that return with a whole definition, as from an old dump.
func (l *Ledger) reviveLinks(t *schema.Table, group string) {
	previous := cmp.Or(l.known[t.ID], l.removed[t.ID])
	for _, link := range l.links.records[t.ID].Links {
		x, found := findPart(t, link.Column)
		if found && !hide.Has(previous, link.Column) && link.Until != link.From && link.Until != "" && !l.links.ahead[link.From] && l.protects(x, link) {
			l.links.add(t.ID, hide.Link{Column: link.Column, Origin: link.Origin, Omitted: link.Omitted, From: group})
		}
	}
}
