package failover

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"

	"cdcd/binlog"
	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/server/monitor"
	"cdcd/retry"
	"cdcd/source"
)

const (
	pollInterval     = 500 * time.Millisecond
	maxCheckInterval = 10 * time.Second
	// After a rejected login, the wait doubles up to maxLoginBackoff, so that a wrong password
	// does not lock the account.
	minLoginBackoff = 10 * time.Second
	maxLoginBackoff = time.Hour
)

// Session describes the session that [Selector.Watch] observes.
type Session struct {
	Config *config.Config
	Login  source.Config // includes the server list
	// Reload returns the connection settings with current secrets.
	Reload func() (source.Config, error)
	State  func() event.State // returns the durable state
	// Streaming reports whether the session reads the binlog rather than a snapshot. A snapshot
	// ignores stalls, because its own locks may cause them.
	Streaming func() bool
	// Disconnected reports whether the session has lost its binlog connection.
	Disconnected func() bool
	Logger       *zap.Logger
}

// Watch polls the server that Choose returned. It returns an ErrLeaving if the server is
// unreachable, if it has stalled and a candidate is ahead of it, or if it is detached from its group
// and a healthy candidate exists. It returns nil when ctx ends.
func (s *Selector) Watch(ctx context.Context, session Session) error {
	w := newWatcher(s, session)
	defer w.disconnect()
	for retry.Sleep(ctx, pollInterval) == nil {
		now, err := w.poll(ctx)
		switch {
		case ctx.Err() != nil:
		case err == nil:
			if err = w.checkMember(ctx); err == nil {
				err = w.checkStall(ctx, now)
			}
			if err != nil {
				return s.leavingError(err)
			}
		// A server that rejects new connections may still serve those of the session.
		case !isRejection(err) || w.Disconnected():
			s.first, s.last = source.Endpoint{}, s.current.endpoint
			return s.leavingError(fmt.Errorf("it is unreachable: %w", err))
		}
	}
	return nil
}

// isRejection reports whether a server responded, but did not accept the login.
func isRejection(err error) bool {
	return errors.Is(err, source.ErrAccess) || errors.Is(err, source.ErrRefused) || errors.Is(err, source.ErrTLS)
}

type watcher struct {
	Session

	selector *Selector
	conn     *source.Server // the connection to the current server, or nil
	logins   map[source.Endpoint]loginBackoff
	stall    stall

	nextMemberCheck time.Time

	blockers           []string          // GTID sets that are errant, and purged or not harmless
	executed           map[string]string // the GTIDs of each other server at the previous check, by UUID
	nextClassification time.Time
}

func newWatcher(s *Selector, session Session) *watcher {
	return &watcher{Session: session, selector: s, logins: map[source.Endpoint]loginBackoff{}}
}

// checkInterval is the pause between checks of the group membership, and of the other servers.
func (w *watcher) checkInterval() time.Duration {
	return min(w.Login.List.StallTimeout/3, maxCheckInterval)
}

func (w *watcher) otherEndpoints() []source.Endpoint {
	return slices.DeleteFunc(slices.Clone(w.Login.List.Endpoints), func(e source.Endpoint) bool { return e == w.selector.current.endpoint })
}

type loginBackoff struct {
	err   error
	delay time.Duration
	until time.Time
}

// stall describes a period in which the current server has applied no transaction.
type stall struct {
	executed  string    // the server's GTIDs
	nextCheck time.Time // when to compare it with the other servers
	behind    bool      // another server was ahead at the previous comparison
	logged    bool
}

func (w *watcher) disconnect() {
	if w.conn != nil {
		_ = w.conn.Quit()
		w.conn = nil
	}
}

// dial connects to a server, unless it has recently rejected the login.
func (w *watcher) dial(ctx context.Context, e source.Endpoint) (*source.Server, error) {
	b, denied := w.logins[e]
	if time.Now().Before(b.until) {
		return nil, b.err
	}
	if denied {
		if now, err := w.Reload(); err == nil {
			w.Login.User, w.Login.Password, w.Login.IAM, w.Login.TLS = now.User, now.Password, now.IAM, now.TLS
		}
	}
	srv, err := dial(ctx, w.Login, e)
	delete(w.logins, e)
	if isRejection(err) {
		delay := minLoginBackoff
		if errors.Is(err, source.ErrAccess) {
			delay = min(max(2*b.delay, delay), maxLoginBackoff)
		}
		w.logins[e] = loginBackoff{err, delay, time.Now().Add(delay)}
		w.Logger.Warn("cannot log in to a server of the list", zap.Error(err))
	}
	return srv, err
}

// poll returns the current server's GTIDs. It retries once on a new connection, because one lost
// connection, or a pause of this process, does not mean that the server is unreachable.
func (w *watcher) poll(ctx context.Context) (now gtids, err error) {
	for range 2 {
		if w.conn == nil {
			if w.conn, err = w.dial(ctx, w.selector.current.endpoint); err != nil {
				continue
			}
		}
		if now, err = queryGTIDs(ctx, w.conn, w.Login.Flavor); err == nil {
			break
		}
		w.disconnect()
	}
	return now, err
}

