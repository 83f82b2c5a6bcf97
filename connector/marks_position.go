package connector

import (
	"cmp"
	"context"
	"errors"
	"time"

	"cdcd/binlog"
	"cdcd/connector/config"
	"cdcd/connector/internal/plan"
	"cdcd/event"
	"cdcd/internal/mark"
	"cdcd/internal/mark/note"
	"cdcd/internal/position"
	"cdcd/retry"
	"cdcd/schema"
	"cdcd/source"
)

// Marks returns the marks and notes to store before a planned reset.
func (s Offsets) Marks(plan ResetPlan) mark.Update {
	u := mark.NewUpdate(s.listMarks(plan)...)
	if last := s.lastState().Position; len(u.Put) > 0 && plan.State.Position.IsZero() && !last.IsZero() {
		last.Prepared = nil
		note.FormerPosition.Set(&u, last)
	}
	if toKafka := plan.State.N == 0; toKafka && s.kafkaState().Schema < s.Raft.Tables { // each edit adds a version
		note.RestoredBackup.Set(&u, true)
	}
	return u
}

func (s Offsets) listMarks(plan ResetPlan) (marks []mark.Mark) {
	last, next := s.lastState(), plan.State
	if hasRun := s.Raft.Tables > 0 || s.Kafka.Last != nil; !hasRun {
		return nil
	}
	last.Schema = cmp.Or(last.Schema, s.Raft.Tables) // an earlier reset may have cleared it
	add := func(o mark.Output, reason mark.Reason, cause string) {
		marks = append(marks, newMark(o, reason, cause, last))
	}
	if next.N == 0 { // the topics have every change before the position in Kafka
		next = s.kafkaState()
	} else if rewinds, _ := position.Covers(last.Position, next.Position); next.Position.IsZero() || !rewinds {
		add(mark.Output{}, mark.Skipped, "the position was moved past changes that were not published")
	}
	if plan.lacksPosition {
		add(mark.Output{}, mark.Source, lostTransactions)
	}
	if next.Position.IsZero() { // the mark of all outputs also covers their snapshots
		return marks
	}
	for _, j := range s.cancelledJobs(plan.State) {
		if !j.IsConditional() {
			add(mark.Output(j.Output()), mark.Incomplete, "an offset reset cancelled the table's snapshot")
		}
	}
	if last.Snapshot != nil && next.Snapshot == nil {
		for _, t := range last.Snapshot.Tables {
			if !t.IsComplete() {
				add(mark.Output{Table: t.ID}, mark.Incomplete, "an offset reset cancelled the initial snapshot")
			}
		}
	}
	return marks
}

// restoreCheckTimeout limits how long an unavailable server delays a reset to "now" or "last". It exceeds
// the wait for lost GTIDs in [source.CheckNeed], but not that for a stalled commit.
const restoreCheckTimeout = 5 * time.Second

// planWithRestoreCheck plans a reset to "now" or "last". Only the position that it discards may reveal a restore, so
// the plan records whether the server lacks that position, if the server responds.
func (s Offsets) planWithRestoreCheck(ctx context.Context, cfg config.Config, to Target) (plan ResetPlan, err error) {
	last := s.lastState()
	if plan.State, err = s.Reset(to, event.Position{}); err != nil || last.Schema == 0 {
		return plan, err
	}
	if kept, _ := position.Covers(plan.State.Position, last.Position); to == ToLast && kept {
		return plan, nil
	}
	ctx, cancel := context.WithTimeout(ctx, restoreCheckTimeout)
	defer cancel()
	if probe, _, dialErr := dialProbe(ctx, cfg, last.Position); dialErr == nil {
		defer probe.srv.Close()
		read, queryErr := probe.validPositions(ctx, false, last.Position)
		plan.lacksPosition = queryErr == nil && probe.lacksHistory(last.Position, read)
	}
	return plan, nil
}

const lostTransactions = "the server lacks transactions that were published, as after a restore or a failover"

// newMark returns a mark whose cause follows a state.
func newMark(o mark.Output, reason mark.Reason, cause string, after event.State) mark.Mark {
	m := mark.Mark{Key: mark.Key{Output: o, Reason: reason}, Cause: cause, Time: time.Now().UTC()}
	if !after.Position.IsZero() {
		m.Position = mark.Clip(after.Position.String())
	}
	if o.IsAll() {
		m.Schema = after.Schema
	}
	return m
}

