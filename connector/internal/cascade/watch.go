package cascade

import (
	"context"
	"maps"
	"slices"
	"strings"

	"cdcd/binlog"
	"cdcd/connector/config"
	"cdcd/connector/internal/advice"
	"cdcd/connector/internal/routing"
	"cdcd/connector/internal/scope"
	"cdcd/event"
	"cdcd/internal/mark"
	"cdcd/schema"
	"cdcd/source"
)

// Config holds the dependencies of a [Watch].
type Config struct {
	Connector *config.Config
	Server    source.ServerInfo
	Tracker   *schema.Tracker
	Untracked *schema.Tracker // empty; it receives the parents that Tracker lacks
	Marks     *mark.Recorder
	// IsPermanent reports whether a retry cannot fix an error.
	IsPermanent func(error) bool
	// Report receives the keys of captured tables whose cascades may not be logged, and a permanent
	// error that may have hidden others.
	Report func(advice.CascadingKeys, error)
}

// Watch knows the foreign keys that lead to the captured tables of one session. It implements
// [binlog.Cascades], and is not safe for concurrent use.
type Watch struct {
	cfg      Config
	scope    *scope.Scope
	logged   bool           // the server and its sources log cascades
	loadedAt event.Position // the keys include the DDL before it; zero if logged is set

	keys     advice.CascadingKeys
	complete map[schema.ID]bool // the tables whose keys need not be read
	failure  error              // has yet to be reported

	graph      graph
	parents    map[schema.ID]*binlog.Parent
	unarchived binlog.Cascade
}

// Load reads the foreign keys. It returns only errors that a retry may fix.
func Load(ctx context.Context, cfg Config, srv *source.Server) (w *Watch, err error) {
	w = &Watch{cfg: cfg, scope: scope.New(cfg.Connector), keys: advice.CascadingKeys{}, complete: map[schema.ID]bool{}}
	if w.logged, err = advice.LogsCascades(ctx, srv, cfg.Connector, cfg.Server); w.tolerate(err) != nil {
		return nil, err
	}
	ids := slices.AppendSeq(routing.SelectIDs(cfg.Tracker.Tables(), nil), maps.Keys(cfg.Tracker.Unread()))
	if err := w.read(ctx, srv, w.findIncomplete(ids)); err != nil {
		return nil, err
	}
	if !w.logged {
		info, err := srv.Inspect(ctx)
		if w.loadedAt = info.Position; w.tolerate(err) != nil {
			return nil, err
		}
	}
	w.compile()
	return w, nil
}

// tolerate returns err only if a retry may help.
func (w *Watch) tolerate(err error) error {
	switch {
	case err == nil, source.IsNoSuchTable(err):
	case w.cfg.IsPermanent(err):
		w.failure = err
	default:
		return err
	}
	return nil
}

func (w *Watch) isCaptured(id schema.ID) bool {
	return routing.PublishesRows(w.cfg.Connector.Filter, id)
}

// findIncomplete returns the tables to read: the captured ones among ids, and the ancestors of any captured table.
func (w *Watch) findIncomplete(ids []schema.ID) (incomplete []schema.ID) {
	queue := slices.DeleteFunc(slices.AppendSeq(slices.Clone(ids), maps.Keys(w.keys)), func(id schema.ID) bool { return !w.isCaptured(id) })
	for seen := map[schema.ID]bool{}; len(queue) > 0; queue = queue[1:] {
		id := queue[0]
		if seen[id] {
			continue
		}
		if seen[id] = true; !w.complete[id] {
			incomplete = append(incomplete, id)
		}
		for _, k := range w.keys[id] {
			queue = append(queue, k.Parent)
		}
	}
	return incomplete
}

