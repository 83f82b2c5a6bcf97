package connector

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"go.uber.org/zap"

	"cdcd/binlog"
	"cdcd/event"
	"cdcd/retry"
	"cdcd/schema"
	"cdcd/snapshot"
	"cdcd/source"
)

// A blocking snapshot copies rows while the stream stands. The stream ends after the
// signal. A view is opened, and the stream goes on to a place that is after all that
// the view may have; rows whose keys changed between the two moments came on the way,
// and all others are at that place as the view has them. So they are copied there, each
// once, and the stream goes on from there. After a crash the rest is copied at a later
// place, and nothing has to be known of the views before.

// copyAsked makes the copies for which the stream has to stop, one after the other, and
// leaves in s.at the state after them. As that of the start each may be delayed.
// Source: AbstractSnapshotChangeEventSource.execute.
func (s *session) copyAsked(ctx context.Context) error {
	for asked := s.at.state.Signals.Asked(); asked != nil; asked = s.at.state.Signals.Asked() {
		if asked.Progress == nil && !s.delayed {
			if err := retry.Sleep(ctx, s.cfg.Snapshot.Delay); err != nil {
				return err
			}
			s.delayed = true
		}
		if err := s.copyNext(ctx); err != nil {
			return err
		}
	}
	return nil
}

// copyNext makes the first of them, drops it where it cannot be made, or only moves s.at
// on to where it can be tried again.
func (s *session) copyNext(ctx context.Context) error {
	srv, err := source.Dial(ctx, s.cfg.Source())
	if err != nil {
		return err
	}
	defer func() { _ = srv.Close() }()
	info, err := srv.Inspect(ctx)
	if err != nil {
		return err
	}
	if !s.at.is(info) {
		return binlog.ErrMoved
	}
	if err := s.streamTo(ctx, info, info.Position); err != nil {
		return err
	}
	s.at.copy, err = s.openAsked(ctx, srv, info)
	switch {
	case errors.Is(err, errServerMoved): // the stream brings the statement first
		return nil
	case err != nil && givesUp(ctx, err):
		return s.drop(ctx, err)
	case err != nil:
		return err
	}
	if err := s.streamTo(ctx, info, s.at.copy.end); err != nil {
		return err
	}
	return s.copyThere(ctx)
}

// drop ends a copy that is asked for, where the stream stands.
func (s *session) drop(ctx context.Context, why error) error {
	asked := s.at.state.Signals.Asked()
	s.gaveUp(asked, why)
	told := []string{event.Started, event.Aborted}
	if asked.Progress != nil {
		told = told[1:]
	}
	if err := s.tell(ctx, told...); err != nil {
		return err
	}
	s.at.state.Signals, s.delayed = s.at.state.Signals.WithAsked(nil), false
	return s.out.Commit(ctx, s.at.state)
}

// openAsked opens a view for the copy that is asked for.
func (s *session) openAsked(ctx context.Context, srv *source.Server, info source.ServerInfo) (*copying, error) {
	asked := s.at.state.Signals.Asked()
	var captured []schema.ID
	for _, t := range s.at.tracker.Tables() {
		if s.cfg.Filter.Table(t.ID) {
			captured = append(captured, t.ID)
		}
	}
	var err error
	if s.rowCounts, err = countRows(ctx, srv, captured); err != nil {
		return nil, err
	}
	progress := asked.Progress
	if progress == nil {
		if progress, err = s.progressOf(asked, info, s.at.tracker); err != nil {
			return nil, err
		}
	}
	if err := s.tryStatements(ctx, asked, progress); err != nil {
		return nil, err
	}
	history, err := s.history(ctx, s.at.state.Schema)
	if err != nil {
		return nil, err
	}
	return s.views().openView(ctx, srv, func() (*uncopied, error) {
		from, err := s.at.again(info, s.followed(), history)
		return &uncopied{from: from, progress: progress, loaded: true, stands: true, query: selects(asked)}, err
	})
}

// errNothing says that no table is left of those that a signal names.
var errNothing = errors.New("none of its tables can be copied")

// progressOf is a copy of which nothing is done. What cannot be copied is left out.
func (s *session) progressOf(asked *event.Blocking, info source.ServerInfo, tracker *schema.Tracker) (*event.Progress, error) {
	known := map[schema.ID]bool{}
	for _, t := range tracker.Tables() {
		known[t.ID] = true
	}
	unread := tracker.Unread()
	var ids []schema.ID
	for _, t := range asked.Tables {
		reason := ""
		switch {
		case !s.cfg.Filter.Table(t.ID):
			reason = "it is not captured"
		case s.cfg.Filter.Signals(t.ID):
			reason = "it is the table of signals"
		case unread[t.ID] != "":
			reason = "its definition is not understood: " + unread[t.ID]
		case !known[t.ID]:
			reason = "there is no such table"
		case !slices.Contains(ids, t.ID):
			ids = append(ids, t.ID)
		}
		if reason != "" {
			s.deps.Logger.Warn("a table is left out of a blocking snapshot", zap.String("signal", asked.Signal), zap.Stringer("table", t.ID), zap.String("reason", reason))
		}
	}
	if len(ids) == 0 {
		return nil, errNothing
	}
	p, err := s.nothingCopied(info, ids)
	p.Views = []event.View{{}}
	return p, err
}

