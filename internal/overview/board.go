package overview

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"cdcd/cluster"
	"cdcd/event"
	"cdcd/internal/status"
	"cdcd/retry"
)

const (
	viewLifetime   = time.Second
	viewTimeout    = 1500 * time.Millisecond
	historyTimeout = 3 * time.Second
)

// Cluster is the source of a [Board].
type Cluster interface {
	// View returns a stale view if ctx ends first.
	View(ctx context.Context) cluster.View
	// Activity calls [Reporter.Activity] on a node.
	Activity(ctx context.Context, node, connector string) (NodeActivity, error)
	// Histories calls [Board.Histories] on a node.
	Histories(ctx context.Context, node string) (map[string]History, error)
	// Definition reads a configuration and its revision from the local raft state.
	Definition(connector string) (d Definition, revision uint64)
	// Signals reads the queued snapshots from the local raft state. It may return nil.
	Signals(connector string) *event.Signals
}

// Board provides the status of the cluster to any number of concurrent readers, which must not
// modify the results.
type Board struct {
	cluster Cluster

	// refreshing is held while the view is read, so that concurrent readers share one request.
	refreshing sync.Mutex
	lastKnown  status.Overview // from the last view that was not stale; guarded by refreshing

	mu        sync.Mutex // guards the fields below; never held during a call to cluster
	current   *reading   // nil if invalidated
	version   uint64     // counts the deletions
	histories map[string]*History
	details   map[string]*detailCache
}

// reading is a view with its overview. It is immutable.
type reading struct {
	time     time.Time
	view     cluster.View
	overview status.Overview
}

// lifetime grows with the number of connectors, as does the cost of a view.
func (r *reading) lifetime() time.Duration {
	return viewLifetime + min(time.Duration(len(r.view.Connectors))*time.Millisecond, viewLifetime)
}

// NewBoard returns a board. It has no history unless [Board.Run] is called.
func NewBoard(c Cluster) *Board {
	return &Board{cluster: c, histories: map[string]*History{}, details: map[string]*detailCache{}}
}

// Overview returns the status of the cluster.
func (b *Board) Overview(ctx context.Context) status.Overview { return b.read(ctx).overview }

// Invalidate makes the next reader fetch the view, so that it sees the effect of an action.
func (b *Board) Invalidate() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.current = nil
}

// Forget discards the data of a deleted connector. It does not block.
func (b *Board) Forget(name string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.current = nil
	b.version++
	delete(b.histories, name)
	delete(b.details, name)
}

func (b *Board) read(ctx context.Context) *reading {
	b.refreshing.Lock()
	defer b.refreshing.Unlock()
	b.mu.Lock()
	r, version := b.current, b.version
	b.mu.Unlock()
	if r != nil && time.Since(r.time) < r.lifetime() {
		return r
	}
	// Other readers share the result, so one that disconnects must not make it stale.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), viewTimeout)
	defer cancel()
	r = &reading{view: b.cluster.View(ctx), time: time.Now()}
	r.overview = Build(r.view, r.time)

	b.mu.Lock()
	defer b.mu.Unlock()
	b.current = r
	switch {
	case r.view.Stale:
		b.addLastKnownLocked(&r.overview)
	case version == b.version: // otherwise the view may contain a deleted connector
		b.lastKnown = r.overview
		b.noteFailuresLocked(r)
	}
	return r
}

// addLastKnownLocked adds the last known figures and problems to a stale overview.
func (b *Board) addLastKnownLocked(o *status.Overview) {
	if b.lastKnown.Time.IsZero() {
		return
	}
	known := make(map[string]status.Summary, len(o.Connectors))
	for _, s := range b.lastKnown.Connectors {
		known[s.Name] = s
	}
	for i, s := range o.Connectors {
		last := known[s.Name]
		if last.Target != s.Target || b.histories[s.Name] == nil {
			continue
		}
		if last.Health == status.Healthy {
			last.Health, last.State = status.Unknown, stateUnknown
		}
		if left := last.SecondsUntilLoss; left != nil {
			last.SecondsUntilLoss = new(max(0, *left-o.Time.Sub(b.lastKnown.Time).Seconds()))
		}
		o.Connectors[i] = last
	}
	sortByUrgency(o.Connectors)
	o.Time = b.lastKnown.Time
}

func (b *Board) noteFailuresLocked(r *reading) {
	maps.DeleteFunc(b.histories, func(name string, _ *History) bool {
		_, exists := r.view.Connectors[name]
		return !exists
	})
	for _, s := range r.overview.Connectors {
		if b.histories[s.Name] == nil {
			b.histories[s.Name] = &History{}
		}
		b.histories[s.Name].noteFailure(s, r.time)
	}
}

// Run samples the view until ctx ends. It first copies the history that this node missed from
// other nodes.
func (b *Board) Run(ctx context.Context) {
	for copied := false; ; {
		r := b.read(ctx)
		b.addSamples(r)
		if !copied && !r.view.Stale {
			copied = true
			b.copyHistories(ctx, r.view)
		}
		// The margin keeps a slightly early wake-up out of the previous slot.
		next := time.Now().Truncate(status.SampleInterval).Add(status.SampleInterval + 100*time.Millisecond)
		if retry.Sleep(ctx, time.Until(next)) != nil {
			return
		}
	}
}

func (b *Board) addSamples(r *reading) {
	b.mu.Lock()
	defer b.mu.Unlock()
	now := time.Now()
	for name, h := range b.histories {
		if _, exists := r.view.Connectors[name]; exists {
			h.addSample(r.view, observe(r.view, name), slotOf(now))
		}
	}
	maps.DeleteFunc(b.details, func(_ string, c *detailCache) bool { return now.Sub(c.used) > status.SampleInterval })
}

// copyHistories ignores errors: a node of an earlier release has no history.
func (b *Board) copyHistories(ctx context.Context, v cluster.View) {
	b.mu.Lock()
	own := maps.Clone(b.histories) // excludes a connector that is recreated meanwhile
	b.mu.Unlock()
	for _, node := range liveNodes(v) {
		if node == v.Node {
			continue
		}
		ctx, cancel := context.WithTimeout(ctx, historyTimeout)
		others, _ := b.cluster.Histories(ctx, node)
		cancel()
		b.mu.Lock()
		for name, h := range own {
			h.fillFrom(others[name], slotOf(time.Now()))
		}
		b.mu.Unlock()
	}
}

func liveNodes(v cluster.View) (nodes []string) {
	for _, m := range v.Members {
		if m.Live {
			nodes = append(nodes, m.ID)
		}
	}
	return nodes
}

// Histories returns a copy of the history of each connector.
func (b *Board) Histories() map[string]History {
	b.mu.Lock()
	defer b.mu.Unlock()
	all := make(map[string]History, len(b.histories))
	for name, h := range b.histories {
		all[name] = History{End: h.End, Points: slices.Clone(h.Points), Errors: h.Errors}
	}
	return all
}
