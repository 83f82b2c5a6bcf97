package archiver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/internal/server/monitor"
	"cdcd/schema"
	"cdcd/source"
)

// queryTimeout limits each statement on a server that is not in a list.
const queryTimeout = 30 * time.Second

// errNoBinlog is temporary if the address briefly leads to another server, as in an Aurora failover.
var errNoBinlog = errors.New("the server has no binlog to archive")

// server is an inspected database server.
type server struct {
	conn     *source.Server
	endpoint source.Endpoint
	info     source.ServerInfo
	dump     binlog.Config
	files    []string
	oldest   event.Position // the start of the first file
	executed string         // gtid_executed, or MariaDB's gtid_binlog_state

	// These fields are set only in a list.
	replicating bool // it is a replica whose channels all run
	stopped     bool // it is a replica with a stopped or delayed channel
	member      bool // it belongs to a Group Replication or Galera cluster
	detached    bool // it does not receive the changes of its group
}

type servers []*server

// dialServers connects to the usable servers of database.hostname. It fails if there is none.
func dialServers(ctx context.Context, cfg *Config) (servers, error) {
	endpoints := []source.Endpoint{{Host: cfg.Source.Host, Port: cfg.Source.Port}}
	if cfg.Source.List != nil {
		endpoints = cfg.Source.List.Endpoints
	}
	var usable servers
	var errs []error
	for _, e := range endpoints {
		if s, err := dialServer(ctx, cfg, e); err != nil {
			errs = append(errs, err)
		} else {
			usable = append(usable, s)
		}
	}
	if len(usable) == 0 {
		return nil, errors.Join(errs...)
	}
	return usable, nil
}

// close may be called more than once.
func (all servers) close() {
	for _, s := range all {
		if s.conn != nil {
			_ = s.conn.Quit()
			s.conn = nil
		}
	}
}

func dialServer(ctx context.Context, cfg *Config, e source.Endpoint) (*server, error) {
	login := cfg.Source.At(e)
	login.QueryTimeout = queryTimeout
	if list := cfg.Source.List; list != nil {
		login.ConnectTimeout = list.Timeout
	}
	conn, err := source.Dial(ctx, login)
	if err != nil {
		return nil, err
	}
	s := &server{conn: conn, endpoint: e}
	if err = s.inspect(ctx, login); err == nil && cfg.Source.List != nil {
		err = s.checkReplication(ctx, cfg)
	}
	if err != nil {
		_ = conn.Quit()
		return nil, fmt.Errorf("server %s: %w", e, err)
	}
	return s, nil
}

func (s *server) inspect(ctx context.Context, login source.Config) (err error) {
	if s.info, err = s.conn.Inspect(ctx); err != nil {
		return err
	}
	// Other settings may fail the connector, but the binlog is still worth keeping.
	if s.info.Position.IsZero() || s.info.Flavor != login.Flavor {
		return fmt.Errorf("%w: %w", errNoBinlog, cmp.Or(source.Check(s.info, login), errors.New("the server reports no position")))
	}
	s.dump = s.conn.BinlogConfig(login, s.info)
	rows, err := s.conn.Query(ctx, "SHOW BINARY LOGS")
	if err != nil {
		return err
	}
	if len(rows) == 0 {
		return errors.New("the server has no binlog file")
	}
	for _, row := range rows {
		s.files = append(s.files, row[0].String)
	}
	const firstEvent = 4
	s.oldest = event.Position{Flavor: s.info.Flavor, Server: s.info.ServerID, File: s.files[0], Offset: firstEvent}
	if s.info.Position.GTIDs == nil {
		return nil
	}
	query := "SELECT @@GLOBAL.gtid_purged, @@GLOBAL.gtid_executed"
	if s.info.Flavor == event.MariaDB {
		query = binlog.PlaceQuery(s.oldest) + ", @@GLOBAL.gtid_binlog_state"
	}
	if rows, err = s.conn.Query(ctx, query); err != nil {
		return err
	}
	if !rows[0][0].Valid {
		return fmt.Errorf("read the GTIDs before %s: %w", s.oldest.File, binlog.ErrPurged)
	}
	s.oldest.GTIDs = event.GTIDText(strings.ReplaceAll(rows[0][0].String, "\n", ""))
	s.executed = strings.ReplaceAll(rows[0][1].String, "\n", "")
	return nil
}

