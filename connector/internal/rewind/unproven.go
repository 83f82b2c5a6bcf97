package rewind

import (
	"context"
	"slices"
	"strings"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/schema"
)

// ForgetChanged returns the history entries that mark a table as unknown if DDL between cfg.Start and
// end may have changed its columns, or has removed it. The current argument holds the definitions at end, which
// could mislabel earlier rows of such a table. Statements are applied to scratch. skipsUnknown is set if the
// stream skips the rows of a table whose definition it loses, instead of stopping. visit receives each
// statement that may change a definition.
func ForgetChanged(ctx context.Context, cfg binlog.Config, end event.Position, current, scratch *schema.Tracker, skipsUnknown bool, visit func(schema.DDL)) (entries []*schema.Table, _ error) {
	p := &proof{entries: sortByVersion(current.Versions()), tracker: scratch, flavor: scratch.Flavor(), unknown: map[schema.ID]schema.DDL{}}
	loaded, removed := len(p.entries), removedTables{current: current, seen: map[schema.ID]bool{}}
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
	for _, t := range append(p.entries[loaded:], removed.entries(scratch)...) {
		if !t.ID.IsDatabase() {
			version := current.Version() + schema.Version(len(entries)+1)
			entries = append(entries, &schema.Table{ID: t.ID, Dropped: true, Unread: t.Unread, Version: version})
		}
	}
	return entries, err
}

// removedTables finds the tables that existed before a sequence of statements, but not after it. Without
// an entry, the stream would take them for views: it would not report their removal, and would lose track
// of the tables that result from them.
type removedTables struct {
	current *schema.Tracker
	seen    map[schema.ID]bool
	ids     []schema.ID
}

func (r *removedTables) addStatement(d schema.DDL) {
	for _, rename := range r.current.Renames(d) {
		r.addTable(rename.From, true)
		r.addTable(rename.To, false)
	}
	for _, part := range schema.Outline(d, r.current.Flavor()) {
		switch part.Kind { //nolint:exhaustive // the other kinds keep the table
		case schema.PartDrop:
			r.addTable(part.ID, true)
		case schema.PartCreate:
			if created, _ := r.current.Subjects(d); len(created) > 0 {
				r.addTable(created[0], false)
			}
		}
	}
}

// addTable records whether a table existed at its first mention.
func (r *removedTables) addTable(id schema.ID, existed bool) {
	if id = r.current.Stored(id); existed && !r.seen[id] && r.current.Table(id) == nil {
		r.ids = append(r.ids, id)
	}
	r.seen[id] = true
}

// entries returns a history entry for each of the tables that scratch tracks.
func (r *removedTables) entries(scratch *schema.Tracker) (entries []*schema.Table) {
	for _, id := range r.ids {
		t := &schema.Table{ID: id, Unread: "the table was dropped or renamed before the definitions were loaded"}
		scratch.Put(t)
		entries = append(entries, t)
	}
	scratch.Untrack()
	tracked := scratch.Unread()
	return slices.DeleteFunc(entries, func(t *schema.Table) bool { return tracked[t.ID] == "" })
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

// IsUnproven reports whether err is about a table that this package has marked as unknown. The
// schema history stores only the text of that reason.
func IsUnproven(err error) bool { return strings.Contains(err.Error(), lacksDefinition) }
