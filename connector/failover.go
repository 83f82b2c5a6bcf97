package connector

import (
	"context"
	"errors"
	"fmt"

	"go.uber.org/zap"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/source"
)

// is tells whether a server is the one that the session began with.
func (b *startPoint) is(info source.ServerInfo) bool {
	return info.ServerID == b.server && (b.instance == "" || info.Instance == b.instance)
}

// mayLag tells whether a server that lacks what was read is another one than it was read
// from, which gets it later. The nodes of a Galera cluster share a server_id, and a
// server that has taken the place of another one in this process may have the same.
func (s *session) mayLag(info source.ServerInfo, pos event.Position) bool {
	return pos.Server != info.ServerID || info.Galera || s.exchanged(info)
}

// exchanged tells whether a server of MariaDB is another one than that of the last session.
func (c *Connector) exchanged(info source.ServerInfo) bool {
	return c.instance != "" && info.Instance != c.instance
}

// explainPurged adds to the error for a purged position what the server still
// has, for whoever must decide how to go on.
func (s *session) explainPurged(ctx context.Context, err error) error {
	if !errors.Is(err, binlog.ErrPurged) || ctx.Err() != nil {
		return err
	}
	srv, dialed := source.Dial(ctx, s.cfg.Source())
	if dialed != nil {
		return err
	}
	defer func() { _ = srv.Close() }()
	stored := ""
	if s.left != "" {
		stored = "The position was read at " + s.left + ", which is not its place here. "
	}
	return fmt.Errorf("%w. %s%s", err, stored, source.DescribeRetained(ctx, srv))
}

// translate returns a stored position as it is on the server at hand.
func (s *session) translate(ctx context.Context, srv *source.Server, info source.ServerInfo, pos event.Position) (event.Position, error) {
	if pos.Server != info.ServerID && pos.GTIDs == nil {
		return pos, fmt.Errorf("%w: the stored position %s is of server %s, this is %s, and without GTIDs it means nothing here",
			ErrOtherServer, pos, pos.Server, info.ServerID)
	}
	here, err := source.HasOffset(ctx, srv, info, pos)
	if err != nil {
		return pos, err
	}
	// The owner before may have read on between the inspection and the takeover.
	if !here || pos.File == "" || binlog.ComparePlaces(pos.File, pos.Offset, info.Position.File, info.Position.Offset) > 0 {
		if err := errors.Join(source.InspectBinlogEnd(ctx, srv, &info), source.InspectGTIDSets(ctx, srv, &info)); err != nil {
			return pos, fmt.Errorf("inspect the server: %w", err)
		}
	}
	if !here {
		if pos, err = s.elsewhere(info, pos); err != nil {
			return pos, err
		}
	}
	if err := source.CheckExecuted(ctx, srv, info, pos, s.mayLag(info, pos)); err != nil {
		return pos, err
	}
	s.left = ""
	if !here {
		s.left = fmt.Sprintf("%s:%d", pos.File, pos.Offset)
		s.deps.Logger.Info("the stored file and offset are not of this server: going on by GTIDs", zap.Stringer("position", pos))
		pos.File, pos.Offset = "", 0
	}
	return pos, nil
}

// elsewhere adapts the GTID set of a position to another server, where not all
// sources count. What the server has deleted of those that do not counts as read only
// if their rows are not published: else it stays a reason to stop.
func (s *session) elsewhere(info source.ServerInfo, pos event.Position) (event.Position, error) {
	if !s.cfg.Sources.IsSet() || info.Position.GTIDs == nil {
		return pos, nil
	}
	purged := info.Purged
	if s.cfg.Sources.Published() == nil {
		purged = ""
	}
	set, err := binlog.Elsewhere(info.Flavor, pos.GTIDs, info.Position.GTIDs, purged, s.cfg.Sources.Allows)
	if err != nil {
		return pos, err
	}
	if set.String() != pos.GTIDs.String() {
		s.deps.Logger.Warn("another server: transactions that gtid.source.* leaves out are passed over, as far as it lacks them or has deleted them; a change of tables among what it has deleted is not known",
			zap.Stringer("read", pos.GTIDs), zap.Stringer("from", set))
	}
	pos.GTIDs = set
	return pos, nil
}

// ErrOtherServer says that a stored position is of another server and cannot be
// translated.
var ErrOtherServer = errors.New("the server was exchanged: point database.hostname back, or start the connector under a new name, with snapshot.mode=initial, which copies the tables anew")
