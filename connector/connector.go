package connector

import (
	"cmp"
	"context"
	"errors"
	"runtime"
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
	"cdcd/internal/base/panics"
	"cdcd/internal/base/throttle"
	"cdcd/internal/large"
	"cdcd/internal/server/failover"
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
