package cascade

import (
	"cmp"
	"slices"
	"strings"
	"sync"

	"cdcd/binlog"
	"cdcd/connector/config"
	"cdcd/connector/internal/advice"
	"cdcd/connector/internal/routing"
	"cdcd/event"
	"cdcd/internal/mark"
	"cdcd/internal/mark/note"
	"cdcd/schema"
	"cdcd/source"
)

// Config holds the dependencies of a [Watch].
type Config struct {
	Connector *config.Config
	Server    source.ServerInfo
	Start     event.Position // the stream's first position
	Tracker   *schema.Tracker
	Untracked *schema.Tracker // empty; it receives the parents that Tracker lacks
	Marks     *mark.Recorder
	Logged    bool // the server and its sources log cascades
	// IsPermanent reports whether a retry cannot fix an error.
	IsPermanent func(error) bool
	// Report receives the keys of captured tables whose cascades may not be logged, and an
	// error that may have hidden others.
	Report func(advice.CascadingKeys, error)
}

// Watch knows the foreign keys that lead to the captured tables of one session. It implements
// [binlog.Cascades]. Only Run, which does not use Config.Tracker, may be concurrent with the other methods.
type Watch struct {
	cfg  Config
	wake chan struct{} // signals work for Run

	mu          sync.Mutex           // guards the fields below
	keys        advice.CascadingKeys // the slices are immutable
	graph       graph
	needed      map[schema.ID]bool          // the captured tables and their ancestors
	created     map[schema.ID]bool          // the tables whose keys the stream has shown
	unreadable  map[schema.ID]bool          // the tables whose keys the server refuses to show
	definitions map[schema.ID]*schema.Table // the uncaptured ancestors' definitions
	earlier     map[note.Name]bool          // the previous session's notes of the unread tables
	chain       func(schema.ID) bool        // see SwitchChain
	revisions
	reads
	backlog
	replay

	parents    map[schema.ID]*binlog.Parent // caches the results of Parent
	unarchived *binlog.Cascade              // caches the result of Unarchived
}

// NewWatch returns a Watch for a stream that starts at the tracker's position.
func NewWatch(cfg Config) *Watch {
	w := &Watch{
		cfg: cfg, wake: make(chan struct{}, 1), keys: advice.CascadingKeys{}, graph: graph{},
		needed: map[schema.ID]bool{}, created: map[schema.ID]bool{}, unreadable: map[schema.ID]bool{}, definitions: map[schema.ID]*schema.Table{},
		earlier: note.CascadeKeys.Names(cfg.Marks), parents: map[schema.ID]*binlog.Parent{},
		reads:     reads{pending: map[schema.ID]bool{}, surplus: advice.CascadingKeys{}},
		revisions: revisions{changed: make(chan struct{}, 1), tables: map[schema.ID]uint64{}},
		backlog:   newBacklog(note.CascadeBacklog.Get(cfg.Marks)),
	}
	w.dormant = cfg.Logged && !w.hasStoredBacklog()
	w.loadHorizon()
	for _, id := range routing.ListExisting(cfg.Tracker) {
		if w.isCaptured(id) {
			w.need(id)
		}
	}
	w.provisional = w.provisional && len(w.pending) > 0
	return w
}

func (w *Watch) isCaptured(id schema.ID) bool {
	return routing.PublishesRows(w.cfg.Connector.Filter, id)
}

// need requests the unknown keys of a table and its ancestors.
func (w *Watch) need(id schema.ID) {
	if w.needed[id] {
		return
	}
	w.needed[id] = true
	if !w.created[id] {
		w.request(id)
	}
	w.setKeys(id, w.keys[id])
}

// setKeys replaces the keys of a table.
func (w *Watch) setKeys(child schema.ID, keys []schema.ForeignKey) {
	if len(keys)+len(w.keys[child]) == 0 {
		return
	}
	for _, k := range w.keys[child] {
		if w.graph[k.Parent] = slices.DeleteFunc(w.graph[k.Parent], func(e *edge) bool { return e.child == child }); len(w.graph[k.Parent]) == 0 {
			delete(w.graph, k.Parent)
		}
	}
	w.keys[child] = keys
	if len(keys) == 0 {
		delete(w.keys, child)
	}
	for _, k := range keys {
		w.graph[k.Parent] = append(w.graph[k.Parent], &edge{k, child})
		if w.needed[child] {
			w.need(k.Parent)
		}
	}
	w.storeKeys(child)
	w.invalidate()
	w.notify()
}

