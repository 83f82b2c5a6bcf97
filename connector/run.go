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

	configured format.Config // cfg.Format as New received it, before a session chose the keys

	inbox    *incremental.Inbox // signals of channels beside the binlog
	notified keptNotifications

	registries registryWatch
	cascades   cascadeWatch
	advisor    advisor

	again    bool                    // a session has ended in this process
	begun    bool                    // a session has begun in this process
	instance string                  // of MariaDB, at which the last one began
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

// session is one attempt to run a connector, from its last durable state to the first error.
// Its own fields end with it; those of the Connector outlive it.
type session struct {
	*Connector

	srv       *source.Server
	info      source.ServerInfo // read when the session started
	out       target.Sink
	json      *format.JSON
	revisions pipeline.Revisions
	at        *startPoint         // where the next pipeline starts; nil until begin has returned
	rowCounts map[schema.ID]int64 // the server's estimates for the current snapshot
}

// run opens the server and the sink, takes the connector over, and captures changes. If ctx ends,
// the records in the sink are still delivered.
func (s *session) run(ctx context.Context) (err error) {
	if err := s.reread(); err != nil {
		return err
	}
	if s.srv, err = source.Dial(ctx, s.cfg.Source()); err != nil {
		return err
	}
	defer s.srv.Close()
	if err := s.inspectServer(ctx); err != nil {
		return err
	}
	s.stability.beginSession(s.info.Position)
	if s.json, err = s.encoder(ctx); err != nil {
		return err
	}
	opened, err := s.deps.OpenSink(ctx, s.cfg, target.Hooks{Committed: s.committed, Health: s.sinkHealth})
	if err != nil {
		return err
	}
	var atomic bool
	s.out, atomic = adaptSink(opened)
	s.transactional.Store(atomic)
	defer s.transactional.Store(false)
	defer s.drain(ctx)
	defer panics.Recover(ctx, &err) // runs before drain, which must not flush after a panic
	if s.at, err = s.begin(ctx); err != nil {
		return err
	}
	defer s.at.close()
	return s.capture(ctx)
}

func (s *session) inspectServer(ctx context.Context) (err error) {
	if s.info, err = s.srv.Inspect(ctx); err != nil {
		return err
	}
	if err := source.InspectRDS(ctx, s.srv, &s.info); err != nil { // the fixes of findings differ on RDS
		return err
	}
	if err := source.Check(s.info, s.cfg.Source()); err != nil {
		return err
	}
	return source.InspectReplication(ctx, s.srv, &s.info)
}

// capture takes the initial snapshot, if one is due, and then streams.
func (s *session) capture(ctx context.Context) error {
	tracker := s.at.tracker
	defer s.advisor.adviseTarget(ctx, s.out, tracker.Tables(), adviceAfter)()
	defer s.watchCascades(ctx, tracker.Tables())()
	s.deps.Metrics.commits.begin()
	if err := s.checkMasks(tracker.Tables()); err != nil {
		return err
	}
	if s.at.copy != nil {
		if err := s.copyFirst(ctx); err != nil {
			return s.ofTables(err, tracker.Tables())
		}
	} else if s.copy.Load() == nil {
		s.deps.Metrics.copies(newCopyMetrics(s.cfg, noCopy, false))
	}
	if !s.cfg.Snapshot.Streams() {
		return s.rest(ctx)
	}
	return s.ofTables(s.follow(ctx), tracker.Tables())
}

// follow streams, and stops for the copies that signals ask for.
func (s *session) follow(ctx context.Context) error {
	for {
		if err := s.copyAsked(ctx); err != nil {
			return err
		}
		s.deps.Logger.Info("streaming", zap.Stringer("position", s.at.state.Position))
		if err := s.stream(ctx, s.info, nil); !errors.Is(err, incremental.ErrBlocking) {
			return err
		}
	}
}

// stream moves changes from the source to the sink until something ends it. After an
// [incremental.ErrBlocking] or an errEndReached, s.at is where the stream stopped. A nil end
// sets no bound.
func (s *session) stream(ctx context.Context, info source.ServerInfo, end *boundedSource) error {
	if err := s.checkSplitRollback(s.at.state); err != nil {
		return err
	}
	tailer, err := binlog.Open(ctx, end.tail(s.withDDLWarnings(s.tail(s.at), info)))
	if err != nil {
		return s.explainPurged(ctx, err)
	}
	src, err := s.afterCopy(s.withIncremental(ctx, s.advisor.watchGaps(tailer), info))
	if err != nil {
		return errors.Join(err, src.Close())
	}
	p, err := s.streamPipeline(ctx, end.of(src))
	if err != nil {
		return errors.Join(err, src.Close())
	}
	s.update(func(st *Status) { st.Phase, st.Err, st.State = Running, nil, s.at.state })
	endChannels := s.runChannels(ctx, s.at.state.Signals)
	result, err := pipeline.Run(ctx, p)
	err = errors.Join(s.explainPurged(ctx, err), src.Close())
	endChannels()
	if moved, ok := errors.AsType[*incremental.MoveError](err); ok {
		return s.move(ctx, result.State, moved)
	}
	if result.Ended && (errors.Is(err, incremental.ErrBlocking) || errors.Is(err, errEndReached)) {
		s.at.state, s.at.first = result.State, false
		s.at.last = cmp.Or(result.LastTxn, s.at.last)
	}
	return err
}

