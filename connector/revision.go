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

// errNoRevisions says that revisions are asked for where they cannot be stored yet.
var errNoRevisions = errors.New("cdcd.revision.headers needs release 0.2 on all nodes, and then: cdcd cluster finalize")

// openRevisions decides whether a session that goes on from a state counts revisions. It does
// where it can, so that the headers may be turned off and on.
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

// raiseRevision moves a state's revision above all that records have had, and to the server's time.
// That is how a connector which has lost its state finds its way back.
func (s *session) raiseRevision(ctx context.Context, srv *source.Server, state *event.State) error {
	if !s.revisions.Counted {
		return nil
	}
	rows, err := srv.Query(ctx, "SELECT TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(6))")
	if err != nil {
		return fmt.Errorf("ask the server for its time: %w", err)
	}
	if len(rows) != 1 {
		return fmt.Errorf("ask the server for its time: %d rows came", len(rows))
	}
	now, err := strconv.ParseInt(rows[0][0].String, 10, 64)
	if err != nil {
		return fmt.Errorf("ask the server for its time: %w", err)
	}
	state.Revision = max(state.Revision+1, now)
	return nil
}

// reviseCopy gives the rows of a view a revision of their own.
func (s *session) reviseCopy(ctx context.Context) error {
	if err := s.raiseRevision(ctx, s.at.copy.sessions[0], &s.at.state); err != nil || s.fenced() || s.revisions.Stream == "" {
		return err
	}
	return s.store(ctx, s.at.state)
}
