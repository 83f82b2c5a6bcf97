package connector

import (
	"context"
	"errors"

	"cdcd/connector/config"
	"cdcd/connector/internal/detect"
	"cdcd/connector/internal/routing"
	"cdcd/connector/internal/scope"
	"cdcd/internal/base/message"
	"cdcd/internal/mark"
	"cdcd/offsets"
	"cdcd/retry"
)

func (c *Connector) newRecorder() *mark.Recorder {
	store, _ := c.deps.Store.(mark.Store)
	return mark.NewRecorder(mark.Config{
		Store: store, Scope: scope.New(&c.cfg), Logger: c.deps.Logger, Commit: c.inbox.RequestCommit, Position: c.status.describePosition,
		HasLevel5: func() bool { return levelOf(c.deps.Store) >= offsets.Level5 },
	})
}

// Marks returns the recorder of a connector that runs in this process, or nil.
func (m *Manager) Marks(name string) *mark.Recorder {
	if c := m.findRunning(name); c != nil {
		return c.marks
	}
	return nil
}

// describeUnstored returns [Status.Incomplete].
func (c *Connector) describeUnstored() string {
	if c.marks.IsDurable() || c.marks.Len() == 0 {
		return ""
	}
	return "topics may differ from their tables, and a restart loses these marks until the cluster is finalized; " +
		"run " + message.Command("marks list", "", c.cfg.Name)
}

// newObserver returns the observer of a session. sink is the innermost one.
func (r *runner) newObserver(ctx context.Context, out *output, sink any) *detect.Observer {
	cfg := detect.Config{Connector: &r.cfg, Marks: out.marks, Verifications: r.connector.verifications, Logger: r.log, LoadHistory: out.loadHistory}
	cfg.WithheldReads, cfg.IsStored, cfg.IsAtomic = &r.status.withheldReads, out.isStored, out.guarantee.StoresState()
	cfg.Confirm = r.deps.Store.Confirm
	cfg.Backup, _ = sink.(mark.Backup)
	cfg.Watchable, _ = sink.(mark.Watchable)
	cfg.Ends, _ = out.store.(mark.EndsMirror)
	return detect.New(ctx, cfg)
}

// Marks returns the marks and notes to store before a planned reset.
func (s Offsets) Marks(plan ResetPlan) mark.Update { return s.describeReset(plan).Update() }

func (s Offsets) describeReset(plan ResetPlan) detect.Reset {
	return detect.Reset{
		Last: s.lastState(), Kafka: s.kafkaState(), Next: plan.State, Tables: s.Raft.Tables,
		HasRun: s.Raft.Tables > 0 || s.Kafka.Last != nil, LacksPosition: isUndone(plan.loss), Cancelled: s.cancelledJobs(plan.State),
	}
}

// NoteReplaced returns an update of the connector's marks that must be stored before an edit of its lists
// or routing, at level 4. The update is empty, and parseReplaced is not called, if the next start can
// already detect the edit. It uses only History, Key, Stored and the name of Config.
func (c TopicChange) NoteReplaced(marks *mark.Set, parseReplaced func() (config.Config, error)) mark.Update {
	recorder := routing.Recorder{Config: &c.Config, Key: c.Key, Durable: true}
	return detect.NoteReplaced(marks, recorder, recordedAt(c.History, c.Stored.Schema).lists, parseReplaced)
}

// flushMarks stores the marks of a connector that has failed, even if that must wait for an election.
func (r *runner) flushMarks(ctx context.Context) {
	backoff := retry.Backoff{Min: minBackoff, Max: maxBackoff}
	_ = backoff.Do(ctx, func() (bool, error) { // the marks are logged, and the status has the connector's error
		err := r.connector.marks.Flush(ctx)
		return errors.Is(err, ErrUnavailable), err
	})
}
