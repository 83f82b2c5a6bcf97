package connector

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"go.uber.org/zap"

	"cdcd/binlog"
	"cdcd/connector/config"
	"cdcd/connector/incremental"
	"cdcd/event"
	"cdcd/internal/hide/ledger"
	"cdcd/internal/position"
	"cdcd/internal/problem"
	"cdcd/internal/reset/rewind"
	"cdcd/offsets"
	"cdcd/retry"
)

// maxRememberedMoves is the number of set-binlog-position signal IDs that are stored, so that a
// signal that is read again is not applied twice.
const maxRememberedMoves = 32

// errPositionSet explains the restart after a set-binlog-position signal.
var errPositionSet = problem.Kind{Code: "signal.position", Retry: problem.Always, Class: problem.Signal}.
	New("restarting after a set-binlog-position signal")

// setPosition applies a set-binlog-position signal. If the binlog cannot be read from the
// requested position, the connector keeps its current position.
// Source: SetBinlogPositionSignal.
func (s *session) setPosition(ctx context.Context, last event.State, m *incremental.MoveError) error {
	signals := *cmp.Or(last.Signals, &event.Signals{})
	signals.Moved = append(slices.Clone(signals.Moved[max(0, len(signals.Moved)-maxRememberedMoves+1):]), m.ID)
	last.Signals = &signals
	next := last
	switch found, err := s.resolvePosition(ctx, m); {
	case ctx.Err() != nil:
		return ctx.Err()
	case err != nil:
		s.log.Error("ignoring a signal with an unusable binlog position; correct it, and send it with a new id", zap.String("id", m.ID), zap.Error(err))
	default:
		s.log.Warn("setting the binlog position from a signal", zap.String("id", m.ID), zap.Stringer("from", last.Position), zap.Stringer("to", found.Position))
		if next, err = s.moveState(ctx, last, found); err != nil {
			return err
		}
		if passed, _ := position.Covers(next.Position, last.Position); !passed && s.out.hasLevel(offsets.Level5) {
			next.Signals = new(*next.Signals)
			next.Signals.Published = append(slices.Clone(next.Signals.Published), last.Position)
		}
	}
	if err := s.out.storeState(ctx, next); err != nil {
		return fmt.Errorf("store the signal's position: %w", err)
	}
	if m.Done != nil {
		m.Done()
	}
	return nil
}

// moveState returns the state at a new position, and stores the table definitions of that position.
// If they cannot be proven, the state has none, and the next session loads them.
func (s *session) moveState(ctx context.Context, last event.State, to rewind.Result) (event.State, error) {
	history, err := s.out.loadHistory(ctx, last.Schema)
	if err != nil {
		return last, err
	}
	stored := Offsets{Connector: s.cfg.Name, Delivery: config.Disabled, Raft: Stored{State: last, Tables: last.Schema}}
	plan := ResetPlan{State: offsets.Rebase(last, to.Position, offsets.Moved), Archived: len(to.Origins) > 0}
	plan.State.N = max(last.N, 1) // 0 would mean a reset to the position in Kafka
	next := plan.State
	unproven := plan
	err = s.retryMove(ctx, s.log, func(cfg config.Config) (err error) {
		plan, err = stored.Prove(ctx, cfg, levelOf(s.deps.Store), history, unproven)
		return err
	})
	if ctx.Err() != nil || errors.Is(err, ledger.ErrExposed) {
		return last, cmp.Or(ctx.Err(), err)
	}
	s.marks.Put(stored.describeReset(ResetPlan{State: next, loss: plan.loss}).Marks()...)
	if plan.State.Schema == 0 {
		s.log.Warn("cannot prove the table definitions at the signal's position; the connector uses the current ones", zap.String("summary", plan.Summary), zap.Error(err))
		return next, nil
	}
	if plan.omitsBranches {
		s.log.Warn("the connector will omit XA branches that were prepared before the position, and mark its topics if they commit", zap.Stringer("position", to.Position))
	}
	if plan.fingerprintErr != nil {
		s.translator.warnUndetectedRestore(plan.fingerprintErr)
	}
	next.Position, next.Schema, next.Revision, next.ContractRevision = plan.State.Position, plan.State.Schema, plan.State.Revision, plan.State.ContractRevision
	return next, s.out.storeTables(ctx, plan.Tables)
}

// resolvePosition resolves the signal's position on the server or in the archive.
func (s *session) resolvePosition(ctx context.Context, m *incremental.MoveError) (found rewind.Result, err error) {
	if p, err := binlog.ParsePosition(s.cfg.Flavor, m.Target()); err == nil && p.GTIDs == nil && s.hasList {
		return found, errors.New("a file and offset are ambiguous with a server list; specify gtid_set")
	}
	err = s.retryMove(ctx, s.log.With(zap.String("id", m.ID)), func(cfg config.Config) (err error) {
		found, err = rewind.Locate(ctx, cfg.Source(), cfg.Archive, m.Target())
		return err
	})
	return found, err
}

// retryMove repeats a step of a move after transient errors. A new session would not read the signal again.
func (s *session) retryMove(ctx context.Context, log *zap.Logger, step func(config.Config) error) error {
	cfg, backoff := s.cfg, retry.Backoff{Min: minBackoff}
	return backoff.Do(ctx, func() (bool, error) {
		err := step(cfg)
		if !problem.IsRetryable(err) || ctx.Err() != nil {
			return false, err
		}
		log.Warn("cannot resolve a signal's binlog position on the server; retrying", zap.Error(err))
		if s.deps.Reread == nil || cfg.Archive == nil {
			return true, err
		}
		if now, rereadErr := s.deps.Reread(); rereadErr == nil && now.Archive != nil {
			cfg.Archive = now.Archive // the store's key may have been rotated
		}
		return true, err
	})
}
