package connector

import (
	"context"
	"fmt"
	"slices"

	"go.uber.org/zap"

	"cdcd/binlog"
	"cdcd/connector/config"
	"cdcd/connector/internal/jobs"
	"cdcd/connector/internal/scope"
	"cdcd/event"
	"cdcd/internal/contract/publish"
	"cdcd/internal/mark"
	"cdcd/internal/position"
	"cdcd/schema"
)

// resumeSnapshot opens a new consistent read view for the rows that an interrupted snapshot has
// not read.
func (s *session) resumeSnapshot(ctx context.Context, b *startPoint, history []*schema.Table) (err error) {
	if err := s.verifyLastView(ctx, b.state.Snapshot); err != nil {
		return err
	}
	b.state.Snapshot = s.queueIn(&b.state).SkipTables(b.state.Snapshot, event.InitialSignal, s.cfg.Filter.Table)
	// The pending backfills determine the snapshot's outputs, so they must be requested first.
	if b.tracker.Contracts() != "" || s.cfg.ContractText != "" {
		if err := s.reconfigure(b).apply(ctx); err != nil {
			return err
		}
		if history, err = s.out.loadHistory(ctx, b.state.Schema); err != nil {
			return err
		}
	}
	newRequest := func() (*viewRequest, error) {
		from, err := b.cloneWithTracker(s.info, trackerOptions(&s.cfg), history)
		if err != nil {
			return nil, err
		}
		for _, t := range s.memory.recovered {
			from.tracker.Give(t)
		}
		return &viewRequest{
			from: from, progress: b.state.Snapshot, previous: s.plan.PreviousView, query: s.cfg.Snapshot.Select, outputs: s.newOutputs().Initial(b.state.Signals),
		}, nil
	}
	if s.rowCounts, s.tableBytes, err = estimateTables(ctx, s.srv, progressTableIDs(b.state.Snapshot)); err != nil {
		return err
	}
	if b.snapshot, err = s.newViewOpener().openView(ctx, s.srv, newRequest); err != nil {
		return err
	}
	if s.plan.Replays || b.snapshot.replays {
		b.replayChanges(s.out.isFinalized())
		// The next session must know that rows may precede their progress, even if it is transactional.
		b.reconfigured = b.reconfigured || s.out.guarantee.MayRepeat()
		if !s.out.isFinalized() && s.out.guarantee.StoresState() && !s.memory.start.LastView.Replays {
			s.log.Warn("deletes may be lost if the connector restarts again before the initial snapshot ends, because the cluster is not finalized",
				zap.String("fix", "if it restarts, run cdcd verify --repair after the snapshot"))
		}
	}
	s.handleChangedTables(b)
	return nil
}

// verifyLastView returns an error if a restore or a failover has undone transactions that the rows of the
// initial snapshot contain. The connector's position cannot reveal that, because it is that of the first view.
func (s *session) verifyLastView(ctx context.Context, p *event.Progress) error {
	p, err := s.translator.omitErrant(s.info, p)
	if err != nil || len(p.Views) == 0 {
		return err
	}
	if isAtPosition := len(p.Views) == 1 && p.Views[0].Window == ""; isAtPosition {
		return nil
	}
	srv, info, err := inspectServer(ctx, s.cfg.Source())
	if err != nil {
		return err
	}
	defer func() { _ = srv.Close() }()
	if info.ServerID != s.info.ServerID || info.Instance != s.info.Instance {
		return binlog.ErrMoved
	}
	last := p.Views[len(p.Views)-1]
	seen := last.Low
	if last.Window != "" {
		seen.GTIDs = event.GTIDText(last.Window)
	}
	need := position.Need{From: seen, Required: s.cfg.Sources.Allows, MayLag: s.translator.mayLag(info, seen), NoDump: true}
	if v, err := s.translator.verifyReached(ctx, srv, info, need); err != nil {
		return fmt.Errorf("verify that the server has reached the position of the interrupted snapshot: %w", s.translator.rejectDiverged(ctx, srv, info, v, err))
	}
	return nil
}

func progressTableIDs(p *event.Progress) (ids []schema.ID) {
	for _, t := range p.Tables {
		ids = append(ids, t.ID)
	}
	return ids
}

// handleChangedTables reports or requeues the tables that DDL changed while the initial snapshot was
// interrupted.
func (s *session) handleChangedTables(b *startPoint) {
	queue := s.queueIn(&b.state)
	for id := range b.snapshot.replaced {
		if b.snapshot.progress.PartlyRead(id) {
			queue.WarnReplaced(id)
		}
		if b.tracker.Table(id) != nil && snapshotsRows(&s.cfg, id) && hasBegun(b.snapshot.progress, id) {
			s.warnSwapped(id) // the previous view may still have been open; see checkSwaps
		}
	}
	for _, id := range b.snapshot.vacated {
		queue.Suspend(jobs.OfInitial(id), true)
	}
	for _, t := range b.snapshot.skipped {
		// These rows must follow the stream's record of a TRUNCATE, so they need a blocking snapshot.
		rereads := (mayDropInserts(&s.cfg) || b.snapshot.deferred[t.ID]) && !b.snapshot.missing[t.ID]
		if rereads {
			queue.AddOnce(jobs.OfInitial(t.ID))
		}
		// The table may have been renamed to another name of the same contract. A backfill follows the rename.
		backfilled := map[string]bool{}
		for _, c := range s.cfg.Format.Contracts {
			if src := publish.SourceOf(c, t.ID); c.Backfill && src != nil && len(src.Tables) > 1 {
				queue.AddBackfills(event.Backfill{Table: t.ID, Contract: c.Topic})
				backfilled[c.Topic] = true
			}
		}
		s.warnRepeatedRows(b.tracker.Table(t.ID), func(o mark.Output) bool { return rereads || backfilled[o.Contract] })
	}
}

// warnRepeatedRows marks the outputs that get rows twice, because they read a table after its streamed inserts.
// t may be nil.
func (s *session) warnRepeatedRows(t *schema.Table, reads func(mark.Output) bool) {
	if t == nil {
		return
	}
	if outputs := slices.DeleteFunc(scope.New(&s.cfg).ListAppending(t), func(o mark.Output) bool { return !reads(o) }); len(outputs) > 0 {
		s.marks.Warn(s.log, mark.Cause{Reason: mark.Skipped, Outputs: outputs}, "a table is read again after its streamed changes, so a keyless or event topic may have rows twice",
			zap.Stringer("table", t.ID), zap.String("fix", "remove the duplicates in the consumers, and dismiss the mark"))
	}
}

// mayDropInserts reports whether the stream may omit an inserted row that a snapshot would publish.
// A snapshot then cannot leave a created or truncated table to the stream.
func mayDropInserts(cfg *config.Config) bool {
	return slices.Contains(cfg.Format.Skip, event.Create) || cfg.Format.Transforms.DropsRows()
}

// replayChanges makes the stream publish every change since the snapshot began, including those that
// the new view contains. Otherwise a row that was published and then deleted would get no delete.
func (b *startPoint) replayChanges(finalized bool) {
	p := b.snapshot.progress
	b.snapshot.replays = true
	if finalized {
		b.state.Snapshot = new(*b.state.Snapshot) // the start may store it before the first row
		b.state.Snapshot.Replay, p.Replay = true, true
	} else { // Progress.Replay cannot be stored, so the new view claims no more than the first
		p.Views[len(p.Views)-1].Low = p.Views[0].Low
	}
}
