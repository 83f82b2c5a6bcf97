package cluster

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"cdcd/internal/health/status"
	"cdcd/internal/problem"
	"cdcd/offsets"
)

// heartbeat is the status that each node periodically sends to the leader.
type heartbeat struct {
	Node string `json:"node"`
	// Boot identifies the node's process. It changes on every start.
	Boot string `json:"boot"`
	// Leaving asks the leader to move this node's connectors, because the node is shutting down
	// or cannot run them.
	Leaving bool `json:"leaving,omitempty"`
	// Mute means that the node cannot vote yet, because it started with an empty data directory
	// and is still catching up with the raft log.
	Mute bool `json:"mute,omitempty"`
	// Applied is the index of the last raft entry that the node has applied.
	Applied uint64 `json:"applied"`
	// Reports describes the node's connectors. A nil map means no update; an empty map means no
	// connectors.
	Reports map[string]Report `json:"reports"`
	// Sources holds the status of each connector's database server, keyed by connector name. It
	// is sent whenever Reports is. Earlier releases omit and ignore it.
	Sources map[string]*SourceReport `json:"sources,omitempty"`
	// Self is sent whenever Reports is. Earlier releases omit and ignore it.
	Self *status.NodeReport `json:"self,omitempty"`
	Release
}

// heartbeatReply is the leader's response to a heartbeat.
type heartbeatReply struct {
	// Placed is the raft log index of the last command that assigned connectors to nodes. Until
	// a node has applied that entry, its list of connectors to run may be outdated.
	Placed uint64 `json:"placed"`
	// Applied is the index of the last raft entry that the leader has applied. Earlier releases
	// omit it.
	Applied uint64 `json:"applied,omitempty"`
}

// Report is the status of a connector, as reported by its node. It contains no secrets or row
// values.
type Report struct {
	Generation offsets.Generation `json:"generation"`
	// Revision identifies the version of the configuration that the connector is running with.
	// It is 0 if the node's release does not report it.
	Revision   uint64  `json:"revision,omitempty"`
	Phase      string  `json:"phase"`
	Error      string  `json:"error,omitempty"`
	N          uint64  `json:"n"`
	Position   string  `json:"position,omitempty"`
	LagSeconds float64 `json:"lagSeconds"` // the lag behind the source, or -1 if unknown
	// CommitLagSeconds is the age of the oldest change that has been read but not committed to
	// Kafka, or 0 if there is none.
	CommitLagSeconds float64 `json:"commitLagSeconds"`
	Load             float64 `json:"load"` // bytes read per second
	// Unresolved means that the connector failed because this node lacks a file or a variable
	// that its configuration refers to. The leader then tries the other nodes.
	Unresolved bool `json:"unresolved,omitempty"`
	// FromArchive means that the connector reads the binlog archive instead of the server.
	FromArchive bool `json:"fromArchive,omitempty"`
	// Run is nil if the node or the leader runs an earlier release.
	Run *status.RunReport `json:"run,omitempty"`

	age time.Duration // the time since the leader received the report
}

// SourceReport describes the database server of a connector. It comes from the node that runs
// the connector, or from the leader if no node does. It contains no secrets or row values.
type SourceReport struct {
	Server            string   `json:"server,omitempty"`            // the checked server, if the connector has a list
	Replication       string   `json:"replication"`                 // running, stopped, none or unknown
	ReplicaLagSeconds *float64 `json:"replicaLagSeconds,omitempty"` // the largest lag of any replication channel
	// SecondsUntilPurge is the time until the server may purge a binlog file that the connector
	// needs. It is nil if that is unknown, or if NeverPurged is set.
	SecondsUntilPurge *float64 `json:"secondsUntilPurge,omitempty"`
	NeverPurged       bool     `json:"neverPurged,omitempty"`
	Warnings          []string `json:"warnings,omitempty"`
	// Impacts has one entry for each warning.
	Impacts []status.Impact `json:"impacts,omitempty"`
	// Archive is nil unless the connector's binlog is archived.
	Archive *ArchiveReport `json:"archive,omitempty"`
}

// ArchiveReport describes a connector's binlog archive and its archiver.
type ArchiveReport struct {
	State string       `json:"state"` // starting, archiving, retrying, full or failed
	Node  string       `json:"node"`
	Error string       `json:"error,omitempty"`
	Code  problem.Code `json:"code,omitempty"` // the code of Error
	// From and To are the ends of the newest range without a gap. Oldest and Newest are their times.
	From   string    `json:"from,omitempty"`
	To     string    `json:"to,omitempty"`
	Oldest time.Time `json:"oldest,omitzero"`
	Newest time.Time `json:"newest,omitzero"`
	// File is a binlog file before which the server may purge. It is "" if that is not verified.
	File       string  `json:"file,omitempty"`
	Server     string  `json:"server,omitempty"` // the server of File, if the connector has a list
	Bytes      int64   `json:"bytes"`
	Segments   int     `json:"segments"`
	LagSeconds float64 `json:"lagSeconds"` // -1 if unknown
	Gaps       int     `json:"gaps"`
	// Unlisted means that Bytes, Segments and Gaps are unknown.
	Unlisted bool `json:"unlisted,omitempty"`
	// PositionLost means that neither the archive nor the server has a needed part of the binlog.
	PositionLost bool `json:"positionLost,omitempty"`
}

// grant is this node's time-limited permission to run the connectors placed on it.
type grant struct {
	changed broadcast

	mu    sync.Mutex // guards the until field
	until time.Time
}

