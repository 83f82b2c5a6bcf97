package archiver

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"go.uber.org/zap"

	"cdcd/event"
	"cdcd/internal/position"
	"cdcd/internal/problem"
	"cdcd/internal/server"
	"cdcd/schema"
	"cdcd/source"
)

// queryTimeout limits each statement on a server that is not in a list.
const queryTimeout = 30 * time.Second

// errNoBinlog is temporary if the address briefly leads to another server, as in an Aurora failover.
var errNoBinlog = problem.New("archive.failed", "the server has no binlog to archive; check that log_bin is on")

// candidate is a usable server, with the connection on which it was inspected.
type candidate struct {
	*server.Server

	conn *source.Server
}

type servers []*candidate

// dialServers connects to the usable servers of database.hostname. It fails if there is none.
func (a *Archiver) dialServers(ctx context.Context) (servers, error) {
	if err := a.reportDoubt(ctx); err != nil { // the server may no longer be rejected, or even listed
		return nil, err
	}
	cfg := a.cfg
	endpoints := []source.Endpoint{{Host: cfg.Source.Host, Port: cfg.Source.Port}}
	if cfg.Source.List != nil {
		endpoints = cfg.Source.List.Endpoints
	}
	var usable servers
	var errs []error
	for _, e := range endpoints {
		s, err := dialServer(ctx, cfg, e, position.Files)
		errs = append(errs, err)
		if err == nil {
			usable = append(usable, s)
		}
		if reportErr := a.reportUnlogged(ctx, e, err); reportErr != nil {
			usable.close()
			return nil, errors.Join(err, reportErr)
		}
	}
	if len(usable) == 0 {
		return nil, errors.Join(errs...)
	}
	return usable, nil
}

// reportUnlogged logs a warning if cause means that a server omits captured tables. If the archiver has used that
// server, it also leaves the outputs unverified, once. After an error, the caller must not continue on another server.
func (a *Archiver) reportUnlogged(ctx context.Context, e source.Endpoint, cause error) error {
	if !errors.Is(cause, server.ErrUnlogged) {
		return nil
	}
	if a.tracker.shouldLog("unlogged "+e.String(), cause.Error()) {
		a.log.Warn("the archiver cannot use a server that omits captured tables; any earlier segments from it may lack changes", zap.Error(cause))
	}
	if a.cfg.MarkUnverified == nil {
		return nil
	}
	if used, err := a.hasArchived(ctx, e, cause); !used {
		return err
	}
	a.hasDoubt.Store(true)
	a.archived.Store(e, false)
	return a.reportDoubt(ctx)
}

// reportDoubt leaves the outputs unverified if a.hasDoubt is set. A failure keeps it set.
func (a *Archiver) reportDoubt(ctx context.Context) error {
	if a.cfg.MarkUnverified == nil || !a.hasDoubt.Swap(false) {
		return nil
	}
	if err := a.cfg.MarkUnverified(ctx, "the binlog archive has segments from a server that now omits captured tables"); err != nil {
		a.hasDoubt.Store(true)
		return fmt.Errorf("leave the topics unverified: %w", err)
	}
	return nil
}

// hasArchived reports whether the server that cause rejects may have an unreported chain. Only the archive
// reveals that of an earlier owner.
func (a *Archiver) hasArchived(ctx context.Context, e source.Endpoint, cause error) (bool, error) {
	if used, ok := a.archived.Load(e); ok {
		return used == true, nil
	}
	rejected, ok := errors.AsType[rejectedError](cause)
	if !ok {
		return false, nil
	}
	catalog, err := a.archive.List(ctx)
	if err != nil {
		return false, err
	}
	used := catalog.HasServer(rejected.id, rejected.instance)
	a.archived.Store(e, used)
	return used, nil
}

// rejectedError identifies a server that was inspected, but is not usable.
type rejectedError struct {
	error

	id, instance string
}