func (w *Watch) invalidate() {
	clear(w.parents)
	w.unarchived = nil
	w.revise()
}

// addKey replaces a key that differs only in a name that the server generates. It returns true for any other key.
func (w *Watch) addKey(child schema.ID, k schema.ForeignKey) (isNew bool) {
	others := slices.DeleteFunc(slices.Clone(w.keys[child]), func(old schema.ForeignKey) bool {
		return (old.Name == "" || strings.EqualFold(old.Name, k.Name)) && old.Parent == k.Parent &&
			old.OnDelete == k.OnDelete && old.OnUpdate == k.OnUpdate && slices.EqualFunc(old.Columns, k.Columns, strings.EqualFold)
	})
	isNew = len(others) == len(w.keys[child])
	w.setKeys(child, append(others, k))
	return isNew
}

// findDamaged returns the tables of [graph.walk], without those that only lose rows which their topics are
// meant to keep.
func (w *Watch) findDamaged(deleted bool, keys ...*edge) (tables []schema.ID) {
	w.graph.walk(deleted, keys, func(child schema.ID, removes bool) {
		if !removes || !w.cfg.Connector.Filter.OutlivesRows(child) {
			tables = append(tables, child)
		}
	})
	return tables
}

// findDamagedBelow is like findDamaged for any change of a parent.
func (w *Watch) findDamagedBelow(parent schema.ID) []schema.ID {
	return append(w.findDamaged(true, w.graph[parent]...), w.findDamaged(false, w.graph[parent]...)...)
}

func (w *Watch) newCascade(tables []schema.ID, text string) binlog.Cascade {
	c, seen := binlog.Cascade{Text: text}, map[schema.ID]bool{}
	for _, id := range tables {
		if !seen[id] {
			seen[id], c.Outputs = true, append(c.Outputs, w.cfg.Marks.Outputs(id, mark.Cascade)...)
		}
	}
	return c
}

// newDelete returns the effect of a delete in a parent, which may also change some other tables in any way.
func (w *Watch) newDelete(parent schema.ID, others []schema.ID, text string) binlog.Cascade {
	w.graph.walk(true, w.graph[parent], func(child schema.ID, removes bool) {
		if !removes {
			others = append(others, child)
		}
	})
	c := w.newCascade(others, text)
	removed := slices.DeleteFunc(w.findDamaged(true, w.graph[parent]...), func(id schema.ID) bool { return slices.Contains(others, id) })
	c.Removed = w.newCascade(removed, "").Outputs
	return c
}

// Unarchived implements [binlog.Cascades].
func (w *Watch) Unarchived() *binlog.Cascade {
	w.lockAfterRead()
	defer w.mu.Unlock()
	if !w.cfg.Logged {
		w.noteChange(nil)
	}
	if len(w.pending) > 0 && !w.cfg.Logged && !w.archived {
		w.archived = true
		w.storeBacklog()
	}
	if w.unarchived == nil {
		w.unarchived = new(w.findUnarchived())
	}
	return w.unarchived
}

// Unread returns the possible effect of an XA branch whose rows the binlog reader has not seen.
func (w *Watch) Unread() *binlog.Cascade {
	w.Unarchived() // adds to the backlog of the keys that are not known yet
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.archived { // the backlog must cover the captured parents too
		w.mixed, w.unarchived = true, nil
	}
	return new(w.findUnseen(func(schema.ID) bool { return false }, "an XA branch that was prepared before a restart"+mayHaveCascaded))
}

// SwitchChain sets the filter of the archived chain that the stream reads next. nil means the connector's.
func (w *Watch) SwitchChain(filter func(schema.ID) bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.mixed = w.mixed || (w.archived && (filter != nil || w.chain != nil))
	w.chain, w.unarchived = filter, nil
}

// isArchived reports whether the archive has the rows of a table.
func (w *Watch) isArchived(id schema.ID) bool {
	return w.cfg.Connector.Filter.Table(id) && (w.chain == nil || w.chain(id)) && !w.mixed
}

func (w *Watch) findUnarchived() binlog.Cascade {
	text := "changes may have cascaded from an uncaptured table, whose rows the binlog archive lacks"
	if w.mixed {
		text += ", or from an XA branch that was prepared before a restart"
	}
	return w.findUnseen(w.isArchived, text)
}

