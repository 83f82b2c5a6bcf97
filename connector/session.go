package connector

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"time"

	"github.com/google/uuid"

	"cdcd/binlog"
	"cdcd/connector/incremental"
	"cdcd/connector/internal/conditions"
	"cdcd/connector/internal/confirm"
	"cdcd/connector/internal/pipeline"
	"cdcd/event"
	"cdcd/internal/base/panics"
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

// startPoint holds the state from which a session starts, and the table definitions at that
// position.
type startPoint struct {
	tracker        *schema.Tracker
	tables         binlog.Tables // table definitions for the binlog reader; backed by tracker
	state          event.State
	initial        bool       // the session loaded the tables from the server instead of resuming
	abortsSnapshot bool       // this start discards an interrupted snapshot
	lastTxn        *event.Txn // the last streamed transaction, or nil

	definitions *definitionRecorder // the loaded CREATE statements; nil unless schema changes are published
	loadedAt    event.Position      // the end of the binlog when the tables were loaded
	server      string              // the server ID that positions refer to
	instance    string              // distinguishes MariaDB servers with the same ID; "" if unknown
	tls         *tls.Config         // the TLS settings of the SQL connection

	snapshot *snapshotPlan // the snapshot to take before streaming, or nil

	previous      recordedConfig // the result of committedConfig, if initial is set
	reconfigured  bool           // state has changes that the start must store
	setByOperator bool           // an operator set the position, so no snapshot precedes the stream
}

// close closes the snapshot's connections, if any. b may be nil.
func (b *startPoint) close() {
	if b != nil && b.snapshot != nil {
		b.snapshot.close()
	}
}

// mayHaveAdvanced reports whether the binlog may contain events between b and the given
// position. It always returns true if b has only a MySQL GTID set, because a DDL statement can
// be in the binlog before it appears in gtid_executed.
func (b *startPoint) mayHaveAdvanced(after event.Position) bool {
	return b.state.Position.File != b.loadedAt.File || b.loadedAt.String() != after.String()
}

// isSameServer reports whether info describes the database server on which this run of the
// connector started.
func (b *startPoint) isSameServer(info source.ServerInfo) bool {
	return info.ServerID == b.server && (b.instance == "" || info.Instance == b.instance)
}

// cloneWithTracker returns a copy of b with a new schema tracker, restored from the schema
// history.
func (b *startPoint) cloneWithTracker(info source.ServerInfo, opts []schema.Option, history []*schema.Table) (*startPoint, error) {
	from := *b
	from.tracker = newTracker(info, opts...)
	if err := from.tracker.Restore(history, b.state.Schema); err != nil {
		return nil, fmt.Errorf("restore table definitions from the schema history: %w", err)
	}
	return &from, nil
}
