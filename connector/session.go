package connector

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"
	"go.uber.org/zap"

	"cdcd/binlog"
	"cdcd/connector/incremental"
	"cdcd/connector/internal/conditions"
	"cdcd/connector/internal/confirm"
	"cdcd/connector/internal/pipeline"
	"cdcd/event"
	"cdcd/internal/base/panics"
	"cdcd/internal/server/failover"
	"cdcd/retry"
	"cdcd/schema"
	"cdcd/sink/format"
	"cdcd/sink/target"
	"cdcd/source"
)

// session is one attempt to run a connector, from its last durable state to the first error.
// Data that must survive a retry belongs in the embedded Connector.
type session struct {
	*Connector

	srv       *source.Server
	info      source.ServerInfo // the server's settings at the start of the session
	watch     serverWatch
	labels    confirm.LabelQueue
	out       target.Sink
	dedup     target.Deduplicator // the sink inside out, or nil if it needs no message ids
	sealer    conditions.Sealer
	encoder   *format.Encoder
	revisions pipeline.Revisions
	backfill  *incremental.Backfill // nil without contracts and cdcd.snapshot.new.tables
	// The binlog position and table definitions from which reading continues. It is nil until
	// session.start has returned.
	at         *startPoint
	rowCounts  map[schema.ID]int64 // estimated rows in each snapshot table
	tableBytes map[schema.ID]int64 // estimated size of each snapshot table
}

// run connects to the server and the sink, fences the connector's previous writer, and captures
// changes. If ctx ends, the records buffered in the sink are still delivered.
func (s *session) run(ctx context.Context) error {
	if err := retry.Sleep(ctx, s.disruptions.delayAfter(s.Status().Err, time.Now())); err != nil {
		return err
	}
	err := s.connectAndCapture(ctx)
	if _, retryable := classifyError(err); retryable || err == nil || ctx.Err() != nil {
		return err
	}
	past := experience{hasPosition: s.started, hasPublished: s.at != nil && !s.at.initial || s.deps.Metrics.activity.TotalRows() > 0}
	if !s.started {
		stored, loadErr := s.deps.Store.Load(ctx)
		if errors.Is(loadErr, ErrUnavailable) {
			return loadErr
		}
		past.hasPosition = !stored.State.Position.IsZero()
	}
	return past.markTemporary(err)
}

func (s *session) connectAndCapture(ctx context.Context) (err error) {
	if err := s.reloadCredentials(); err != nil {
		return err
	}
	s.archive.BeginSession(ctx, s.cfg.Archive)
	if err := s.large.BeginSession(ctx, &s.cfg, s.deps.Metrics.large); err != nil {
		return err
	}
	defer func() {
		if s.srv != nil {
			_ = s.srv.Close()
		}
	}()
	// The choice among several servers depends on the durable state, so session.start makes it.
	if s.servers == nil {
		if err := s.connect(ctx); err != nil {
			return err
		}
	}
	if s.encoder, err = s.newEncoder(ctx); err != nil {
		return err
	}
	s.sealer = conditions.Sealer{Connector: s.cfg.Name, Key: s.deps.Key, Logger: s.deps.Logger, Finalized: s.isFinalized}
	opened, err := s.deps.OpenSink(ctx, s.cfg, target.Hooks{Committed: s.onCommit, Health: s.setSinkHealth, Skipped: s.deps.Metrics.countReplayed})
	if err != nil {
		return err
	}
	s.dedup, _ = opened.(target.Deduplicator)
	var atomic bool
	s.out, atomic = adaptSink(opened)
	s.transactional.Store(atomic)
	defer s.transactional.Store(false)
	defer s.drainSink(ctx)
	defer panics.Recover(ctx, &err) // runs before drainSink, which must not flush after a panic
	if s.out, err = s.large.Wrap(s.out, atomic); err != nil {
		return err
	}
	if s.at, err = s.start(ctx); err != nil {
		return err
	}
	defer s.at.close()
	return s.contractTables(s.at.tracker).ExplainRows(s.captureChanges(ctx))
}

