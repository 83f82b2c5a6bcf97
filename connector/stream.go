package connector

import (
	"cmp"
	"context"
	"errors"

	"go.uber.org/zap"

	"cdcd/binlog"
	"cdcd/connector/incremental"
	"cdcd/connector/internal/pipeline"
	"cdcd/event"
	"cdcd/source"
)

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
		Version: s.at.tracker.Version, StoreTables: s.storeTables, Capture: s.cfg.Filter.Table,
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

// withIncremental is the stream with what signals ask for.
func (s *session) withIncremental(ctx context.Context, stream Source, info source.ServerInfo) *incremental.Stream {
	return incremental.Start(ctx, stream, s.cfg, incremental.Session{
		Server: info, State: s.at.state, Tracker: s.at.tracker, SameTable: sameTable(info), Inbox: s.inbox, Logger: s.deps.Logger,
	})
}

// runChannels feeds the inbox until end is called.
func (c *Connector) runChannels(ctx context.Context, begin *event.Signals) (end func()) {
	channels := incremental.Channels{Config: c.cfg.Signals, Inbox: c.inbox, OpenTopic: c.deps.OpenTopic, Logger: c.deps.Logger}
	return channels.Start(ctx, begin)
}

// tail is the source's configuration.
func (c *Connector) tail(b *startPoint) binlog.Config {
	return binlog.Config{
		Flavor: c.cfg.Flavor, Host: c.cfg.Host, Port: c.cfg.Port, User: c.cfg.User, Password: c.cfg.Password.Reveal(),
		ServerID: c.cfg.ServerID, TLS: b.tls, ConnectTimeout: c.cfg.ConnectTimeout, Session: source.SessionSettings(),
		Start: b.state.Position, Server: b.server, Instance: b.instance,
		Tables: b.tables, Capture: c.cfg.Filter.Table, Sources: c.cfg.Sources.Published(), Queries: c.cfg.Format.Query, Tags: c.cfg.Format.Tags, Logger: c.deps.Logger, Health: c.sourceHealth,
		Undone: c.rolledBack, SpillDir: c.deps.SpillDir, Heartbeat: c.cfg.Heartbeat.ServerPeriod(),
		Parts:    c.cfg.SchemaChanges.Publish,
		LeaveOut: c.leaveOut(), Named: c.named,
	}
}
