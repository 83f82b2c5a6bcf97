package connector

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"cdcd/binlog"
	"cdcd/connector/config"
	"cdcd/connector/incremental"
	"cdcd/event"
	"cdcd/internal/position/loss"
	"cdcd/internal/problem"
	"cdcd/internal/server/failover"
	"cdcd/source"
)

// database is a session's connection to its server.
type database struct {
	srv      *source.Server
	info     source.ServerInfo     // the server's settings at the start of the session
	backfill *incremental.Backfill // nil without contracts and cdcd.snapshot.new.tables
}

func (db *database) close() {
	if db.srv != nil {
		_ = db.srv.Close()
	}
}

// inspectServer opens a connection, which the caller must close, and reads the server's settings
// and position.
func inspectServer(ctx context.Context, login source.Config) (srv *source.Server, info source.ServerInfo, err error) {
	if srv, err = source.Dial(ctx, login); err != nil {
		return nil, info, err
	}
	if info, err = srv.Inspect(ctx); err != nil {
		_ = srv.Close()
		return nil, info, err
	}
	return srv, info, nil
}

// connect logs in to the server and checks its settings.
func (r *runner) connect(ctx context.Context, cfg *config.Config, db *database) (err error) {
	if db.srv, db.info, err = inspectServer(ctx, cfg.Source()); err != nil {
		return err
	}
	r.status.stability.BeginSession(db.info.Position)
	// Detect RDS first, so that checkServer can suggest RDS-specific fixes.
	if err := source.InspectRDS(ctx, db.srv, &db.info); err != nil {
		return err
	}
	if err := checkServer(db.info, cfg); err != nil {
		return cmp.Or[error](r.checkUnloggedWrites(ctx, db, err), failover.SettingsError{Err: err})
	}
	if err := r.claimServerID(ctx, cfg, db); err != nil {
		return err
	}
	if db.backfill, err = incremental.NewBackfill(*cfg, db.info, r.log); err != nil {
		return err
	}
	return source.InspectReplication(ctx, db.srv, &db.info)
}

// errUnloggedWrites stops the connector, because a retry would hide the missing changes.
var errUnloggedWrites = problem.Kind{
	Code: "binlog.unlogged-writes", Link: problem.BinlogLink, Loss: problem.Unlogged,
	Advice: problem.Advise("enable its binlog, restart the connector and run %s", problem.Repair()),
}.
	New("the server of the stored position accepts writes without logging them")

// checkUnloggedWrites returns errUnloggedWrites if the server of the stored position runs without a
// binlog. An Aurora reader is exempt: it has no binlog either, but cannot change any data. Another
// server may be behind the address only briefly, so it gets advice instead, and only if it is writable.
func (r *runner) checkUnloggedWrites(ctx context.Context, db *database, findings error) error {
	if db.info.LogBin {
		return nil
	}
	stored, err := r.deps.Store.Load(ctx)
	if err != nil || stored.State.Position.IsZero() {
		return err
	}
	rows, err := db.srv.Query(ctx, "SELECT 1 FROM DUAL WHERE @@GLOBAL.innodb_read_only")
	if err != nil || len(rows) > 0 {
		return err
	}
	isOther := stored.State.Position.Server != db.info.ServerID
	if isOther { // the position's own server may apply replicated changes while it is read-only
		rows, err = db.srv.Query(ctx, "SHOW GLOBAL VARIABLES LIKE 'read_only'")
		if err != nil || (len(rows) > 0 && rows[0][1].String != "OFF") {
			return err
		}
	}
	r.markAll(ctx, loss.MarkOf(problem.Unlogged), describeLoss(problem.Unlogged), stored.State)
	if isOther {
		k := problem.Kind{Code: "binlog.unlogged-writes", Loss: problem.Unlogged, Advice: problem.Advise("run %s afterwards", problem.Repair())}
		return failover.SettingsError{Err: k.Errorf("%w. If this server has replaced the source, its writes are not logged", findings)}
	}
	return fmt.Errorf("%w: %w", errUnloggedWrites, findings)
}

// errServerIDTaken is a [binlog.ErrServerID] that was detected without disconnecting the other replica.
var errServerIDTaken = problem.Errorf("source.server-id", "%w. Waiting until the id is free", binlog.ErrServerID)

// claimServerID returns errServerIDTaken if a binlog dump would disconnect another connector of this
// node, or the replica that has disconnected this connector. MySQL accepts connectors with equal ids,
// because each dump has its own UUID.
func (r *runner) claimServerID(ctx context.Context, cfg *config.Config, db *database) error {
	if db.info.Flavor == event.MariaDB && cfg.Snapshot.Streams() {
		if other := r.connector.serverIDs.claim(cfg.Name, replicaIdentity{cfg.Source().Address(), db.info.Instance, cfg.ServerID}); other != "" {
			return fmt.Errorf("%w: connector %s uses %d", errServerIDTaken, other, cfg.ServerID)
		}
	}
	if !errors.Is(r.lastErr, binlog.ErrServerID) {
		return nil
	}
	info := db.info
	if err := source.InspectReplicas(ctx, db.srv, &info); err != nil {
		return err
	}
	if slices.ContainsFunc(info.Replicas, func(other source.Replica) bool { return other.ID == cfg.ServerID }) {
		return fmt.Errorf("%w: the server lists a replica with id %d", errServerIDTaken, cfg.ServerID)
	}
	return nil
}

// replicaIdentity is a database.server.id on one server.
type replicaIdentity struct {
	address, instance string
	id                uint32
}

// serverIDs records the identity under which each connector of a node reads the binlog.
type serverIDs struct {
	mu      sync.Mutex
	holders map[replicaIdentity]string
}

// claim replaces a connector's identity, unless another connector has the new one. It returns that
// connector's name, or an empty string. s may be nil.
func (s *serverIDs) claim(name string, identity replicaIdentity) (other string) {
	if s == nil {
		return ""
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.releaseLocked(name)
	if s.holders == nil {
		s.holders = map[replicaIdentity]string{}
	}
	if other = s.holders[identity]; other == "" {
		s.holders[identity] = name
	}
	return other
}

func (s *serverIDs) release(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.releaseLocked(name)
}

func (s *serverIDs) releaseLocked(name string) {
	maps.DeleteFunc(s.holders, func(_ replicaIdentity, holder string) bool { return holder == name })
}