// selects are the statements by which tables are read.
func selects(asked *event.Blocking) func(schema.ID) string {
	return func(id schema.ID) string {
		for _, t := range asked.Tables {
			if t.ID == id {
				return parseSelect(t.Select).text
			}
		}
		return ""
	}
}

// tryStatements has the server look at the statements by which tables are still to be
// read, on a connection that takes no more than one at a time: the others take several.
func (s *session) tryStatements(ctx context.Context, asked *event.Blocking, left *event.Progress) error {
	query := selects(asked)
	if !slices.ContainsFunc(left.Tables, func(p *event.TableProgress) bool { return query(p.ID) != "" }) {
		return nil
	}
	srv, err := source.DialUser(ctx, s.cfg.Source(), snapshot.Settings()...)
	if err != nil {
		return err
	}
	defer func() { _ = srv.Close() }()
	for _, p := range left.Tables {
		given := query(p.ID)
		if given == "" || p.Copied() {
			continue
		}
		if _, err := srv.Query(ctx, "SELECT 1 FROM ("+given+") AS given LIMIT 0"); err != nil {
			return fmt.Errorf("copy table %s: %w", p.ID, &snapshot.SelectError{Err: err})
		}
	}
	return nil
}

// copyThere copies the rows of a view where the stream stands.
func (s *session) copyThere(ctx context.Context) error {
	asked := *s.at.state.Signals.Asked()
	if s.at.last != nil {
		asked.GTID, asked.Thread = s.at.last.GTID, s.at.last.Thread
	}
	s.at.copy.meta = s.at.copy.standing(s.at.state.Position, &asked)
	if asked.Progress == nil {
		asked.Tables = slices.DeleteFunc(slices.Clone(asked.Tables), func(t event.BlockingTable) bool { return !s.at.copy.has(t.ID) })
		if err := errors.Join(s.tell(ctx, event.Started), s.tellResolved(ctx, s.at, s.at.copy.has), s.publishAgain(ctx)); err != nil {
			return err
		}
	}
	asked.Progress = s.at.copy.progress
	var ids []schema.ID
	for _, t := range asked.Tables {
		ids = append(ids, t.ID)
	}
	s.at.copy.signal, s.at.copy.notices = &asked.Signal, s.noticesOf(ids, nil)
	s.at.copy.wrap = func(rows Source) Source {
		return &blockingRows{Source: rows, state: s.at.state, asked: asked, giveUp: func(err error) bool { return s.stops(ctx, &asked, err) }}
	}
	log := s.deps.Logger.With(zap.String("signal", asked.Signal))
	log.Info("copying rows for a blocking snapshot", zap.Stringer("position", s.at.state.Position), zap.Int("tables", len(s.at.copy.tables)))
	if err := s.copyRows(ctx); err != nil {
		return err
	}
	s.delayed = false
	status := s.copy.Load().Status()
	log.Info("the blocking snapshot has ended", zap.Bool("complete", status.Complete), zap.Int64("rows", status.Rows), zap.Duration("took", status.Took()))
	return nil
}

// has tells whether a table is copied.
func (cp *copying) has(id schema.ID) bool {
	return slices.ContainsFunc(cp.tables, func(t snapshot.Table) bool { return t.Table.ID == id })
}

// standing is what rows carry that are copied where the stream stands: as Debezium's do,
// they name the transaction before.
func (v *view) standing(at event.Position, asked *event.Blocking) event.Meta {
	if at.File == "" {
		at = v.high.Position
	}
	m := event.Meta{ServerID: v.low.ReplicaID, File: at.File, Pos: at.Offset}
	if asked.GTID != "" || asked.Thread != 0 {
		m.Txn = &event.Txn{GTID: asked.GTID, Thread: asked.Thread, HasThread: asked.Thread != 0}
	}
	return m
}

// stops tells whether an error ends a copy that is asked for, and not the session.
func (s *session) stops(ctx context.Context, asked *event.Blocking, err error) bool {
	err = s.stuck(err, asked.Progress.Rows)
	if !givesUp(ctx, err) {
		return false
	}
	s.gaveUp(asked, err)
	return true
}

// givesUp tells an error that no other view mends, and that the stream does not have: a
// connector does not end for a copy that somebody asked for in vain.
func givesUp(ctx context.Context, err error) bool {
	if ctx.Err() != nil || isElsewhere(err) || errors.Is(err, source.ErrAccess) {
		return false
	}
	if isSelect(err) { // the table was looked at before
		return wrongSelect(err)
	}
	_, again := classify(err)
	return !again
}

func (s *session) gaveUp(asked *event.Blocking, err error) {
	s.deps.Logger.Error("a blocking snapshot is given up", zap.String("signal", asked.Signal), zap.Error(explainSelect(err)))
}
