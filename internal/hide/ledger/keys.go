package ledger

import (
	"cmp"
	"strings"

	"cdcd/internal/hide"
	"cdcd/schema"
)

// checkKeys returns an error if a new definition moves a hidden column into the record key, which no rule
// affects. Call it before the definitions are remembered.
func (l *Ledger) checkKeys(ids []schema.ID) error {
	l.refresh()
	for _, id := range ids {
		t := l.cfg.Tracker.Table(id)
		if t == nil || !l.isCaptured(id) {
			continue
		}
		for _, i := range t.Key {
			x := part{t, i}
			if !l.joinsKey(x) {
				continue
			}
			p := l.evaluate(x)
			if p.inKey && p.published && (p.rule.Strength >= hide.Masked || len(p.hiddenBy) > 0) && l.isNamed(x) {
				return exposedf("the hidden column %s has become part of the record key. Choose the key with message.key.columns", x.name())
			}
		}
	}
	return nil
}

// joinsKey reports whether x was in a captured table before, and in its key under none of its names.
func (l *Ledger) joinsKey(x part) (joins bool) {
	names := []hide.Name{x.name()}
	for _, link := range l.links.records[x.table.ID].Links {
		if strings.EqualFold(link.Column, names[0].Column) {
			names = append(names, link.Origin)
		}
	}
	for _, n := range names {
		before := cmp.Or(l.known[n.Table], l.removed[n.Table])
		if before == nil || !l.isCaptured(n.Table) {
			continue
		}
		if old, found := findPart(before, n.Column); found {
			var p protection
			l.policy.addKey(&p, old, old.name())
			if p.inKey {
				return false
			}
			joins = true
		}
	}
	return joins
}
