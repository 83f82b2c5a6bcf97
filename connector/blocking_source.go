package connector

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/schema"
	"cdcd/snapshot"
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
	changes := newSnapshotChanges(s.at)
	changes.dropsInserts = mayDropInserts(&s.cfg)
	return &boundedSource{end: end, changes: changes}
}

// hasReached reports whether the stream's position p is at or after end. Either may have only
// GTIDs, for example in the archive of another server.
func hasReached(p, end event.Position) bool {
	if p.File != "" && end.File != "" || p.GTIDs == nil || end.GTIDs == nil {
		return binlog.Reached(p.File, p.Offset, end)
	}
	reached, _ := archive.Covers(p, end) // the reader has parsed both sets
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
	changes    *snapshotChanges
}

// adjustConfig shortens the heartbeat period, so that the end of the binlog is detected
// quickly. If s is nil, it returns cfg unchanged.
func (s *boundedSource) adjustConfig(cfg binlog.Config) binlog.Config {
	if s != nil {
		cfg.Heartbeat = scanHeartbeat
	}
	return cfg
}

// wrap returns stream bounded by s, or stream itself if s is nil.
func (s *boundedSource) wrap(stream Source) Source {
	if s == nil {
		return stream
	}
	s.Source = stream
	return s
}

// Next implements [Source].
func (s *boundedSource) Next(ctx context.Context) (event.Item, error) {
	if s.reachedEnd {
		return nil, errEndReached
	}
	item, err := s.Source.Next(ctx)
	switch i := item.(type) {
	case event.Begin:
		s.inTxn, s.changes.lastTxn = true, i.Txn
	case *event.Rows:
		s.inTxn = true
	case event.DDL:
		s.inTxn, s.changes.lastTxn = true, i.Meta.Txn
		s.changes.recordDDL(i)
	case event.Commit:
		s.inTxn = false
		s.reachedEnd = hasReached(i.Position, s.end)
		i.Signals = s.changes.updateSignals(i.Signals)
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

// snapshotChanges tracks the effect of streamed DDL on a pending blocking snapshot. A table
// that was created or truncated no longer needs a snapshot. A table must be read again from its
// first row if its key order changed, or is unknown because the name has no definition.
type snapshotChanges struct {
	signals   *event.Signals
	restarted bool                        // a backfill starts over
	partial   map[schema.ID]*schema.Table // the partly snapshotted tables

	dropsInserts bool // see mayDropInserts

	streamed, reordered map[schema.ID]bool
	lastTxn             *event.Txn // the last streamed transaction, or nil
}

func newSnapshotChanges(b *startPoint) *snapshotChanges {
	f := &snapshotChanges{signals: b.state.Signals, partial: map[schema.ID]*schema.Table{}, streamed: map[schema.ID]bool{}, reordered: map[schema.ID]bool{}}
	progress := f.signals.NextBlocking().Progress
	if progress == nil {
		return f
	}
	for _, p := range progress.Tables {
		if t := b.tracker.Table(p.ID); t != nil && len(p.Parts) > 0 && !p.IsComplete() {
			f.partial[p.ID] = t
		}
	}
	return f
}

func (f *snapshotChanges) recordDDL(d event.DDL) {
	for _, ch := range d.Changes {
		switch ch.Kind {
		case schema.Created, schema.Truncated:
			// Without a statement, the stream has only recovered the definition of an existing table.
			if f.dropsInserts || d.Text == "" {
				f.reordered[ch.ID] = f.reordered[ch.ID] || f.signals.NextBlocking().Progress.PartlyRead(ch.ID)
				delete(f.partial, ch.ID)
			} else {
				f.streamed[ch.ID] = true
			}
		case schema.Renamed:
			delete(f.streamed, ch.ID)
			f.reordered[ch.Previous] = f.reordered[ch.Previous] || f.partial[ch.Previous] != nil
		case schema.Altered, schema.Dropped, schema.DatabaseChanged, schema.SequenceChanged, schema.Lost:
		}
		if before := f.partial[ch.ID]; before != nil {
			f.reordered[ch.ID] = ch.Table == nil || !snapshot.SameOrder(before, ch.Table)
		}
	}
}

// updateSignals returns the Signals value for a streamed event.Commit. It adjusts the blocking
// snapshot's progress for the DDL streamed so far. The argument is the Commit's original
// Signals value, which may be nil.
func (f *snapshotChanges) updateSignals(set *event.Signals) *event.Signals {
	if set != nil {
		f.signals = set
	}
	request := *f.signals.NextBlocking()
	if f.lastTxn != nil {
		request.GTID, request.Thread = f.lastTxn.GTID, f.lastTxn.Thread
	}
	// A backfill starts over instead of ending, because a later swap or import can fill the table
	// without row events.
	if b, ok := request.Backfills(); ok && f.streamed[b.Table] {
		f.restarted = true
	}
	if f.restarted {
		request.Progress = nil
	} else if request.Progress != nil {
		request.Progress = request.Progress.Restarted(f.reordered).Streamed(f.streamed)
	}
	return f.signals.WithNextBlocking(&request)
}

// blockingRows wraps the row source of a blocking snapshot. It stores the snapshot's progress
// with the pending request in State.Signals, because State.Snapshot belongs to the initial
// snapshot.
type blockingRows struct {
	Source
	state       event.State // the connector state at which streaming paused
	request     event.Blocking
	missing     error            // aborts the snapshot after the other tables; nil if every table can be read
	shouldAbort func(error) bool // reports whether an error aborts only the snapshot
	afterAbort  func(*event.Signals, error) *event.Signals
	remaining   []event.Item // the items still to return after an abort
	ended       bool
}

// Next implements [Source].
func (s *blockingRows) Next(ctx context.Context) (event.Item, error) {
	if len(s.remaining) > 0 {
		item := s.remaining[0]
		s.remaining = s.remaining[1:]
		return item, nil
	}
	if s.ended {
		return nil, io.EOF
	}
	return s.translateItem(s.Source.Next(ctx))
}

// Poll implements [event.Poller], so that the pipeline batches snapshot rows and combines their
// commits.
func (s *blockingRows) Poll(ctx context.Context, deadline time.Time) (event.Item, bool, error) {
	if s.ended {
		return nil, false, nil // Next returns s.remaining without blocking
	}
	item, more, err := event.Poll(ctx, s.Source, deadline)
	item, err = s.translateItem(item, err)
	return item, more && !s.ended, err
}

// translateItem adapts an item from the snapshot reader for a blocking snapshot. In a Commit,
// it moves the progress from the Snapshot field to the Signals field. If err should abort the
// snapshot but not the connector, it returns an ABORTED notification instead.
func (s *blockingRows) translateItem(item event.Item, err error) (event.Item, error) {
	if errors.Is(err, io.EOF) && s.missing != nil {
		err = s.missing
	}
	if err != nil && !errors.Is(err, io.EOF) && s.shouldAbort(err) {
		commit := s.newCommit(nil)
		commit.Signals = s.afterAbort(s.state.Signals, err)
		s.ended, s.remaining = true, []event.Item{commit}
		return event.Notification{Aggregate: event.InitialSnapshot, Type: event.Aborted}, nil
	}
	if c, ok := item.(event.Commit); ok {
		item = s.newCommit(c.Snapshot)
	}
	return item, err
}

// newCommit returns a commit that stores the snapshot progress p. If p is nil or complete, the
// commit removes the snapshot request from the connector state.
func (s *blockingRows) newCommit(p *event.Progress) event.Commit {
	var next *event.Blocking
	if !p.IsComplete() {
		request := s.request
		request.Progress, next = p, &request
	}
	return event.Commit{Position: s.state.Position, Snapshot: s.state.Snapshot, Signals: s.state.Signals.WithNextBlocking(next)}
}
