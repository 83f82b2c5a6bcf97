package connector

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/connector/incremental"
	"cdcd/connector/internal/pipeline"
	"cdcd/connector/signal"
	"cdcd/event"
	"cdcd/internal/panics"
	"cdcd/retry"
	"cdcd/schema"
	"cdcd/sink/format"
	"cdcd/sink/target"
)

// Deps holds a connector's dependencies.
type Deps struct {
	Store     Store
	OpenSink  SinkOpener
	OpenTopic incremental.TopicOpener // opens the Kafka signal topic; may be nil
	Metrics   *Metrics
	Logger    *zap.Logger

	// Reread returns the configuration with its ${...} references, such as passwords, resolved
	// again. It is called before every session except the first. If it is nil, the
	// configuration passed to New is used.
	Reread func() (config.Config, error)

	Turns   Limiter // limits concurrent table loading in this process; nil for no limit
	Workers int     // the number of encoder goroutines; defaults to GOMAXPROCS
	// SpillDir is the directory for rows of prepared XA transactions that do not fit in memory.
	// It defaults to the temporary directory.
	SpillDir string
	Earliest bool // start at the oldest binlog file if there is no state
}

// SinkOpener opens the sink of one session.
type SinkOpener func(ctx context.Context, cfg config.Config, h target.Hooks) (Sink, error)

// Connector runs one connector. Run is called once; the other methods may be
// called at any time.
type Connector struct {
	cfg        config.Config
	deps       Deps
	rolledBack map[string]bool // IDs of rolled-back source transactions

	configured format.Config // cfg.Format before chooseKeys modified it

	inbox         *incremental.Inbox // signals from channels other than the binlog
	notifications notificationBuffer

	registries registryWatch
	cascades   cascadeWatch
	advisor    advisor

	restarted bool   // the connector has retried after an error
	started   bool   // session.start has succeeded at least once
	instance  string // identifies the last MariaDB server used
	// foreignOffset is the stored binlog file:offset if it belongs to another server, and ""
	// otherwise. It is used in error messages.
	foreignOffset string
	snapshot      atomic.Pointer[snapshotRun] // the latest snapshot in this process

	// delayed is set once snapshot.delay.ms has elapsed for the next blocking snapshot.
	delayed bool

	rowsAtFailure    int64 // snapshot rows read at the last snapshot.ErrChanged
	snapshotFailures int   // snapshot.ErrChanged failures without progress

	// discardPosition is set if the server no longer has the stored binlog position, so the
	// next session takes a new snapshot.
	discardPosition bool

	recovered     []*schema.Table    // missing definitions that recoverDefinition read from the server
	unrecoverable map[schema.ID]bool // tables for which recoverDefinition found no definition

	addedDatabasesChecked bool // loadAddedDatabases need not run again in this process

	// keylessAtLeastOnce is set if a snapshot may repeat rows of tables without a key. It is
	// copied from cfg, because sessions modify cfg.
	keylessAtLeastOnce bool

	stability     stability
	transactional atomic.Bool // the open sink writes in Kafka transactions

	mu     sync.Mutex // guards status
	status Status
}

// New returns a connector that is not running yet.
func New(cfg config.Config, deps Deps) *Connector {
	deps.Workers = cmp.Or(deps.Workers, runtime.GOMAXPROCS(0))
	cfg.QueueBytes = cmp.Or(cfg.QueueBytes, 8<<20)
	if deps.Logger == nil {
		deps.Logger = zap.NewNop()
	}
	c := &Connector{
		cfg: cfg, configured: cfg.Format, deps: deps, inbox: incremental.NewInbox(), rolledBack: map[string]bool{}, unrecoverable: map[schema.ID]bool{},
		status: Status{Phase: Starting}, keylessAtLeastOnce: cfg.Snapshot.Keyless == config.KeylessAtLeastOnce,
	}
	c.advisor = advisor{cfg: &c.cfg, log: deps.Logger, update: c.updateStatus, advised: map[event.Finding]bool{}}
	return c
}

// isTransactional reports whether the connector writes in Kafka transactions, so that Kafka
// fences it once another node takes it over.
func (c *Connector) isTransactional() bool { return c.transactional.Load() }

// Name returns the connector's name.
func (c *Connector) Name() string { return c.cfg.Name }

// Signal sends a signal to the connector; see [incremental.Inbox.Send].
func (c *Connector) Signal(ctx context.Context, s signal.Signal) error { return c.inbox.Send(ctx, s) }

// The delay between failing sessions grows from minBackoff to maxBackoff. It is reset by a
// session that makes progress or runs longer than backoffResetAfter.
const (
	minBackoff        = 200 * time.Millisecond
	maxBackoff        = 15 * time.Second
	backoffResetAfter = time.Minute
)

// Run runs sessions until ctx ends, the sink reaches its limit (target.ErrMax), or a session
// fails with a non-retryable error. It returns nil if ctx ends. A panic in any of the
// connector's goroutines is a non-retryable error.
func (c *Connector) Run(ctx context.Context) error {
	err := panics.Supervise(ctx, unwindTimeout, c.runSessions, c.onPanic)
	if _, ok := errors.AsType[*panics.Error](err); ok {
		// Set the phase last, because the session may have changed it while stopping.
		c.setPhase(Failed, err)
	}
	return err
}

