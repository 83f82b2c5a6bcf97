package server

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"go.uber.org/zap"

	"cdcd/binlog"
	"cdcd/internal/position"
	"cdcd/internal/server/monitor"
	"cdcd/source"
)

// CheckInterval returns the pause between checks of the group membership, and of a list's other servers.
func CheckInterval(list *source.ServerList) time.Duration {
	return min(list.StallTimeout/3, 10*time.Second)
}

// Watch decides when a reader should leave its server for another one of the list.
type Watch struct {
	Current  *Server // as it was when it was chosen
	List     *source.ServerList
	Required func(source string) bool // applies gtid.source.*
	Logger   *zap.Logger
	Dial     func(context.Context, source.Endpoint) (*source.Server, error)
	// Examine inspects another server, and returns an error unless the reader could use it. It may
	// return both results.
	Examine func(context.Context, *source.Server, source.Endpoint) (*Server, error)
	// Refresh inspects the current server again.
	Refresh        func(context.Context) (*Server, error)
	LeavesUnusable bool // a server for which Refresh fails is not taken for an idle primary

	stall           stall
	nextMemberCheck time.Time
}

// stall describes a period in which the current server has applied no transaction.
type stall struct {
	executed  position.Set // the server's GTIDs
	nextCheck time.Time    // when to compare it with the other servers
	behind    bool         // another server was ahead at the previous comparison
	logged    bool
}

// Others returns the list without the current server.
func (w *Watch) Others() []source.Endpoint {
	return slices.DeleteFunc(slices.Clone(w.List.Endpoints), func(e source.Endpoint) bool { return e == w.Current.Endpoint })
}

// connectOthers yields a temporary connection to each other server that is reachable.
func (w *Watch) connectOthers(ctx context.Context) iter.Seq2[source.Endpoint, *source.Server] {
	return func(yield func(source.Endpoint, *source.Server) bool) {
		for _, e := range w.Others() {
			conn, err := w.Dial(ctx, e)
			if err != nil {
				w.Logger.Debug("cannot compare a server of the list with the current one", zap.Error(err))
				continue
			}
			more := yield(e, conn)
			_ = conn.Quit()
			if !more {
				return
			}
		}
	}
}

// CheckMember returns a healthy replacement if the current server is detached from its group, or else nil.
// Unlike a stall, that state cannot be mistaken for an idle period or a long transaction.
func (w *Watch) CheckMember(ctx context.Context) (replacement *Server, reason string) {
	if w.Current.Replication.Member == nil || time.Now().Before(w.nextMemberCheck) {
		return nil, ""
	}
	defer func() { w.nextMemberCheck = time.Now().Add(CheckInterval(w.List)) }()
	current, err := w.Refresh(ctx)
	if err != nil || !current.IsDetached() {
		return nil, "" // the caller detects an unreachable server, and the monitor reports a failed check
	}
	for e, conn := range w.connectOthers(ctx) {
		if other, err := w.Examine(ctx, conn, e); err == nil && other.KeepsUp() && other.Penalty() <= current.Penalty() {
			return other, current.StopReason()
		}
	}
	return nil, ""
}

// ResetStall restarts the stall timeout. executed has the current server's GTIDs.
func (w *Watch) ResetStall(executed position.Set) {
	w.stall = stall{executed: executed, nextCheck: time.Now().Add(w.List.StallTimeout / 3)}
}

// CheckStall returns a replacement that is ahead if the current server has applied nothing for the stall
// timeout since it was seen behind, or else nil. The wait distinguishes a stall from the first write
// after an idle period. executed has the current server's GTIDs.
func (w *Watch) CheckStall(ctx context.Context, executed position.Set) (replacement *Server, reason string) {
	if !w.progress(executed).Empty() {
		w.ResetStall(executed)
	}
	if time.Now().Before(w.stall.nextCheck) {
		return nil, ""
	}
	candidate, reasons := w.findAhead(ctx)
	timeout, expired := w.List.StallTimeout, w.stall.behind
	w.stall.behind = candidate != nil || reasons != nil
	w.stall.nextCheck = time.Now().Add(timeout / 3)
	switch {
	case !w.stall.behind:
	case !expired:
		w.stall.nextCheck = time.Now().Add(timeout)
	case candidate != nil:
		return candidate, fmt.Sprintf("it has applied no transaction for %v, and %s is ahead", timeout, candidate.Endpoint)
	case !w.stall.logged:
		w.stall.logged = true
		w.Logger.Warn("the server has stalled, but no server that is ahead is a candidate for failover; check this server's replication, and the other servers' errors", zap.Error(reasons))
	}
	return nil, ""
}

// progress returns the transactions that the current server lacked when w.stall began. A replica's own
// writes do not count.
func (w *Watch) progress(executed position.Set) position.Set {
	added := executed.Without(w.stall.executed).Select(w.Required)
	if w.Current.IsReplica() {
		return added.Without(w.Current.Own(added))
	}
	return added
}

// findAhead returns the best candidate that is ahead of the current server. It also returns why
// other servers that are ahead are not candidates.
func (w *Watch) findAhead(ctx context.Context) (best *Server, reasons error) {
	for e, conn := range w.connectOthers(ctx) {
		now, err := binlog.Inspect(ctx, conn.Query, w.Current.Info.Flavor, position.Executed)
		extra := w.progress(now.End.Before)
		if err != nil || extra.Empty() {
			continue
		}
		switch other, err := w.Examine(ctx, conn, e); {
		case other != nil && w.isErrant(ctx, other, extra):
		case err != nil:
			reasons = errors.Join(reasons, fmt.Errorf("%s: %w", e, err))
		case other.Penalty() == 0:
			return other, nil
		case best == nil || other.Penalty() < best.Penalty():
			best = other
		}
	}
	return best, reasons
}

// isErrant reports whether the extra transactions of a server were written directly on a replica.
// They do not show that the current server has stalled, and after reading them, the connector
// would have no other candidate.
func (w *Watch) isErrant(ctx context.Context, other *Server, extra position.Set) bool {
	switch replicated := extra.Without(other.Own(extra)); {
	case !replicated.Empty():
		return false
	case other.Replication.ReadOnly:
		return true
	case !other.IsReplica():
		return false
	}
	// A writable server with a channel may also be a promoted replica, or the active one of two
	// primaries. The current server then no longer receives writes.
	current, err := w.Refresh(ctx)
	if err != nil {
		return !w.LeavesUnusable
	}
	demoted := current.Replication.ReadOnly && !current.IsReplica()
	lags := slices.ContainsFunc(current.Replication.Channels, func(c monitor.Channel) bool { return !c.Running() || c.Lag > 0 })
	return !demoted && !lags
}