// findUnseen returns the possible effect of changes in the parents whose rows the stream does not see.
func (w *Watch) findUnseen(isSeen func(schema.ID) bool, text string) binlog.Cascade {
	var hidden []schema.ID
	for parent := range w.graph {
		if !w.cfg.Logged && !isSeen(parent) {
			hidden = append(hidden, w.findDamagedBelow(parent)...)
		}
	}
	hint := ""
	for id := range w.unreadable { // its parent may be uncaptured too
		if !w.cfg.Logged {
			hidden, hint = slices.Concat(hidden, w.findOwn(id), w.findDamagedBelow(id)), adviseGrant(id)
		}
	}
	return w.newCascade(hidden, text+hint)
}

// Parent implements [binlog.Cascades].
func (w *Watch) Parent(id schema.ID, txn *event.Txn) *binlog.Parent {
	w.activate()
	w.lockAfterRead()
	defer w.mu.Unlock()
	w.noteChange(txn)
	w.removeSurplus(txn)
	if w.graph[id] == nil && len(w.pending)+len(w.unreadable) == 0 {
		return nil
	}
	t := cmp.Or(w.cfg.Tracker.Table(id), w.definitions[id])
	if p := w.parents[id]; p == nil || p.Table != t {
		w.parents[id] = w.newParent(id, t)
	}
	return w.parents[id]
}

const mayHaveCascaded = " may have cascaded through a foreign key without row events"

func adviseGrant(id schema.ID) string {
	return "; cdcd cannot read " + id.String() + ", so GRANT SELECT on it or repair it, and restart the connector"
}

// findOwn returns an unreadable table if its unknown keys can affect its own outputs.
func (w *Watch) findOwn(id schema.ID) []schema.ID {
	if w.cfg.Logged || !w.isCaptured(id) {
		return nil
	}
	return []schema.ID{id}
}

// newParent describes a table whose definition t may be nil.
func (w *Watch) newParent(id schema.ID, t *schema.Table) *binlog.Parent {
	p, text := &binlog.Parent{Table: t}, id.String()+mayHaveCascaded
	addUpdate := func(tables []schema.ID, columns []int, hint string) {
		if c := w.newCascade(tables, "an update of "+text+hint); c.Outputs != nil {
			c.Columns = columns
			p.Updates = append(p.Updates, c)
		}
	}
	var doubtful []schema.ID
	hint := ""
	if w.unreadable[id] {
		hint = adviseGrant(id)
	}
	for _, e := range w.graph[id] {
		if t != nil || !w.pending[id] { // otherwise the update joins the backlog
			addUpdate(w.findDamaged(false, e), e.findReferenced(t), hint)
		}
	}
	for hidden := range w.unreadable { // it may refer to the primary key of any table but its descendants
		own, below := w.findOwn(hidden), w.graph.findReachable(hidden)
		if (own != nil || (hidden != id && len(below) > 0)) && !slices.Contains(below, id) {
			doubtful, hint = slices.Concat(doubtful, own, w.findDamagedBelow(hidden)), adviseGrant(hidden)
			addUpdate(append(own, w.findDamaged(false, w.graph[hidden]...)...), new(edge).findReferenced(t), hint)
		}
	}
	p.Delete = w.newDelete(id, doubtful, "a delete in "+text+hint)
	w.addObserver(id, p)
	return p
}

// addObserver makes p detect the deletes of a system-versioned table, and add to the backlog.
func (w *Watch) addObserver(id schema.ID, p *binlog.Parent) {
	t, rowEnd := p.Table, -1
	if t != nil && w.cfg.Server.Flavor == event.MariaDB {
		if period, ok := t.RowTimes(); ok { // a system-versioned table logs a delete as an update of its row end
			rowEnd = period[1]
			p.Updates = append(p.Updates, binlog.Cascade{Outputs: p.Delete.Outputs, Removed: p.Delete.Removed, Text: p.Delete.Text, Columns: period[1:]})
		}
	}
	if len(w.pending) > 0 {
		p.Observed = w.changes[id].findUnchanged(t)
		p.Observe = func(deleted bool, changed []bool) {
			w.observe(id, p, deleted || (rowEnd >= 0 && (len(changed) <= rowEnd || changed[rowEnd])), changed)
		}
	}
}