// onCommit is called by the sink once the records up to a connector state are durable.
func (s *session) onCommit(state event.State) {
	atomic, signals := s.isTransactional(), state.Signals
	if _, inRaft := s.deps.Store.(Clustered); inRaft {
		s.sealer.InSink = atomic
		state.Signals = s.sealer.Seal(signals)
	}
	s.deps.Store.Mirror(state)
	state.Signals = signals
	s.deps.Metrics.recordCommit(state)
	s.stability.RecordCommit(time.Now(), state, !atomic || s.keylessAtLeastOnce)
	s.inbox.Durable(signals)
	if r := s.snapshot.Load(); r != nil {
		r.markDurable(state)
	}
	s.updateStatus(func(st *Status) {
		if st.State = state; s.dedup != nil {
			s.acknowledged = state
		}
	})
}

// connect logs in to the server and checks its settings.
func (s *session) connect(ctx context.Context) (err error) {
	if s.srv, err = source.Dial(ctx, s.cfg.Source()); err != nil {
		return err
	}
	if s.info, err = s.srv.Inspect(ctx); err != nil {
		return err
	}
	s.stability.BeginSession(s.info.Position)
	// Detect RDS first, so that source.Check can suggest RDS-specific fixes.
	if err := source.InspectRDS(ctx, s.srv, &s.info); err != nil {
		return err
	}
	if err := source.Check(s.info, s.cfg.Source()); err != nil {
		return cmp.Or[error](s.checkUnloggedWrites(ctx, err), failover.SettingsError{Err: err})
	}
	if err := s.claimServerID(ctx); err != nil {
		return err
	}
	if s.backfill, err = incremental.NewBackfill(s.cfg, s.info, s.deps.Logger); err != nil {
		return err
	}
	return source.InspectReplication(ctx, s.srv, &s.info)
}

// errUnloggedWrites stops the connector, because a retry would hide the missing changes.
var errUnloggedWrites = errors.New("the server of the stored position accepts writes without logging them; enable its binlog, restart the connector and run cdcd verify NAME --repair")

// checkUnloggedWrites returns errUnloggedWrites if the server of the stored position runs without a
// binlog. An Aurora reader is exempt: it has no binlog either, but cannot change any data. For another
// server, it only adds advice to the findings, because the address may be briefly wrong.
func (s *session) checkUnloggedWrites(ctx context.Context, findings error) error {
	if s.info.LogBin {
		return nil
	}
	stored, err := s.deps.Store.Load(ctx)
	if err != nil || stored.State.Position.IsZero() {
		return err
	}
	rows, err := s.srv.Query(ctx, "SELECT 1 FROM DUAL WHERE @@GLOBAL.innodb_read_only")
	if err != nil || len(rows) > 0 {
		return err
	}
	if stored.State.Position.Server != s.info.ServerID {
		return failover.SettingsError{Err: fmt.Errorf("%w. If this server has replaced the source, its writes are not logged; run cdcd verify NAME --repair afterwards", findings)}
	}
	return fmt.Errorf("%w: %w", errUnloggedWrites, findings)
}

// errServerIDTaken is a [binlog.ErrServerID] that was detected without disconnecting the other replica.
var errServerIDTaken = fmt.Errorf("%w. Waiting until the id is free", binlog.ErrServerID)

// claimServerID returns errServerIDTaken if a binlog dump would disconnect another connector of this
// node, or the replica that has disconnected this connector. MySQL accepts connectors with equal ids,
// because each dump has its own UUID.
func (s *session) claimServerID(ctx context.Context) error {
	if s.info.Flavor == event.MariaDB && s.cfg.Snapshot.Streams() {
		if other := s.serverIDs.claim(s.cfg.Name, replicaIdentity{s.cfg.Source().Address(), s.info.Instance, s.cfg.ServerID}); other != "" {
			return fmt.Errorf("%w: connector %s uses %d", errServerIDTaken, other, s.cfg.ServerID)
		}
	}
	if !errors.Is(s.Status().Err, binlog.ErrServerID) {
		return nil
	}
	info := s.info
	if err := source.InspectReplicas(ctx, s.srv, &info); err != nil {
		return err
	}
	if slices.ContainsFunc(info.Replicas, func(r source.Replica) bool { return r.ID == s.cfg.ServerID }) {
		return fmt.Errorf("%w: the server lists a replica with id %d", errServerIDTaken, s.cfg.ServerID)
	}
	return nil
}

