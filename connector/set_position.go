package connector

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"go.uber.org/zap"

	"cdcd/binlog"
	"cdcd/connector/incremental"
	"cdcd/connector/internal/rewind"
	"cdcd/event"
	"cdcd/retry"
)

// maxRememberedMoves is the number of set-binlog-position signal IDs that are stored, so that a
// signal that is read again is not applied twice.
const maxRememberedMoves = 32

// errPositionSet ends the connector's current run after a set-binlog-position signal. The next
// run starts at the newly stored position.
var errPositionSet = errors.New("a signal changed the connector's binlog position")

// setPosition applies a set-binlog-position signal. If the binlog cannot be read from the
// requested position, the connector keeps its current position. As with "cdcd offsets reset",
// the operator must ensure that the current table definitions are valid at the new position.
// Source: SetBinlogPositionSignal.
func (s *session) setPosition(ctx context.Context, last event.State, m *incremental.MoveError) error {
	signals := event.Signals{}
	if last.Signals != nil {
		signals = *last.Signals
	}
	signals.Moved = append(slices.Clone(signals.Moved[max(0, len(signals.Moved)-maxRememberedMoves+1):]), m.ID)
	pos, err := s.resolvePosition(ctx, m)
	if ctx.Err() != nil {
		return err
	}
	next := event.State{Position: pos, Signals: &signals, Revision: last.Revision, ContractRevision: last.ContractRevision, Keys: last.Keys}
	if err != nil {
		s.deps.Logger.Error("ignoring a signal with an unusable binlog position", zap.String("id", m.ID), zap.Error(err))
		next = last
		next.Signals = &signals
	} else {
		s.deps.Logger.Warn("setting the binlog position from a signal", zap.String("id", m.ID), zap.Stringer("from", last.Position), zap.Stringer("to", pos))
	}
	if err := s.storeState(ctx, next); err != nil {
		return fmt.Errorf("store the signal's position: %w", err)
	}
	if m.Done != nil {
		m.Done()
	}
	return errPositionSet
}

// resolvePosition resolves the signal's position on the server or in the archive. It retries
// transient errors.
func (s *session) resolvePosition(ctx context.Context, m *incremental.MoveError) (pos event.Position, err error) {
	if p, err := binlog.ParsePosition(s.cfg.Flavor, m.Target()); err == nil && p.GTIDs == nil && s.servers != nil {
		return pos, errors.New("a file and offset are ambiguous with a server list; specify gtid_set")
	}
	backoff := retry.Backoff{Min: minBackoff}
	err = backoff.Do(ctx, func() (bool, error) {
		found, err := rewind.Locate(ctx, s.cfg.Source(), s.cfg.Archive, m.Target())
		pos = found.Position
		_, retryable := classifyError(err)
		if err == nil || !retryable || ctx.Err() != nil {
			return false, err
		}
		s.deps.Logger.Warn("cannot resolve a signal's binlog position on the server; retrying", zap.String("id", m.ID), zap.Error(err))
		return true, err
	})
	return pos, err
}
