package failover

import (
	"context"
	"errors"
	"fmt"
	"time"

	"go.uber.org/zap"

	"cdcd/binlog"
	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/position"
	"cdcd/internal/server"
	"cdcd/retry"
	"cdcd/source"
)

const (
	pollInterval = 500 * time.Millisecond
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
		case err == nil && !w.Streaming():
			w.watch.ResetStall(now.Logged)
		case err == nil:
			next, reason := w.watch.CheckMember(ctx)
			if next == nil {
				next, reason = w.watch.CheckStall(ctx, now.Logged)
			}
			if next != nil {
				s.first = next.Endpoint
				return s.leavingError(errors.New(reason))
			}
		// A server that rejects new connections may still serve those of the session.
		case !isRejection(err) || w.Disconnected():
			s.first, s.last = source.Endpoint{}, s.current.Endpoint
			return s.leavingError(fmt.Errorf("it is unreachable: %w", err))
		}
	}
	return nil
}

// isRejection reports whether a server responded, but did not accept the login.
func isRejection(err error) bool {
	return errors.Is(err, source.ErrAccess) || errors.Is(err, source.ErrRefused) || errors.Is(err, source.ErrTLS)
}

// watcher inspects the servers of a session's list.
type watcher struct {
	Session

	selector *Selector
	conn     *source.Server // the connection to the current server, or nil
	logins   map[source.Endpoint]loginBackoff
	watch    server.Watch

	blockers           []position.Set // GTID sets that are errant, and purged or not harmless
	settled            settledGTIDs
	nextClassification time.Time
}

func newWatcher(s *Selector, session Session) *watcher {
	w := &watcher{Session: session, selector: s, settled: settledGTIDs{}, logins: map[source.Endpoint]loginBackoff{}}
	w.watch = server.Watch{
		Current: s.current, List: w.Login.List, Required: w.Config.Sources.Allows, Logger: w.Logger, Dial: w.dial,
		Examine: func(ctx context.Context, conn *source.Server, e source.Endpoint) (*server.Server, error) {
			state := w.State()
			return w.examine(ctx, conn, e, state, state)
		},
		Refresh: func(ctx context.Context) (*server.Server, error) {
			return w.inspect(ctx, w.conn, s.current.Endpoint, position.Executed)
		},
	}
	return w
}

type loginBackoff struct {
	err   error
	delay time.Duration
	until time.Time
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
		w.Logger.Warn("cannot log in to a server of the list; check the account on each server in database.hostname", zap.Error(err))
	}
	return srv, err
}

// poll returns the current server's GTIDs. It retries once on a new connection, because one lost
// connection, or a pause of this process, does not mean that the server is unreachable.
func (w *watcher) poll(ctx context.Context) (now position.Facts, err error) {
	for range 2 {
		if w.conn == nil {
			if w.conn, err = w.dial(ctx, w.selector.current.Endpoint); err != nil {
				continue
			}
		}
		if now, err = binlog.Inspect(ctx, w.conn.Query, w.Login.Flavor, position.Executed); err == nil {
			break
		}
		w.disconnect()
	}
	return now, err
}
