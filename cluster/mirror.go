package cluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"go.uber.org/zap"

	"cdcd/internal/base/panics"
	"cdcd/internal/mark"
	"cdcd/offsets"
	"cdcd/retry"
)

// finalFlushTimeout limits the last write of offsets when the node closes.
const finalFlushTimeout = time.Second

// retryPause is the delay before a call is retried during an election.
const retryPause = 20 * time.Millisecond

// offsetMirror writes the offsets of this node's connectors to the raft log. It batches the
// newest offset of each connector into at most one command per interval.
type offsetMirror struct {
	apply    func(context.Context, offsets.Command) error
	level    func() offsets.Level
	interval time.Duration
	logger   *zap.Logger
	metrics  *metrics

	wake    chan struct{} // signals that a connector offset is waiting to be written
	sending chan struct{} // a semaphore, held while a command is in flight
	close   func()        // makes one attempt to send the pending offsets and stops the goroutine; set by start

	mu       sync.Mutex // guards the fields below
	pending  map[string]offsets.Entry
	rejected map[sessionKey]error
	ends     map[sessionKey]mark.PullEnds
}

// sessionKey identifies a session: the period from one takeover of a connector to the next.
type sessionKey struct {
	connector string
	session   offsets.SessionID
}

func newOffsetMirror(apply func(context.Context, offsets.Command) error, level func() offsets.Level, interval time.Duration, l *zap.Logger, m *metrics) *offsetMirror {
	return &offsetMirror{
		apply: apply, level: level, interval: interval, logger: l, metrics: m,
		wake: make(chan struct{}, 1), sending: make(chan struct{}, 1),
		pending: map[string]offsets.Entry{}, rejected: map[sessionKey]error{}, ends: map[sessionKey]mark.PullEnds{},
	}
}

// put queues a connector's offset for the raft log, replacing an older unsent offset of the
// same connector.
func (m *offsetMirror) put(e offsets.Entry) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.putLocked(e)
}

func (m *offsetMirror) putLocked(e offsets.Entry) {
	if old, ok := m.pending[e.Connector]; ok && old.Session > e.Session {
		return
	}
	m.pending[e.Connector] = e
	select {
	case m.wake <- struct{}{}:
	default:
	}
}

// flush waits until all offsets queued before the call are written to the raft log. It returns
// an error if the cluster rejected an offset from the given connector session.
func (m *offsetMirror) flush(ctx context.Context, o sessionKey) error {
	for {
		err := m.sendPending(ctx)
		switch {
		case err == nil:
			return m.rejectionFor(o)
		case !isRetryable(err):
			return err
		case retry.Sleep(ctx, retryPause) != nil:
			return fmt.Errorf("%w: %w", err, context.Cause(ctx))
		}
	}
}

func (m *offsetMirror) rejectionFor(o sessionKey) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.rejected[o]
}

// start starts the goroutine that writes queued offsets to the raft log until close is called.
func (m *offsetMirror) start(ctx context.Context) {
	m.close = panics.Go(ctx, func(ctx context.Context) {
		m.run(ctx)
		last, cancel := context.WithTimeout(context.WithoutCancel(ctx), finalFlushTimeout)
		defer cancel()
		m.logFailure(m.sendPending(last))
	})
}

func (m *offsetMirror) run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-m.wake:
			m.logFailure(m.sendPending(ctx))
		}
		if retry.Sleep(ctx, m.interval) != nil {
			return
		}
	}
}

func (m *offsetMirror) logFailure(err error) {
	if err != nil {
		m.logger.Warn("cannot store offsets in the raft log; retrying", zap.Error(err))
	}
}

// sendPending writes the queued offsets to the raft log. It first waits for any concurrent
// call, so on success all offsets queued earlier have been sent. If the cluster rejects an
// offset, the error is saved for flush instead of being returned.
func (m *offsetMirror) sendPending(ctx context.Context) error {
	select {
	case m.sending <- struct{}{}:
		defer func() { <-m.sending }()
	case <-ctx.Done():
		return fmt.Errorf("%w: %w", ErrOutcomeUnknown, context.Cause(ctx))
	}
	c := m.project(m.takePending())
	if len(c.Entries) == 0 {
		return nil
	}
	m.metrics.mirrors.Inc()
	onStored := m.addEnds(c)
	err := m.apply(ctx, c)
	if err == nil {
		for _, notify := range onStored {
			notify()
		}
		return nil
	}
	m.metrics.mirrorFailures.Inc()
	var refused *offsets.PartialError
	if !errors.As(err, &refused) {
		m.requeueEntries(c)
		return err
	}
	for _, e := range c.Entries {
		if err, ok := refused.Refused[e.Connector]; ok {
			m.reject(e, err)
		}
	}
	return nil
}

// setEnds sets or, if pull is nil, removes the source of a session's end offsets.
func (m *offsetMirror) setEnds(o sessionKey, pull mark.PullEnds) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.ends[o] = pull
	if pull == nil {
		delete(m.ends, o)
	}
}

// addEnds adds the pending end offsets to the entries of c. Unless the results are called, the next
// command gets them again.
func (m *offsetMirror) addEnds(c offsets.Mirror) (onStored []func()) {
	if m.level() < offsets.Level4 {
		return nil
	}
	remaining := mark.MaxEndsBytes
	for i, e := range c.Entries {
		m.mu.Lock()
		pull := m.ends[sessionKey{e.Connector, e.Session}]
		m.mu.Unlock()
		c.Entries[i].Ends = nil
		if pull == nil {
			continue
		}
		ends, notify := pull(remaining / (len(c.Entries) - i))
		c.Entries[i].Ends, onStored = ends, append(onStored, notify)
		for topic, text := range ends {
			remaining -= len(topic) + len(text)
		}
	}
	return onStored
}

// takePending empties the queue of offsets and returns them as one raft command, sorted by
// connector name.
func (m *offsetMirror) takePending() offsets.Mirror {
	m.mu.Lock()
	defer m.mu.Unlock()
	var c offsets.Mirror
	for _, name := range slices.Sorted(maps.Keys(m.pending)) {
		c.Entries = append(c.Entries, m.pending[name])
	}
	clear(m.pending)
	return c
}

// project returns the offsets in the form that raft may store. It rejects the others one by one,
// because a single invalid offset would fail the command for all connectors.
func (m *offsetMirror) project(pending offsets.Mirror) (c offsets.Mirror) {
	level := m.level()
	for _, e := range pending.Entries {
		var err error
		if e.Offset, err = offsets.Project(e.Offset, level); err != nil {
			m.reject(e, err)
			continue
		}
		c.Entries = append(c.Entries, e)
	}
	return c
}

// requeueEntries queues the offsets of a failed raft command again, except for connectors that
// have queued a newer offset since.
func (m *offsetMirror) requeueEntries(c offsets.Mirror) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, e := range c.Entries {
		if _, newer := m.pending[e.Connector]; !newer {
			m.putLocked(e)
		}
	}
}

// reject logs that an offset cannot be stored, and saves the error so that flush can return it to
// the connector.
func (m *offsetMirror) reject(e offsets.Entry, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.rejected[sessionKey{e.Connector, e.Session}] = err
	m.logger.Error("the cluster rejected an offset of a connector; this is harmless while the connector moves to another node", zap.String("connector", e.Connector), zap.Error(err))
}
