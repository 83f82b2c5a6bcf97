package connector

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"go.uber.org/zap"

	"cdcd/connector/internal/load"
	"cdcd/event"
	"cdcd/internal/reset/rewind"
	"cdcd/schema"
	"cdcd/source"
)

// resume returns the start point for the connector's stored state. If the stored position comes
// from another MySQL server, only its GTID set is used, because binlog files and offsets differ
// between servers.
func (s *session) resume(ctx context.Context, t *takeover) (*startPoint, error) {
	state := t.state
	if t.known.Tables < state.Schema {
		if err := rebuildHistory(ctx, s.deps.Store, s.out, t.known.Tables); err != nil {
			return nil, err
		}
	}
	tracker := newTracker(s.info, s.trackerOptions()...)
	tables, err := s.restoreTracker(ctx, tracker, state.Schema)
	if err != nil {
		return nil, err
	}
	if untracked := tracker.Untrack(); len(untracked) > 0 {
		if err := s.storeTables(ctx, untracked); err != nil {
			return nil, err
		}
		tables, state.Schema = append(tables, untracked...), tracker.Version()
	}
	if state.Position, err = s.translatePosition(ctx, s.srv, s.info, state.Position); err != nil {
		return nil, err
	}
	if t.differsFromKafka() {
		if err := putSinkTables(s.out, tables); err != nil {
			return nil, err
		}
	}
	b := &startPoint{tracker: tracker, tables: tracker, state: state, server: s.info.ServerID, instance: s.info.Instance, tls: s.srv.TLS()}
	if state.Snapshot.IsComplete() {
		return b, nil
	}
	return b, s.resumeSnapshot(ctx, b, tables)
}

// restoreTracker resets tracker to the table definitions at version v and returns the history
// up to v.
func (s *session) restoreTracker(ctx context.Context, tracker *schema.Tracker, v schema.Version) ([]*schema.Table, error) {
	tables, err := s.loadHistory(ctx, v)
	if err != nil {
		return nil, err
	}
	if err := tracker.Restore(tables, v); err != nil {
		return nil, fmt.Errorf("restore table definitions from the schema history: %w", err)
	}
	return tables, nil
}

// errConcurrentDDL means that DDL ran while the table definitions were being read. It is
// retryable.
var errConcurrentDDL = load.ErrConcurrentDDL

// maxLoadAttempts limits the attempts to load the table definitions while DDL is running.
const maxLoadAttempts = 5

// initialize loads the table definitions from the server and stores them with the start
// position. It repeats the load if DDL on captured tables has prevented an exact result. The new
// state keeps the other fields of base.
func (s *session) initialize(ctx context.Context, t *takeover, base event.State) (*startPoint, error) {
	requested, err := s.requestedPosition(ctx, base.Position)
	if err != nil {
		return nil, err
	}
	history, err := s.loadPreviousHistory(ctx, t)
	if err != nil {
		return nil, err
	}
	for range maxLoadAttempts {
		var b *startPoint
		var fresh []*schema.Table
		if b, fresh, err = s.initialStartPoint(ctx, history, requested); err == nil {
			base.Position, base.Schema, base.Snapshot = b.state.Position, b.state.Schema, b.state.Snapshot
			b.state, b.initial, b.abortsSnapshot = base, true, t.abortsSnapshot
			b.previous = s.committedConfig(t, history)
			b.setByOperator = !requested.IsZero() && t.state.Schema == 0
			if err := s.raiseRevision(ctx, s.srv, &b.state); err != nil {
				return b, err
			}
			return b, s.storeInitialState(ctx, b, fresh)
		}
		if !errors.Is(err, errConcurrentDDL) {
			return nil, err
		}
		s.deps.Logger.Info("DDL ran while table definitions were read, reading them again")
	}
	return nil, err
}

// requestedPosition returns the position that an operator set, or the zero Position to start at
// the end of the binlog.
func (s *session) requestedPosition(ctx context.Context, stored event.Position) (event.Position, error) {
	if stored.IsZero() {
		return event.Position{}, nil
	}
	return s.translatePosition(ctx, s.srv, s.info, stored)
}

// loadPreviousHistory returns the schema history from before an offset reset. The caller needs
// it to number new table definitions above all versions in raft and the state topic. If the
// connector has never committed a position, any history is left over from an interrupted first
// start and is deleted.
func (s *session) loadPreviousHistory(ctx context.Context, t *takeover) ([]*schema.Table, error) {
	newest := t.known.Tables
	switch {
	case t.state.N == 0:
		newest = 0
	case t.last != nil && t.last.State.Schema > newest:
		if err := rebuildHistory(ctx, s.deps.Store, s.out, newest); err != nil {
			return nil, err
		}
		newest = t.last.State.Schema
	}
	return s.loadHistory(ctx, newest)
}

