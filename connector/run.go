package connector

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/connector/internal/advice"
	"cdcd/connector/internal/pipeline"
	"cdcd/connector/internal/plan"
	"cdcd/event"
	"cdcd/internal/archive/fallback"
	"cdcd/internal/base/panics"
	"cdcd/internal/large"
	"cdcd/internal/problem"
	"cdcd/internal/server/failover"
	"cdcd/retry"
	"cdcd/schema"
	"cdcd/sink/target"
	"cdcd/source"
)

// The delay before a failed connector restarts grows from minBackoff to maxBackoff. The delay
// is reset if the connector makes progress or runs longer than backoffResetAfter.
const (
	minBackoff        = 200 * time.Millisecond
	maxBackoff        = 15 * time.Second
	backoffResetAfter = time.Minute
)

// runner runs one session after another, and owns everything that outlasts a session.
type runner struct {
	connector *Connector
	deps      Deps
	log       *zap.Logger
	status    *statusBoard
	cfg       config.Config      // has the latest credentials, and no server list
	servers   *source.ServerList // nil unless database.hostname is a list
	lastErr   error              // why the previous session ended; nil before the first
	memory    memory

	advisor     *advice.Advisor
	archive     fallback.Archive
	disruptions disruptions
	large       large.Publisher
	oversized   pipeline.Oversized
	registries  registryWatch
	selector    failover.Selector
	warnLegacy  sync.Once
}

// memory holds the results of earlier sessions.
type memory struct {
	start    plan.Memory
	instance string // identifies the last MariaDB server used
	retries  snapshotRetries

	rolledBack    map[string]bool    // IDs of rolled-back source transactions
	recovered     []*schema.Table    // missing definitions that were read from the server
	contradicted  []schema.ID        // tables whose stored definitions the next start must discard
	unrecoverable map[schema.ID]bool // tables for which the server had no usable definition

	delayed          bool // snapshot.delay.ms has elapsed for the next blocking snapshot
	databasesChecked bool // a check for newly captured databases has found no tables, or timed out

	marked string // the last cause of markAll since a session started
}

// checkSplitRollback returns ErrUndoneSplit if s covers part of a transaction that was rolled back.
func (m *memory) checkSplitRollback(s event.State) error {
	if s.Split != nil && m.rolledBack[s.Split.Group] {
		return fmt.Errorf("transaction %s at %s: %w", s.Split.Group, s.Position, ErrUndoneSplit)
	}
	return nil
}

func newRunner(c *Connector) *runner {
	r := &runner{
		connector: c, deps: c.deps, log: c.deps.Logger, status: c.status, cfg: c.cfg, servers: c.cfg.Servers,
		memory:  memory{rolledBack: map[string]bool{}, unrecoverable: map[schema.ID]bool{}},
		advisor: advice.New(c.deps.Logger, func(err error) { c.status.update(func(s *Status) { s.Unlogged = err }) }),
	}
	r.cfg.Servers = nil
	if c.cfg.Archive != nil {
		r.selector.Archive = &r.archive
	}
	return r
}

func (r *runner) run(ctx context.Context) error {
	defer r.status.notifications.posts.Close(drainTimeout)
	defer r.archive.Close()
	defer panics.Go(ctx, r.connector.marks.Run, r.connector.verifications.Run)()
	defer r.registries.start(ctx, registryCheckInterval, r.log)()
	backoff := &retry.Backoff{Min: minBackoff, Max: maxBackoff}
	err := backoff.Do(ctx, func() (bool, error) { return r.runSession(ctx, backoff) })
	if ctx.Err() != nil {
		r.status.setPhase(Stopped, nil)
		return nil // a requested stop is not an error
	}
	r.flushMarks(ctx)
	return err
}

// runSession runs one session and reports whether to start another.
func (r *runner) runSession(ctx context.Context, backoff *retry.Backoff) (again bool, err error) {
	started, before := time.Now(), r.status.get().State
	result, err := r.runWatched(ctx)
	r.deps.Metrics.endSession()
	after := r.status.get().State
	progressed := madeProgress(before, after)
	err = r.large.EndSession(&r.cfg, err, progressed, after.Position)
	switch {
	case ctx.Err() != nil:
		return false, err
	case isOwnershipLost(err):
		r.status.setPhase(Stopped, err)
		r.log.Info("another node now owns the connector", zap.Error(err))
		return false, nil
	case errors.Is(err, target.ErrMax):
		r.status.setPhase(Stopped, nil)
		return false, err
	}
	if r.cfg.Format.DeadLetterTopic != "" {
		err = r.oversized.EndSession(err, progressed)
	}
	planned := err == nil && result.restarts()
	if planned || progressed || time.Since(started) > backoffResetAfter {
		backoff.Reset()
	}
	if planned {
		r.reportEnd(result.reason, true)
		return true, nil
	}
	again = r.handleFailure(err)
	return again, r.lastErr
}

