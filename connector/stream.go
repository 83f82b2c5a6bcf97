package connector

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"cdcd/binlog"
	"cdcd/connector/incremental"
	"cdcd/connector/internal/pipeline"
	"cdcd/connector/layout"
	"cdcd/event"
	"cdcd/internal/archive"
	"cdcd/internal/archive/fallback"
	"cdcd/internal/contract/publish"
	"cdcd/schema"
	"cdcd/snapshot"
	"cdcd/source"
)

// streamLoop streams changes, pausing for the blocking snapshots that signals request.
func (s *session) streamLoop(ctx context.Context) error {
	for {
		s.watch.streaming.Store(false)
		if err := s.runBlockingSnapshots(ctx); err != nil {
			return err
		}
		if err := s.loadBackfillTables(ctx); err != nil {
			return err
		}
		if err := s.storeResolvedRouting(ctx); err != nil {
			return err
		}
		s.watch.streaming.Store(true)
		s.deps.Logger.Info("streaming", zap.Stringer("position", s.at.state.Position))
		if err := s.streamChanges(ctx, s.info, nil); !errors.Is(err, incremental.ErrBlocking) {
			return err
		}
	}
}

// streamChanges moves changes from the source to the sink until an error occurs. After
// [incremental.ErrBlocking] or errEndReached, s.at holds the position at which the stream
// stopped. If end is nil, the stream is unbounded.
func (s *session) streamChanges(ctx context.Context, info source.ServerInfo, end *boundedSource) error {
	if err := s.checkSplitRollback(s.at.state); err != nil {
		return err
	}
	cfg := end.adjustConfig(s.withServerChecks(ctx, s.withDDLWarnings(s.binlogConfig(s.at), info)))
	cfg.LocalGTIDs, cfg.Errant = info.LocalGTIDs, s.selector.Errant
	cfg.Fallback.CountMissing, cfg.Fallback.Lookahead = s.countMissingTables, false
	defer s.updateStatus(func(st *Status) { st.FromArchive = false })
	var verified, reconnecting atomic.Bool
	cfg.Health = func(err error) {
		verified.Store(false) // the server may be restored before the next connection
		reconnecting.Store(err != nil)
		s.setSourceHealth(err)
	}
	cfg.Fallback.Switched = func(chain *archive.Origin, at event.Position) {
		verified.Store(false)
		s.onSourceSwitch(chain, at)
	}
	tailer, err := binlog.Open(ctx, cfg)
	if err != nil {
		return s.explainPurged(ctx, err)
	}
	if !tailer.HasOffset() { // a replica may have been reloaded since the session began
		s.at.state.Position.File, s.at.state.Position.Offset = "", 0
	}
	src, err := s.withHandover(s.withIncremental(ctx, s.advisor.watchGaps(tailer), info, &reconnecting), &verified)
	if err != nil {
		return errors.Join(err, src.Close())
	}
	p, err := s.streamPipeline(ctx, end.wrap(src))
	if err != nil {
		return errors.Join(err, src.Close())
	}
	endChannels := s.runChannels(ctx, s.at.state.Signals) // before the status reports that the stream runs
	s.updateStatus(func(st *Status) { st.Phase, st.Err, st.State = Running, nil, s.at.state })
	result, err := pipeline.Run(ctx, p)
	err = errors.Join(s.explainPurged(ctx, err), src.Close())
	paused := result.Ended && (errors.Is(err, incremental.ErrBlocking) || errors.Is(err, errEndReached))
	if paused && s.cfg.Signals.File != "" {
		// The file channel would resend a signal that is not durable when the channel ends.
		err = cmp.Or(s.out.Flush(ctx), err)
	}
	endChannels()
	if moved, ok := errors.AsType[*incremental.MoveError](err); ok {
		return s.setPosition(ctx, result.State, moved)
	}
	if paused {
		s.setSourceHealth(nil) // the closed tailer may have been reconnecting
		s.at.state, s.at.initial = result.State, false
		s.at.lastTxn = cmp.Or(result.LastTxn, s.at.lastTxn)
	}
	return err
}

// onSourceSwitch is called when the stream continues in a chain of the archive, or on the server.
func (s *session) onSourceSwitch(chain *archive.Origin, at event.Position) {
	s.updateStatus(func(st *Status) { st.FromArchive = chain != nil })
	s.added.Switch(s.deps.Logger, s.cfg.Filter, s.at.tracker, chain, at)
}