func (e rejectedError) Unwrap() error { return e.error }

// close may be called more than once.
func (all servers) close() {
	for _, s := range all {
		if s.conn != nil {
			_ = s.conn.Quit()
			s.conn = nil
		}
	}
}

func (c *Config) loginAt(e source.Endpoint) source.Config {
	login := c.Source.At(e)
	login.QueryTimeout = queryTimeout
	if list := c.Source.List; list != nil {
		login.ConnectTimeout = list.Timeout
	}
	return login
}

func dialServer(ctx context.Context, cfg *Config, e source.Endpoint, scope position.Scope) (*candidate, error) {
	conn, err := source.Dial(ctx, cfg.loginAt(e))
	if err != nil {
		return nil, err
	}
	s, err := cfg.examine(ctx, conn, e, scope)
	if err != nil {
		if s != nil {
			err = rejectedError{err, s.ID, s.Info.Instance}
		}
		_ = conn.Quit()
		return nil, fmt.Errorf("server %s: %w", e, err)
	}
	return &candidate{s, conn}, nil
}

// examine inspects a server, and returns an error unless it is usable. A chain can start there only
// if the scope is position.Files.
func (c *Config) examine(ctx context.Context, conn *source.Server, e source.Endpoint, scope position.Scope) (*server.Server, error) {
	login := c.loginAt(e)
	s, err := server.Identify(ctx, conn, login, e)
	if err == nil && scope == position.Files {
		err = source.InspectGTIDSets(ctx, conn, &s.Info)
	}
	if err != nil {
		return nil, err
	}
	if s.Info.Position.IsZero() || s.Info.Flavor != login.Flavor {
		return nil, fmt.Errorf("%w: %w", errNoBinlog, cmp.Or(source.Check(s.Info, login), errors.New("the server reports no position")))
	}
	if err := s.Inspect(ctx, conn, &c.Config, scope); err != nil {
		return nil, err
	}
	if !s.HasGTIDs {
		s.Oldest.GTIDs = nil
	}
	if c.Source.List == nil {
		return s, nil // other settings may fail the connector, but the only binlog is still worth keeping
	}
	var tables []schema.ID
	if len(s.Info.BinlogDoDB)+len(s.Info.BinlogIgnoreDB) > 0 {
		tables, err = server.ListTables(ctx, conn, c.Filter.Table)
	}
	if err == nil && c.Tables != nil && s.Replication.HasFilters() { // a filter may have kept a table from being created
		var known []schema.ID
		known, err = c.Tables(ctx)
		tables = append(tables, known...)
	}
	return s, cmp.Or(s.CheckLogging(tables), err, s.CheckSettings(login))
}

// sortByPreference puts first the server that replaces a stalled one, and last those with stopped
// replication or a failed dump. Among the others, the connector's own server is first.
func (all servers) sortByPreference(preferred, avoided source.Endpoint, connectorServer string) {
	rank := func(s *candidate) int {
		switch {
		case s.Endpoint == avoided:
			return 4
		case s.Endpoint == preferred:
			return 0
		case !s.KeepsUp():
			return 3
		case s.ID == connectorServer:
			return 1
		}
		return 2
	}
	slices.SortStableFunc(all, func(a, b *candidate) int { return rank(a) - rank(b) })
}

// selectNodes omits the Galera nodes on which the connector could not resume from needed. It
// fails if no server remains.
func (a *Archiver) selectNodes(ctx context.Context, all servers, needed event.Position) (usable servers, failed error) {
	for _, s := range all {
		if err := a.checkNode(ctx, s, point{Position: needed}); err != nil {
			failed = errors.Join(failed, fmt.Errorf("server %s: %w", s.Endpoint, err))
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
		if l != nil && (l.lacking == "" || s.Endpoint == a.preferred) {
			return l, nil
		}
		best = cmp.Or(best, l)
	}
	if best != nil {
		return best, nil
	}
	return nil, failed
}
