package connector

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"cdcd/connector/config"
	"cdcd/connector/property"
	"cdcd/event"
	"cdcd/internal/reset/rewind"
	"cdcd/internal/test/oracle/mutant"
	"cdcd/offsets"
	"cdcd/schema"
	"cdcd/sink/target"
	"cdcd/source"
)

var _ = mutant.Replace(mutant.BehindMirror, Decide, func(name string, c target.Claim, known Stored) (event.State, error) {
	_, err := Decide(name, c, known)
	return known.State, err
})

var _ = mutant.Replace(mutant.NoSession, Decide, func(name string, c target.Claim, known Stored) (event.State, error) {
	known.Session = 0
	return Decide(name, c, known)
})

var _ = mutant.Replace(mutant.NoSession, lastKafkaSession, func(target.Claim) uint64 { return 0 })

var _ = mutant.Replace(mutant.Stubborn, (*Manager).replaceLocked, func(m *Manager, s *slot, next *Job, why error) {
	cancel := s.cancel
	s.cancel = func(error) {}
	m.replaceLocked(s, next, why)
	s.cancel = cancel
})

var _ = mutant.Replace(mutant.LossyMirrorAdvice, Decide, func(name string, c target.Claim, known Stored) (event.State, error) {
	state, err := Decide(name, c, known)
	if errors.Is(err, ErrStateLost) && known.Fenced {
		err = fmt.Errorf("%w. The raft log has a position (Kafka commit %d at %s). Resume there with %s (records may repeat unless cdcd was stopped gracefully), or skip all unread changes with %s",
			ErrStateLost, known.State.N, known.State.Position, target.ResetCommand(name, "last"), target.ResetCommand(name, "now"))
	}
	return state, err
})

var _ = mutant.Replace(mutant.ResetDropsDefinitions, Offsets.Prove,
	func(s Offsets, ctx context.Context, cfg config.Config, level offsets.Level, history []*schema.Table, plan ResetPlan) (ResetPlan, error) {
		if !plan.Archived {
			return plan, nil
		}
		return s.Prove(ctx, cfg, level, history, plan)
	})

var _ = mutant.Replace(mutant.ResetDropsDefinitions, (*session).moveState, func(s *session, ctx context.Context, last event.State, to rewind.Result) (event.State, error) {
	if len(to.Origins) == 0 {
		return offsets.Rebase(last, to.Position, offsets.Moved), nil
	}
	return s.moveState(ctx, last, to)
})

var _ = mutant.Replace(mutant.ResetDropsDefinitions, (*session).forgetChangedTables,
	func(_ *session, _ context.Context, _ *startPoint, _ []*schema.Table) error {
		return nil
	})

var _ = mutant.Replace(mutant.ResetDropsConditions, Offsets.Seal, func(s Offsets, plan ResetPlan, key property.Key, level offsets.Level) ResetPlan {
	plan = s.Seal(plan, key, level)
	plan.Summary = strings.ReplaceAll(plan.Summary, "any unfinished snapshots with a condition are cancelled", "")
	return plan
})

var _ = mutant.Replace(mutant.RenameEndsSnapshot, (*session).handleChangedTables, func(s *session, b *startPoint) {
	b.snapshot.vacated = nil
	s.handleChangedTables(b)
	clear(b.snapshot.missing)
})

var _ = mutant.Replace(mutant.SwapEndsBackfill, (*session).checkInterruptedView, func(*session, context.Context, source.ServerInfo) error { return nil })
