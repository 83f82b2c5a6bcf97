package cluster

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"

	"cdcd/offsets"
	"cdcd/retry"
)

// serveFinalize handles "cdcd cluster finalize" on the leader. It raises the cluster's storage
// format to the newest version, which enables this release's raft commands. Every member must
// have reported support for that version, because no node can be downgraded afterwards.
func (n *Node) serveFinalize(ctx context.Context, _ member) (nothing, error) {
	if !n.lead.isEstablished() {
		return nothing{}, ErrNotLeader
	}
	n.membershipMu.Lock()
	defer n.membershipMu.Unlock()
	if n.clusterLevel() >= offsets.Newest {
		return nothing{}, nil
	}
	blockers, err := n.finalizeBlockers()
	// Retry briefly, because a node that was just upgraded may not have reported its new
	// release yet.
	for end := time.Now().Add(n.cfg.Timing.Silence); len(blockers) > 0 && time.Now().Before(end) && retry.Sleep(ctx, retryPause) == nil; {
		blockers, err = n.finalizeBlockers()
	}
	if err != nil {
		return nothing{}, err
	}
	if len(blockers) > 0 {
		return nothing{}, oldReleaseError(blockers...)
	}
	return nothing{}, n.raiseLevel(ctx, offsets.Newest)
}

func oldReleaseError(reasons ...string) error {
	return fmt.Errorf("%w: all nodes must run release %s or later, but %s", ErrOldRelease, offsets.Newest.Release(), strings.Join(reasons, ", "))
}

// finalizeBlockers returns a message for each member that prevents finalizing an upgrade,
// because it is unreachable or runs an older release.
func (n *Node) finalizeBlockers() (blockers []string, err error) {
	members, err := n.raftMembers()
	if err != nil {
		return nil, err
	}
	now := time.Now()
	releases := n.liveness.liveReleases(now)
	for _, m := range members {
		switch boot, err := n.liveness.liveBootID(string(m.ID), now); {
		case err != nil:
			return nil, err
		case boot == "":
			blockers = append(blockers, fmt.Sprintf("node %s is unreachable", m.ID))
		case releases[string(m.ID)].Level < offsets.Newest:
			blockers = append(blockers, fmt.Sprintf("node %s runs release %s", m.ID, releases[string(m.ID)]))
		}
	}
	return blockers, nil
}

func (n *Node) raiseLevel(ctx context.Context, l offsets.Level) error {
	n.logger.Info("the cluster is finalized: nodes can no longer be downgraded", zap.String("release", l.Release()))
	return n.commitCommand(ctx, offsets.SetLevel{Level: l})
}

// clusterLevel returns the version of the cluster's storage format, according to this node's
// copy of the raft state.
func (n *Node) clusterLevel() (l offsets.Level) {
	n.Read(func(s *offsets.State) { l = s.Level() })
	return l
}

// checkLevel rejects a raft command that cdcd cluster finalize has not enabled yet, because
// nodes with an older release may not support it.
func (n *Node) checkLevel(ctx context.Context, c offsets.Command) error {
	need := offsets.Needs(c)
	if need <= n.clusterLevel() {
		return nil
	}
	// A former leader that has just restarted receives commands before it has applied its log.
	if err := n.barrier(ctx); err != nil || need <= n.clusterLevel() {
		return err
	}
	return levelError(need)
}

func levelError(need offsets.Level) error {
	return fmt.Errorf("%w: upgrade all nodes to release %s, then run: cdcd cluster finalize", offsets.ErrLevel, need.Release())
}

// setInitialLevel sets a new cluster's storage format to the newest version that all its nodes
// support. A new cluster has no earlier release to roll back to, so "cdcd cluster finalize" is
// not needed.
func (n *Node) setInitialLevel(ctx context.Context) error {
	isNew := n.fsm.appliedIndex() == 0
	l := offsets.Level(n.initialLevel.Load())
	if !isNew || l <= offsets.Level1 {
		return nil
	}
	return n.raiseLevel(ctx, l)
}

// Release describes the cdcd release that a node runs.
type Release struct {
	// Version is the cdcd version. It is "" for release 0.1, which does not report one.
	Version string `json:"version,omitempty"`
	// Level is the newest version of the cluster's storage format that the node supports. It is
	// 0 for release 0.1, which does not report a level.
	Level offsets.Level `json:"level,omitempty"`
}

// String returns the version.
func (r Release) String() string { return cmp.Or(r.Version, offsets.Level1.Release()) }

// liveReleases returns the release of each live node.
func (l *liveness) liveReleases(now time.Time) map[string]Release {
	l.mu.Lock()
	defer l.mu.Unlock()
	all := map[string]Release{}
	for id, n := range l.nodes {
		if now.Sub(n.lastHeartbeat) < l.timing.Silence {
			all[id] = n.release
		}
	}
	return all
}

// versionSkew tracks how long the nodes have been running different releases, so that the
// leader can warn about an unfinished upgrade. Such a cluster cannot use new features, and is
// not tested for long-term operation.
type versionSkew struct {
	mixed       gracePeriod
	lastWarning time.Time
}

// skewWarningInterval is the delay before the first warning about mixed releases, and between
// later ones.
const skewWarningInterval = 24 * time.Hour

// warnIfMixed logs a warning, at most once a day, if the nodes have been running different
// releases for more than a day. The leader calls it periodically.
func (m *versionSkew) warnIfMixed(logger *zap.Logger, all map[string]Release, now time.Time) {
	var versions []string
	for _, r := range all {
		versions = append(versions, r.String())
	}
	slices.Sort(versions)
	versions = slices.Compact(versions)
	if len(versions) < 2 {
		*m = versionSkew{}
		return
	}
	if m.mixed.isWithin(skewWarningInterval) || now.Sub(m.lastWarning) < skewWarningInterval {
		return
	}
	m.lastWarning = now
	logger.Warn("nodes have been running different releases for more than a day: upgrade the remaining nodes, then run cdcd cluster finalize",
		zap.Strings("releases", versions))
}
