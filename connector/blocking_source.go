package connector

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"cdcd/binlog"
	"cdcd/connector/internal/jobs"
	"cdcd/event"
	"cdcd/internal/position"
	"cdcd/source"
)

// streamTo streams until a transaction boundary or a server heartbeat reaches end, and leaves
// the resulting state in s.at.
func (s *session) streamTo(ctx context.Context, info source.ServerInfo, end event.Position) (outcome, error) {
	isBehind := func() bool { return !end.IsZero() && !hasReached(s.at.state.Position, end) }
	for s.at.state.Split != nil || isBehind() { // a signal may pause the stream before end
		bound := s.newBound(end)
		if result, err := s.streamChanges(ctx, info, bound); err != nil || result.restarts() || bound.reachedEnd {
			return result, err
		}
	}
	return outcome{}, nil
}

func (s *session) newBound(end event.Position) *boundedSource {
	return &boundedSource{end: end, changes: jobs.WatchView(s.at.state.Signals, s.at.tracker, mayDropInserts(&s.cfg))}
}

// hasReached reports whether the stream's position p is at or after end. Either may have only
// GTIDs, for example in the archive of another server.
func hasReached(p, end event.Position) bool {
	if (p.File != "" && end.File != "") || p.GTIDs == nil || end.GTIDs == nil {
		return binlog.Reached(p.File, p.Offset, end)
	}
	reached, _ := position.Covers(p, end) // the reader has parsed both sets
	return reached
}

// errEndReached stops a stream at its end position. It wraps io.EOF, so the items already read
// are still delivered.
var errEndReached = fmt.Errorf("the stream reached its end position: %w", io.EOF)

// boundedSource streams the binlog up to an end position, before a blocking snapshot reads
// rows. It tracks how the streamed DDL affects that snapshot.
type boundedSource struct {
	Source
	end        event.Position
	reachedEnd bool
	inTxn      bool
	idle       idleCounter
	changes    *jobs.ViewChanges
}

// Next implements [Source].
func (s *boundedSource) Next(ctx context.Context) (event.Item, error) {
	if s.reachedEnd {
		return nil, errEndReached
	}
	item, err := s.Source.Next(ctx)
	switch i := item.(type) {
	case event.Begin:
		s.inTxn, s.changes.LastTxn = true, i.Txn
	case *event.Rows:
		s.inTxn = true
	case event.DDL:
		s.inTxn, s.changes.LastTxn = true, i.Meta.Txn
		s.changes.RecordDDL(i)
	case event.Commit:
		s.inTxn = false
		s.reachedEnd = hasReached(i.Position, s.end)
		i.Signals = s.changes.UpdateSignals(i.Signals)
		item = i
	case event.Heartbeat:
		i.Position.File, i.Position.Offset = i.File, i.Offset
		s.reachedEnd = !s.inTxn && hasReached(i.Position, s.end)
		if err := s.idle.check(item); err != nil {
			return nil, err
		}
	}
	return item, err
}

// blockingRows wraps the row source of a blocking snapshot. It stores the snapshot's progress
// with the pending request in State.Signals, because State.Snapshot belongs to the initial
// snapshot.
type blockingRows struct {
	Source
	state   event.State // the connector state at which streaming paused
	request event.Blocking
	missing error // aborts the snapshot after the other tables; nil if every table can be read
	// abort removes the snapshot from a state and returns true, unless the error must end the session.
	abort   func(*event.State, error) bool
	aborted bool // only the final commit remains
	ended   bool
}

// Next implements [Source].
func (s *blockingRows) Next(ctx context.Context) (event.Item, error) {
	if s.ended {
		return nil, io.EOF
	}
	if s.ended = s.aborted; s.ended {
		return s.newCommit(), nil
	}
	return s.translateItem(s.Source.Next(ctx))
}

// Poll implements [event.Poller], so that the pipeline batches snapshot rows and combines their
// commits.
func (s *blockingRows) Poll(ctx context.Context, deadline time.Time) (event.Item, bool, error) {
	if s.aborted {
		return nil, false, nil // Next returns the commit without blocking
	}
	item, more, err := event.Poll(ctx, s.Source, deadline)
	item, err = s.translateItem(item, err)
	return item, more && !s.aborted, err
}

// translateItem adapts an item from the snapshot reader for a blocking snapshot. In a Commit,
// it moves the progress from the Snapshot field to the Signals field. If err should abort the
// snapshot but not the connector, it returns an ABORTED notification instead.
func (s *blockingRows) translateItem(item event.Item, err error) (event.Item, error) {
	if errors.Is(err, io.EOF) && s.missing != nil {
		err = s.missing
	}
	if err != nil && !errors.Is(err, io.EOF) && s.abort(&s.state, err) {
		s.aborted = true
		return event.Notification{Aggregate: event.InitialSnapshot, Type: event.Aborted}, nil
	}
	if c, ok := item.(event.Commit); ok {
		commit := s.newCommit()
		jobs.Queue{}.In(&commit.Signals).AdvanceView(s.request, c.Snapshot)
		item = commit
	}
	return item, err
}

func (s *blockingRows) newCommit() event.Commit {
	return event.Commit{Position: s.state.Position, Snapshot: s.state.Snapshot, Signals: s.state.Signals}
}