// snapshotPipeline configures the pipeline for a snapshot's rows.
func (s *session) snapshotPipeline(src Source) pipeline.Config {
	p := pipeline.Config{
		Source: src, Encoder: s.encoder, Sink: s.out, Metrics: pipelineMetrics{s.deps.Metrics}, State: s.at.state,
		Workers: s.deps.Workers, QueueBytes: s.cfg.QueueBytes, Atomic: s.isTransactional(), EventIDs: s.cfg.EventIDs, Revisions: s.revisions,
		Version: s.at.tracker.Version, StoreTables: s.storeTables, Capture: s.cfg.Filter.Table, Restart: snapshot.ErrOld,
	}
	if len(s.cfg.Format.Contracts) > 0 {
		p.Contracts = &pipeline.Contracts{HasChangeTopic: s.cfg.Filter.HasChangeTopic, CheckDDL: s.contractTables(s.at.tracker).CheckDDL, StoreState: s.storeState}
	}
	if s.cfg.Format.DeadLetterTopic != "" {
		p.DeadLetters = &pipeline.DeadLetters{
			MaxConsecutive: s.cfg.MaxDeadLetters, Oversized: &s.oversized, Logger: s.deps.Logger, Count: s.deps.Metrics.countDeadLetter,
		}
	}
	if n := s.newNotifier(); n != nil {
		p.Notify = n.sendFromSource
	}
	return p
}

// streamPipeline configures the pipeline for binlog streaming. It adds settings such as
// heartbeats and schema change records to those of snapshotPipeline.
func (s *session) streamPipeline(ctx context.Context, src Source) (pipeline.Config, error) {
	p := s.snapshotPipeline(src)
	compat, err := newCompatChecker(ctx, s.cfg, s.at.tracker.Tables(), s.deps.Logger)
	if err != nil {
		return p, err
	}
	p.Heartbeats, p.SkipRows, p.Server = s.newHeartbeats(), s.skipFunc(), s.at.server
	p.VerifySplits = s.cfg.Archive != nil || p.Contracts != nil
	p.OnRead = s.stability.RecordRead
	p.OnTableChange = func(changes []schema.Change) {
		compat.checkChanges(changes)
		if s.Status().FromArchive {
			s.added.CheckChanges(s.deps.Logger, s.cfg.Filter, changes)
		}
	}
	published := func(t *schema.Table) []int { return layout.FindPublished(ctx, &s.cfg, t).Present }
	p.OnDDL = s.deps.Metrics.activity.WatchSchema(s.at.tracker.Tables(), s.cfg.Filter.Table).OnlyColumns(published).RecordDDL
	if topic := s.cfg.TransactionTopic; topic != "" {
		p.Transactions = s.encoder.Transactions(topic)
	}
	if changes := newSchemaChanges(s.cfg, s.encoder, s.at.tracker); changes != nil {
		p.SchemaChanges = changes.encoderFor
	}
	return p, nil
}

// withHandover wraps the stream to skip the changes that the snapshot already contains. It
// verifies the snapshot's last view whenever verified is false.
func (s *session) withHandover(stream Source, verified *atomic.Bool) (Source, error) {
	p := s.at.state.Snapshot
	if p == nil || len(p.Views) < 2 && !slices.ContainsFunc(p.Views, func(v event.View) bool { return v.Omitted != nil }) {
		return stream, nil
	}
	h, err := newHandover(stream, p, func(ctx context.Context) (*source.Server, error) { return source.Dial(ctx, s.cfg.Source()) })
	if err != nil {
		return stream, err
	}
	h.outputs, h.keys = s.newOutputs(), publish.NewKeyWatch(&s.cfg, s.encoder, s.deps.Logger)
	h.initial = h.outputs.Initial(s.at.state.Signals)
	h.verify = func(ctx context.Context) error {
		if verified.Swap(true) {
			return nil
		}
		return s.verifyLastView(ctx, p)
	}
	return h, nil
}

// withIncremental wraps the stream to process signals and incremental snapshots.
func (s *session) withIncremental(ctx context.Context, stream Source, info source.ServerInfo, reconnecting *atomic.Bool) *incremental.Stream {
	return incremental.Start(ctx, stream, s.cfg, incremental.Session{
		Server: info, State: s.at.state, Tracker: s.at.tracker, SameTable: s.labels.Wrap(sameTable(info, s.deps.Logger)),
		Inbox: s.inbox, Logger: s.deps.Logger, Throttle: s.throttle,
		Backfill: s.backfill, Encoder: s.encoder, OnError: func(err error) { s.deps.Metrics.activity.RecordError(err, time.Now()) },
		SuspendLogOnly: s.suspender().LogOnly, Reconnecting: reconnecting,
	})
}

// runChannels forwards signals from the Kafka signal topic and the signal file to the stream,
// until the returned function is called.
func (c *Connector) runChannels(ctx context.Context, begin *event.Signals) (end func()) {
	channels := incremental.Channels{Config: c.cfg.Signals, Inbox: c.inbox, OpenTopic: c.deps.OpenTopic, Logger: c.deps.Logger}
	return channels.Start(ctx, begin)
}

// countMissingTables returns the number of captured tables that a chain of the archive lacks.
func (s *session) countMissingTables(chain archive.Origin) int {
	return fallback.CountMissing(s.cfg.Filter, s.at.tracker, chain)
}
