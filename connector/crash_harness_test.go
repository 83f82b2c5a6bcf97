package connector

import (
	"bytes"
	"context"
	"errors"
	"net"
	"sync"
	"testing"
	"time"

	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/internal/test/env/mysqltest"
	"cdcd/sink/format"
	"cdcd/sink/stdout"
	"cdcd/sink/target"
)

// crashRun runs a connector in process, and crashes it after a chosen commit.
type crashRun struct {
	consume func(line []byte) error           // receives each committed record
	done    func(event.State) bool            // reports whether to crash after a commit
	wrap    func(*crashingSink) Sink          // nil for a transactional sink
	lock    sync.Locker                       // held during consume and done; may be nil
	task    func(context.Context, *Connector) // runs beside the connector; may be nil
}

// run returns a nil error if the connector has crashed as planned.
func (r crashRun) run(t *testing.T, cfg config.Config, deps Deps) (*Connector, error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	deps.Metrics = NewMetrics(cfg.Name, nil)
	deps.OpenSink = func(_ context.Context, _ config.Config, h target.Hooks) (Sink, error) {
		s := &crashingSink{crashRun: r}
		s.Stdout = stdout.New(&s.pending, stdout.Options{OnCommit: h.Committed})
		if r.wrap != nil {
			return r.wrap(s), nil
		}
		return atomicSink{s}, nil
	}
	c := New(cfg, deps)
	if r.task != nil {
		running.Go(func() { r.task(ctx, c) })
	}
	if err := c.Run(ctx); !errors.Is(err, errDied) {
		return c, errors.Join(errors.New("the connector ended before its crash"), err, ctx.Err())
	}
	return c, nil
}

// crashingSink passes on records when they are committed, and fails after the last commit.
type crashingSink struct {
	*stdout.Stdout
	crashRun
	pending bytes.Buffer
	err     error
}

func (s *crashingSink) Append(ctx context.Context, b *format.Batch) error {
	return errors.Join(s.err, s.Stdout.Append(ctx, b))
}

func (s *crashingSink) Commit(ctx context.Context, state event.State) error {
	if s.err != nil {
		return s.err
	}
	s.err = s.Stdout.Commit(ctx, state)
	if s.lock != nil {
		s.lock.Lock()
		defer s.lock.Unlock()
	}
	for line := range bytes.Lines(s.pending.Next(s.pending.Len())) {
		s.err = errors.Join(s.err, s.consume(line))
	}
	if s.err == nil && s.done(state) {
		s.err = errDied
	}
	return s.err
}

// atomicSink declares that a test sink discards its uncommitted records.
type atomicSink struct{ Sink }

func (atomicSink) Abort(context.Context) error { return nil }

// relayPort returns the port of a relay to server that calls before for each statement.
func relayPort(t *testing.T, server *mysqltest.Server, before func(statement string)) string {
	t.Helper()
	_, port, _ := net.SplitHostPort(startRelay(t, server.Addr(), before).listener.Addr().String())
	return port
}
