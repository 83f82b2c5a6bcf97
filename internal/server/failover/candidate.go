package failover

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"cdcd/binlog"
	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/position"
	"cdcd/internal/position/loss"
	"cdcd/internal/problem"
	"cdcd/internal/server"
	"cdcd/internal/server/monitor"
	"cdcd/schema"
	"cdcd/source"
)

// missingError means that a server lacks published transactions.
type missingError struct {
	gtids position.Set
	kind  problem.Loss
	role  loss.Role
}

// decide returns the consequences if no server is a candidate.
func (e missingError) decide(allLack bool) loss.Decision {
	e.role.Listed, e.role.LastResort = true, allLack
	return loss.Decide(e.kind, e.role)
}

func (e missingError) Error() string { return "missing GTIDs " + e.gtids.String() }

func (e missingError) Problem() problem.Kind {
	if e.role.Receives() {
		return problem.Kind{}
	}
	return problem.Kind{Advice: problem.StartOver("If a server with missing GTIDs is the new primary,")}
}

// SettingsError is a problem with a server's settings or privileges, which only an operator can
// resolve.
type SettingsError struct{ Err error }

func (e SettingsError) Error() string { return e.Err.Error() }

// Problem implements [problem.Typed].
func (SettingsError) Problem() problem.Kind {
	return problem.Kind{Retry: problem.AfterFirstStart, Class: problem.Source}
}

func (e SettingsError) Unwrap() error { return e.Err }

// inspect reads the settings, replication state and GTIDs of a server.
func (w *watcher) inspect(ctx context.Context, conn *source.Server, e source.Endpoint, scope position.Scope) (*server.Server, error) {
	found, err := server.Identify(ctx, conn, w.Login, e)
	if err != nil {
		return nil, err
	}
	if err := found.CheckSettings(w.Login); err != nil {
		return nil, SettingsError{err}
	}
	return found, found.Inspect(ctx, conn, &monitor.Config{Source: w.Login, Filter: w.Config.Filter}, scope)
}

// examine inspects a server. It also returns an error unless the server has the transactions of published,
// and can resume from state. published is state, or an earlier one to allow for replication lag.
func (w *watcher) examine(ctx context.Context, conn *source.Server, e source.Endpoint, published, state event.State) (*server.Server, error) {
	found, err := w.inspect(ctx, conn, e, position.Retained)
	if err != nil {
		return nil, err
	}
	s, sources := w.selector, w.Config.Sources
	tables := cmp.Or(s.tables.Load(), new([]schema.ID))
	if err := found.CheckLogging(*tables); err != nil || state.Position.GTIDs == nil {
		return found, err
	}
	if r := s.rejected[e]; time.Now().Before(r.expires) {
		return found, r.err
	}
	var instance string
	if s.current != nil && s.current.ID == state.Position.Server {
		instance = s.current.Info.Instance
	}
	if err := conn.CheckGaleraNode(ctx, w.Login.At(e), found.Info, state.Position, instance, sources.Allows); err != nil {
		return found, err
	}
	return found, s.checkPosition(ctx, found, s.needOf(published, sources), s.needOf(state, sources))
}

// needOf includes a split transaction, and the transactions that an initial snapshot has seen.
func (s *Selector) needOf(state event.State, sources config.Sources) position.Need {
	n := position.Need{From: state.Position, Required: sources.Allows, Published: sources.Published(), Harmless: s.harmless()}
	if state.Split != nil {
		n.Seen = append(n.Seen, state.Split.Group)
	}
	if state.Snapshot != nil {
		for _, v := range state.Snapshot.Views {
			if v.Low.GTIDs != nil {
				n.Seen = append(n.Seen, v.Low.GTIDs.String(), v.Window)
			}
		}
	}
	return n
}

// checkPosition does not assume that a backup has the transactions that a binlog omits, because another
// server may list them. It also sets found.Errant.
func (s *Selector) checkPosition(ctx context.Context, found *server.Server, published, need position.Need) error {
	earlier, err1 := position.Continue(published, &found.Facts, event.Position{})
	v, err2 := position.Continue(need, &found.Facts, event.Position{})
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	if found.IsReplica() {
		found.Errant = found.Own(found.End.Before).Without(v.Start).Without(need.Harmless)
	}
	kind := loss.Classify(earlier)
	// Galera nodes may share a server_id.
	if own := found.Own(earlier.Missing.Select(need.Required)); !found.Lacks(own).Empty() && !found.Info.Galera {
		kind = problem.Reset
	}
	switch missing := earlier.Unlogged.Select(need.Required); {
	case !missing.Empty():
		return missingError{missing, kind, found.Role()}
	case v.Lost.Empty():
		return nil
	case s.Archive != nil:
		return s.checkBridged(ctx, found, need)
	}
	return purgedError(v)
}

func purgedError(v position.Verdict) error {
	return fmt.Errorf("%w: purged GTIDs %s", binlog.ErrPurged, v.Lost)
}
