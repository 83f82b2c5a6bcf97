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

	"github.com/google/uuid"
	"go.uber.org/zap"

	"cdcd/binlog"
	"cdcd/connector/config"
	"cdcd/connector/incremental"
	"cdcd/connector/internal/pipeline"
	"cdcd/event"
	"cdcd/internal/panics"
	"cdcd/retry"
	"cdcd/schema"
	"cdcd/sink/format"
	"cdcd/sink/target"
	"cdcd/source"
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
	json       *format.JSON    // of the session that runs

	configured format.Config // cfg.Format as New received it, before a session chose the keys

	revisions pipeline.Revisions // how that session counts them

	inbox    *incremental.Inbox // signals of channels beside the binlog
	notified keptNotifications

	registries registryWatch
	cascades   cascadeWatch

	again     bool                    // a session has ended in this process
	begun     bool                    // a session has begun in this process
	instance  string                  // of MariaDB, at which the last one began
	left      string                  // stored file and offset that the server does not have; "" for none
	copy      atomic.Pointer[rowCopy] // the newest copy of this process
	rowCounts map[schema.ID]int64     // as the server estimated them

	delayed bool // the blocking snapshot that is next was delayed already

	copied     int64 // rows, when a copy was last stopped by a table that changed
	copyFailed int   // how often it was since then

	startOver bool // the next one forgets the position, which the server has no more

	given   []*schema.Table    // definitions that sessions lacked and define has read
	refused map[schema.ID]bool // tables of which define has found none

	advised map[event.Finding]bool // what was logged of the server; true where a change has disproved it
	gaps    []gap                  // those that no change has disproved

	addedDatabasesChecked bool // loadAddedDatabases need not run again in this process

	kafkaAdvised bool // what there is to know of the Kafka cluster was logged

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
	return &Connector{
		cfg: cfg, configured: cfg.Format, deps: deps, inbox: incremental.NewInbox(), rolledBack: map[string]bool{}, refused: map[schema.ID]bool{}, advised: map[event.Finding]bool{},
		status: Status{Phase: Starting}, keylessAtLeastOnce: cfg.Snapshot.Keyless == config.KeylessAtLeastOnce,
	}
}

// fenced reports whether Kafka rejects this connector's writes once another owner has taken over.
func (c *Connector) fenced() bool { return c.transactional.Load() }

// Name returns the connector's name.
func (c *Connector) Name() string { return c.cfg.Name }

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
	err = c.define(ctx, c.session(ctx))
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

// session runs the connector from the last durable state until something ends
// it. What the sink holds by then is still delivered when ctx ended it.
func (c *Connector) session(ctx context.Context) (err error) {
	if err := c.reread(); err != nil {
		return err
	}
	srv, err := source.Dial(ctx, c.cfg.Source())
	if err != nil {
		return err
	}
	defer srv.Close()
	info, err := srv.Inspect(ctx)
	if err != nil {
		return err
	}
	if err := source.InspectRDS(ctx, srv, &info); err != nil { // what to do about a finding differs there
		return err
	}
	if err := source.Check(info, c.cfg.Source()); err != nil {
		return err
	}
	if err := source.InspectReplication(ctx, srv, &info); err != nil {
		return err
	}
	c.stability.beginSession(info.Position)
	if c.json, err = c.encoder(ctx); err != nil {
		return err
	}
	opened, err := c.deps.OpenSink(ctx, c.cfg, target.Hooks{Committed: c.committed, Health: c.sinkHealth})
	if err != nil {
		return err
	}
	out, transactional := adaptSink(opened)
	c.transactional.Store(transactional)
	defer c.transactional.Store(false)
	defer func() { c.drain(ctx, out) }()
	defer panics.Recover(ctx, &err) // runs before drain, which must not flush after a panic
	begin, err := c.begin(ctx, srv, info, out)
	if err != nil {
		return err
	}
	defer begin.close()
	defer c.adviseKafka(ctx, out, begin.tracker.Tables(), adviceAfter)()
	defer c.watchCascades(ctx, info, begin.tracker.Tables())()
	c.deps.Metrics.commits.begin()
	if err := c.checkMasks(begin.tracker.Tables()); err != nil {
		return err
	}
	if begin.copy == nil && c.copy.Load() == nil {
		c.deps.Metrics.copies(newCopyMetrics(c.cfg, noCopy, false))
	}
	if begin.copy != nil {
		if err := c.copyFirst(ctx, srv, info, begin, out); err != nil {
			return c.ofTables(err, begin.tracker.Tables())
		}
	}
	if !c.cfg.Snapshot.Streams() {
		return c.rest(ctx, info, begin, out)
	}
	return c.ofTables(c.follow(ctx, info, begin, out), begin.tracker.Tables())
}