// checkReplication rejects a server of a list whose binlog would lack captured changes.
func (s *server) checkReplication(ctx context.Context, cfg *Config) error {
	r := monitor.CheckReplication(ctx, s.conn, s.info, &cfg.Config)
	s.replicating = len(r.Channels) > 0 && r.Replication() == "running"
	s.member, s.detached = r.Member != nil, r.MemberFault() != ""
	s.stopped = slices.ContainsFunc(r.Channels, func(c monitor.Channel) bool { return !c.Running() || c.Delay > 0 })
	switch {
	case s.oldest.GTIDs == nil:
		return errors.New("a list of servers in database.hostname requires GTIDs")
	case !r.ReplicationChecked:
		return errors.New(r.Problems[len(r.Problems)-1].String())
	case !s.info.LogsReplicated && (len(r.Channels) > 0 || s.info.Galera):
		return errors.New("log_replica_updates (log_slave_updates) is OFF")
	case r.FilteredTables > 0:
		return fmt.Errorf("a replication filter excludes %s", r.FilteredNames)
	}
	if len(s.info.BinlogDoDB)+len(s.info.BinlogIgnoreDB) > 0 {
		rows, err := s.conn.Query(ctx, "SELECT table_schema, table_name FROM information_schema.tables WHERE table_type <> 'VIEW'")
		if err != nil {
			return err
		}
		for _, row := range rows {
			if id := (schema.ID{Database: row[0].String, Name: row[1].String}); s.info.Ignores(id.Database) && cfg.Filter.Table(id) {
				return fmt.Errorf("binlog-do-db or binlog-ignore-db excludes %s", id)
			}
		}
	}
	return source.Check(s.info, cfg.Source)
}

// originated reports whether a GTID source, a UUID or MariaDB's domain and server ID, is s.
func (s *server) originated(source string) bool {
	return source == s.info.ServerID || s.info.Flavor == event.MariaDB && strings.HasSuffix(source, "-"+s.info.ServerID)
}

// sortByPreference puts first the server that replaces a stalled one, and last those with stopped
// replication or a failed dump. Among the others, the connector's own server is first.
func (all servers) sortByPreference(preferred, avoided source.Endpoint, connectorServer string) {
	rank := func(s *server) int {
		switch {
		case s.endpoint == avoided:
			return 4
		case s.endpoint == preferred:
			return 0
		case s.stopped, s.detached:
			return 3
		case s.info.ServerID == connectorServer:
			return 1
		}
		return 2
	}
	slices.SortStableFunc(all, func(a, b *server) int { return rank(a) - rank(b) })
}

// selectNodes omits the Galera nodes on which the connector could not resume from needed. It
// fails if no server remains.
func (a *Archiver) selectNodes(ctx context.Context, all servers, needed event.Position) (usable servers, failed error) {
	for _, s := range all {
		if err := a.checkNode(ctx, s, point{Position: needed}); err != nil {
			failed = errors.Join(failed, fmt.Errorf("server %s: %w", s.endpoint, err))
		} else {
			usable = append(usable, s)
		}
	}
	if len(usable) == 0 {
		return nil, failed
	}
	return usable, nil
}

// locateOnAny returns p on the first server that can continue from it, or nil. It avoids servers
// that lack earlier transactions.
func (a *Archiver) locateOnAny(ctx context.Context, all servers, p point) (best *location, failed error) {
	for _, s := range all {
		l, err := a.locate(ctx, s, p)
		failed = errors.Join(failed, err)
		if l != nil && (l.lacking == "" || s.endpoint == a.preferred) {
			return l, nil
		}
		best = cmp.Or(best, l)
	}
	if best != nil {
		return best, nil
	}
	return nil, failed
}
