package cascade

import (
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"strings"

	"cdcd/binlog"
	"cdcd/internal/mark"
	"cdcd/schema"
)

// The names of stored notes.
const (
	backlogNote = "cascade-backlog" // exists while the backlog is not empty
	keysNote    = "cascade-keys/"   // precedes a table; the value has a checksum of each key
)

// backlog holds the changes that the stream has passed while some keys were unread.
type backlog struct {
	changes  map[schema.ID]*changes
	archived bool // it includes rows that the archive omits
	lost     bool // an earlier session ended with a backlog
}

// changes summarizes the deletes and updates of one table.
type changes struct {
	deleted, anyColumn bool
	columns            []string
}

func (w *Watch) storeBacklog() { w.cfg.Marks.SetNote(backlogNote, "1") }

// observe implements [binlog.Parent.Observe].
func (w *Watch) observe(id schema.ID, p *binlog.Parent, deleted bool, changed []bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	c := w.changes[id]
	if c == nil {
		c = &changes{}
		w.changes[id] = c
		w.storeBacklog()
	}
	c.deleted, c.anyColumn = c.deleted || deleted, c.anyColumn || !deleted && changed == nil
	for i, differs := range changed {
		if name := p.Table.Columns[i].Name; differs && !slices.Contains(c.columns, name) {
			c.columns = append(c.columns, name)
		}
	}
	if w.parents[id] != p { // keys have arrived since the call of Parent
		w.checkBacklog()
		w.finishReads()
	}
}

func (w *Watch) mark(c binlog.Cascade) {
	if c.Outputs != nil {
		w.cfg.Marks.Add(mark.Cause{Reason: mark.Cascade, Outputs: c.Outputs, Recurs: true}, c.Text)
	}
}

// checkBacklog applies the known keys to the backlog.
func (w *Watch) checkBacklog() {
	if w.lost {
		w.mark(w.newCascade(slices.Collect(maps.Keys(w.keys)), "the connector stopped before it could check its changes for cascades"))
	}
	if w.archived {
		w.mark(w.findUnarchived())
	}
	for id, c := range w.changes {
		updated := slices.DeleteFunc(slices.Clone(w.graph[id]), func(e *edge) bool { return !c.anyColumn && (c.columns == nil || !e.refersToAny(c.columns)) })
		tables := w.graph.findChanged(false, updated...)
		if c.deleted {
			tables = append(tables, w.graph.findChanged(true, w.graph[id]...)...)
		}
		w.mark(w.newCascade(tables, "a change in "+id.String()+mayHaveCascaded))
	}
	for id := range w.unreadable {
		if len(w.changes) > 0 {
			w.mark(w.newCascade(w.graph.findReachable(id), "a change"+mayHaveCascaded+adviseGrant(id)))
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
		w.mark(w.newCascade(append(w.graph.findReachable(id), id), "changes may have cascaded through a foreign key that DDL changed before cdcd could read it"))
		w.changes[id] = &changes{deleted: true, anyColumn: true} // for the descendants that are still unread
	}
	delete(w.earlier, name)
	w.storeKeys(id)
}