// follow streams, and stops for the copies that signals ask for.
func (c *Connector) follow(ctx context.Context, info source.ServerInfo, begin *startPoint, out target.Sink) error {
	for {
		if err := c.copyAsked(ctx, begin, out); err != nil {
			return err
		}
		c.deps.Logger.Info("streaming", zap.Stringer("position", begin.state.Position))
		if err := c.stream(ctx, info, begin, out, nil); !errors.Is(err, incremental.ErrBlocking) {
			return err
		}
	}
}

// stream moves changes from the source to the sink until something ends it. After an
// [incremental.ErrBlocking] or an errEndReached, begin is where the stream stopped. A nil end
// sets no bound.
func (c *Connector) stream(ctx context.Context, info source.ServerInfo, begin *startPoint, out target.Sink, end *boundedSource) error {
	if err := c.checkSplitRollback(begin.state); err != nil {
		return err
	}
	tailer, err := binlog.Open(ctx, end.tail(c.withDDLWarnings(c.tail(begin), info)))
	if err != nil {
		return c.explainPurged(ctx, err)
	}
	src, err := c.afterCopy(c.withIncremental(ctx, c.watchGaps(tailer), info, begin), begin)
	if err != nil {
		return errors.Join(err, src.Close())
	}
	p, err := c.streamPipeline(ctx, end.of(src), begin, out)
	if err != nil {
		return errors.Join(err, src.Close())
	}
	c.update(func(s *Status) { s.Phase, s.Err, s.State = Running, nil, begin.state })
	endChannels := c.runChannels(ctx, begin.state.Signals)
	result, err := pipeline.Run(ctx, p)
	err = errors.Join(c.explainPurged(ctx, err), src.Close())
	endChannels()
	if moved, ok := errors.AsType[*incremental.MoveError](err); ok {
		return c.move(ctx, out, result.State, moved)
	}
	if result.Ended && (errors.Is(err, incremental.ErrBlocking) || errors.Is(err, errEndReached)) {
		begin.state, begin.first = result.State, false
		begin.last = cmp.Or(result.LastTxn, begin.last)
	}
	return err
}

// snapshotPipeline configures the pipeline for a snapshot's rows.
func (c *Connector) snapshotPipeline(src Source, b *startPoint, out target.Sink) pipeline.Config {
	p := pipeline.Config{
		Source: src, Encoder: c.json, Sink: out, Metrics: pipelineMetrics{c.deps.Metrics}, State: b.state,
		Workers: c.deps.Workers, QueueBytes: c.cfg.QueueBytes, Atomic: c.fenced(), EventIDs: c.cfg.EventIDs, Revisions: c.revisions,
		Version: b.tracker.Version, StoreTables: keep(c.deps.Store, out), Capture: c.cfg.Filter.Table,
	}
	if n := c.notifications(); n != nil {
		p.Notify = n.sendFromSource
	}
	return p
}

