package connector

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"go.uber.org/zap"

	"cdcd/connector/incremental"
	"cdcd/event"
	"cdcd/retry"
	"cdcd/source"
)

// moves is how many signals are remembered that moved a connector.
const moves = 32

// errMoved says that the next session begins elsewhere.
var errMoved = errors.New("the connector was moved to another place in the binlog by a signal")

// move stores the place that a signal names, after a state, if the server can be read
// from there. Whoever sends the signal vouches that the tables were there as they are
// now, as for cdcd offsets reset.
// Source: SetBinlogPositionSignal.
func (s *session) move(ctx context.Context, last event.State, m *incremental.MoveError) error {
	signals := event.Signals{}
	if last.Signals != nil {
		signals = *last.Signals
	}
	signals.Moved = append(slices.Clone(signals.Moved[max(0, len(signals.Moved)-moves+1):]), m.ID)
	pos, err := s.located(ctx, m)
	if ctx.Err() != nil {
		return err
	}
	next := event.State{Position: pos, Signals: &signals, Revision: last.Revision, Keys: last.Keys}
	if err != nil {
		s.deps.Logger.Error("a signal to move the connector is passed over", zap.String("id", m.ID), zap.Error(err))
		next = last
		next.Signals = &signals
	} else {
		s.deps.Logger.Warn("a signal moves the connector", zap.String("id", m.ID), zap.Stringer("from", last.Position), zap.Stringer("to", pos))
	}
	if err := s.store(ctx, next); err != nil {
		return fmt.Errorf("store the place that a signal names: %w", err)
	}
	if m.Done != nil {
		m.Done()
	}
	return errMoved
}

// located asks the server about the place until it answers.
func (s *session) located(ctx context.Context, m *incremental.MoveError) (pos event.Position, err error) {
	backoff := retry.Backoff{Min: minBackoff}
	err = backoff.Do(ctx, func() (bool, error) {
		pos, err = source.Locate(ctx, s.cfg.Source(), m.Target())
		_, again := classify(err)
		if err == nil || !again || ctx.Err() != nil {
			return false, err
		}
		s.deps.Logger.Warn("a signal moves the connector, and the server cannot be asked about it now", zap.String("id", m.ID), zap.Error(err))
		return true, err
	})
	return pos, err
}
