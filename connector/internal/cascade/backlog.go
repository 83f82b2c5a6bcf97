package cascade

import (
	"encoding/json"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"strings"

	"cdcd/binlog"
	"cdcd/schema"
)

// The names of stored notes.
const (
	backlogNote = "cascade-backlog" // a storedBacklog, or overflow
	keysNote    = "cascade-keys/"   // precedes a table; the value has a checksum of each key
)

const (
	maxBacklogNote = 8 << 10 // in bytes
	overflow       = "1"
)

// backlog holds the changes that the stream has passed while some keys were unread.
type backlog struct {
	changes  map[schema.ID]changes
	archived bool // it includes rows that the archive omits
	mixed    bool // those rows may come from a chain with another filter than the open one
	lost     bool // an earlier session ended with a backlog that was too large to store
}

// changes summarizes the deletes and updates of one table.
type changes struct {
	Deleted   bool     `json:"deleted,omitempty"`
	AnyColumn bool     `json:"any,omitempty"`
	Columns   []string `json:"columns,omitempty"`
	// Unnamed has the indexes of the columns, out of Width, that changed while the definition was unknown.
	Unnamed []int `json:"unnamed,omitempty"`
	Width   int   `json:"width,omitempty"`
}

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
		c.Deleted = c.Deleted || ok && (c.AnyColumn || slices.Contains(c.Unnamed, period[1]))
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

type storedBacklog struct {
	Tables   []storedChanges `json:"tables,omitempty"`
	Archived bool            `json:"archived,omitempty"`
}

type storedChanges struct {
	schema.ID
	changes
}

func parseBacklog(note string) backlog {
	var s storedBacklog
	b := backlog{changes: map[schema.ID]changes{}, lost: note != "" && json.Unmarshal([]byte(note), &s) != nil}
	for _, t := range s.Tables {
		b.changes[t.ID] = t.changes
	}
	b.archived, b.mixed = s.Archived, s.Archived
	return b
}

func (w *Watch) storeBacklog() {
	if w.lost || w.cfg.Marks.Note(backlogNote) == overflow {
		return
	}
	s := storedBacklog{Archived: w.archived}
	for _, id := range slices.SortedFunc(maps.Keys(w.changes), compareIDs) {
		s.Tables = append(s.Tables, storedChanges{id, w.changes[id]})
	}
	note, err := json.Marshal(s)
	if err != nil || len(note) > maxBacklogNote {
		note = []byte(overflow)
	}
	w.cfg.Marks.SetNote(backlogNote, string(note))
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
		if !c.mayBeDeferred() || !isSubject(id) && !slices.ContainsFunc(w.graph.findReachable(id), isSubject) {
			continue
		}
		if w.setChanges(id, c.resolve(w.definitions[id])); w.pending[id] {
			w.checkChanges(id, w.changes[id])
		}
	}
}

// sumKeys omits the names of the keys, which an online schema change does not keep.
func sumKeys(keys []schema.ForeignKey) (sums []string) {
	for _, k := range keys {
		text := strings.Join(append([]string{k.Parent.String(), k.OnDelete, k.OnUpdate}, k.Referenced...), ",")
		sums = append(sums, fmt.Sprintf("%08x", crc32.ChecksumIEEE([]byte(strings.ToLower(text)))))
	}
	slices.Sort(sums)
	return slices.Compact(sums)
}

func (w *Watch) storeKeys(id schema.ID) {
	if name := keysNote + id.String(); w.needed[id] && w.earlier[name] == "" && !w.cfg.Logged {
		w.cfg.Marks.SetNote(name, strings.Join(sumKeys(w.keys[id]), " "))
	}
}

// compareEarlier marks a table and its descendants if the server lacks a key that the previous session
// knew. The stream cannot check the rows before the DDL that removed the key.
func (w *Watch) compareEarlier(id schema.ID, current []schema.ForeignKey) {
	name := keysNote + id.String()
	if w.earlier[name] == "" || w.cfg.Logged {
		return
	}
	sums := sumKeys(current)
	if slices.ContainsFunc(strings.Fields(w.earlier[name]), func(sum string) bool { return !slices.Contains(sums, sum) }) {
		w.markMissed(id, id)
	}
	delete(w.earlier, name)
	w.storeKeys(id)
}
