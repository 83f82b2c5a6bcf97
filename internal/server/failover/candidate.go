package failover

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"cdcd/binlog"
	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/server/monitor"
	"cdcd/schema"
	"cdcd/source"
)

// errNoGTIDs means that a server or the stored position has no GTIDs.
var errNoGTIDs = errors.New("a list of servers in database.hostname requires GTIDs")

// errUnlogged means that a server's binlog would lack changes of captured tables.
var errUnlogged = errors.New("the server does not log all captured tables")

var errMissing = errors.New("missing GTIDs")

// SettingsError is a problem with a server's settings or privileges, which only an operator can
// resolve.
type SettingsError struct{ Err error }

func (e SettingsError) Error() string { return e.Err.Error() }

func (e SettingsError) Unwrap() error { return e.Err }

// gtids describes the transactions in a server's binlog.
type gtids struct {
	// executed is gtid_executed, or MariaDB's gtid_binlog_state, which has the last GTID of each
	// domain and server.
	executed string
	position string // gtid_executed, or MariaDB's gtid_binlog_pos
	readOnly bool
}

func queryGTIDs(ctx context.Context, srv *source.Server, flavor event.Flavor) (gtids, error) {
	query := "SELECT @@GLOBAL.gtid_executed, @@GLOBAL.gtid_executed, @@GLOBAL.read_only"
	if flavor == event.MariaDB {
		query = "SELECT @@GLOBAL.gtid_binlog_state, @@GLOBAL.gtid_binlog_pos, @@GLOBAL.read_only"
	}
	rows, err := srv.Query(ctx, query)
	if err != nil {
		return gtids{}, err
	}
	if len(rows) != 1 || len(rows[0]) != 3 {
		return gtids{}, errors.New("query the server's GTIDs: unexpected result")
	}
	text := func(i int) string { return strings.ReplaceAll(rows[0][i].String, "\n", "") }
	return gtids{executed: text(0), position: text(1), readOnly: text(2) != "0" && text(2) != "OFF"}, nil
}

// server is the result of inspecting one server of the list.
type server struct {
	gtids

	endpoint    source.Endpoint
	info        source.ServerInfo
	replication *monitor.Status
	dump        binlog.Config
	errant      string // the unread transactions that were written directly on this replica, unless harmless

	// settled is executed, or its value at the previous periodic check. Newer transactions of a primary that
	// also replicates are missing elsewhere only because of lag.
	settled string

	// The harmless errant transactions of this server, and of other servers. Both are "" on MariaDB.
	ownHarmless, otherHarmless string
}

// inspect reads the settings, replication state and GTIDs of a server.
func inspect(ctx context.Context, srv *source.Server, cfg *config.Config) (s *server, err error) {
	s = &server{}
	for _, step := range []func(context.Context, source.Querier, *source.ServerInfo) error{source.InspectVariables, source.InspectAccount, source.InspectBinlogEnd} {
		if err := step(ctx, srv, &s.info); err != nil {
			return nil, err
		}
	}
	if err := source.Check(s.info, cfg.Source()); err != nil {
		return nil, SettingsError{err}
	}
	if s.info.Flavor == event.MySQL && s.info.GTIDMode != "ON" {
		return nil, SettingsError{fmt.Errorf("%w, but gtid_mode is %s", errNoGTIDs, s.info.GTIDMode)}
	}
	s.replication = monitor.CheckReplication(ctx, srv, s.info, &monitor.Config{Filter: cfg.Filter})
	s.gtids, err = queryGTIDs(ctx, srv, s.info.Flavor)
	s.settled = s.executed
	return s, err
}

// checkLogging verifies that changes of the captured tables reach the server's binlog. GTIDs do
// not show this, because a server logs a filtered transaction as an empty one.
func (s *server) checkLogging(tables []schema.ID) error {
	r := s.replication
	switch {
	case !r.ReplicationChecked:
		return errors.New(r.Problems[len(r.Problems)-1].String())
	case !s.info.LogsReplicated && (s.isReplica() || s.info.Galera):
		return fmt.Errorf("%w: log_replica_updates (log_slave_updates) is OFF", errUnlogged)
	case r.FilteredTables > 0:
		return fmt.Errorf("%w: a replication filter excludes %s", errUnlogged, r.FilteredNames)
	}
	for _, id := range tables {
		if s.info.Ignores(id.Database) {
			return fmt.Errorf("%w: binlog-do-db or binlog-ignore-db excludes %s", errUnlogged, id)
		}
		if r.Excludes(id) {
			return fmt.Errorf("%w: a replication filter excludes %s", errUnlogged, id)
		}
	}
	return nil
}

