package cascade

import (
	"hash/crc32"
	"maps"
	"slices"
	"strings"

	"cdcd/binlog"
	"cdcd/internal/mark/note"
	"cdcd/schema"
)

// backlog holds the changes that the stream has passed while some keys were unread.
type backlog struct {
	changes  map[schema.ID]changes
	archived bool // it includes rows that the archive omits
	mixed    bool // those rows may come from a chain with another filter than the open one
	lost     bool // an earlier session ended with a backlog that was too large to store
}

// changes summarizes the deletes and updates of one table.
type changes note.Changes

// add takes the arguments of [binlog.Parent.Observe], and returns c with that change.
func (c changes) add(p *binlog.Parent, deleted bool, changed []bool) (_ changes, grown bool) {
	old := c
	switch {
	case deleted:
		c.Deleted = true
	case changed == nil, p.Table == nil && c.Unnamed != nil && c.Width != len(changed):
		c.AnyColumn = true
	}
	for i, differs := range changed {
		switch {
		case !differs || c.AnyColumn:
		case p.Table == nil && !slices.Contains(c.Unnamed, i):
			c.Unnamed, c.Width = append(c.Unnamed, i), len(changed)
		case p.Table != nil && !slices.Contains(c.Columns, p.Table.Columns[i].Name):
			c.Columns = append(c.Columns, p.Table.Columns[i].Name)
		}
	}
	return c, c.Deleted != old.Deleted || c.AnyColumn != old.AnyColumn || len(c.Columns)+len(c.Unnamed) > len(old.Columns)+len(old.Unnamed)
}

// mayBeDeferred reports whether updates may await the table's definition.
func (c changes) mayBeDeferred() bool { return c.AnyColumn || c.Unnamed != nil }

// resolve returns c with names for the unnamed columns. t may be nil.
func (c changes) resolve(t *schema.Table) changes {
	for _, i := range c.Unnamed {
		if t == nil || len(t.Columns) != c.Width {
			c.AnyColumn = true
		} else {
			c.Columns = append(slices.Clip(c.Columns), t.Columns[i].Name)
		}
	}
	if t != nil && c.Unnamed != nil { // a system-versioned table logs a delete as an update of its row end
		period, ok := t.RowTimes()
		c.Deleted = c.Deleted || (ok && (c.AnyColumn || slices.Contains(c.Unnamed, period[1])))
	}
	c.Unnamed = nil
	return c
}

// findUnchanged returns the columns that a key can refer to, and that c lacks. t may be nil.
func (c changes) findUnchanged(t *schema.Table) (columns []int) {
	if t == nil || c.AnyColumn {
		return nil
	}
	for i := range t.Columns {
		name := t.Columns[i].Name
		if !slices.Contains(c.Columns, name) && slices.ContainsFunc(t.Indexes, func(x schema.Index) bool { return slices.Contains(x.Columns, name) }) {
			columns = append(columns, i)
		}
	}
	return columns
}

func newBacklog(stored note.Backlog) backlog {
	b := backlog{changes: map[schema.ID]changes{}, archived: stored.Archived, mixed: stored.Archived, lost: stored.Overflow}
	for _, t := range stored.Tables {
		b.changes[t.ID] = changes(t.Changes)
	}
	return b
}

func (w *Watch) hasStoredBacklog() bool {
	_, exists := note.CascadeBacklog.Lookup(w.cfg.Marks)
	return exists
}

func (w *Watch) storeBacklog() {
	if w.lost || note.CascadeBacklog.Get(w.cfg.Marks).Overflow {
		return
	}
	stored := note.Backlog{Archived: w.archived}
	for _, id := range slices.SortedFunc(maps.Keys(w.changes), compareIDs) {
		stored.Tables = append(stored.Tables, note.TableChanges{ID: id, Changes: note.Changes(w.changes[id])})
	}
	note.CascadeBacklog.Set(w.cfg.Marks, stored)
}

func (w *Watch) setChanges(id schema.ID, c changes) {
	w.changes[id] = c
	delete(w.parents, id)
	w.storeBacklog()
}

