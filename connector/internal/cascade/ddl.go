package cascade

import (
	"context"
	"slices"
	"strings"

	"cdcd/connector/internal/confirm"
	"cdcd/connector/internal/unlogged"
	"cdcd/event"
	"cdcd/internal/mark"
	"cdcd/schema"
	"cdcd/source"
)

// RenameColumns applies the column renames of a statement that the tracker is about to apply.
func (w *Watch) RenameColumns(d schema.DDL) {
	ids, _ := w.cfg.Tracker.Subjects(d)
	if len(ids) == 0 || !w.isLinked(ids[0]) {
		return
	}
	origins, _ := w.cfg.Tracker.ColumnOrigins(d)
	rename := func(columns []string) {
		for i, old := range columns {
			for name, o := range origins {
				if strings.EqualFold(o.Name, old) {
					columns[i] = name
				}
			}
		}
	}
	for _, k := range w.keys[ids[0]] {
		rename(k.Columns)
	}
	for _, e := range w.graph[ids[0]] {
		rename(e.Referenced) // w.keys shares the slice
	}
}

func (w *Watch) isLinked(id schema.ID) bool { return w.keys[id] != nil || w.graph[id] != nil }

// Follow applies a statement that the tracker has applied, and reads the keys that it does not reveal.
// It returns only errors that a retry may fix.
func (w *Watch) Follow(ctx context.Context, d schema.DDL, before event.Position, changes []schema.Change) error {
	t := w.cfg.Tracker
	ids, _ := t.Subjects(d)
	for _, ch := range changes {
		ids = append(ids, ch.ID)
	}
	if len(ids) == 0 {
		return nil
	}
	added, dropped := schema.ForeignKeys(d, t.Flavor())
	renames, linked := t.Renames(d), slices.ContainsFunc(ids, w.isLinked)
	lags := confirm.Precedes(before, w.loadedAt)
	if lags {
		w.markMissed(d, ids[0], dropped, renames)
	}
	for _, ch := range changes {
		if ch.Kind == schema.Dropped || ch.Kind == schema.Created && unlogged.CreatesTable(d, t.Flavor()) {
			delete(w.keys, ch.ID)
			if w.complete[ch.ID] = true; ch.Kind == schema.Dropped {
				delete(w.complete, ch.ID)
			}
		}
	}
	w.alterKeys(ids[0], added, dropped)
	for _, r := range renames {
		w.renameTable(r, lags)
	}
	unknown := t.Unread()
	ids = slices.DeleteFunc(ids, func(id schema.ID) bool { return t.Table(id) == nil && unknown[id] == "" })
	incomplete := w.findIncomplete(ids)
	if err := w.dialAndRead(ctx, incomplete); err != nil {
		return err
	}
	if linked || len(added)+len(incomplete) > 0 {
		w.compile()
	}
	return nil
}

func (w *Watch) dialAndRead(ctx context.Context, ids []schema.ID) error {
	if len(ids) == 0 {
		return nil
	}
	srv, err := source.Dial(ctx, w.cfg.Connector.Source())
	if err != nil {
		return w.tolerate(err)
	}
	defer func() { _ = srv.Quit() }()
	return w.read(ctx, srv, ids)
}

// markMissed handles a statement that ran before Load. The rows that precede it were checked without
// the keys that it drops, and without the old names of parents.
func (w *Watch) markMissed(d schema.DDL, subject schema.ID, dropped []string, renames []schema.Rename) {
	var tables []schema.ID
	if len(dropped) > 0 {
		tables = append(w.graph.findReachable(subject), subject)
	}
	for _, r := range renames {
		if !confirm.IsShadowName(r.From, r.To) {
			tables = append(tables, w.graph.findReachable(r.To)...)
		}
	}
	if c := w.newCascade(tables, "changes may have cascaded through a foreign key that DDL changed before cdcd could read it"); c.Outputs != nil {
		w.cfg.Marks.Add(mark.Cause{Reason: mark.Cascade, Outputs: c.Outputs, Position: d.Group}, c.Text)
	}
}

func (w *Watch) alterKeys(id schema.ID, added []schema.ForeignKey, dropped []string) {
	w.removeKeys(id, func(k schema.ForeignKey) bool { return containsFold(dropped, k.Name) })
	t := w.cfg.Tracker.Table(id)
	if t == nil && w.graph[id] != nil { // its definition in Untracked is outdated
		delete(w.complete, id)
	}
	ignoresInline := w.cfg.Server.Flavor == event.MySQL && !w.cfg.Server.Release.AtLeast(9, 0, 0)
	for _, k := range added {
		if k.Inline && ignoresInline || t != nil && t.Engine != "" { // only InnoDB has foreign keys
			continue
		}
		if w.addKey(id, k); k.Name == "" {
			delete(w.complete, id)
		}
	}
}

// renameTable moves the keys of a table, and those that refer to it. The server's keys are read again,
// because Load may have seen the result of the statement.
func (w *Watch) renameTable(r schema.Rename, lags bool) {
	moved := w.keys[r.From]
	w.complete[r.To] = w.complete[r.From] && moved == nil && !lags && w.cfg.Tracker.Tracks(r.To)
	delete(w.complete, r.From)
	delete(w.keys, r.From)
	for _, k := range moved {
		if strings.HasPrefix(k.Name, r.From.Name+"_ibfk_") {
			k.Name = r.To.Name + strings.TrimPrefix(k.Name, r.From.Name)
		}
		w.addKey(r.To, k)
	}
	for child, keys := range w.keys {
		for i := range keys {
			if keys[i].Parent == r.From {
				keys[i].Parent = r.To
				delete(w.complete, child)
			}
		}
	}
}