// checkContains verifies that the server has every transaction whose changes were published.
// Besides those of the position, these are a split transaction and the transactions that an
// initial snapshot has seen.
func (s *server) checkContains(state event.State, sources config.Sources) error {
	var sets []string
	if state.Position.GTIDs != nil {
		sets = append(sets, state.Position.GTIDs.String())
	}
	if state.Split != nil {
		sets = append(sets, state.Split.Group)
	}
	if state.Snapshot != nil {
		for _, v := range state.Snapshot.Views {
			if v.Low.GTIDs != nil {
				sets = append(sets, v.Low.GTIDs.String(), v.Window)
			}
		}
	}
	for _, set := range sets {
		missing, err := binlog.Subtract(s.info.Flavor, set, joinSets(s.executed, s.otherHarmless), sources.Allows)
		if err != nil {
			return err
		}
		if missing != "" {
			return fmt.Errorf("%w %s", errMissing, missing)
		}
	}
	return nil
}

// checkRetained verifies that the server has purged neither a transaction after pos nor a
// prepared XA branch.
func (s *server) checkRetained(ctx context.Context, srv *source.Server, pos event.Position, sources config.Sources) error {
	if s.info.Flavor == event.MariaDB {
		pos.File, pos.Offset = "", 0 // they may belong to another server with the same server_id
		file, err := binlog.OldestNeeded(ctx, srv.Query, s.info.ServerID, pos)
		if err == nil && file.Name == "" {
			err = fmt.Errorf("%w: purged GTIDs after %s", binlog.ErrPurged, pos.GTIDs)
		}
		return err
	}
	if err := source.InspectGTIDSets(ctx, srv, &s.info); err != nil {
		return err
	}
	var branches []string
	for _, b := range pos.Prepared {
		if b.GTID != "" {
			branches = append(branches, b.GTID)
		}
	}
	read, err := binlog.Subtract(event.MySQL, pos.GTIDs.String(), strings.Join(branches, ","), nil)
	if err != nil {
		return err
	}
	lost, err := binlog.Subtract(event.MySQL, s.info.Purged.String(), joinSets(read, s.ownHarmless), sources.Published())
	if err == nil && lost != "" {
		err = fmt.Errorf("%w: purged GTIDs %s", binlog.ErrPurged, lost)
	}
	return err
}

// drawback returns the worst reason to prefer another candidate, and its rank, or 0.
func (s *server) drawback() (rank int, reason string) {
	switch {
	case s.errant != "":
		return 3, "its errant transactions " + s.errant + " would be published"
	case !strings.HasPrefix(s.info.RowImage, "FULL"):
		return 2, "binlog_row_image is " + s.info.RowImage
	case s.stopReason() != "":
		return 1, s.stopReason()
	case slices.ContainsFunc(s.replication.Channels, func(c monitor.Channel) bool { return c.Delay > 0 }):
		return 1, "its replication is delayed"
	}
	return 0, ""
}

// stopReason returns why the server does not receive changes, or "".
func (s *server) stopReason() string {
	switch {
	case s.isDetached():
		return "it does not receive the changes of its group: " + s.replication.MemberFault()
	case s.replication.Replication() == "stopped":
		return "its replication is stopped"
	}
	return ""
}

// isDetached reports whether the server has left its group, or is in a minority of it.
func (s *server) isDetached() bool { return s.replication.MemberFault() != "" }

// penalty ranks candidates; the lowest is preferred.
func (s *server) penalty() int {
	rank, _ := s.drawback()
	return rank
}

func (s *server) isReplica() bool { return len(s.replication.Channels) > 0 }

// originated reports whether a GTID source, a UUID or MariaDB's domain and server ID, is s.
func (s *server) originated(source string) bool {
	return source == s.info.ServerID || s.info.Flavor == event.MariaDB && strings.HasSuffix(source, "-"+s.info.ServerID)
}
