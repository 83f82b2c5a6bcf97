package connector

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/connector/incremental"
	"cdcd/connector/internal/pipeline"
	"cdcd/connector/internal/progress"
	"cdcd/connector/property"
	"cdcd/connector/signal"
	"cdcd/event"
	"cdcd/internal/archive/fallback"
	"cdcd/internal/base/message"
	"cdcd/internal/base/panics"
	"cdcd/internal/base/throttle"
	"cdcd/internal/large"
	"cdcd/internal/server/failover"
	"cdcd/offsets"
	"cdcd/retry"
	"cdcd/schema"
	"cdcd/sink/format"
	"cdcd/sink/target"
	"cdcd/snapshot"
	"cdcd/source"
)

// Deps holds a connector's dependencies.
type Deps struct {
	Store     Store
	OpenSink  SinkOpener
	OpenTopic incremental.TopicOpener // opens the Kafka signal topic; may be nil
	Metrics   *Metrics
	Logger    *zap.Logger
	Key       property.Key // encrypts stored signal conditions, and table lists that use references

	// Reread returns the configuration with its ${...} references, such as passwords, resolved
	// again. It is called before every session except the first, and concurrently after a
	// rejected registry login. If it is nil, the configuration passed to New is used.
	Reread func() (config.Config, error)

	// Turns limits how many connectors in this process load table definitions at once. Nil
	// means no limit.
	Turns   Limiter
	Workers int // the number of encoder goroutines; defaults to GOMAXPROCS
	// SpillDir is the directory for rows of prepared XA transactions that do not fit in memory.
	// It defaults to the temporary directory.
	SpillDir string
	Earliest bool // start at the oldest binlog file if no position is stored
}

// SinkOpener opens the sink for one run of a connector.
type SinkOpener func(ctx context.Context, cfg config.Config, h target.Hooks) (Sink, error)

// Connector runs one connector. Run is called once; the other methods may be
// called at any time.
type Connector struct {
	cfg        config.Config
	deps       Deps
	rolledBack map[string]bool // IDs of rolled-back source transactions

	// configured is the record format as the user configured it. cfg.Format may differ, to keep
	// record keys compatible with cdcd 0.2.
	configured format.Config

	inbox         *incremental.Inbox // signals from channels other than the binlog
	notifications notificationBuffer

	registries registryWatch
	cascades   cascadeWatch
	advisor    advisor
	oversized  pipeline.Oversized
	large      large.Publisher
	archive    fallback.Archive
	added      fallback.AddedTables

	// servers is nil unless database.hostname is a list. cfg names only the session's server.
	servers  *source.ServerList
	selector failover.Selector

	serverIDs   *serverIDs // shared by the connectors of a Manager; otherwise nil
	disruptions disruptions

	restarted bool   // the connector has retried after an error
	started   bool   // session.start has succeeded at least once
	instance  string // identifies the last MariaDB server used
	// foreignOffset is the stored binlog file:offset if it belongs to another server, and ""
	// otherwise. It is used in error messages.
	foreignOffset string
	untranslated  event.Position              // the last argument of translatePosition
	snapshot      atomic.Pointer[snapshotRun] // the latest snapshot in this process

	locks source.LockWatch

	throttle *throttle.Limiter // shared by all snapshots; its limits supersede those in cfg

	// delayed is set once snapshot.delay.ms has elapsed for the next blocking snapshot.
	delayed bool

	// renewsView is set if the initial snapshot's last view expired between tables, and the stored
	// progress covers all published rows.
	renewsView bool

	// rowsAtFailure is the number of rows that the snapshot had read when it last failed with
	// snapshot.ErrChanged.
	rowsAtFailure int64
	// snapshotFailures counts the snapshot.ErrChanged errors since rowsAtFailure last changed.
	snapshotFailures int
	// lastDifference is the error of the previous attempt at a blocking snapshot, or zero.
	lastDifference snapshot.DefinitionError

	// discardPosition is set if the server no longer has the stored binlog position, so the
	// next session takes a new snapshot.
	discardPosition bool

	recovered     []*schema.Table    // missing definitions that recoverDefinition read from the server
	unrecoverable map[schema.ID]bool // tables for which recoverDefinition found no definition

	// addedDatabasesChecked is set once a check for newly captured databases has returned no
	// tables. Later runs of the connector then skip the check.
	addedDatabasesChecked bool

	// keylessAtLeastOnce is set if a snapshot may publish duplicate rows for a table that has
	// no key. It is a copy of the setting in cfg, because cfg is modified while the connector
	// runs.
	keylessAtLeastOnce bool

	stability     progress.Stability
	transactional atomic.Bool // the open sink writes in Kafka transactions

	mu           sync.Mutex // guards the fields below
	status       Status
	acknowledged event.State // the last state that a deduplicating sink has committed
}