// snapshotPipeline configures the pipeline for a snapshot's rows.
func (s *session) snapshotPipeline(src Source) pipeline.Config {
	p := pipeline.Config{
		Source: src, Encoder: s.json, Sink: s.out, Metrics: pipelineMetrics{s.deps.Metrics}, State: s.at.state,
		Workers: s.deps.Workers, QueueBytes: s.cfg.QueueBytes, Atomic: s.fenced(), EventIDs: s.cfg.EventIDs, Revisions: s.revisions,
		Version: s.at.tracker.Version, StoreTables: keep(s.deps.Store, s.out), Capture: s.cfg.Filter.Table,
	}
	if n := s.notifications(); n != nil {
		p.Notify = n.sendFromSource
	}
	return p
}

// streamPipeline is snapshotPipeline with the settings that only binlog events need.
func (s *session) streamPipeline(ctx context.Context, src Source) (pipeline.Config, error) {
	p := s.snapshotPipeline(src)
	compat, err := newCompatChecker(ctx, s.cfg, s.at.tracker.Tables(), s.deps.Logger)
	if err != nil {
		return p, err
	}
	p.Heartbeats, p.SkipRows = s.heartbeats(), s.leaveOut()
	p.OnTableChange, p.OnRead = compat.check, s.stability.read
	if topic := s.cfg.TransactionTopic; topic != "" {
		p.Transactions = s.json.Transactions(topic)
	}
	if changes := newSchemaChanges(s.cfg, s.json, s.at.tracker); changes != nil {
		p.SchemaChanges = changes.encoder
	}
	return p, nil
}

// afterCopy is the stream less what a copy of existing rows holds.
func (s *session) afterCopy(stream Source) (Source, error) {
	p := s.at.state.Snapshot
	if p == nil || len(p.Views) < 2 {
		return stream, nil
	}
	h, err := newHandover(stream, p, func(ctx context.Context) (*source.Server, error) { return source.Dial(ctx, s.cfg.Source()) })
	if err != nil {
		return stream, err
	}
	return h, nil
}

// rest waits for the end of a connector that does not stream.
func (s *session) rest(ctx context.Context) error {
	if err := errors.Join(s.out.Flush(ctx), s.deps.Store.Flush(ctx)); err != nil {
		return err
	}
	s.update(func(st *Status) { st.Phase, st.Err, st.State = Running, nil, s.at.state })
	s.stability.read(s.info.Position.File, s.info.Position.Offset, 0) // nothing is left to read
	s.deps.Logger.Info("the snapshot is complete, and snapshot.mode has nothing follow it")
	return s.out.Wait(ctx)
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
func (s *session) encoder(ctx context.Context) (*format.JSON, error) {
	cfg := s.cfg.Format
	id, err := uuid.NewV7()
	if err != nil {
		return nil, err
	}
	cfg.RunID, cfg.Transforms = id.String(), cfg.Transforms.Logged(s.deps.Logger)
	if err := s.registries.open(ctx, &cfg, s.Status().Err); err != nil {
		return nil, err
	}
	return format.NewJSON(cfg)
}

// drainTime bounds how long a stop waits for Kafka to take what it was given.
const drainTime = 3 * time.Second

// drain waits for what was appended and closes the sink. A restart repeats as
// little as possible, and no batch of this session can land after those of the
// next one. A sink that has failed returns at once.
func (s *session) drain(ctx context.Context) {
	if _, panicked := errors.AsType[*panics.Error](context.Cause(ctx)); panicked || errors.Is(context.Cause(ctx), ErrRevoked) {
		s.deps.Logger.Warn("stopped without a last write", zap.Error(context.Cause(ctx)), zap.NamedError("close", s.out.Close()))
		return
	}
	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), drainTime)
	defer cancel()
	if err := s.out.Flush(last); err != nil {
		s.deps.Logger.Warn("stopped before the sink took everything; it will be sent again", zap.Error(err))
	}
	if err := errors.Join(s.out.Close(), s.deps.Store.Flush(last)); err != nil {
		s.deps.Logger.Warn("stopped before the last position was stored; what follows it will be sent again", zap.Error(err))
	}
}

// store returns when a state is durable, and all that was appended before it.
func (s *session) store(ctx context.Context, state event.State) error {
	return errors.Join(s.out.Commit(ctx, state), s.out.Flush(ctx), s.deps.Store.Flush(ctx))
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
