package connector

import (
	"context"
	"fmt"
	"strconv"

	"cdcd/connector/config"
	"cdcd/connector/internal/pipeline"
	"cdcd/event"
	"cdcd/source"
)

// raiseRevision raises the counters for the revision header above all published values, and to
// at least the server's time in microseconds. Using the time keeps revisions increasing even if
// the connector has lost its state. counted is [plan.Plan.CountsRevisions].
func raiseRevision(ctx context.Context, srv *source.Server, cfg *config.Config, counted bool, state *event.State) error {
	if !counted {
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
	if len(cfg.Format.Contracts) > 0 {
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
	err := raiseRevision(ctx, s.at.snapshot.sessions[0], &s.cfg, s.plan.CountsRevisions, &s.at.state)
	if mustStore := s.cfg.Revisions && s.out.guarantee.MayRepeat(); err != nil || !mustStore {
		return err
	}
	return s.out.storeState(ctx, s.at.state)
}

// revisionSettings returns the pipeline's settings for cdcd.revision.headers.
func (s *session) revisionSettings() pipeline.Revisions {
	r, cluster := pipeline.Revisions{Counted: s.plan.CountsRevisions}, ""
	if store, ok := s.deps.Store.(Clustered); ok {
		cluster = store.Cluster()
	}
	if s.cfg.Revisions {
		r.Stream = cluster + "/" + s.cfg.Name
	}
	return r
}