// markFailure marks all outputs if the error of a session shows that published changes were undone. The
// next session may find no evidence of that.
func (r *runner) markFailure(ctx context.Context, err error) {
	// Another server of a list may have the transactions that a replica or a promoted server lacks.
	isLost := errors.Is(err, source.ErrReset) && !r.selector.UsesReplica() || errors.Is(err, errDiverged) && r.servers == nil
	switch {
	case err == nil, isRetryable(err):
	case isLost, errors.Is(err, binlog.ErrReplaced):
		r.markUndone(ctx, lostTransactions, r.status.lastState())
	case errors.Is(err, ErrUndecided), errors.Is(err, ErrUndoneSplit):
		r.markUndone(ctx, "the server rolled back a transaction whose rows were published", r.status.lastState())
	}
}

// markUndone stores a [mark.Source] of all outputs, even if the connector is stopping.
func (r *runner) markUndone(ctx context.Context, cause string, after event.State) {
	r.connector.marks.Put(newMark(mark.Output{}, mark.Source, cause, after))
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), drainTimeout)
	defer cancel()
	_ = r.connector.marks.Flush(ctx) // Put has logged the mark, and a running recorder retries
}

// flushMarks stores the marks of a connector that has failed, even if that must wait for an election.
func (r *runner) flushMarks(ctx context.Context) {
	backoff := retry.Backoff{Min: minBackoff, Max: maxBackoff}
	_ = backoff.Do(ctx, func() (bool, error) { // the marks are logged, and the status has the connector's error
		err := r.connector.marks.Flush(ctx)
		return errors.Is(err, ErrUnavailable), err
	})
}

// markNewPosition marks the topics whose records precede a start at the end of the binlog.
func (s *session) markNewPosition(ctx context.Context, b *startPoint) error {
	stored := s.plan.Stored
	if s.plan.Action == plan.Initialize {
		s.keys.adopt(b.tracker.Tables())
		note.SnapshotOmits.Set(s.marks, describeOmission(s.cfg.Snapshot))
	}
	switch {
	case s.plan.Action != plan.Initialize:
	case !stored.Position.IsZero():
		s.marks.Put(newMark(mark.Output{}, mark.Skipped, "snapshot.mode replaced the position with a new snapshot, which publishes no deletes", stored))
	case s.plan.History == 0: // otherwise the reset has marked them
		s.verifications.NoteFirstStart()
		s.marks.BeginHistory()
		limited, cancel := context.WithTimeout(ctx, usedCheckTimeout)
		defer cancel()
		if s.markUsed(limited, b.tracker) != nil && ctx.Err() == nil {
			note.UsedTopics.Set(s.marks, true)
			if !s.marks.IsDurable() {
				s.log.Warn("cannot check the topics for older records yet; if they had records, run cdcd verify --repair after the snapshot")
			}
		}
	}
	if s.lacksHistory {
		s.marks.BeginHistory()
		s.marks.Distrust(s.listOutputs(b.tracker))
	}
	return cmp.Or(ctx.Err(), s.reconfigure(b).markReturnedDropped(ctx))
}

// A first start stores its position even if Kafka is unavailable. After usedCheckTimeout, it leaves
// [note.UsedTopics], and markUsed precedes the first record instead.
const usedCheckTimeout = 2 * time.Second

func (s *session) listOutputs(tracker *schema.Tracker) (outputs []mark.Output) {
	for _, t := range tracker.Tables() {
		outputs = append(outputs, s.marks.Outputs(t.ID, mark.Skipped)...)
	}
	return outputs
}

// markUsed marks the topics that have records from before the connector's first start.
func (s *session) markUsed(ctx context.Context, tracker *schema.Tracker) error {
	outputs := s.listOutputs(tracker)
	if err := s.distrustRerouted(ctx, outputs, tracker); err != nil {
		return err
	}
	used, err := s.filterUsed(ctx, outputs, tracker)
	if err == nil {
		s.marks.Add(mark.Cause{Reason: mark.Skipped, Outputs: used}, "the topic had records before the connector's first start, so it may lack later deletes")
		s.marks.Distrust(used)
		note.UsedTopics.Delete(s.marks)
	}
	return err
}

// newUsedCheck returns [pipeline.Config.BeforeDelivery], which is nil unless markUsed was postponed.
func (s *session) newUsedCheck() func(context.Context) error {
	if !note.UsedTopics.Get(s.marks) {
		return nil
	}
	tracker := newTracker(s.info) // the stream changes the session's
	for _, t := range s.marks.Tables() {
		tracker.Put(new(*t))
	}
	return func(ctx context.Context) error {
		if err := s.markUsed(ctx, tracker); err != nil {
			return err
		}
		return s.marks.Flush(ctx)
	}
}
