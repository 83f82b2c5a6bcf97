package failover

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"cdcd/event"
	"cdcd/internal/server"
	"cdcd/internal/server/monitor"
	"cdcd/retry"
	"cdcd/source"
)

// CheckStandbys periodically reports which other servers could replace the current one, until ctx
// ends. It may run concurrently with [Selector.Watch], whose polling it would otherwise delay.
func (s *Selector) CheckStandbys(ctx context.Context, session Session, report func(*monitor.Standbys)) {
	own := &Selector{Archive: s.Archive, Errant: s.Errant, current: s.current, rejected: s.rejected}
	w := newWatcher(own, session)
	// A healthy replica lags a little, so it needs only the transactions of the previous check.
	for previous := w.State(); retry.Sleep(ctx, server.CheckInterval(w.Login.List)) == nil; {
		own.tables.Store(s.tables.Load())
		state := w.State()
		result, inspected := w.checkStandbys(ctx, previous, state)
		if w.updateErrant(ctx, previous.Position, inspected) {
			result, _ = w.checkStandbys(ctx, previous, state)
		}
		if ctx.Err() == nil {
			report(result)
		}
		previous = state
	}
}

// checkStandbys counts the other servers that have the transactions of previous, retain those after
// state, and still receive changes. It also returns the servers that it could inspect.
func (w *watcher) checkStandbys(ctx context.Context, previous, state event.State) (result *monitor.Standbys, inspected []*server.Server) {
	result = &monitor.Standbys{}
	var reasons []string
	for _, e := range w.watch.Others() {
		found, err := w.probe(ctx, e, previous, state)
		if found != nil {
			inspected = append(inspected, found)
		}
		if err == nil && found.StopReason() != "" {
			err = errors.New(found.StopReason())
		}
		if err != nil {
			reasons = append(reasons, fmt.Sprintf("%s: %v", e, err))
		} else {
			result.Candidates++
		}
	}
	result.Reasons = strings.Join(reasons, ". ")
	return result, inspected
}

// probe inspects a server. It returns an error unless the server has the transactions of
// published, and retains those after state.
func (w *watcher) probe(ctx context.Context, e source.Endpoint, published, state event.State) (*server.Server, error) {
	srv, err := w.dial(ctx, e)
	if err != nil {
		return nil, err
	}
	defer func() { _ = srv.Quit() }()
	return w.examine(ctx, srv, e, published, state)
}