// unwindTimeout limits the wait for the connector's other goroutines after a panic.
const unwindTimeout = 10 * time.Second

func (c *Connector) onPanic(err *panics.Error) {
	class := "panic"
	if err.Unwrap() != nil { // a deliberate panics.Abort, not a bug
		class = "fatal"
	}
	c.deps.Metrics.countError(class)
	c.deps.Logger.Error("connector failed", zap.String("class", class), zap.Error(err),
		zap.Stringer("position", c.Status().State.Position), zap.String("stack", err.Stack))
}

func (c *Connector) runSessions(ctx context.Context) error {
	defer c.notifications.posts.close(drainTimeout)
	defer c.registries.start(ctx, registryCheckInterval, c.deps.Logger)()
	backoff := &retry.Backoff{Min: minBackoff, Max: maxBackoff}
	err := backoff.Do(ctx, func() (bool, error) { return c.runSession(ctx, backoff) })
	if ctx.Err() != nil {
		c.setPhase(Stopped, nil)
		return nil // a requested stop is not an error
	}
	return err
}

// runSession runs one session and reports whether to start another.
func (c *Connector) runSession(ctx context.Context, backoff *retry.Backoff) (retryable bool, err error) {
	started, before := time.Now(), c.Status().State
	err = c.recoverDefinition(ctx, (&session{Connector: c}).run(ctx))
	if ctx.Err() != nil {
		return false, err
	}
	if isOwnershipLost(err) {
		c.setPhase(Stopped, err)
		c.deps.Logger.Info("another node now owns the connector", zap.Error(err))
		return false, nil
	}
	if errors.Is(err, target.ErrMax) {
		c.setPhase(Stopped, nil)
		return false, err
	}
	c.recordRollback(err)
	class, retryable := classifyError(err)
	if c.cfg.Snapshot.StartsOver() && isPositionLost(err) && !c.discardPosition {
		c.discardPosition, retryable = true, true
	}
	c.deps.Metrics.countError(class)
	if !retryable {
		c.setPhase(Failed, err)
		c.deps.Logger.Error("connector failed", zap.String("class", class), zap.Error(err))
		return false, err
	}
	c.setPhase(Starting, err)
	c.deps.Logger.Warn("session ended; restarting from the last stored state", zap.String("class", class), zap.Error(err))
	if time.Since(started) > backoffResetAfter || madeProgress(before, c.Status().State) || errors.Is(err, errDefinitionRead) || errors.Is(err, errPositionSet) {
		backoff.Reset()
	}
	c.restarted = true
	return true, err
}

// madeProgress reports whether a later state covers more of the binlog or of a snapshot.
func madeProgress(before, after event.State) bool {
	rows := func(s event.State) (split, snapshot int64) {
		if s.Split != nil {
			split = s.Split.Rows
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

// onCommit is called by the sink when a state is durable.
func (c *Connector) onCommit(s event.State) {
	c.deps.Store.Mirror(s)
	c.deps.Metrics.recordCommit(s)
	c.stability.recordCommit(time.Now(), s, !c.transactional.Load() || c.keylessAtLeastOnce)
	c.inbox.Durable(s.Signals)
	if r := c.snapshot.Load(); r != nil {
		r.markDurable(s)
	}
	c.updateStatus(func(st *Status) { st.State = s })
}

// recordRollback remembers the rolled-back transaction that ended a session, if any.
func (c *Connector) recordRollback(err error) {
	if undone, ok := errors.AsType[*pipeline.RollbackError](err); ok && undone.Group != "" {
		c.rolledBack[undone.Group] = true
	}
}

// checkSplitRollback returns ErrUndoneSplit if s resumes in the middle of a partly published
// source transaction that the server rolled back.
func (c *Connector) checkSplitRollback(s event.State) error {
	if s.Split != nil && c.rolledBack[s.Split.Group] {
		return fmt.Errorf("transaction %s at %s: %w", s.Split.Group, s.Position, ErrUndoneSplit)
	}
	return nil
}

// errUnresolved means that a ${...} reference in the configuration, such as a password, can no
// longer be resolved.
var errUnresolved = errors.New("cannot reload the configuration")

// reloadCredentials resolves the configuration's ${...} references again, because a password
// may have been rotated. It updates only the server's address and the security settings for the
// server and Kafka. The Kafka brokers stay the same.
func (c *Connector) reloadCredentials() error {
	if !c.restarted || c.deps.Reread == nil {
		return nil
	}
	now, err := c.deps.Reread()
	if err != nil {
		return fmt.Errorf("%w: %w", errUnresolved, err)
	}
	c.cfg.Host, c.cfg.Port, c.cfg.User, c.cfg.Password, c.cfg.TLS = now.Host, now.Port, now.User, now.Password, now.TLS
	if own := c.cfg.Sink.Kafka; own != nil && now.Sink.Kafka != nil {
		c.cfg.Sink.Kafka = &config.KafkaOverride{Brokers: own.Brokers, Secure: now.Sink.Kafka.Secure}
	}
	c.cfg.Signals.Kafka.Secure = now.Signals.Kafka.Secure
	return nil
}