// checkMember returns an error if the current server is detached from its group, and a candidate has
// no drawback. Unlike a stall, that state cannot be mistaken for an idle period or a long transaction.
func (w *watcher) checkMember(ctx context.Context) error {
	if w.selector.current.replication.Member == nil || !w.Streaming() || time.Now().Before(w.nextMemberCheck) {
		return nil
	}
	defer func() { w.nextMemberCheck = time.Now().Add(w.checkInterval()) }()
	current, err := inspect(ctx, w.conn, w.Config)
	if err != nil || !current.isDetached() {
		return nil // poll detects an unreachable server, and the monitor reports a failed check
	}
	for _, e := range w.otherEndpoints() {
		state := w.State()
		if found, err := w.probe(ctx, e, state, state); err == nil && found.penalty() == 0 {
			w.selector.first = e
			return errors.New(current.stopReason())
		}
	}
	return nil
}

// checkStall returns an error if the current server has applied nothing for the stall timeout
// since another server was seen ahead of it, and a candidate is still ahead. The wait
// distinguishes a stall from the first write after an idle period.
func (w *watcher) checkStall(ctx context.Context, now gtids) error {
	timeout := w.Login.List.StallTimeout
	if w.hasAdvanced(now) || !w.Streaming() {
		w.stall = stall{executed: now.executed, nextCheck: time.Now().Add(timeout / 3)}
	}
	if time.Now().Before(w.stall.nextCheck) {
		return nil
	}
	candidate, reasons := w.findAhead(ctx)
	expired := w.stall.behind
	w.stall.behind = candidate != nil || reasons != nil
	w.stall.nextCheck = time.Now().Add(timeout / 3)
	switch {
	case !w.stall.behind:
	case !expired:
		w.stall.nextCheck = time.Now().Add(timeout)
	case candidate != nil:
		w.selector.first = candidate.endpoint
		return fmt.Errorf("it has applied no transaction for %v, and %s is ahead", timeout, candidate.endpoint)
	case !w.stall.logged:
		w.stall.logged = true
		w.Logger.Warn("the server has stalled, but no server that is ahead is a candidate", zap.Error(reasons))
	}
	return nil
}

// hasAdvanced reports whether the current server has applied a transaction since w.stall began.
func (w *watcher) hasAdvanced(now gtids) bool {
	if now.executed == w.stall.executed {
		return false
	}
	for part := range strings.SplitSeq(now.executed, ",") {
		if added, err := binlog.Subtract(w.Login.Flavor, part, w.stall.executed, w.showsProgress); added != "" || err != nil {
			return true
		}
	}
	return false
}

// showsProgress reports whether transactions of a GTID source count as progress. A replica's own
// writes do not.
func (w *watcher) showsProgress(source string) bool {
	current := w.selector.current
	return w.Config.Sources.Allows(source) && (!current.isReplica() || !current.originated(source))
}

// findAhead returns the best candidate that is ahead of the current server. It also returns why
// other servers that are ahead are not candidates.
func (w *watcher) findAhead(ctx context.Context) (best *server, reasons error) {
	for _, e := range w.otherEndpoints() {
		srv, err := w.dial(ctx, e)
		if err != nil {
			w.Logger.Debug("cannot compare a server of the list with the current one", zap.Error(err))
			continue
		}
		found, ahead, err := w.compare(ctx, srv, e)
		_ = srv.Quit()
		switch {
		case !ahead:
		case err != nil:
			reasons = errors.Join(reasons, fmt.Errorf("%s: %w", e, err))
		case found.penalty() == 0:
			return found, nil
		case best == nil || found.penalty() < best.penalty():
			best = found
		}
	}
	return best, reasons
}

// compare reports whether a server has transactions that the current one lacks. If so, it returns
// an error unless that server is a candidate.
func (w *watcher) compare(ctx context.Context, srv *source.Server, e source.Endpoint) (found *server, ahead bool, err error) {
	other, err := queryGTIDs(ctx, srv, w.Login.Flavor)
	if err != nil {
		return nil, false, err
	}
	extra, err := binlog.Subtract(w.Login.Flavor, other.position, w.stall.executed, w.showsProgress)
	if extra == "" || err != nil {
		return nil, false, err
	}
	if found, err = inspect(ctx, srv, w.Config); err != nil {
		return nil, true, err
	}
	if found.endpoint = e; w.isErrant(ctx, found, extra) {
		return nil, false, nil
	}
	state := w.State()
	return found, true, w.selector.checkCandidate(ctx, srv, found, w.Login, w.Config.Sources, state, state)
}

// isErrant reports whether the extra transactions of a server were written directly on a replica.
// They do not show that the current server has stalled, and after reading them, the connector
// would have no other candidate.
func (w *watcher) isErrant(ctx context.Context, other *server, extra string) bool {
	replicated, err := binlog.Subtract(w.Login.Flavor, extra, "", func(source string) bool { return !other.originated(source) })
	switch {
	case replicated != "" || err != nil:
		return false
	case other.readOnly:
		return true
	case !other.isReplica():
		return false
	}
	// A writable server with a channel may also be a promoted replica, or the active one of two
	// primaries. The current server then no longer receives writes.
	current, err := inspect(ctx, w.conn, w.Config)
	if err != nil {
		return true
	}
	demoted := current.readOnly && !current.isReplica()
	return !demoted && !slices.ContainsFunc(current.replication.Channels, func(c monitor.Channel) bool { return !c.Running() || c.Lag > 0 })
}