// streamPipeline is snapshotPipeline with the settings that only binlog events need.
func (c *Connector) streamPipeline(ctx context.Context, src Source, b *startPoint, out target.Sink) (pipeline.Config, error) {
	p := c.snapshotPipeline(src, b, out)
	compat, err := newCompatChecker(ctx, c.cfg, b.tracker.Tables(), c.deps.Logger)
	if err != nil {
		return p, err
	}
	p.Heartbeats, p.SkipRows = c.heartbeats(b), c.leaveOut()
	p.OnTableChange, p.OnRead = compat.check, c.stability.read
	if topic := c.cfg.TransactionTopic; topic != "" {
		p.Transactions = c.json.Transactions(topic)
	}
	if changes := newSchemaChanges(c.cfg, c.json, b.tracker); changes != nil {
		p.SchemaChanges = changes.encoder
	}
	return p, nil
}

// afterCopy is the stream less what a copy of existing rows holds.
func (c *Connector) afterCopy(stream Source, b *startPoint) (Source, error) {
	p := b.state.Snapshot
	if p == nil || len(p.Views) < 2 {
		return stream, nil
	}
	h, err := newHandover(stream, p, func(ctx context.Context) (*source.Server, error) { return source.Dial(ctx, c.cfg.Source()) })
	if err != nil {
		return stream, err
	}
	return h, nil
}

// rest waits for the end of a connector that does not stream.
func (c *Connector) rest(ctx context.Context, info source.ServerInfo, b *startPoint, out target.Sink) error {
	if err := errors.Join(out.Flush(ctx), c.deps.Store.Flush(ctx)); err != nil {
		return err
	}
	c.update(func(s *Status) { s.Phase, s.Err, s.State = Running, nil, b.state })
	c.stability.read(info.Position.File, info.Position.Offset, 0) // nothing is left to read
	c.deps.Logger.Info("the snapshot is complete, and snapshot.mode has nothing follow it")
	return out.Wait(ctx)
}

// leaveOut decides about row events that cannot be read; nil when all of them
// stop the connector.
func (c *Connector) leaveOut() func(*event.Rows, error) bool {
	t := skipPolicy{
		unknown: c.cfg.UnknownTables, refused: c.refused, damaged: c.cfg.DamagedRows,
		logger: c.deps.Logger, metrics: c.deps.Metrics,
	}
	if !t.unknown.Skips() && !t.damaged.Skips() {
		return nil
	}
	return t.leavesOut
}

// encoder is made for each session: Debezium's run id is one a start, and ctx ends a wait
// for a schema registry.
func (c *Connector) encoder(ctx context.Context) (*format.JSON, error) {
	cfg := c.cfg.Format
	id, err := uuid.NewV7()
	if err != nil {
		return nil, err
	}
	cfg.RunID, cfg.Transforms = id.String(), cfg.Transforms.Logged(c.deps.Logger)
	if err := c.registries.open(ctx, &cfg, c.Status().Err); err != nil {
		return nil, err
	}
	return format.NewJSON(cfg)
}

// drainTime bounds how long a stop waits for Kafka to take what it was given.
const drainTime = 3 * time.Second

// drain waits for what was appended and closes the sink. A restart repeats as
// little as possible, and no batch of this session can land after those of the
// next one. A sink that has failed returns at once.
func (c *Connector) drain(ctx context.Context, out target.Sink) {
	if _, panicked := errors.AsType[*panics.Error](context.Cause(ctx)); panicked || errors.Is(context.Cause(ctx), ErrRevoked) {
		c.deps.Logger.Warn("stopped without a last write", zap.Error(context.Cause(ctx)), zap.NamedError("close", out.Close()))
		return
	}
	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), drainTime)
	defer cancel()
	if err := out.Flush(last); err != nil {
		c.deps.Logger.Warn("stopped before the sink took everything; it will be sent again", zap.Error(err))
	}
	if err := errors.Join(out.Close(), c.deps.Store.Flush(last)); err != nil {
		c.deps.Logger.Warn("stopped before the last position was stored; what follows it will be sent again", zap.Error(err))
	}
}

// store returns when a state is durable, and all that was appended before it.
func (c *Connector) store(ctx context.Context, out target.Sink, s event.State) error {
	return errors.Join(out.Commit(ctx, s), out.Flush(ctx), c.deps.Store.Flush(ctx))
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
