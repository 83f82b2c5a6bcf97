package connector

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"cdcd/binlog"
	"cdcd/connector/incremental"
	"cdcd/event"
	"cdcd/schema"
	"cdcd/snapshot"
	"cdcd/source"
)

// streamTo has the stream come to a place where a transaction ends, or to the end of
// the binlog where that is first, and leaves in s.at the state there.
func (s *session) streamTo(ctx context.Context, info source.ServerInfo, end event.Position) error {
	for s.at.state.Split != nil || !end.IsZero() && !binlog.Reached(s.at.state.Position.File, s.at.state.Position.Offset, end) {
		err := s.stream(ctx, info, &boundedSource{end: end, fates: fatesOf(s.at)})
		switch {
		case errors.Is(err, errEndReached):
			return nil
		case !errors.Is(err, incremental.ErrBlocking):
			return err
		}
	}
	return nil
}

// errEndReached ends a stream that has come to where it was to go. What was read is
// delivered.
var errEndReached = fmt.Errorf("the stream is there: %w", io.EOF)

// boundedSource is a stream that ends at a place, and notes what becomes of a copy on the way.
type boundedSource struct {
	Source
	end    event.Position
	over   bool // the end was reached
	inside bool // of a transaction
	fates  *snapshotChanges
}

// tail has the server say soon that there is nothing more. Nil changes nothing.
func (s *boundedSource) tail(cfg binlog.Config) binlog.Config {
	if s != nil {
		cfg.Heartbeat = scanBeat
	}
	return cfg
}

// of makes it end a stream; nil is the stream.
func (s *boundedSource) of(stream Source) Source {
	if s == nil {
		return stream
	}
	s.Source = stream
	return s
}

// Next implements [Source].
func (s *boundedSource) Next(ctx context.Context) (event.Item, error) {
	if s.over {
		return nil, errEndReached
	}
	item, err := s.Source.Next(ctx)
	switch i := item.(type) {
	case event.Begin:
		s.inside, s.fates.last = true, i.Txn
	case *event.Rows:
		s.inside = true
	case event.DDL:
		s.inside, s.fates.last = true, i.Meta.Txn
		s.fates.note(i.Changes)
	case event.Commit:
		s.inside = false
		s.over = binlog.Reached(i.Position.File, i.Position.Offset, s.end)
		i.Signals = s.fates.after(i.Signals)
		item = i
	case event.Heartbeat:
		s.over = !s.inside && binlog.Reached(i.File, i.Offset, s.end)
	}
	return item, err
}

// snapshotChanges is what the stream makes of a copy that waits: it may bring all the rows that a
// table has, or a statement that gives them another order.
type snapshotChanges struct {
	signals  *event.Signals
	progress *event.Progress             // as it was; nil where nothing is begun
	halves   map[schema.ID]*schema.Table // tables of which some rows are copied

	streamed, anew map[schema.ID]bool
	last           *event.Txn // that the stream brought; nil for none
}

func fatesOf(b *startPoint) *snapshotChanges {
	f := &snapshotChanges{signals: b.state.Signals, halves: map[schema.ID]*schema.Table{}, streamed: map[schema.ID]bool{}, anew: map[schema.ID]bool{}}
	if f.progress = f.signals.Asked().Progress; f.progress == nil {
		return f
	}
	for _, p := range f.progress.Tables {
		if t := b.tracker.Table(p.ID); t != nil && len(p.Parts) > 0 && !p.Copied() {
			f.halves[p.ID] = t
		}
	}
	return f
}

func (f *snapshotChanges) note(changes []schema.Change) {
	for _, ch := range changes {
		beganAnew(f.streamed, ch)
		if ch.Kind == schema.Lost {
			f.streamed[ch.ID] = true
		}
		if half := f.halves[ch.ID]; half != nil && ch.Table != nil {
			f.anew[ch.ID] = !snapshot.SameOrder(half, ch.Table)
		}
	}
}

// after are the signals after a transaction, given those that it sets, if it does.
func (f *snapshotChanges) after(set *event.Signals) *event.Signals {
	if set != nil {
		f.signals = set
	}
	asked := *f.signals.Asked()
	if f.last != nil {
		asked.GTID, asked.Thread = f.last.GTID, f.last.Thread
	}
	if f.progress != nil {
		asked.Progress = f.progress.Anew(f.anew).Streamed(f.streamed)
	}
	return f.signals.WithAsked(&asked)
}

// blockingRows are the rows of a blocking snapshot, whose progress is kept among the
// signals.
type blockingRows struct {
	Source
	state  event.State // where the stream stands
	asked  event.Blocking
	giveUp func(error) bool // whether an error ends the copy, and not the session
	last   []event.Item     // once it has ended so
	ended  bool
}

// Next implements [Source].
func (s *blockingRows) Next(ctx context.Context) (event.Item, error) {
	if len(s.last) > 0 {
		item := s.last[0]
		s.last = s.last[1:]
		return item, nil
	}
	if s.ended {
		return nil, io.EOF
	}
	return s.translate(s.Source.Next(ctx))
}

// Poll implements [event.Poller], so that the snapshot is treated as a backlog.
func (s *blockingRows) Poll(ctx context.Context, deadline time.Time) (event.Item, bool, error) {
	if s.ended {
		return nil, false, nil // Next returns the rest without waiting
	}
	item, more, err := event.Poll(ctx, s.Source, deadline)
	item, err = s.translate(item, err)
	return item, more && !s.ended, err
}

// translate moves the progress of a commit into the signals, and turns an error that ends
// the snapshot into a notification.
func (s *blockingRows) translate(item event.Item, err error) (event.Item, error) {
	if err != nil && !errors.Is(err, io.EOF) && s.giveUp(err) {
		s.ended, s.last = true, []event.Item{s.commit(nil)}
		return event.Notification{Aggregate: event.InitialSnapshot, Type: event.Aborted}, nil
	}
	if c, ok := item.(event.Commit); ok {
		item = s.commit(c.Snapshot)
	}
	return item, err
}

// commit is the place after which a progress is durable; of the whole copy, or none,
// nothing is kept.
func (s *blockingRows) commit(p *event.Progress) event.Commit {
	var next *event.Blocking
	if p != nil && !p.Copied() {
		asked := s.asked
		asked.Progress, next = p, &asked
	}
	return event.Commit{Position: s.state.Position, Snapshot: s.state.Snapshot, Signals: s.state.Signals.WithAsked(next)}
}
