package overview

import (
	"context"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"cdcd/cluster"
	"cdcd/event"
	"cdcd/internal/health/status"
	"cdcd/retry"
)

const (
	viewLifetime   = time.Second
	viewTimeout    = 1500 * time.Millisecond
	historyTimeout = 10 * time.Second
	// maxCopiedErrorBytes limits the errors of all connectors that a starting node copies.
	maxCopiedErrorBytes = 2 << 20
)

// Cluster is the source of a [Board].
type Cluster interface { //nolint:interfacebloat // one method for each kind of data, all from the same node
	// View returns a stale view if ctx ends first.
	View(ctx context.Context) cluster.View
	// Activity calls [Reporter.Activity] on a node.
	Activity(ctx context.Context, node, connector string) (NodeActivity, error)
	// Verifications lists a connector's verifications on a node.
	Verifications(ctx context.Context, node, connector string) (status.VerificationList, error)
	// Histories calls [Board.Histories] on a node.
	Histories(ctx context.Context, node string) (map[string]History, error)
	// Definition reads a configuration and its revision from the local raft state.
	Definition(connector string) (d Definition, revision uint64)
	// Signals reads the queued snapshots from the local raft state. It may return nil.
	Signals(connector string) *event.Signals
	// Topics reads the sorted topics from the local raft state.
	Topics(connector string) []string
}

// Board provides the status of the cluster to any number of concurrent readers, which must not
// modify the results.
type Board struct {
	cluster Cluster

	// refreshing is held while the view is read, so that concurrent readers share one request.
	refreshing sync.Mutex
	current    *reading        // nil at first; guarded by refreshing
	lastKnown  status.Overview // from the last view that was not stale; guarded by refreshing

	version atomic.Uint64 // counts the invalidations

	mu        sync.Mutex // guards the fields below; never held during a call to cluster
	histories map[string]*History
	details   map[string]*detailCache
}

// reading is a view with its overview. It is immutable.
type reading struct {
	time     time.Time
	version  uint64 // the board's version when the view was requested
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
func (b *Board) Invalidate() { b.version.Add(1) }

// Forget discards the data of a deleted connector. It does not block.
func (b *Board) Forget(name string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.Invalidate()
	delete(b.histories, name)
	delete(b.details, name)
}

func (b *Board) read(ctx context.Context) *reading {
	required := b.version.Load()
	b.refreshing.Lock()
	defer b.refreshing.Unlock()
	if r := b.current; r != nil && r.version >= required && time.Since(r.time) < r.lifetime() {
		return r
	}
	// Other readers share the result, so one that disconnects must not make it stale.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), viewTimeout)
	defer cancel()
	r := &reading{version: b.version.Load(), view: b.cluster.View(ctx), time: time.Now()}
	r.overview = Build(r.view, r.time)

	b.mu.Lock()
	defer b.mu.Unlock()
	b.current = r
	if r.view.Stale {
		b.addLastKnownLocked(&r.overview)
	} else {
		b.recordLocked(r)
	}
	return r
}

// addLastKnownLocked adds the last known problems and deadlines to a stale overview.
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
		last.LagSeconds, last.RowsPerSecond = s.LagSeconds, s.RowsPerSecond // delivery may have stopped
		if left := last.SecondsUntilLoss; left != nil {
			last.SecondsUntilLoss = new(max(0, *left-o.Time.Sub(b.lastKnown.Time).Seconds()))
		}
		o.Connectors[i] = last
	}
	sortByUrgency(o.Connectors)
	o.Time = b.lastKnown.Time
}

// recordLocked keeps one history for each connector of a reading, and adds the failures to them.
func (b *Board) recordLocked(r *reading) {
	isCurrent := r.version == b.version.Load() // otherwise the view may contain a deleted connector
	if isCurrent {
		b.lastKnown = r.overview
	}
	maps.DeleteFunc(b.histories, func(name string, _ *History) bool {
		_, exists := r.view.Connectors[name]
		return !exists
	})
	for _, s := range r.overview.Connectors {
		if b.histories[s.Name] == nil {
			b.histories[s.Name] = &History{}
		}
		// A new leader has no reports at first, which does not end a failure.
		if isCurrent && (s.State != stateStarting || r.view.Connectors[s.Name].Phase != "") {
			b.histories[s.Name].noteFailure(s, r.time)
		}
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
		for name, h := range own {
			b.fillHistory(h, others[name])
		}
	}
}

// fillHistory locks the board for only one connector, because raft waits for [Board.Forget].
func (b *Board) fillHistory(h *History, other History) {
	b.mu.Lock()
	defer b.mu.Unlock()
	h.fillFrom(other, slotOf(time.Now()))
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
		all[name] = h.clone(maxCopiedErrorBytes / len(b.histories))
	}
	return all
}
