package cluster

import (
	"context"
	"errors"
	"sync"
	"time"

	"go.uber.org/zap"

	"cdcd/offsets"
)

// heartbeat is what a node tells the leader, all the time.
type heartbeat struct {
	Node string `json:"node"`
	// Boot is another one each time the node's process starts.
	Boot string `json:"boot"`
	// Leaving says that others are to have this node's connectors: its process ends, or
	// cannot run them.
	Leaving bool `json:"leaving,omitempty"`
	// Mute says that the node votes for nobody yet: see voteGuard.
	Mute bool `json:"mute,omitempty"`
	// Applied is the index of the last raft entry that the node has applied.
	Applied uint64 `json:"applied"`
	// Reports are about the connectors that run there; nil for no news, which is
	// not the same as none.
	Reports map[string]Report `json:"reports"`
	// Sources accompanies Reports. Earlier releases omit and ignore it.
	Sources map[string]*SourceReport `json:"sources,omitempty"`
	Release
}

// heartbeatReply is the leader's answer.
type heartbeatReply struct {
	// Placed is the index of the last command that placed a connector: only who
	// has applied it knows what is his.
	Placed uint64 `json:"placed"`
}

// Report is what a node says about a connector that it runs. It holds no secret
// and no row value.
type Report struct {
	Generation offsets.Generation `json:"generation"`
	// Revision is that of its configuration, 0 from a release that does not say it.
	Revision   uint64  `json:"revision,omitempty"`
	Phase      string  `json:"phase"`
	Error      string  `json:"error,omitempty"`
	N          uint64  `json:"n"`
	Position   string  `json:"position,omitempty"`
	LagSeconds float64 `json:"lagSeconds"` // behind the source, -1 when not known
	// CommitLagSeconds is the age of the oldest change that was read and is not committed
	// in Kafka, 0 while there is none.
	CommitLagSeconds float64 `json:"commitLagSeconds"`
	Load             float64 `json:"load"` // bytes a second that it reads
	// Unresolved means that the connector failed because this node lacks a file or a variable
	// that its configuration refers to. The leader then tries the other nodes.
	Unresolved bool `json:"unresolved,omitempty"`

	age time.Duration // for how long the leader has had it
}

// SourceReport describes the database server of a connector. It comes from the connector's node,
// or from the leader if the connector has none. It holds no secret and no row value.
type SourceReport struct {
	Replication       string   `json:"replication"`                 // running, stopped, none or unknown
	ReplicaLagSeconds *float64 `json:"replicaLagSeconds,omitempty"` // the largest lag of any channel
	// SecondsUntilPurge is the time until the server may purge a binlog file that the connector
	// needs. It is nil if that is unknown, or if NeverPurged is set.
	SecondsUntilPurge *float64 `json:"secondsUntilPurge,omitempty"`
	NeverPurged       bool     `json:"neverPurged,omitempty"`
	Warnings          []string `json:"warnings,omitempty"`
}

// grant is until when this node may run what is placed on it.
type grant struct {
	changed broadcast

	mu    sync.Mutex // guards until
	until time.Time
}

// renew makes the grant last until a time; it never gets shorter.
func (g *grant) renew(until time.Time) {
	g.mu.Lock()
	was := g.until
	if until.After(was) {
		g.until = until
	}
	g.mu.Unlock()
	if time.Now().After(was) {
		g.changed.notify()
	}
}

// left is how long the grant lasts, not more than 0 when it has ended.
func (g *grant) left() time.Duration {
	g.mu.Lock()
	defer g.mu.Unlock()
	return time.Until(g.until)
}

// reportBeats is how many heartbeats go without reports for one that has them.
const reportBeats = 10

// heartbeater keeps telling the leader that this node lives.
type heartbeater struct {
	node    *Node
	boot    string
	grant   grant
	leaving broadcast

	twin gracePeriod // of another process of this id that the leader hears; run's own

	mu       sync.Mutex // guards what follows
	leave    bool
	cordoned bool
}

// run beats until ctx ends, at once when there is another leader.
func (h *heartbeater) run(ctx context.Context) {
	for n := 0; ; n++ {
		changed, leaving := h.node.leaderChanged.wait(), h.leaving.wait()
		wait := h.node.cfg.Timing.Beat
		if errors.Is(h.beat(ctx, n%reportBeats == 0), ErrNotLeader) {
			wait = retryPause // an election; the next leader is to hear of this node at once
		}
		select {
		case <-time.After(wait):
		case <-changed:
		case <-leaving:
		case <-ctx.Done():
			return
		}
	}
}

// beat sends one heartbeat. The grant counts from before it was sent: the leader
// counts the silence from when it came.
func (h *heartbeater) beat(ctx context.Context, report bool) error {
	n := h.node
	msg := heartbeat{
		Node: n.cfg.NodeID, Boot: h.boot, Leaving: h.isLeaving(), Mute: n.votes.closed.Load(), Applied: n.raft.AppliedIndex(),
		Release: n.cfg.release(),
	}
	if report {
		msg.Reports = (*n.runner.Load()).Reports()
	}
	if report && n.cfg.SourceReports != nil {
		msg.Sources = n.cfg.SourceReports()
	}
	ctx, cancel := context.WithTimeout(ctx, n.cfg.Timing.Call)
	defer cancel()
	sent := time.Now()
	p, err := askOnce(ctx, n, "beat", (*Node).serveBeat, msg)
	h.watchTwin(err)
	if err == nil && n.fsm.index() >= p.Placed {
		h.grant.renew(sent.Add(n.cfg.Timing.Grant))
	}
	return err
}

// watchTwin ends the process when another one of the same id goes on living.
func (h *heartbeater) watchTwin(err error) {
	if !errors.Is(err, ErrTwin) {
		h.twin = gracePeriod{}
		return
	}
	if h.twin.since.IsZero() {
		h.node.logger.Warn("the leader hears another process of this node's id; waiting for it to end", zap.Error(err))
	}
	if !h.twin.lasts(5 * h.node.cfg.Timing.Silence) {
		h.node.fail(err)
	}
}

// gracePeriod is since when something is endured: another process of this node's id,
// which may be about to end. The zero value says that nothing is.
type gracePeriod struct{ since time.Time }

// lasts begins, if need be, and tells whether the limit is not reached.
func (e *gracePeriod) lasts(limit time.Duration) bool {
	if e.since.IsZero() {
		e.since = time.Now()
	}
	return time.Since(e.since) < limit
}

func (h *heartbeater) isLeaving() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.leave || h.cordoned
}

// StandAside keeps connectors off this node for as long as it is on, as a node that stops
// does, and moves those that it has: it cannot run them, and others can.
func (n *Node) StandAside(on bool) {
	n.heartbeater.mu.Lock()
	changed := n.heartbeater.cordoned != on
	n.heartbeater.cordoned = on
	n.heartbeater.mu.Unlock()
	if changed {
		n.heartbeater.leaving.notify()
	}
}

// announceLeaving makes every heartbeat from now on say that this node is leaving.
func (h *heartbeater) announceLeaving() {
	h.mu.Lock()
	h.leave = true
	h.mu.Unlock()
	h.leaving.notify()
}
