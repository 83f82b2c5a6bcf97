package archiver

import (
	"context"
	"errors"
	"slices"
	"time"

	"go.uber.org/zap"

	"cdcd/binlog"
	"cdcd/event"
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
		stall    stallDetector
		backoff  = retry.Backoff{Min: pollInterval, Max: time.Minute}
		failures int
		next     time.Time
	)
	for retry.Sleep(ctx, pollInterval) == nil {
		if cfg, err := c.connector.Config(false); err != nil {
			return err
		} else if !cfg.continues(c.cfg) {
			return errReconfigured
		}
		if stall.shouldLeaveMember(ctx, c.cfg, c.start.server) {
			c.preferred = source.Endpoint{}
			return errDetached
		}
		if ahead := stall.findReplacement(ctx, c.cfg, c.start.server); ahead != nil {
			c.preferred = ahead.endpoint
			return errStalled
		}
		if changed := c.followNeeded(); !changed && !c.listingDue() || time.Now().Before(next) {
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
		if failures++; c.tracker.isCovered() || v.needed.IsZero() {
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
	if !own.info.LocalGTIDs || needed.IsZero() {
		return nil
	}
	now, err := dialServer(ctx, c.cfg, own.endpoint)
	if err != nil {
		return err
	}
	defer servers{now}.close()
	if err = c.checkNode(ctx, now, point{Position: needed}); now.info.Instance != own.info.Instance || errors.Is(err, source.ErrGaleraNode) {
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
			if all, err = dialServers(ctx, c.cfg); err != nil {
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
		return last.Name.Chain.Number == c.writer.Number && reached(last.End, v.intact) ||
			c.start.previous != nil && last.Name == c.start.previous.Name && reached(c.start.Position, v.intact)
	}
	// The connector is usually ahead of the last upload.
	return c.tracker.isCovered() && v.head != nil && reached(v.needed, v.head.End) && reached(v.needed, v.intact)
}

// stallDetector compares the archiver's server with the others of its list.
type stallDetector struct {
	next     time.Time
	executed string // the server's GTIDs at the previous comparison
	behind   bool   // another server was ahead then

	nextMemberCheck time.Time
}

// shouldLeaveMember reports whether the current server has become detached from its group, and another
// one is healthy.
func (d *stallDetector) shouldLeaveMember(ctx context.Context, cfg *Config, current *server) bool {
	if !current.member || current.detached || time.Now().Before(d.nextMemberCheck) {
		return false
	}
	defer func() { d.nextMemberCheck = time.Now().Add(min(cfg.Source.List.StallTimeout/3, 10*time.Second)) }()
	now, err := dialServer(ctx, cfg, current.endpoint)
	if err != nil {
		return false // findReplacement handles an unusable server
	}
	if (servers{now}).close(); !now.detached {
		return false
	}
	all, _ := dialServers(ctx, cfg)
	all.close()
	return slices.ContainsFunc(all, func(s *server) bool { return !s.detached && !s.stopped })
}

// findReplacement returns a server that is ahead of the current one, if that has applied nothing
// for the stall timeout since it was seen behind.
func (d *stallDetector) findReplacement(ctx context.Context, cfg *Config, current *server) *server {
	list := cfg.Source.List
	if list == nil || time.Now().Before(d.next) {
		return nil
	}
	defer func() { d.next = time.Now().Add(list.StallTimeout) }()
	previous := *d
	now, err := dialServer(ctx, cfg, current.endpoint)
	if err == nil {
		servers{now}.close()
		d.executed, d.behind = now.executed, false
		if previous.executed != "" && now.isAhead(previous.executed, cfg.Sources, now.replicating || now.stopped) {
			return nil
		}
	}
	all, _ := dialServers(ctx, cfg) // without a usable server, the dump continues or fails by itself
	all.close()
	for _, s := range all {
		// A server with a stopped channel may be a promoted replica, so its own writes count.
		if s.endpoint != current.endpoint && s.isAhead(d.executed, cfg.Sources, s.replicating) {
			if d.behind = true; previous.behind {
				return s
			}
		}
	}
	return nil
}

// isAhead reports whether s has a transaction that is not in executed.
func (s *server) isAhead(executed string, sources Sources, ignoreOwn bool) bool {
	extra, err := binlog.Subtract(s.info.Flavor, s.info.Position.GTIDs.String(), executed, func(source string) bool {
		return sources.Allows(source) && (!ignoreOwn || !s.originated(source))
	})
	return extra != "" && err == nil
}