// New returns a connector that is not running yet.
func New(cfg config.Config, deps Deps) *Connector {
	deps.Workers = cmp.Or(deps.Workers, runtime.GOMAXPROCS(0))
	cfg.QueueBytes = cmp.Or(cfg.QueueBytes, 8<<20)
	if deps.Logger == nil {
		deps.Logger = zap.NewNop()
	}
	if deps.Metrics == nil {
		deps.Metrics = NewMetrics(cfg.Name, nil)
	}
	c := &Connector{
		cfg: cfg, configured: cfg.Format, deps: deps, inbox: incremental.NewInbox(), rolledBack: map[string]bool{}, unrecoverable: map[schema.ID]bool{},
		status: Status{Phase: Starting}, keylessAtLeastOnce: cfg.Snapshot.Keyless == config.KeylessAtLeastOnce,
		throttle: throttle.New(cfg.Snapshot.Limits),
	}
	c.registries.reread = deps.Reread
	c.locks.OnWait = func(table, state string) {
		deps.Logger.Warn("a query is blocked by another session's lock", zap.String("table", table), zap.String("state", state))
	}
	c.inbox.Flush = c.flushSignal
	c.servers, c.cfg.Servers = cfg.Servers, nil
	if cfg.Archive != nil {
		c.selector.Archive = &c.archive
	}
	c.advisor = advisor{cfg: &c.cfg, log: deps.Logger, update: c.updateStatus, advised: map[event.Finding]bool{}}
	return c
}

// isTransactional reports whether the connector writes in Kafka transactions. If so, Kafka
// fences this node's producer when another node takes over the connector.
func (c *Connector) isTransactional() bool { return c.transactional.Load() }

// Name returns the connector's name.
func (c *Connector) Name() string { return c.cfg.Name }

// Signal sends a signal to the connector; see [incremental.Inbox.Send].
func (c *Connector) Signal(ctx context.Context, s signal.Signal) error { return c.inbox.Send(ctx, s) }

// flushSignal waits until raft has a committed signal. The file channel resends the signal after an
// error, so the wait lasts as long as ctx. It also lasts at least drainTimeout, because a blocking
// snapshot ends ctx.
//
// If the sink has stored the signal, an error is only logged. Raft's copy then only protects it from a
// reset or a change of the delivery mode after a crash.
func (c *Connector) flushSignal(ctx context.Context) error {
	inSink := c.isTransactional()
	minimum, cancel := context.WithTimeout(context.WithoutCancel(ctx), drainTimeout)
	defer cancel()
	switch err := c.deps.Store.Flush(minimum); {
	case inSink && err != nil:
		c.deps.Logger.Warn("cannot copy the state to raft before a response", zap.Error(err))
		return nil
	case err == nil, minimum.Err() == nil:
		return err
	}
	return c.deps.Store.Flush(ctx)
}

// isFinalized reports whether the store accepts the fields of [offsets.Level3].
func (c *Connector) isFinalized() bool { return c.hasLevel(offsets.Level3) }

// hasLevel reports whether the store accepts the fields of a level.
func (c *Connector) hasLevel(level offsets.Level) bool {
	store, ok := c.deps.Store.(Clustered)
	return !ok || store.Level() >= level
}

// The delay before a failed connector restarts grows from minBackoff to maxBackoff. The delay
// is reset if the connector makes progress or runs longer than backoffResetAfter.
const (
	minBackoff        = 200 * time.Millisecond
	maxBackoff        = 15 * time.Second
	backoffResetAfter = time.Minute
)

// Run runs the connector and restarts it after retryable errors. It returns nil when ctx ends.
// It also returns if the sink reaches its record limit (target.ErrMax) or a non-retryable error
// occurs. A panic in any of the connector's goroutines is a non-retryable error.
func (c *Connector) Run(ctx context.Context) error {
	err := panics.Supervise(source.WithLockWatch(ctx, &c.locks), unwindTimeout, c.runSessions, c.onPanic)
	c.deps.Metrics.endSession() // a panic skips the call in runSession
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
	c.deps.Metrics.recordError(class, err)
	c.deps.Logger.Error("connector failed", zap.String("class", class), zap.Error(err),
		zap.Stringer("position", c.Status().State.Position), zap.String("stack", err.Stack))
}

