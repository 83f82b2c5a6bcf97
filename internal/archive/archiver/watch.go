package archiver

import (
	"context"
	"errors"
	"time"

	"go.uber.org/zap"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/internal/position"
	"cdcd/internal/server"
	"cdcd/retry"
	"cdcd/source"
)

const (
	errUncovered restartError = "the connector needs an earlier part of the binlog"
	errStalled   restartError = "the server has stalled, and another server of the list is ahead"
	errDetached  restartError = "the server does not receive the changes of its group"
	errOtherNode restartError = "the connector's position is from another Galera node"
)

// watch applies retention while the chain is written, and returns the reason to end the chain.
func (c *chain) watch(ctx context.Context) error {
	var (
		checkServer = c.watchServer()
		backoff     = retry.Backoff{Min: pollInterval, Max: time.Minute}
		failures    int
		next        time.Time
	)
	for retry.Sleep(ctx, pollInterval) == nil {
		if cfg, err := c.connector.Config(false); err != nil {
			return err
		} else if !cfg.continues(c.cfg) {
			return errReconfigured
		}
		if err := checkServer(ctx); err != nil {
			return err
		}
		if err := c.deleteBacklog(ctx); err != nil {
			return err
		}
		if changed := c.followNeeded(); (!changed && !c.listingDue()) || time.Now().Before(next) {
			continue
		}
		v, err := c.list(ctx, 0)
		if err == nil {
			err = c.checkSameNode(ctx, v.needed)
		}
		if err == nil {
			err = c.checkCoverage(ctx, nil, v)
		}
		if err != nil {
			return err
		}
		failures++
		if c.tracker.isCovered() || v.needed.IsZero() {
			failures = 0
		}
		next = time.Now().Add(backoff.Delay(failures))
	}
	return nil
}

// checkSameNode ends a chain whose GTIDs do not apply to the connector's position, because the
// connector has started on another Galera node.
func (c *chain) checkSameNode(ctx context.Context, needed event.Position) error {
	own := c.start.server
	if !own.Info.LocalGTIDs || needed.IsZero() {
		return nil
	}
	now, err := dialServer(ctx, c.cfg, own.Endpoint, position.Executed)
	if err != nil {
		return err
	}
	defer servers{now}.close()
	if err = c.checkNode(ctx, now, point{Position: needed}); now.Info.Instance != own.Info.Instance || errors.Is(err, source.ErrGaleraNode) {
		return errOtherNode
	}
	return err
}

// followNeeded reports whether a change of the needed position requires a new check of its
// coverage. A covered position that advances stays covered.
func (c *chain) followNeeded() (changed bool) {
	needed := c.needed()
	switch {
	case needed.String() == c.view.needed.String():
		return false
	case c.tracker.isCovered() && reached(needed, c.view.needed):
		c.view.needed = needed
		return false
	}
	c.tracker.update(func(t *tracker) { t.covered = false })
	return true
}

// checkCoverage determines whether the needed position leads to this chain's stored end. It
// returns errUncovered if a server can still fill a gap. If all is nil, it connects as required.
func (c *chain) checkCoverage(ctx context.Context, all servers, v view) (err error) {
	c.view = v
	if v.needed.IsZero() {
		return nil
	}
	covered := c.isReachedBy(v)
	if !covered {
		c.tracker.update(func(t *tracker) { t.covered = false })
		if all == nil {
			if all, err = c.dialServers(ctx); err != nil {
				return err
			}
			defer all.close()
		}
		l, err := c.locateOnAny(ctx, all, v.frontier)
		if err != nil {
			return err
		}
		if covered = l != nil; covered && !reached(l.Position, v.intact) && !reached(v.frontier.Position, v.intact) {
			return errUncovered
		}
	}
	c.tracker.setCoverage(v.frontier.Position, covered)
	if !covered && c.tracker.shouldLog("lost", v.frontier.String()) {
		var cause error
		c.tracker.update(func(t *tracker) { cause = t.repairable })
		c.log.Error("neither the archive nor the server has a part of the binlog that the connector needs", zap.Stringer("after", v.frontier.Position), zap.Error(cause))
	}
	return nil
}

// isReachedBy reports whether a listing alone shows that the needed position leads to v.intact.
func (c *chain) isReachedBy(v view) bool {
	if last := v.frontier.segment; last != nil {
		inChain := last.Name.Chain.Number == c.writer.Number && reached(last.End, v.intact)
		isPredecessor := c.start.previous != nil && last.Name == c.start.previous.Name && reached(c.start.Position, v.intact)
		return inChain || isPredecessor
	}
	// The connector is usually ahead of the last upload.
	return c.tracker.isCovered() && v.head != nil && reached(v.needed, v.head.End) && reached(v.needed, v.intact)
}

