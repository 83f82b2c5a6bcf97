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
	"cdcd/connector/incremental"
	"cdcd/event"
	"cdcd/internal/server/failover"
	"cdcd/source"
)

// connect logs in to the server and checks its settings.
func (s *session) connect(ctx context.Context) (err error) {
	if s.srv, err = source.Dial(ctx, s.cfg.Source()); err != nil {
		return err
	}
	if s.info, err = s.srv.Inspect(ctx); err != nil {
		return err
	}
	s.stability.BeginSession(s.info.Position)
	// Detect RDS first, so that source.Check can suggest RDS-specific fixes.
	if err := source.InspectRDS(ctx, s.srv, &s.info); err != nil {
		return err
	}
	if err := source.Check(s.info, s.cfg.Source()); err != nil {
		return cmp.Or[error](s.checkUnloggedWrites(ctx, err), failover.SettingsError{Err: err})
	}
	if err := s.claimServerID(ctx); err != nil {
		return err
	}
	if s.backfill, err = incremental.NewBackfill(s.cfg, s.info, s.deps.Logger); err != nil {
		return err
	}
	return source.InspectReplication(ctx, s.srv, &s.info)
}

// errUnloggedWrites stops the connector, because a retry would hide the missing changes.
var errUnloggedWrites = errors.New("the server of the stored position accepts writes without logging them; enable its binlog, restart the connector and run cdcd verify NAME --repair")

// checkUnloggedWrites returns errUnloggedWrites if the server of the stored position runs without a
// binlog. An Aurora reader is exempt: it has no binlog either, but cannot change any data. For another
// server, it only adds advice to the findings, because the address may be briefly wrong.
func (s *session) checkUnloggedWrites(ctx context.Context, findings error) error {
	if s.info.LogBin {
		return nil
	}
	stored, err := s.deps.Store.Load(ctx)
	if err != nil || stored.State.Position.IsZero() {
		return err
	}
	rows, err := s.srv.Query(ctx, "SELECT 1 FROM DUAL WHERE @@GLOBAL.innodb_read_only")
	if err != nil || len(rows) > 0 {
		return err
	}
	if stored.State.Position.Server != s.info.ServerID {
		return failover.SettingsError{Err: fmt.Errorf("%w. If this server has replaced the source, its writes are not logged; run cdcd verify NAME --repair afterwards", findings)}
	}
	return fmt.Errorf("%w: %w", errUnloggedWrites, findings)
}

// errServerIDTaken is a [binlog.ErrServerID] that was detected without disconnecting the other replica.
var errServerIDTaken = fmt.Errorf("%w. Waiting until the id is free", binlog.ErrServerID)

// claimServerID returns errServerIDTaken if a binlog dump would disconnect another connector of this
// node, or the replica that has disconnected this connector. MySQL accepts connectors with equal ids,
// because each dump has its own UUID.
func (s *session) claimServerID(ctx context.Context) error {
	if s.info.Flavor == event.MariaDB && s.cfg.Snapshot.Streams() {
		if other := s.serverIDs.claim(s.cfg.Name, replicaIdentity{s.cfg.Source().Address(), s.info.Instance, s.cfg.ServerID}); other != "" {
			return fmt.Errorf("%w: connector %s uses %d", errServerIDTaken, other, s.cfg.ServerID)
		}
	}
	if !errors.Is(s.Status().Err, binlog.ErrServerID) {
		return nil
	}
	info := s.info
	if err := source.InspectReplicas(ctx, s.srv, &info); err != nil {
		return err
	}
	if slices.ContainsFunc(info.Replicas, func(r source.Replica) bool { return r.ID == s.cfg.ServerID }) {
		return fmt.Errorf("%w: the server lists a replica with id %d", errServerIDTaken, s.cfg.ServerID)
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
