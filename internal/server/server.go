package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/internal/position"
	"cdcd/internal/position/loss"
	"cdcd/internal/problem"
	"cdcd/internal/server/monitor"
	"cdcd/schema"
	"cdcd/source"
)

// ErrNoGTIDs means that a server or the stored position has no GTIDs.
var ErrNoGTIDs = problem.New("failover.unsuitable", "a list of servers in database.hostname requires GTIDs")

// ErrUnlogged means that a server's binlog would lack changes of captured tables.
var ErrUnlogged = problem.New("failover.unsuitable", "the server does not log all captured tables")

// Server is the result of inspecting a database server.
type Server struct {
	position.Facts

	Endpoint    source.Endpoint
	Info        source.ServerInfo
	Dump        binlog.Config
	Replication monitor.Status // zero unless the server is one of a list

	// Errant has the unread transactions that were written directly on this replica, and are not harmless.
	// A caller that has a position may set it.
	Errant position.Set
}

// Identify reads the settings of the server at e, and the end of its binlog. The caller checks that it
// has a binlog before calling [Server.Inspect].
func Identify(ctx context.Context, conn *source.Server, login source.Config, e source.Endpoint) (*Server, error) {
	s := &Server{Endpoint: e}
	for _, step := range []func(context.Context, source.Querier, *source.ServerInfo) error{source.InspectVariables, source.InspectAccount, source.InspectBinlogEnd} {
		if err := step(ctx, conn, &s.Info); err != nil {
			return nil, fmt.Errorf("inspect the server: %w", err)
		}
	}
	s.Dump = conn.BinlogConfig(login.At(e), s.Info)
	return s, nil
}

// QueryBinlogEnd returns the end of the binlog of the server that info describes.
func QueryBinlogEnd(ctx context.Context, conn *source.Server, info source.ServerInfo) (event.Position, error) {
	info.Position = event.Position{}
	err := source.InspectBinlogEnd(ctx, conn, &info)
	if err == nil && info.Position.File == "" {
		err = errors.New("the server reports no binlog position; check that log_bin is on")
	}
	return info.Position, err
}

// Inspect reads the facts about the binlog and, if cfg has a list of servers, the replication state.
func (s *Server) Inspect(ctx context.Context, conn *source.Server, cfg *monitor.Config, scope position.Scope) (err error) {
	if cfg.Source.List != nil {
		s.Replication = *monitor.CheckReplication(ctx, conn, s.Info, cfg)
	}
	s.Facts, err = binlog.Inspect(ctx, conn.Query, s.Info.Flavor, scope)
	return err
}

// CheckSettings verifies the settings and privileges that a server of a list needs.
func (s *Server) CheckSettings(login source.Config) error {
	err := source.Check(s.Info, login)
	if err == nil && s.Info.Flavor == event.MySQL && s.Info.GTIDMode != "ON" {
		return fmt.Errorf("%w, but gtid_mode is %s", ErrNoGTIDs, s.Info.GTIDMode)
	}
	return err
}

// CheckLogging verifies that changes of the captured tables reach the server's binlog. GTIDs do
// not show this, because a server logs a filtered transaction as an empty one.
func (s *Server) CheckLogging(tables []schema.ID) error {
	r := s.Replication
	switch {
	case !r.ReplicationChecked:
		last := r.Problems[len(r.Problems)-1]
		return problem.New(last.Code, last.String())
	case !s.Info.LogsReplicated && (s.IsReplica() || s.Info.Galera):
		return fmt.Errorf("%w: log_replica_updates (log_slave_updates) is OFF", ErrUnlogged)
	case r.FilteredTables > 0:
		return fmt.Errorf("%w: a replication filter excludes %s", ErrUnlogged, r.FilteredNames)
	}
	for _, id := range tables {
		if s.Info.Ignores(id.Database) {
			return fmt.Errorf("%w: binlog-do-db or binlog-ignore-db excludes %s", ErrUnlogged, id)
		}
		if r.Excludes(id) {
			return fmt.Errorf("%w: a replication filter excludes %s", ErrUnlogged, id)
		}
	}
	return nil
}

// Drawback returns the worst reason to prefer another candidate, and its rank, or 0.
func (s *Server) Drawback() (rank int, reason string) {
	switch {
	case !s.Errant.Empty():
		return 3, "its errant transactions " + s.Errant.String() + " would be published"
	case !strings.HasPrefix(s.Info.RowImage, "FULL"):
		return 2, "binlog_row_image is " + s.Info.RowImage
	case !s.KeepsUp():
		return 1, cmp.Or(s.StopReason(), "its replication is delayed")
	}
	return 0, ""
}

// Penalty ranks candidates; the lowest is preferred.
func (s *Server) Penalty() int {
	rank, _ := s.Drawback()
	return rank
}

// StopReason returns why the server does not receive changes, or "".
func (s *Server) StopReason() string {
	switch {
	case s.IsDetached():
		return "it does not receive the changes of its group: " + s.Replication.MemberFault()
	case s.Replication.Replication() == "stopped":
		return "its replication is stopped"
	}
	return ""
}

// IsDetached reports whether the server has left its group, or is in a minority of it.
func (s *Server) IsDetached() bool { return s.Replication.MemberFault() != "" }

// IsReplica reports whether the server has a replication channel.
func (s *Server) IsReplica() bool { return len(s.Replication.Channels) > 0 }

// Role describes the server to [loss.Decide]. It needs s.Replication.
func (s *Server) Role() loss.Role {
	r := &s.Replication
	return loss.Role{
		Replica: s.IsReplica() || !r.ReplicationChecked, Replicating: slices.ContainsFunc(r.Channels, monitor.Channel.Running),
		Member: s.Info.Galera || r.HasGroup, ReadOnly: r.ReadOnly,
	}
}

// KeepsUp reports whether the server receives changes, and applies them without a configured delay.
func (s *Server) KeepsUp() bool {
	return s.StopReason() == "" && !slices.ContainsFunc(s.Replication.Channels, func(c monitor.Channel) bool { return c.Delay > 0 })
}

// IsReplicating reports whether a server may still receive transactions from another server.
func IsReplicating(ctx context.Context, conn source.Querier, info source.ServerInfo) (bool, error) {
	info.LogsReplicated, info.Replicates = false, false // InspectReplication skips a server that logs replicated changes
	err := source.InspectReplication(ctx, conn, &info)
	return info.Replicates, err
}

// ListTables returns the server's tables that match, in order.
func ListTables(ctx context.Context, conn source.Querier, match func(schema.ID) bool) (tables []schema.ID, _ error) {
	rows, err := conn.Query(ctx, "SELECT table_schema, table_name FROM information_schema.tables WHERE table_type <> 'VIEW' ORDER BY 1, 2")
	for _, row := range rows {
		if id := (schema.ID{Database: row[0].String, Name: row[1].String}); match(id) {
			tables = append(tables, id)
		}
	}
	return tables, err
}