// watchServer returns a function that ends the chain if another server of the list should replace its
// own. An unusable server counts as one that applies nothing.
func (c *chain) watchServer() func(context.Context) error {
	var next time.Time
	var failure error
	now := c.start.server.Server
	w := server.Watch{
		Current: now, List: c.cfg.Source.List, Required: c.cfg.Sources.Allows, Logger: c.log, LeavesUnusable: true,
		Dial: func(ctx context.Context, e source.Endpoint) (*source.Server, error) {
			return source.Dial(ctx, c.cfg.loginAt(e))
		},
		Examine: func(ctx context.Context, conn *source.Server, e source.Endpoint) (*server.Server, error) {
			return c.cfg.examine(ctx, conn, e, position.Executed)
		},
		Refresh: func(context.Context) (*server.Server, error) { return now, failure },
	}
	return func(ctx context.Context) error {
		if w.List == nil || time.Now().Before(next) {
			return nil
		}
		interval, checksMember := planChecks(w.Current, w.List)
		defer func() { next = time.Now().Add(interval) }()
		s, err := c.inspectServer(ctx)
		failure = err
		if err == nil {
			now = s
		} else if errors.Is(err, server.ErrUnlogged) {
			return err
		}
		if checksMember {
			if healthy, _ := w.CheckMember(ctx); healthy != nil {
				c.preferred = source.Endpoint{}
				return errDetached
			}
		}
		if ahead, _ := w.CheckStall(ctx, now.Logged); ahead != nil {
			c.preferred = ahead.Endpoint
			return errStalled
		}
		return nil
	}
}

// planChecks omits the membership check for a chain that started on a detached member, because no
// healthy one had its position.
func planChecks(s *server.Server, list *source.ServerList) (interval time.Duration, checksMember bool) {
	if s.Replication.Member == nil || s.IsDetached() {
		return list.StallTimeout, false
	}
	return server.CheckInterval(list), true
}

// rejectedLogin is a login that should not be repeated yet.
type rejectedLogin struct {
	err error
	cfg *Config
	at  time.Time
}

// inspectServer examines the chain's server with the latest login. A server.ErrUnlogged is final for
// the chain. A rejected password is retried only after longestBackoff, so that it does not lock the account.
func (c *chain) inspectServer(ctx context.Context) (*server.Server, error) {
	cfg, e := c.cfg, c.start.server.Endpoint
	if current, _ := c.connector.Config(false); current.continues(cfg) {
		cfg = current
	}
	if unlogged := c.unlogged.Load(); unlogged != nil {
		return nil, *unlogged
	}
	if last := c.rejected.Load(); last != nil && last.cfg == cfg && time.Since(last.at) < longestBackoff {
		return nil, last.err
	}
	s, err := dialServer(ctx, cfg, e, position.Executed)
	switch {
	case err == nil:
		servers{s}.close()
		if own := c.start.server; s.ID != own.ID || s.Info.Instance != own.Info.Instance {
			return nil, binlog.ErrMoved
		}
		end := s.Info.Position
		end.GTIDs = nil // MariaDB's sequence numbers may decrease
		c.checked.Store(&end)
		return s.Server, nil
	case errors.Is(err, server.ErrUnlogged):
		c.unlogged.Store(new(err))
		_ = c.reportUnlogged(ctx, e, err) // the chain ends, and dialServers repeats a failed report
	case errors.Is(err, source.ErrAccess) && cfg.Source.IAM == nil: // the next request for a token may succeed
		c.rejected.Store(&rejectedLogin{err, cfg, time.Now()})
	}
	return nil, err
}

// checkLogging fails if a server of a list may have omitted captured tables before end. The next chain
// avoids that server while it has the filter. A server that cannot be inspected passes with a warning,
// because it may be the only one with these transactions.
func (c *chain) checkLogging(ctx context.Context, end event.Position) error {
	if checked := c.checked.Load(); c.cfg.Source.List == nil || (checked != nil && reached(*checked, end)) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, c.checkTimeout)
	defer cancel()
	_, err := c.inspectServer(ctx)
	if unlogged := c.unlogged.Load(); unlogged != nil { // possibly from watch
		return *unlogged
	}
	if err != nil && c.tracker.shouldLog("unchecked", c.start.server.ID) {
		c.log.Warn("archiving although the server's inspection failed; the archive may lack changes that the server does not log", zap.Error(err))
	}
	return nil
}
