package ledger

import (
	"maps"
	"slices"

	"go.uber.org/zap"

	"cdcd/internal/hide"
	"cdcd/internal/hide/helper"
	"cdcd/internal/mark"
	"cdcd/schema"
)

// FindHelpers makes the filter omit the helpers among newly loaded tables, before [Ledger.Start].
func (l *Ledger) FindHelpers() error {
	err := l.startHelpers(l.listTables(), true)
	l.refresh()
	return err
}

// startHelpers classifies the existing tables, and applies the configuration to the known helpers.
func (l *Ledger) startHelpers(ids []schema.ID, loaded bool) (err error) {
	for _, id := range ids {
		old, t := l.links.record(id), l.cfg.Tracker.Table(id)
		if !hide.MayBeHelper(id) || (old.Ordinary && (!loaded || haveSameNames(l.known[id], t))) {
			continue
		}
		originals := old.Originals
		if originals == nil {
			gone := hide.FindOriginals(id, slices.Collect(maps.Keys(l.removed)))
			gone = slices.DeleteFunc(gone, func(o schema.ID) bool { return !resembles(l.removed[o], t) })
			if originals, err = l.findOriginals(id, slices.Concat(ids, gone)); err != nil {
				return err
			}
		}
		switch withheld := l.classify(id, originals); {
		case withheld && !old.Withheld:
			l.cfg.Logger.Warn("a table is not published, because it is named like the helper of an online schema change",
				zap.Stringer("table", id), zap.Stringers("originals", originals), zap.String("fix", "to publish it, add its literal name to table.include.list"))
		case !withheld && old.Withheld:
			l.mark(id, mark.Incomplete, "the table was not published, because it is named like a helper table")
		}
		if old.Originals == nil || (loaded && l.known[id] == nil) {
			l.inheritLinks(id, "")
			if t != nil && originals != nil && l.known[id] == nil {
				l.remember(t)
			}
		}
		l.inheritNames(id)
	}
	return nil
}

// classifySupplied finds the helpers whose creation is not in the binlog, before the reader captures their rows.
func (l *Ledger) classifySupplied() error {
	for _, t := range l.cfg.Supplied {
		if l.cfg.Tracker.Table(t.ID) == nil && l.links.records[t.ID].Originals == nil {
			if err := l.classifyNew(t.ID, schema.ID{}); err != nil {
				return err
			}
			l.inheritLinks(t.ID, "")
		}
	}
	return nil
}

// classifyNew decides whether a name that is about to get a table is that of a helper. source is the
// table that is renamed or copied, or zero. The tracker may not know it.
func (l *Ledger) classifyNew(id, source schema.ID) error {
	if !hide.MayBeHelper(id) {
		return nil
	}
	originals, err := l.findOriginals(id, append(l.listTables(), source))
	if err != nil {
		return err
	}
	if l.classify(id, originals) {
		l.cfg.Logger.Info("the helper table of an online schema change is not published", zap.Stringer("table", id), zap.Stringers("originals", originals))
	}
	return nil
}

// findOriginals returns the originals of a helper among tables, or else those that may exist although the
// tracker lacks them.
func (l *Ledger) findOriginals(id schema.ID, tables []schema.ID) (originals []schema.ID, err error) {
	if originals = hide.FindOriginals(id, tables); originals != nil {
		return sortIDs(originals), nil
	}
	for _, name := range helper.Originals(id.Name) {
		// A dump restores a helper before its original, and the account may not see an excluded table.
		o := schema.ID{Database: id.Database, Name: name}
		exists := !l.policy.Lists(o) && (slices.Contains(l.links.records[id].Originals, o) || (l.cfg.IsVisible != nil && !l.cfg.IsVisible(o)))
		if !exists && l.cfg.IsPending != nil && l.policy.Lists(id) {
			if exists, err = l.cfg.IsPending(o); err != nil {
				return nil, err
			}
		}
		if exists {
			originals = append(originals, o)
		}
	}
	return originals, nil
}

// classify records the originals of a table that is named like a helper, and reports whether it is withheld.
func (l *Ledger) classify(id schema.ID, originals []schema.ID) bool {
	r := l.links.record(id)
	r.Originals, r.Withheld, r.Ordinary = originals, l.policy.Withholds(id, originals), originals == nil && l.policy.Lists(id)
	if !l.policy.Lists(id) && !l.policy.hidesAny() {
		r.Originals = nil
	}
	l.links.put(r)
	return r.Withheld
}

// inheritLinks treats a new helper as a copy of its originals. If it lacks a protected column, it was altered
// unseen, and each new column may hold the data.
func (l *Ledger) inheritLinks(id schema.ID, group string) {
	t, originals := l.cfg.Tracker.Table(id), l.links.records[id].Originals
	if originals == nil || !l.policy.hidesAny() {
		return
	}
	l.links.end(id, group, func(link hide.Link) bool {
		return link.Column != link.Origin.Column || !slices.Contains(originals, link.Origin.Table)
	})
	for _, o := range originals {
		for _, original := range slices.Compact([]*schema.Table{l.describe(o), l.cfg.Tracker.Table(o)}) {
			l.addLinks(id, l.carry(move{before: original, to: id, group: group}))
		}
		if original := l.cfg.Tracker.Table(o); resembles(original, t) {
			l.assume(l.findSuspects(original, t))
		}
	}
}

// inheritNames gives the columns of a helper the rules that they will have after the swap.
func (l *Ledger) inheritNames(id schema.ID) {
	for _, o := range l.links.records[id].Originals {
		for _, x := range partsOf(l.cfg.Tracker.Table(id)) {
			link := hide.Link{Column: x.name().Column, Origin: hide.Name{Table: o, Column: x.name().Column}}
			link.Omitted = x.index != rows && l.policy.includesSome(x.table, o)
			if l.protects(x, link) {
				l.links.add(id, link)
			}
		}
	}
}
