package cascade

import (
	"cmp"
	"slices"
	"strings"

	"cdcd/connector/internal/unlogged"
	"cdcd/event"
	"cdcd/schema"
)

// RenameColumns applies the column renames of a statement that the tracker is about to apply.
func (w *Watch) RenameColumns(d schema.DDL) {
	ids, _ := w.cfg.Tracker.Subjects(d)
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(ids) == 0 || (w.keys[ids[0]] == nil && w.graph[ids[0]] == nil && w.changes[ids[0]].Columns == nil) {
		return
	}
	origins, _ := w.cfg.Tracker.ColumnOrigins(d)
	id, names := ids[0], map[string]string{}
	for name, o := range origins {
		if o.Name != "" && o.Name != name {
			names[strings.ToLower(o.Name)] = name
		}
	}
	if len(names) == 0 {
		return
	}
	rename := func(columns []string) (renamed []string) {
		for _, old := range columns {
			renamed = append(renamed, cmp.Or(names[strings.ToLower(old)], old))
		}
		return renamed
	}
	w.editKeys(id, func(k *schema.ForeignKey) { k.Columns = rename(k.Columns) })
	w.editReferences(id, func(k *schema.ForeignKey) { k.Referenced = rename(k.Referenced) })
	if c := w.changes[id]; c.Columns != nil {
		c.Columns = rename(c.Columns)
		w.setChanges(id, c)
	}
}

func (w *Watch) editKeys(child schema.ID, edit func(*schema.ForeignKey)) {
	keys := slices.Clone(w.keys[child])
	for i := range keys {
		edit(&keys[i])
	}
	w.setKeys(child, keys)
}

// editReferences edits the keys that refer to a parent. They are also read again, because an earlier
// read may have seen the result of the statement.
func (w *Watch) editReferences(parent schema.ID, edit func(*schema.ForeignKey)) {
	children := map[schema.ID]bool{}
	for _, e := range w.graph[parent] {
		children[e.child] = true
	}
	for child := range children {
		w.editKeys(child, func(k *schema.ForeignKey) {
			if k.Parent == parent {
				edit(k)
			}
		})
		w.request(child)
	}
}

// Follow applies a statement that the tracker has applied, and requests the keys that it does not reveal.
func (w *Watch) Follow(d schema.DDL, before event.Position, changes []schema.Change) {
	t := w.cfg.Tracker
	ids, _ := t.Subjects(d)
	for _, ch := range changes {
		ids = append(ids, ch.ID)
	}
	if len(ids) == 0 {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.checkDeferred(ids)
	w.checkReplayed(ids[0], d, before)
	for _, ch := range changes {
		switch {
		case ch.Kind == schema.Dropped:
			w.forget(ch.ID)
		case ch.Kind == schema.Created && unlogged.CreatesTable(d, t.Flavor()):
			w.forget(ch.ID)
			w.created[ch.ID] = true
		}
	}
	w.alterKeys(ids[0], d)
	for _, r := range t.Renames(d) {
		w.renameTable(r)
	}
	unknown := t.Unread()
	for _, id := range ids {
		if w.altered != nil {
			w.altered[id] = true
		}
		delete(w.definitions, id)
		w.reviseTable(id)
		if _, ok := w.surplus[id]; ok || (t.Table(id) == nil && w.graph[id] != nil) {
			w.request(id)
		}
		if w.isCaptured(id) && (t.Table(id) != nil || unknown[id] != "") {
			w.need(id)
		}
	}
}

// forget removes a table, but not the keys that refer to its name.
func (w *Watch) forget(id schema.ID) {
	w.setKeys(id, nil)
	delete(w.created, id)
	if w.unreadable[id] {
		delete(w.unreadable, id)
		w.invalidate()
	}
	delete(w.surplus, id)
	delete(w.parents, id)
	if w.dormant {
		delete(w.pending, id)
	}
	if w.graph[id] == nil && !w.pending[id] {
		delete(w.needed, id)
	}
}

func (w *Watch) alterKeys(id schema.ID, d schema.DDL) {
	added, dropped := schema.ForeignKeys(d, w.cfg.Tracker.Flavor())
	if len(dropped) > 0 {
		w.setKeys(id, slices.DeleteFunc(slices.Clone(w.keys[id]), func(k schema.ForeignKey) bool { return containsFold(dropped, k.Name) }))
	}
	t := w.cfg.Tracker.Table(id)
	ignoresInline := w.cfg.Server.Flavor == event.MySQL && !w.cfg.Server.Release.AtLeast(9, 0, 0)
	for _, k := range added {
		if (k.Inline && ignoresInline) || (t != nil && t.Engine != "") { // only InnoDB has foreign keys
			continue
		}
		k.Parent = w.cfg.Tracker.Stored(k.Parent)
		w.noteParent(id, k.Parent)
		w.addKey(id, k)
		if k.Name == "" || k.Referenced == nil {
			w.request(id)
		}
	}
}

// renameTable moves the keys of a table, and those that refer to it.
func (w *Watch) renameTable(r schema.Rename) {
	if c, ok := w.changes[r.From]; ok {
		if _, used := w.changes[r.To]; used {
			c = changes{Deleted: true, AnyColumn: true}
		}
		c.Columns = slices.Clone(c.Columns)
		w.setChanges(r.To, c)
	}
	w.editReferences(r.From, func(k *schema.ForeignKey) { k.Parent = r.To })
	moved := w.keys[r.From]
	w.forget(r.From)
	for _, k := range moved {
		if strings.HasPrefix(k.Name, r.From.Name+"_ibfk_") {
			k.Name = r.To.Name + strings.TrimPrefix(k.Name, r.From.Name)
		}
		w.addKey(r.To, k)
	}
	w.request(r.To)
}