// read adds the server's keys of some tables and their ancestors. It removes none, because the stream may lag.
func (w *Watch) read(ctx context.Context, srv *source.Server, ids []schema.ID) error {
	for ; len(ids) > 0; ids = w.findIncomplete(nil) {
		found, err := advice.ReadCascadingKeys(ctx, srv, w.cfg.Server, ids)
		if w.tolerate(err) != nil {
			return err
		}
		for _, id := range ids {
			for _, k := range found[id] {
				w.addKey(id, k)
			}
			if w.complete[id] = true; w.cfg.Tracker.Table(id) != nil || w.isCaptured(id) {
				continue
			}
			if err := schema.LoadTable(ctx, srv, w.cfg.Untracked, id); w.tolerate(err) != nil {
				return err
			}
		}
	}
	return ctx.Err()
}

// addKey replaces a key that differs only in a name that the server generates.
func (w *Watch) addKey(child schema.ID, k schema.ForeignKey) {
	k.Parent = w.cfg.Tracker.Stored(k.Parent)
	w.removeKeys(child, func(old schema.ForeignKey) bool {
		return (old.Name == "" || strings.EqualFold(old.Name, k.Name)) && old.Parent == k.Parent &&
			old.OnDelete == k.OnDelete && old.OnUpdate == k.OnUpdate && slices.EqualFunc(old.Columns, k.Columns, strings.EqualFold)
	})
	w.keys[child] = append(w.keys[child], k)
}

func (w *Watch) removeKeys(child schema.ID, match func(schema.ForeignKey) bool) {
	if w.keys[child] = slices.DeleteFunc(w.keys[child], match); len(w.keys[child]) == 0 {
		delete(w.keys, child)
	}
}

// compile derives the graph from the keys, and reports them.
func (w *Watch) compile() {
	w.graph, w.parents = graph{}, map[schema.ID]*binlog.Parent{}
	captured := advice.CascadingKeys{}
	for child, keys := range w.keys {
		for _, k := range keys {
			w.graph[k.Parent] = append(w.graph[k.Parent], &edge{k, child})
		}
		if w.isCaptured(child) {
			captured[child] = slices.Clone(keys)
		}
	}
	if w.logged {
		w.cfg.Report(nil, nil)
		return
	}
	var hidden []schema.ID
	for parent := range w.graph {
		if !w.cfg.Connector.Filter.Table(parent) {
			hidden = append(hidden, w.graph.findReachable(parent)...)
		}
	}
	w.unarchived = w.newCascade(hidden, "changes may have cascaded from an uncaptured table, whose rows the binlog archive lacks")
	w.cfg.Report(captured, w.failure)
	w.failure = nil
}

func (w *Watch) newCascade(tables []schema.ID, text string) binlog.Cascade {
	c, seen := binlog.Cascade{Text: text}, map[schema.ID]bool{}
	for _, id := range tables {
		if !seen[id] {
			seen[id], c.Outputs = true, append(c.Outputs, w.scope.Outputs(&schema.Table{ID: id}, mark.Cascade)...)
		}
	}
	return c
}

// Unarchived implements [binlog.Cascades].
func (w *Watch) Unarchived() *binlog.Cascade { return &w.unarchived }

// Parent implements [binlog.Cascades].
func (w *Watch) Parent(id schema.ID) *binlog.Parent {
	keys := w.graph[id]
	if keys == nil {
		return nil
	}
	t := w.cfg.Tracker.Table(id)
	if t == nil {
		t = w.cfg.Untracked.Table(id)
	}
	if p := w.parents[id]; p != nil && p.Table == t {
		return p
	}
	const unlogged = " may have cascaded through a foreign key without row events"
	p := &binlog.Parent{Table: t, Delete: w.newCascade(w.graph.findChanged(true, keys...), "a delete in "+id.String()+unlogged)}
	for _, e := range keys {
		if c := w.newCascade(w.graph.findChanged(false, e), "an update of "+id.String()+unlogged); c.Outputs != nil {
			c.Columns = e.findReferenced(t)
			p.Updates = append(p.Updates, c)
		}
	}
	if t != nil && w.cfg.Server.Flavor == event.MariaDB {
		if period, ok := t.RowTimes(); ok { // a system-versioned table logs a delete as an update of its row end
			p.Updates = append(p.Updates, binlog.Cascade{Outputs: p.Delete.Outputs, Text: p.Delete.Text, Columns: period[1:]})
		}
	}
	w.parents[id] = p
	return p
}
