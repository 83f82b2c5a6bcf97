package rewind

import (
	"context"
	"fmt"
	"slices"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/internal/problem/frozen"
	"cdcd/schema"
)

// ForgetChanged returns the history entries that make a table unknown if DDL between cfg.Start and
// end may have changed its columns, or has removed it. The current argument holds the definitions at end, which
// could mislabel earlier rows of such a table. Statements are applied to scratch. skipsUnknown is set if the
// stream skips the rows of a table whose definition it loses, instead of stopping. visit receives each
// statement that may change a definition.
func ForgetChanged(ctx context.Context, cfg binlog.Config, end event.Position, current, scratch *schema.Tracker, skipsUnknown bool, visit func(schema.DDL)) (entries []*schema.Table, _ error) {
	p := &proof{entries: sortByVersion(current.Versions()), tracker: scratch, flavor: scratch.Flavor(), unknown: map[schema.ID]schema.DDL{}}
	loaded, removed := len(p.entries), newRemovedTables(p.entries, scratch)
	_, err := binlog.SurveyFrom(ctx, cfg, end, func(g *binlog.Group) error {
		for _, d := range g.DDL {
			if !schema.TouchesAny(d, p.flavor) {
				continue
			}
			visit(d)
			removed.addStatement(d)
			if !p.keepsRows(current, d, skipsUnknown) {
				_ = p.forgetChanged(d) // the stream stops at this statement, and reports it
			}
		}
		return nil
	})
	for _, t := range removed.appendTo(p.entries)[loaded:] {
		if !t.ID.IsDatabase() {
			version := current.Version() + schema.Version(len(entries)+1)
			entries = append(entries, &schema.Table{ID: t.ID, Dropped: true, Unread: t.Unread, Version: version})
		}
	}
	return entries, err
}

// removedTables finds the tables that existed before a sequence of statements, but not after it. Without
// an entry, the stream would take them for views: it would not report their removal, and would not
// track their new names.
type removedTables struct {
	scratch *schema.Tracker
	ignored map[schema.ID]bool // the tables that still exist, and those that a statement has mentioned
	found   history
}

func newRemovedTables(current history, scratch *schema.Tracker) *removedTables {
	r := &removedTables{scratch: scratch, ignored: map[schema.ID]bool{}}
	for id, t := range current.latest() {
		r.ignored[id] = !t.Dropped || t.Unread != ""
	}
	return r
}

func (r *removedTables) addStatement(d schema.DDL) {
	for _, rename := range r.scratch.Renames(d) {
		// The new name inherits this reason, which keeps its later rows from being skipped.
		r.addTable(rename.From, fmt.Sprintf(frozen.Forgotten+"%s before its rename (transaction %s)", rename.From, d.Group))
		r.ignored[rename.To] = true
	}
	for _, part := range schema.Outline(d, r.scratch.Flavor()) {
		switch part.Kind { //nolint:exhaustive // the other kinds keep the table
		case schema.PartDrop:
			r.addTable(r.scratch.Stored(part.ID), "the table was dropped before the definitions were loaded")
		case schema.PartCreate:
			if created, _ := r.scratch.Subjects(d); len(created) > 0 {
				r.ignored[created[0]] = true
			}
		}
	}
}

func (r *removedTables) addTable(id schema.ID, reason string) {
	if !r.ignored[id] {
		r.found, r.ignored[id] = append(r.found, &schema.Table{ID: id, Dropped: true, Unread: reason}), true
	}
}

// appendTo adds the tables that the tracker's filter accepts to a history.
func (r *removedTables) appendTo(h history) history {
	for _, t := range r.found {
		r.scratch.Put(t)
	}
	r.scratch.Untrack()
	tracked := r.scratch.Unread()
	for _, t := range r.found {
		if tracked[t.ID] != "" {
			t.Version = h.version() + 1
			h = append(h, t)
		}
	}
	return h
}

// keepsRows reports whether a statement changes neither the columns nor the key of its table.
// With skipsUnknown, the stream must also be able to apply it again to the current definition.
func (p *proof) keepsRows(current *schema.Tracker, d schema.DDL, skipsUnknown bool) bool {
	if !schema.KeepsColumns(d, p.flavor) {
		return false
	}
	t := current.Table(schema.EffectsOf(d, p.flavor).Tables[0])
	if t == nil || !t.PrimaryKey { // a unique index may be the key
		return false
	}
	if !skipsUnknown {
		return true
	}
	added, err := p.apply(p.entries, d)
	return err == nil && !slices.ContainsFunc(added, func(t *schema.Table) bool { return t.Unread != "" })
}
