package connector

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"

	"go.uber.org/zap"

	"cdcd/binlog"
	"cdcd/connector/internal/pipeline"
	"cdcd/event"
	"cdcd/internal/base/panics"
	"cdcd/internal/server/failover"
	"cdcd/internal/server/monitor"
	"cdcd/source"
)

// serverWatch ends a session if its server, one of a list, fails.
type serverWatch struct {
	cancel    context.CancelCauseFunc // cancels the session
	running   sync.WaitGroup
	started   bool
	streaming atomic.Bool
}

// runWatched runs the session. It returns a failover.ErrLeaving if another server of the list may
// succeed.
func (s *session) runWatched(ctx context.Context) (err error) {
	ctx, s.watch.cancel = context.WithCancelCause(ctx)
	defer func() {
		s.watch.cancel(nil)
		s.watch.running.Wait()
		if cause := context.Cause(ctx); errors.Is(cause, failover.ErrLeaving) {
			err = cause
		} else if s.watch.started && isUnresumable(err) && !s.selector.AffectsAll(err) {
			err = s.selector.Reject(err)
		}
	}()
	err = s.run(ctx)
	err = s.recoverDefinition(ctx, s.info.Instance, err)
	return s.archive.Explain(ctx, s.cfg.Source(), s.deps.Reread, err)
}

// isUnresumable reports whether err means that this server's binlog cannot continue the stream.
func isUnresumable(err error) bool {
	causes := []error{binlog.ErrPurged, binlog.ErrArchive, binlog.ErrDump, binlog.ErrBranchLost, source.ErrReset, source.ErrLagging, pipeline.ErrSplitMismatch}
	return !errors.Is(err, binlog.ErrRefused) && slices.ContainsFunc(causes, func(cause error) bool { return errors.Is(err, cause) })
}

// connectCandidate connects to a server of the list that can resume from state, and watches it
// until the session ends.
func (s *session) connectCandidate(ctx context.Context, state event.State) error {
	s.selector.LoadErrant(&s.cfg, true, state.Position)
	finished := !s.cfg.Snapshot.Streams() && state.Snapshot.IsComplete()
	if finished || s.discardsPosition(state) {
		state = event.State{Position: event.Position{Server: state.Position.Server}}
	}
	login := s.cfg.Source()
	login.List = s.servers
	chosen, err := s.selector.Choose(ctx, &s.cfg, login, state)
	if err != nil {
		s.updateStatus(func(st *Status) {
			if st.Standbys != nil && st.Standbys.Candidates > 0 { // the last check is outdated
				st.Standbys = nil
			}
		})
		return err
	}
	s.cfg.Host, s.cfg.Port = chosen.Host, chosen.Port
	s.reportServer(chosen.String())
	if state.Position.IsZero() && s.cfg.Snapshot.Streams() { // a snapshot stores no later result
		s.selector.ClassifyErrant(ctx, failover.Session{Config: &s.cfg, Login: login, Logger: s.deps.Logger})
	}
	s.startWatch(ctx, login, state)
	return s.connect(ctx)
}

func (s *session) reportServer(address string) {
	switch previous := s.Status().Server; previous {
	case address:
		return
	case "":
		s.deps.Logger.Info("chose a server of the list", zap.String("server", address))
	default:
		s.deps.Metrics.failovers.Inc()
		s.deps.Logger.Warn("failing over to another server", zap.String("from", previous), zap.String("server", address))
	}
	for _, problem := range s.selector.Problems {
		s.deps.Logger.Warn("a server of the list has a problem", zap.Error(problem))
	}
	s.updateStatus(func(st *Status) { st.Server, st.Standbys = address, nil })
}

func (s *session) startWatch(ctx context.Context, login source.Config, stored event.State) {
	watched := failover.Session{
		Config: new(s.cfg), Login: login, Logger: s.deps.Logger, Streaming: s.watch.streaming.Load,
		State: func() event.State {
			if state := s.Status().State; !state.Position.IsZero() {
				return state
			}
			return stored // the first session has not started yet
		},
		Disconnected: func() bool { return s.Status().Source != nil },
		Reload: func() (source.Config, error) {
			if s.deps.Reread == nil {
				return login, nil
			}
			cfg, err := s.deps.Reread()
			return cfg.Source(), err
		},
	}
	s.watch.started = true
	s.watch.running.Go(func() {
		defer panics.Recover(ctx, nil)
		s.watch.cancel(s.selector.Watch(ctx, watched))
	})
	s.watch.running.Go(func() {
		defer panics.Recover(ctx, nil)
		s.selector.CheckStandbys(ctx, watched, func(found *monitor.Standbys) {
			s.updateStatus(func(st *Status) { st.Standbys = found })
		})
	})
}

// adoptServer verifies that the chosen server logs the captured tables. If the position belongs
// to another server, it assigns it to this one and returns true. Storing that position keeps the
// connector's next owner from moving back.
func (s *session) adoptServer(b *startPoint) (moved bool, err error) {
	if b.state.Snapshot, err = s.omitErrant(b.state.Snapshot); err == nil && b.snapshot != nil {
		b.snapshot.progress, err = s.omitErrant(b.snapshot.progress)
	}
	if err != nil || s.servers == nil {
		return false, err
	}
	if err := s.selector.CheckTables(capturedIDs(s.cfg.Filter, b.tracker.Tables())); err != nil {
		return false, err
	}
	if b.state.Split != nil {
		return false, nil // the pipeline assigns the position with the next part
	}
	moved = b.state.Position.Server != b.server
	b.state.Position.Server = b.server
	return moved, nil
}