func (c *Connector) runSessions(ctx context.Context) error {
	defer c.notifications.posts.Close(drainTimeout)
	defer c.archive.Close()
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
	err = (&session{Connector: c}).runWatched(ctx)
	c.deps.Metrics.endSession()
	progressed := madeProgress(before, c.Status().State)
	err = c.large.EndSession(&c.cfg, err, progressed, c.Status().State.Position)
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
	if c.cfg.Format.DeadLetterTopic != "" {
		err = c.oversized.EndSession(err, progressed)
	}
	class, retryable := classifyError(err)
	if c.cfg.Snapshot.StartsOver() && isPositionLost(err) && !c.discardPosition {
		c.discardPosition, retryable = true, true
		err = fmt.Errorf("%w. snapshot.mode takes a new snapshot instead, which publishes no deletes; run cdcd verify %s --repair afterwards", err, message.ShellWord(c.cfg.Name))
	}
	if c.cfg.Snapshot.Recovers() && strings.Contains(fmt.Sprint(err), "cdcd schema set") {
		err = fmt.Errorf("%w. First replace snapshot.mode=recovery, which discards that definition at every start", err)
	}
	c.deps.Metrics.recordError(class, err)
	err = adviceError{err, c.cfg.Name}
	if !retryable {
		c.setPhase(Failed, err)
		c.deps.Logger.Error("connector failed", zap.String("class", class), zap.Error(err))
		return false, err
	}
	c.setPhase(Starting, err)
	c.deps.Logger.Warn("session ended; restarting from the last stored state", zap.String("class", class), zap.Error(err))
	if time.Since(started) > backoffResetAfter || progressed || errors.Is(err, errDefinitionRead) || errors.Is(err, errPositionSet) {
		backoff.Reset()
	}
	c.restarted = true
	return true, err
}

// adviceError puts the connector's name into the commands that an error suggests. Lower layers do
// not know the name, and write NAME.
type adviceError struct {
	err       error
	connector string
}

func (e adviceError) Error() string {
	name := message.ShellWord(e.connector)
	return strings.NewReplacer("--connector NAME ", "--connector "+name+" ", "cdcd verify NAME ", "cdcd verify "+name+" ").Replace(e.err.Error())
}

func (e adviceError) Unwrap() error { return e.err }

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

// recordRollback adds a source transaction to c.rolledBack if err reports that it was rolled
// back.
func (c *Connector) recordRollback(err error) {
	if undone, ok := errors.AsType[*pipeline.RollbackError](err); ok && undone.Group != "" {
		c.rolledBack[undone.Group] = true
	}
}

// checkSplitRollback returns ErrUndoneSplit if part of a source transaction was already
// published, according to s, and the server then rolled that transaction back.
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
// may have been rotated. For the database, it updates the address, login and TLS settings. For
// Kafka and the object store, it updates only the security settings. Other sinks get all options.
func (c *Connector) reloadCredentials() error {
	if !c.restarted || c.deps.Reread == nil {
		return nil
	}
	now, err := c.deps.Reread()
	if err != nil {
		return fmt.Errorf("%w: %w", errUnresolved, err)
	}
	c.cfg.Host, c.cfg.Port, c.cfg.User, c.cfg.Password, c.cfg.TLS = now.Host, now.Port, now.User, now.Password, now.TLS
	c.servers = now.Servers
	// Keep the cached AWS credentials unless the login failed, because STS may be unavailable.
	if !c.cfg.IAM.Equal(now.IAM) || errors.Is(c.Status().Err, source.ErrAccess) {
		c.cfg.IAM = now.IAM
	}
	if c.cfg.Archive != nil && now.Archive != nil {
		c.cfg.Archive = now.Archive
	}
	if own := c.cfg.Sink.Kafka; own != nil && now.Sink.Kafka != nil {
		c.cfg.Sink.Kafka = &config.KafkaOverride{Brokers: own.Brokers, Secure: now.Sink.Kafka.Secure}
	}
	c.cfg.Large.Store.AccessKeyID, c.cfg.Large.Store.SecretAccessKey = now.Large.Store.AccessKeyID, now.Large.Store.SecretAccessKey
	c.cfg.Signals.Kafka.Secure = now.Signals.Kafka.Secure
	c.cfg.SinkOptions = now.SinkOptions
	return nil
}
