package connector

import (
	"context"
	"errors"
	"fmt"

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