// captureChanges takes the initial snapshot, if one is due, and then streams.
func (s *session) captureChanges(ctx context.Context) error {
	tracker := s.at.tracker
	defer s.advisor.adviseTarget(ctx, s.out, tracker.Tables(), targetCheckDelay)()
	defer s.watchCascades(ctx, tracker.Tables())()
	defer s.watchLabels(ctx, tracker.Tables())()
	s.deps.Metrics.commits.BeginSession()
	if err := s.checkMasks(tracker.Tables()); err != nil {
		return err
	}
	s.warnOmittedRows(s.at.state.Snapshot)
	if s.at.snapshot != nil {
		if err := s.runInitialSnapshot(ctx); err != nil {
			return s.annotateTopicError(err, tracker.Tables())
		}
	} else if s.snapshot.Load() == nil {
		s.deps.Metrics.setSnapshot(newSnapshotMetrics(s.cfg, noSnapshotStatus, false))
	}
	if !s.cfg.Snapshot.Streams() {
		return s.waitUntilStopped(ctx)
	}
	return s.annotateTopicError(s.streamLoop(ctx), tracker.Tables())
}

// waitUntilStopped flushes and then idles. It is used by snapshot modes that do not stream.
func (s *session) waitUntilStopped(ctx context.Context) error {
	if err := errors.Join(s.out.Flush(ctx), s.deps.Store.Flush(ctx)); err != nil {
		return err
	}
	s.updateStatus(func(st *Status) { st.Phase, st.Err, st.State = Running, nil, s.at.state })
	// This connector does not stream, so mark it as caught up now.
	s.stability.RecordRead(s.info.Position.File, s.info.Position.Offset, 0)
	s.deps.Logger.Info("snapshot complete; this snapshot.mode does not stream")
	if pending := s.at.state.Signals.Backfilling(); len(pending) > 0 {
		s.deps.Logger.Warn("backfills wait until snapshot.mode is set to a mode that streams", tableFields(pending)...)
	}
	return s.out.Wait(ctx)
}

// newEncoder creates the record encoder for this run of the connector. Each run needs a new
// encoder, because the encoder holds Debezium's run ID and uses ctx for schema registry
// requests.
func (s *session) newEncoder(ctx context.Context) (*format.Encoder, error) {
	cfg := s.cfg.Format
	id, err := uuid.NewV7()
	if err != nil {
		return nil, err
	}
	cfg.RunID, cfg.Transforms = id.String(), cfg.Transforms.Logged(s.deps.Logger)
	cfg.TrialSizeLimit = func(b *format.Batch) *format.SizeLimit { return s.oversized.TrialSizeLimit(ctx, s.out, b) }
	if err := s.registries.open(ctx, &cfg, s.Status().Err); err != nil {
		return nil, err
	}
	return format.NewEncoder(cfg)
}

// drainTimeout limits how long a stopping connector waits for the sink to acknowledge its records.
const drainTimeout = 3 * time.Second

// drainSink flushes and closes the sink. Flushing minimizes repeated work after a restart. It
// also keeps old batches from arriving after those of the restarted connector. If the sink has
// already failed, the flush returns immediately.
func (s *session) drainSink(ctx context.Context) {
	if _, panicked := errors.AsType[*panics.Error](context.Cause(ctx)); panicked || errors.Is(context.Cause(ctx), ErrRevoked) {
		s.deps.Logger.Warn("connector stopped without flushing its buffered records", zap.Error(context.Cause(ctx)), zap.NamedError("close", s.out.Close()))
		return
	}
	flushCtx, cancel := context.WithTimeout(context.WithoutCancel(ctx), drainTimeout)
	defer cancel()
	if err := s.out.Flush(flushCtx); err != nil {
		s.deps.Logger.Warn("stopped before the sink acknowledged all records; they will be sent again", zap.Error(err))
	}
	if err := errors.Join(s.out.Close(), s.deps.Store.Flush(flushCtx)); err != nil {
		s.deps.Logger.Warn("stopped before the last position was stored; records after the stored position will be sent again", zap.Error(err))
	}
}

// storeState commits the connector's state to the sink. It waits until that state and all
// earlier records are durable.
func (s *session) storeState(ctx context.Context, state event.State) error {
	return errors.Join(s.out.Commit(ctx, state), s.out.Flush(ctx), s.deps.Store.Flush(ctx))
}
