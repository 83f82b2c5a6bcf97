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

// Deps is what a connector needs from its surroundings.
type Deps struct {
	Store     Store
	OpenSink  SinkOpener
	OpenTopic incremental.TopicOpener // nil where no signals come from Kafka
	Metrics   *Metrics
	Logger    *zap.Logger

	// Reread returns the configuration with its references as they lead now, for each
	// session but the first; nil for the one that New was given.
	Reread func() (config.Config, error)

	Turns    Limiter // of the connectors of this process; nil for no limit
	Workers  int     // encoders; default one a processor
	SpillDir string  // for rows of prepared XA branches that do not fit into memory; default the system's
	Earliest bool    // without a state begin with the oldest binlog file, not now
}

// SinkOpener opens the sink of one session.
type SinkOpener func(ctx context.Context, cfg config.Config, h target.Hooks) (Sink, error)

// Connector runs one connector. Run is called once; the other methods may be
// called at any time.
type Connector struct {
	cfg        config.Config
	deps       Deps
	rolledBack map[string]bool // transactions that a session found to be rolled back

	configured format.Config // cfg.Format as New received it, before a session chose the keys

	inbox    *incremental.Inbox // signals of channels beside the binlog
	notified keptNotifications

	registries registryWatch
	cascades   cascadeWatch
	advisor    advisor

	again    bool                    // a session has ended in this process
	begun    bool                    // a session has begun in this process
	instance string                  // the MariaDB instance of the last session
	left     string                  // stored file and offset that the server does not have; "" for none
	copy     atomic.Pointer[rowCopy] // the newest copy of this process

	delayed bool // the blocking snapshot that is next was delayed already

	copied     int64 // rows, when a copy was last stopped by a table that changed
	copyFailed int   // how often it was since then

	startOver bool // the next one forgets the position, which the server has no more

	given   []*schema.Table    // definitions that sessions lacked and define has read
	refused map[schema.ID]bool // tables of which define has found none

	addedDatabasesChecked bool // loadAddedDatabases need not run again in this process

	keylessAtLeastOnce bool // copied from cfg, which a session may replace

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
		cfg: cfg, configured: cfg.Format, deps: deps, inbox: incremental.NewInbox(), rolledBack: map[string]bool{}, refused: map[schema.ID]bool{},
		status: Status{Phase: Starting}, keylessAtLeastOnce: cfg.Snapshot.Keyless == config.KeylessAtLeastOnce,
	}
	c.advisor = advisor{cfg: &c.cfg, log: deps.Logger, update: c.update, advised: map[event.Finding]bool{}}
	return c
}

// fenced reports whether Kafka rejects this connector's writes once another owner has taken over.
func (c *Connector) fenced() bool { return c.transactional.Load() }

// Name returns the connector's name.
func (c *Connector) Name() string { return c.cfg.Name }

// Signal gives the connector a signal, as [incremental.Inbox.Send] does.
func (c *Connector) Signal(ctx context.Context, s signal.Signal) error { return c.inbox.Send(ctx, s) }

// The wait between two sessions grows from minBackoff to maxBackoff while they
// fail. It is reset by a session that lasted or made progress.
const (
	minBackoff = 200 * time.Millisecond
	maxBackoff = 15 * time.Second
	lasting    = time.Minute
)

// Run keeps a session open until ctx ends, which is no error, until the sink has
// enough (target.ErrMax), or until one fails for a reason that trying again cannot
// fix. A panic in any goroutine of the connector is such a failure.
func (c *Connector) Run(ctx context.Context) error {
	err := panics.Supervise(ctx, unwindTimeout, c.runSessions, c.panicked)
	if _, ok := errors.AsType[*panics.Error](err); ok {
		c.phase(Failed, err) // the session has changed the phase while it ended
	}
	return err
}

// unwindTimeout limits the wait for the connector's other goroutines after a panic.
const unwindTimeout = 10 * time.Second

