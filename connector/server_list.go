package connector

import (
	"context"
	"errors"
	"sync/atomic"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/connector/internal/detect"
	"cdcd/connector/internal/routing"
	"cdcd/event"
	"cdcd/internal/base/panics"
	"cdcd/internal/position"
	"cdcd/internal/position/loss"
	"cdcd/internal/problem"
	"cdcd/internal/server/failover"
	"cdcd/internal/server/monitor"
	"cdcd/source"
)

// serverWatch ends a session if its server, one of a list, fails.
type serverWatch struct {
	cancel    context.CancelCauseFunc // cancels the session
	stop      func()                  // nil until a server is chosen
	streaming atomic.Bool
}

// stopWatch ends the watch of a session that has returned err. It returns a failover.ErrLeaving if
// another server of the list may succeed. s may be nil.
func (r *runner) stopWatch(ctx context.Context, s *session, watch *serverWatch, err error) error {
	watch.cancel(nil)
	if watch.stop == nil {
		return err
	}
	watch.stop()
	switch cause := context.Cause(ctx); {
	case errors.Is(cause, failover.ErrLeaving):
		return cause
	case errors.Is(err, position.ErrReassigned) && s != nil && !s.translator.storesFingerprints:
		return err // the next session would have no witness to compare on another server
	case problem.Of(err).OtherServer && r.decideLoss(err).Action != loss.Stop:
		return r.selector.Reject(err)
	}
	return err
}

// chooseServer points cfg at a server of the list that can resume from state, and watches that
// server until the session ends.
func (r *runner) chooseServer(ctx context.Context, cfg *config.Config, state event.State, watch *serverWatch) error {
	login := cfg.Source()
	login.List = r.servers
	chosen, err := r.selector.Choose(ctx, cfg, login, state)
	if err != nil {
		r.status.update(func(st *Status) {
			if st.Standbys != nil && st.Standbys.Candidates > 0 { // the last check is outdated
				st.Standbys = nil
			}
		})
		if reason := r.selector.FindMark(); reason != "" {
			r.markAll(ctx, reason, detect.LostTransactions, state)
		}
		return err
	}
	cfg.Host, cfg.Port = chosen.Host, chosen.Port
	r.reportServer(chosen.String())
	if state.Position.IsZero() && cfg.Snapshot.Streams() { // a snapshot stores no later result
		r.selector.ClassifyErrant(ctx, failover.Session{Config: cfg, Login: login, Logger: r.log})
	}
	r.startWatch(ctx, watch, cfg, login, state)
	return nil
}

func (r *runner) reportServer(address string) {
	switch previous := r.status.get().Server; previous {
	case address:
		return
	case "":
		r.log.Info("chose a server of the list", zap.String("server", address))
	default:
		r.deps.Metrics.failovers.Inc()
		r.log.Warn("failing over to another server", zap.String("from", previous), zap.String("server", address))
	}
	for _, err := range r.selector.Problems {
		r.log.Warn("a server of the list has a problem; check that database server's settings and account, or remove it from the list", zap.Error(err))
	}
	r.status.update(func(st *Status) { st.Server, st.Standbys = address, nil })
}

func (r *runner) startWatch(ctx context.Context, watch *serverWatch, cfg *config.Config, login source.Config, stored event.State) {
	watched := failover.Session{
		Config: new(*cfg), Login: login, Logger: r.log, Streaming: watch.streaming.Load,
		State: func() event.State {
			if state := r.status.get().State; !state.Position.IsZero() {
				return state
			}
			return stored // the first session has not started yet
		},
		Disconnected: func() bool { return r.status.get().Source != nil },
		Reload: func() (source.Config, error) {
			if r.deps.Reread == nil {
				return login, nil
			}
			cfg, err := r.deps.Reread()
			return cfg.Source(), err
		},
	}
	report := func(found *monitor.Standbys) { r.status.update(func(st *Status) { st.Standbys = found }) }
	watch.stop = panics.Go(ctx,
		func(ctx context.Context) { watch.cancel(r.selector.Watch(ctx, watched)) },
		func(ctx context.Context) { r.selector.CheckStandbys(ctx, watched, report) })
}

// adoptServer verifies that the chosen server logs the captured tables. If the position belongs
// to another server, it assigns it to this one and returns true. Storing that position keeps the
// connector's next owner from moving back.
func (s *session) adoptServer(b *startPoint) (moved bool, err error) {
	if b.state.Snapshot, err = s.translator.omitErrant(s.info, b.state.Snapshot); err == nil && b.snapshot != nil {
		b.snapshot.progress, err = s.translator.omitErrant(s.info, b.snapshot.progress)
	}
	if err != nil || !s.hasList {
		return false, err
	}
	if err := s.selector.CheckTables(routing.CapturedIDs(s.cfg.Filter, b.tracker.Tables())); err != nil {
		return false, err
	}
	if b.state.Split != nil {
		return false, nil // the pipeline assigns the position with the next part
	}
	moved = b.state.Position.Server != b.server
	b.state.Position.Server = b.server
	return moved, nil
}