// extendTo extends the permission to run connectors to the given time. It never shortens it.
func (g *grant) extendTo(until time.Time) {
	g.mu.Lock()
	previous := g.until
	if until.After(previous) {
		g.until = until
	}
	g.mu.Unlock()
	if time.Now().After(previous) {
		g.changed.notify()
	}
}

// timeLeft returns how much longer this node may run connectors. It is zero or negative once
// the permission has expired.
func (g *grant) timeLeft() time.Duration {
	g.mu.Lock()
	defer g.mu.Unlock()
	return time.Until(g.until)
}

// reportBeats is the interval, in heartbeats, at which a node reports the status of its
// connectors.
const reportBeats = 10

// heartbeater sends this node's heartbeats to the leader.
type heartbeater struct {
	node    *Node
	boot    string
	grant   grant
	leaving broadcast

	leaderApplied atomic.Uint64 // heartbeatReply.Applied of the last reply

	// duplicateID tracks how long another process has been using this node's id. Only the run
	// goroutine accesses it.
	duplicateID gracePeriod

	leave, cordoned atomic.Bool
}

// run sends heartbeats until ctx is done. It sends one immediately when the leader changes.
func (h *heartbeater) run(ctx context.Context) {
	for n := 0; ; n++ {
		changed, leaving := h.node.leaderChanged.wait(), h.leaving.wait()
		err := h.sendHeartbeat(ctx, n%reportBeats == 0)
		wait := untilTick(h.node.cfg.Timing.Beat)
		if errors.Is(err, ErrNotLeader) {
			wait = retryPause // retry quickly during an election, to reach the new leader early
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

// untilTick returns the time until the next multiple of period, which is at most period even if
// the clock is set. Loops that wait for it share their wake-ups, the main cost of an idle node.
func untilTick(period time.Duration) time.Duration {
	now := time.Now()
	return period - now.Sub(now.Truncate(period))
}

// sendHeartbeat sends one heartbeat to the leader. An acknowledgement extends this node's
// permission to run connectors.
//
// The permission expires before the leader moves the connectors to other nodes: this node
// counts from when the heartbeat was sent, but the leader counts from when it arrived.
func (h *heartbeater) sendHeartbeat(ctx context.Context, report bool) error {
	n := h.node
	msg := heartbeat{
		Node: n.cfg.NodeID, Boot: h.boot, Leaving: h.isLeaving(), Mute: n.votes.closed.Load(), Applied: n.raft.AppliedIndex(),
		Release: n.cfg.localRelease(),
	}
	if report {
		msg.Reports = shortenErrors((*n.runner.Load()).Reports())
		msg.Self = n.selfReport()
	}
	if report && n.cfg.SourceReports != nil {
		msg.Sources = n.cfg.SourceReports()
	}
	ctx, cancel := context.WithTimeout(ctx, n.cfg.Timing.Call)
	defer cancel()
	sent := time.Now()
	p, err := callLeaderOnce(ctx, n, "beat", (*Node).serveBeat, msg)
	h.checkDuplicateID(err)
	if err != nil {
		return err
	}
	h.leaderApplied.Store(p.Applied)
	if n.fsm.appliedIndex() >= p.Placed {
		h.grant.extendTo(sent.Add(n.cfg.Timing.Grant))
	}
	return nil
}

// shortenErrors limits the total size of the errors in a heartbeat. The leader would reject a
// heartbeat above maxRequestSize, and then show none of the node's connectors as failed.
func shortenErrors(reports map[string]Report) map[string]Report {
	const maxTotal, minEach = maxRequestSize / 4, 256
	total, failing := 0, 0
	for _, r := range reports {
		if r.Error != "" {
			total, failing = total+len(r.Error), failing+1
		}
	}
	if total <= maxTotal {
		return reports
	}
	short := make(map[string]Report, len(reports))
	for name, r := range reports {
		r.Error = status.Shorten(r.Error, max(maxTotal/failing, minEach))
		short[name] = r
	}
	return short
}

// checkDuplicateID fails the node if another process with the same node id stays alive beyond a
// grace period.
func (h *heartbeater) checkDuplicateID(err error) {
	if !errors.Is(err, ErrTwin) {
		h.duplicateID = gracePeriod{}
		return
	}
	if h.duplicateID.since.IsZero() {
		h.node.logger.Warn("another process is sending heartbeats with this node's id; waiting for it to exit", zap.Error(err))
	}
	if !h.duplicateID.isWithin(5 * h.node.cfg.Timing.Silence) {
		h.node.fail(err)
	}
}

// gracePeriod tracks how long a temporary condition, such as a duplicate node id, has been
// tolerated. The zero value has not started.
type gracePeriod struct{ since time.Time }

// isWithin reports whether the grace period has lasted less than limit. The first call starts
// the period.
func (e *gracePeriod) isWithin(limit time.Duration) bool {
	if e.since.IsZero() {
		e.since = time.Now()
	}
	return time.Since(e.since) < limit
}

func (h *heartbeater) isLeaving() bool { return h.leave.Load() || h.cordoned.Load() }

// StandAside asks the leader to move this node's connectors elsewhere and assign it no new
// ones, until it is called with on=false. Use it if this node cannot run connectors but others
// can.
func (n *Node) StandAside(on bool) {
	if n.heartbeater.cordoned.Swap(on) != on {
		n.heartbeater.leaving.notify()
	}
}

// announceLeaving makes all future heartbeats ask the leader to move this node's connectors.
func (h *heartbeater) announceLeaving() {
	h.leave.Store(true)
	h.leaving.notify()
}