func (c *Connector) panicked(err *panics.Error) {
	class := "panic"
	if err.Unwrap() != nil { // passed to panics.Abort, so not a bug
		class = "fatal"
	}
	c.deps.Metrics.failed(class)
	c.deps.Logger.Error("connector failed", zap.String("class", class), zap.Error(err),
		zap.Stringer("position", c.Status().State.Position), zap.String("stack", err.Stack))
}

func (c *Connector) runSessions(ctx context.Context) error {
	defer c.notified.unposted.close(drainTime)
	defer c.registries.start(ctx, registryCheckInterval, c.deps.Logger)()
	backoff := &retry.Backoff{Min: minBackoff, Max: maxBackoff}
	err := backoff.Do(ctx, func() (bool, error) { return c.attempt(ctx, backoff) })
	if ctx.Err() != nil {
		c.phase(Stopped, nil)
		return nil // what ended the session is that it was asked to
	}
	return err
}

// attempt runs one session, and tells whether another one is to follow.
func (c *Connector) attempt(ctx context.Context, backoff *retry.Backoff) (again bool, err error) {
	started, before := time.Now(), c.Status().State
	err = c.define(ctx, (&session{Connector: c}).run(ctx))
	if ctx.Err() != nil {
		return false, err
	}
	if isElsewhere(err) {
		c.phase(Stopped, err)
		c.deps.Logger.Info("the connector runs elsewhere now", zap.Error(err))
		return false, nil
	}
	if errors.Is(err, target.ErrMax) {
		c.phase(Stopped, nil)
		return false, err
	}
	c.noteRollback(err)
	class, again := classify(err)
	if c.cfg.Snapshot.StartsOver() && lost(err) && !c.startOver {
		c.startOver, again = true, true
	}
	c.deps.Metrics.failed(class)
	if !again {
		c.phase(Failed, err)
		c.deps.Logger.Error("connector failed", zap.String("class", class), zap.Error(err))
		return false, err
	}
	c.phase(Starting, err)
	c.deps.Logger.Warn("session ended, starting again from the last state", zap.String("class", class), zap.Error(err))
	if time.Since(started) > lasting || advanced(before, c.Status().State) || errors.Is(err, errDefinitionRead) || errors.Is(err, errMoved) {
		backoff.Reset()
	}
	c.again = true
	return true, err
}

// advanced reports whether a later state covers more of the binlog or of a snapshot.
func advanced(before, after event.State) bool {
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

// committed is called by the sink when a state is durable.
func (c *Connector) committed(s event.State) {
	c.deps.Store.Mirror(s)
	c.deps.Metrics.stored(s)
	c.stability.commit(time.Now(), s, !c.transactional.Load() || c.keylessAtLeastOnce)
	c.inbox.Durable(s.Signals)
	if r := c.copy.Load(); r != nil {
		r.durable(s)
	}
	c.update(func(st *Status) { st.State = s })
}

// noteRollback remembers what an ended session says did not happen.
func (c *Connector) noteRollback(err error) {
	if undone, ok := errors.AsType[*pipeline.RollbackError](err); ok && undone.Group != "" {
		c.rolledBack[undone.Group] = true
	}
}

// checkSplitRollback refuses to go on after a part of what did not happen.
func (c *Connector) checkSplitRollback(s event.State) error {
	if s.Split != nil && c.rolledBack[s.Split.Group] {
		return fmt.Errorf("transaction %s at %s: %w", s.Split.Group, s.Position, ErrUndoneSplit)
	}
	return nil
}

// errUnresolved says that a reference of the configuration leads nowhere now.
var errUnresolved = errors.New("the configuration cannot be read again")

// reread takes up what has changed where references of the configuration lead, as far as
// it says how to reach the server, and how to log in there and to Kafka: a password may have
// been changed there. The Kafka cluster stays the one that the records went to.
func (c *Connector) reread() error {
	if !c.again || c.deps.Reread == nil {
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