// runWatched runs the phases of a session, and interprets its error.
func (r *runner) runWatched(ctx context.Context) (_ outcome, err error) {
	var watch serverWatch
	var s *session
	ctx, watch.cancel = context.WithCancelCause(ctx)
	defer func() { err = r.stopWatch(ctx, s, &watch, err) }()
	s, result, err := r.runPhases(ctx, &watch)
	err = r.markTemporary(ctx, s, err)
	login := r.cfg.Source()
	if s != nil {
		login = s.cfg.Source()
		if err != nil {
			result, err = s.reader.recoverDefinition(ctx, s.info.Instance, err)
		}
	}
	r.markFailure(ctx, err) // Explain and stopWatch may replace the error
	return result, r.explainSwitchover(ctx, login, r.archive.Explain(ctx, login, r.deps.Reread, err))
}

// markTemporary applies [experience.markTemporary] to the error of s, which may be nil.
func (r *runner) markTemporary(ctx context.Context, s *session, err error) error {
	if problem.IsRetryable(err) || err == nil || ctx.Err() != nil {
		return err
	}
	resumed := s != nil && s.at != nil && !s.at.initial
	past := experience{hasPosition: r.memory.start.Started, hasPublished: resumed || r.deps.Metrics.activity.TotalRows() > 0}
	if !past.hasPosition {
		stored, loadErr := r.deps.Store.Load(ctx)
		if errors.Is(loadErr, ErrUnavailable) {
			return loadErr
		}
		past.hasPosition = !stored.State.Position.IsZero()
	}
	return past.markTemporary(err)
}

// handleFailure remembers and reports the error of a session, and returns true if another may succeed.
func (r *runner) handleFailure(err error) (retryable bool) {
	if undone, ok := errors.AsType[*pipeline.RollbackError](err); ok && undone.Group != "" {
		r.memory.rolledBack[undone.Group] = true
	}
	k := problem.Of(err)
	retryable = k.Retry == problem.Always
	if r.cfg.Snapshot.StartsOver() && k.Loss.LacksPosition() && !r.memory.start.PositionLost {
		r.memory.start.PositionLost, retryable = true, true
		err = problem.Kind{
			Loss:   problem.Abandoned,
			Advice: problem.Advise("run %s afterwards", problem.Repair()),
		}.Errorf("%w. snapshot.mode takes a new snapshot instead, which publishes no deletes", problem.WithoutAdvice(err))
	}
	if r.cfg.Snapshot.Recovers() && problem.AdvisesSchema(err) {
		err = problem.Kind{Advice: problem.Advise("First replace snapshot.mode=recovery, which discards that definition at every start")}.Wrap(err)
	}
	r.reportEnd(err, retryable)
	return retryable
}

// reportEnd puts the reason why a session has ended into the metrics, the status and the log.
func (r *runner) reportEnd(reason error, restarts bool) {
	class := problem.ClassOf(reason)
	r.lastErr = problem.Explain(reason, r.cfg.Name)
	r.deps.Metrics.recordError(class, r.lastErr)
	if restarts {
		r.status.setPhase(Starting, r.lastErr)
		r.log.Warn("session ended; restarting from the last stored state", zap.String("class", string(class)), zap.Error(r.lastErr))
	} else {
		r.status.setPhase(Failed, r.lastErr)
		r.log.Error("connector failed", zap.String("class", string(class)), zap.Error(r.lastErr))
	}
}

// madeProgress reports whether a later state covers more of the binlog or of a snapshot.
func madeProgress(before, after event.State) bool {
	rows := func(s event.State) (split, snapshot int64) {
		if s.Split != nil {
			split = s.Split.TotalRows()
		}
		if s.Snapshot != nil {
			snapshot = s.Snapshot.Rows
		}
		return split, snapshot
	}
	split, snapshot := rows(before)
	laterSplit, laterSnapshot := rows(after)
	return after.Position.String() != before.Position.String() || laterSplit > split || laterSnapshot > snapshot
}
