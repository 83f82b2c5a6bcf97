package connector

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	"cdcd/connector/internal/pipeline"
	"cdcd/event"
	"cdcd/offsets"
	"cdcd/source"
)

// errNoRevisions means that cdcd.revision.headers is enabled, but the cluster's storage format
// is too old to store the revision counter.
var errNoRevisions = errors.New("cdcd.revision.headers requires release 0.2 on all nodes; upgrade them and run cdcd cluster finalize")

// openRevisions returns the pipeline's revision settings. A revision is the increasing number
// that cdcd.revision.headers adds to each record. If the store supports the revision counter,
// the counter advances even while the property is off. The property can therefore be turned off
// and on again.
func (s *session) openRevisions(state event.State) (pipeline.Revisions, error) {
	r := pipeline.Revisions{Counted: s.cfg.Revisions}
	cluster := ""
	if store, ok := s.deps.Store.(Clustered); ok {
		cluster = store.Cluster()
		r.Counted = store.Level() >= offsets.Level2 || state.Revision != 0
	}
	if !s.cfg.Revisions {
		return r, nil
	}
	if !r.Counted {
		return r, errNoRevisions
	}
	r.Stream = cluster + "/" + s.cfg.Name
	return r, nil
}

// raiseRevision raises the counters for the revision header above all published values, and to
// at least the server's time in microseconds. Using the time keeps revisions increasing even if
// the connector has lost its state.
func (s *session) raiseRevision(ctx context.Context, srv *source.Server, state *event.State) error {
	if !s.revisions.Counted {
		return nil
	}
	rows, err := srv.Query(ctx, "SELECT TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(6))")
	if err != nil {
		return fmt.Errorf("query the server time: %w", err)
	}
	if len(rows) != 1 {
		return fmt.Errorf("query the server time: got %d rows, expected 1", len(rows))
	}
	now, err := strconv.ParseInt(rows[0][0].String, 10, 64)
	if err != nil {
		return fmt.Errorf("query the server time: %w", err)
	}
	state.Revision = max(state.Revision+1, now)
	if len(s.cfg.Format.Contracts) > 0 {
		state.ContractRevision = max(state.ContractRevision+1, now)
	}
	return nil
}

// raiseSnapshotRevision advances the counter for the revision header, so that the snapshot rows
// that follow rank as newer than all earlier records.
func (s *session) raiseSnapshotRevision(ctx context.Context) error {
	if plan := s.at.snapshot; len(plan.tables) > 0 && len(plan.changeTables()) == 0 {
		return nil // contracts have their own counter
	}
	if err := s.raiseRevision(ctx, s.at.snapshot.sessions[0], &s.at.state); err != nil || s.isTransactional() || s.revisions.Stream == "" {
		return err
	}
	return s.storeState(ctx, s.at.state)
}