// initialStartPoint returns a start point with the server's current table definitions. It
// starts at the requested position or, if that is zero, at the current end of the binlog. If a
// snapshot is due, it also opens the snapshot's read view.
func (s *session) initialStartPoint(ctx context.Context, history []*schema.Table, requested event.Position) (*startPoint, []*schema.Table, error) {
	b, fresh, err := s.loadTables(ctx, history)
	if err != nil {
		return nil, nil, err
	}
	definitions := s.newDefinitions(b, history, fresh)
	reached, err := definitions.Settle(ctx)
	if err != nil {
		return nil, nil, err
	}
	if !reached.IsZero() {
		b.state.Position, b.loadedAt = definitions.Binlog.Start, reached
	}
	if requested.IsZero() && s.cfg.Snapshot.EverCopies() {
		if err = s.startSnapshot(ctx, b); err == nil {
			err = definitions.MoveTo(ctx, b.state.Position, b.snapshot.otherDDL)
		}
	}
	if err == nil {
		fresh, err = definitions.Finish()
	}
	if err != nil {
		b.close()
		return nil, nil, err
	}
	if b.state.Schema = b.tracker.Version(); !requested.IsZero() {
		b.state.Position = requested
		fresh, err = s.forgetChangedTables(ctx, b, history, fresh)
	}
	return b, fresh, err
}

// newDefinitions returns the object that corrects the result of loadTables for concurrent DDL.
func (s *session) newDefinitions(b *startPoint, history, fresh []*schema.Table) *load.Definitions {
	d := &load.Definitions{
		Tracker: b.tracker, History: history, Loaded: fresh, Binlog: s.binlogConfig(b), Querier: source.Servers{s.srv},
		End: func(ctx context.Context) (end, start event.Position, err error) {
			info, err := s.srv.Inspect(ctx)
			return info.Position, currentPosition(info), err
		},
	}
	if b.definitions != nil {
		d.Querier = b.definitions
	}
	return d
}

// forgetChangedTables marks the tables that DDL has changed since b's position as unknown, because
// their current definitions could mislabel the earlier rows. It returns fresh with those entries.
func (s *session) forgetChangedTables(ctx context.Context, b *startPoint, history, fresh []*schema.Table) ([]*schema.Table, error) {
	s.deps.Logger.Info("searching the binlog for DDL after the start position", zap.Stringer("position", b.state.Position))
	warnings, scratch := &warningTracker{Tracker: b.tracker, c: s.Connector, info: s.info}, newTracker(s.info, s.trackerOptions()...)
	unknown, err := rewind.ForgetChanged(ctx, s.binlogConfig(b), b.loadedAt, b.tracker, scratch, s.cfg.UnknownTables.Skips(), warnings.warnDroppedDatabase)
	if err != nil || len(unknown) == 0 {
		return fresh, s.explainPurged(ctx, err)
	}
	fresh, b.state.Schema = append(fresh, unknown...), unknown[len(unknown)-1].Version
	return fresh, b.tracker.Restore(slices.Concat(history, fresh), b.state.Schema)
}

// slowLoadThreshold is how long loading the table definitions may take before the log suggests
// loading fewer tables.
const slowLoadThreshold = 5 * time.Second

// loadTables reads the table definitions from the server. It returns a start point and the
// definitions to add to the schema history. The caller must check for concurrent DDL.
func (s *session) loadTables(ctx context.Context, history []*schema.Table) (*startPoint, []*schema.Table, error) {
	before, err := s.srv.Inspect(ctx)
	if err != nil {
		return nil, nil, err
	}
	tracker := newTracker(before, s.trackerOptions()...)
	pool, err := source.DialPool(ctx, s.cfg.Source(), s.srv)
	if err != nil {
		return nil, nil, err
	}
	defer func() { _ = pool.Close() }()
	loadPermit := &permit{limiter: s.deps.Turns}
	var querier schema.Querier = yieldingQuerier{pool, loadPermit, yieldAfter}
	var recorder *definitionRecorder
	if s.cfg.SchemaChanges.Publish {
		recorder = &definitionRecorder{Querier: querier, results: map[string]string{}}
		querier = recorder
	}
	var fresh []*schema.Table
	s.deps.Logger.Info("reading the definitions of tables")
	started := time.Now()
	err = loadPermit.do(ctx, func() (err error) {
		fresh, err = schema.Reload(ctx, querier, tracker, history)
		return err
	})
	if err != nil {
		return nil, nil, fmt.Errorf("read table definitions: %w", err)
	}
	if recorder != nil {
		recorder.Querier = source.Servers{s.srv} // the pool is about to close
	}
	if took := time.Since(started); took > slowLoadThreshold && s.trackerOptions() == nil {
		s.deps.Logger.Info("loading all table definitions was slow; set schema.history.internal.store.only.captured.tables.ddl=true to skip databases without captured tables",
			zap.Int("tables", len(tracker.Tables())), zap.Duration("took", took))
	}
	return &startPoint{
		tracker: tracker, tables: tracker, server: before.ServerID, instance: before.Instance, tls: s.srv.TLS(),
		state:       event.State{Position: currentPosition(before), Schema: tracker.Version()},
		definitions: recorder, loadedAt: before.Position,
	}, fresh, nil
}

// currentPosition returns the server's current position, at which a new connector starts. For
// MySQL with GTIDs it omits the file and offset, because they may be ahead of gtid_executed.
// Starting from them could skip a transaction and leave a permanent gap in the GTID set.
func currentPosition(info source.ServerInfo) event.Position {
	p := info.Position
	if info.Flavor == event.MySQL && p.GTIDs != nil {
		p.File, p.Offset = "", 0
	}
	return p
}