// observe implements [binlog.Parent.Observe].
func (w *Watch) observe(id schema.ID, p *binlog.Parent, deleted bool, changed []bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	outdated := w.parents[id] != p // keys may have arrived since the call of Parent
	if c, grown := w.changes[id].add(p, deleted, changed); grown {
		w.setChanges(id, c)
	}
	if outdated {
		w.checkBacklog()
		w.finishReads()
	}
}

func (w *Watch) mark(c binlog.Cascade) {
	for _, cause := range c.Causes() {
		if cause.Outputs != nil {
			w.cfg.Marks.Add(cause, c.Text)
		}
	}
}

// checkBacklog applies the known keys to the backlog.
func (w *Watch) checkBacklog() {
	if w.lost {
		var children []schema.ID
		for parent := range w.graph {
			children = append(children, w.findDamagedBelow(parent)...)
		}
		w.mark(w.newCascade(children, "the connector stopped before it could check its changes for cascades"))
	}
	if w.archived {
		w.mark(w.findUnarchived())
	}
	for id, c := range w.changes {
		w.checkChanges(id, c)
	}
	for id := range w.unreadable {
		if len(w.changes) > 0 || w.lost {
			w.mark(w.newCascade(append(w.findOwn(id), w.findDamagedBelow(id)...), "a change"+mayHaveCascaded+adviseGrant(id)))
		}
	}
}

func (w *Watch) checkChanges(id schema.ID, c changes) {
	if !w.pending[id] {
		c = c.resolve(w.definitions[id])
	}
	updated := slices.DeleteFunc(slices.Clone(w.graph[id]), func(e *edge) bool { return !c.AnyColumn && (c.Columns == nil || !e.refersToAny(c.Columns)) })
	text := "a change in " + id.String() + mayHaveCascaded
	w.mark(w.newCascade(w.findDamaged(false, updated...), text))
	if c.Deleted {
		w.mark(w.newDelete(id, nil, text))
	}
}

// checkDeferred checks the updates that await a definition, before DDL changes it or the keys below it.
func (w *Watch) checkDeferred(subjects []schema.ID) {
	isSubject := func(id schema.ID) bool { return slices.Contains(subjects, id) }
	for id, c := range w.changes {
		if !c.mayBeDeferred() || (!isSubject(id) && !slices.ContainsFunc(w.graph.findReachable(id), isSubject)) {
			continue
		}
		w.setChanges(id, c.resolve(w.definitions[id]))
		if w.pending[id] {
			w.checkChanges(id, w.changes[id])
		}
	}
}

// sumKeys omits the names of the keys, which an online schema change does not keep.
func sumKeys(keys []schema.ForeignKey) (sums []uint32) {
	for _, k := range keys {
		text := strings.Join(append([]string{k.Parent.String(), k.OnDelete, k.OnUpdate}, k.Referenced...), ",")
		sums = append(sums, crc32.ChecksumIEEE([]byte(strings.ToLower(text))))
	}
	slices.Sort(sums)
	return slices.Compact(sums)
}

func (w *Watch) storeKeys(id schema.ID) {
	if stored := note.CascadeKeys.Of(id); w.needed[id] && !w.earlier[stored.Name] && !w.cfg.Logged {
		stored.Set(w.cfg.Marks, sumKeys(w.keys[id]))
	}
}

// compareEarlier marks a table and its descendants if the server lacks a key that the previous session
// knew. The stream cannot check the rows before the DDL that removed the key.
func (w *Watch) compareEarlier(id schema.ID, current []schema.ForeignKey) {
	stored := note.CascadeKeys.Of(id)
	if !w.earlier[stored.Name] || w.cfg.Logged {
		return
	}
	sums := sumKeys(current)
	if slices.ContainsFunc(stored.Get(w.cfg.Marks), func(sum uint32) bool { return !slices.Contains(sums, sum) }) {
		w.markMissed(id, id)
	}
	delete(w.earlier, stored.Name)
	w.storeKeys(id)
}
