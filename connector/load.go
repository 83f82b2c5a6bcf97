package connector

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"go.uber.org/zap"

	"cdcd/connector/internal/load"
	"cdcd/connector/internal/plan"
	"cdcd/connector/internal/routing"
	"cdcd/event"
	"cdcd/internal/mark"
	"cdcd/internal/reset/rewind"
	"cdcd/schema"
	"cdcd/source"
)

// resume returns the start point for the connector's stored state. If the stored position comes
// from another MySQL server, only its GTID set is used, because binlog files and offsets differ
// between servers.
func (s *session) resume(ctx context.Context) (*startPoint, error) {
	state := s.plan.State
	tracker := newTracker(s.info, trackerOptions(&s.cfg)...)
	lostRaft := s.plan.InRaft == 0 && s.out.guarantee.StoresState()
	tables, err := s.loadStartHistory(ctx)
	if err == nil {
		err = s.out.restoreTracker(tracker, tables, state.Schema)
	}
	if err != nil {
		return nil, err
	}
	if untracked := tracker.Untrack(); len(untracked) > 0 {
		if err := s.out.storeTables(ctx, untracked); err != nil {
			return nil, err
		}
		tables, state.Schema = append(tables, untracked...), tracker.Version()
	}
	if state.Position, err = s.translator.translatePosition(ctx, s.srv, s.info, state.Position); err != nil {
		return nil, err
	}
	if s.plan.RewritesTables {
		if err := s.out.rewriteSinkTables(ctx, tables, state.Schema); err != nil {
			return nil, err
		}
	}
	b := &startPoint{tracker: tracker, tables: tracker, state: state, server: s.info.ServerID, instance: s.info.Instance, tls: s.srv.TLS()}
	if err := s.openLedger(ctx, b, tables, state.Position); err != nil {
		return nil, err
	}
	if s.gainsFingerprint(state.Position) {
		dropped := findDropped(tables) // the start has yet to load the tables that an edit has added
		if err := s.checkDefinitions(ctx, b, state.Position, func(id schema.ID) bool { return dropped[id] != 0 }); err != nil {
			return nil, err
		}
		s.markFirstFingerprint(b.state)
	}
	if lists := tracker.Lists(); lostRaft && (lists == "" || lists == routing.UnknownLists) {
		s.marks.Put(mark.After(b.state, mark.Output{}, mark.Unverified, "the data directory was lost, and the state topic lacks the previous include and exclude lists"))
	}
	if err := b.ledger.Start(false); err != nil {
		return nil, err
	}
	entries := b.ledger.TakeEntries()
	entries = append(entries, s.forgetContradicted(tracker)...)
	if len(entries) > 0 {
		if err := s.out.storeTables(ctx, entries); err != nil {
			return nil, err
		}
		tables, b.state.Schema, b.reconfigured = append(tables, entries...), tracker.Version(), true
	}
	if s.plan.Action == plan.Resume {
		return b, nil
	}
	return b, s.resumeSnapshot(ctx, b, tables)
}

// maxLoadAttempts limits the attempts to load the table definitions while DDL is running.
const maxLoadAttempts = 5

// initialize returns a start point with the server's table definitions. It repeats the load if DDL
// on captured tables has prevented an exact result.
func (s *session) initialize(ctx context.Context) (b *startPoint, err error) {
	state, requested := s.plan.State, event.Position{}
	if s.plan.Action == plan.ReloadTables {
		if requested, err = s.translator.translatePosition(ctx, s.srv, s.info, state.Position); err != nil {
			return nil, err
		}
		if s.gainsFingerprint(requested) {
			s.markFirstFingerprint(event.State{Position: requested, Schema: s.plan.History})
		}
	}
	history, err := s.loadStartHistory(ctx)
	if err != nil {
		return nil, err
	}
	if s.out.pruned || s.out.sinkVersion < s.plan.History {
		if err := s.out.rewriteSinkTables(ctx, history, s.plan.History); err != nil {
			return nil, err
		}
	}
	s.out.dropped = findDropped(history)
	for range maxLoadAttempts {
		if b, err = s.initialStartPoint(ctx, history, requested); !errors.Is(err, load.ErrConcurrentDDL) {
			break
		}
		s.log.Info("DDL ran while table definitions were read, reading them again")
	}
	if err != nil {
		return nil, err
	}
	state.Position, state.Schema, state.Snapshot = b.state.Position, b.state.Schema, b.state.Snapshot
	b.state, b.initial = state, true
	if len(history) > 0 {
		b.previous = recordedAt(history, s.plan.LastRun)
		b.previous.lists = cmp.Or(b.previous.lists, routing.UnknownLists)
	}
	return b, raiseRevision(ctx, s.srv, &s.cfg, s.plan.CountsRevisions, &b.state)
}

// initialStartPoint returns a start point with the server's current table definitions. It
// starts at the requested position or, if that is zero, at the current end of the binlog. If a
// snapshot is due, it also opens the snapshot's read view.
func (s *session) initialStartPoint(ctx context.Context, history []*schema.Table, requested event.Position) (*startPoint, error) {
	b, err := s.loadTables(ctx, history)
	if err != nil {
		return nil, err
	}
	if err := s.openLedger(ctx, b, history, requested); err != nil {
		return nil, err
	}
	definitions := s.newDefinitions(b, history)
	reached, err := definitions.Settle(ctx)
	if err != nil {
		return nil, err
	}
	if !reached.IsZero() {
		b.state.Position, b.loadedAt = definitions.Binlog.Start, reached
	}
	if err := b.ledger.FindHelpers(); err != nil {
		return nil, err
	}
	if requested.IsZero() && s.cfg.Snapshot.EverCopies() {
		if err = s.startSnapshot(ctx, b); err == nil {
			err = definitions.MoveTo(ctx, b.state.Position, b.snapshot.otherDDL)
		}
	}
	if err == nil {
		b.loaded, err = definitions.Finish()
	}
	if err == nil {
		err = b.ledger.Start(true)
	}
	if err != nil {
		b.close()
		return nil, err
	}
	b.loaded = append(b.loaded, b.ledger.TakeEntries()...)
	b.state.Schema = b.tracker.Version()
	if !requested.IsZero() {
		b.state.Position = requested
		err = s.forgetChangedTables(ctx, b, history)
	}
	return b, err
}

// newDefinitions returns the object that corrects the result of loadTables for concurrent DDL.
func (s *session) newDefinitions(b *startPoint, history []*schema.Table) *load.Definitions {
	d := &load.Definitions{
		Tracker: b.tracker, History: history, Loaded: b.loaded, Binlog: s.reader.binlogConfig(b), Querier: source.Servers{s.srv},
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
// their current definitions could mislabel the earlier rows.
func (s *session) forgetChangedTables(ctx context.Context, b *startPoint, history []*schema.Table) error {
	s.log.Info("searching the binlog for DDL after the start position", zap.Stringer("position", b.state.Position))
	warn, scratch := func(d schema.DDL) { s.warnDroppedDatabase(d, history) }, newTracker(s.info, trackerOptions(&s.cfg)...)
	unknown, err := rewind.ForgetChanged(ctx, s.reader.binlogConfig(b), b.loadedAt, b.tracker, scratch, s.cfg.UnknownTables.Skips(), warn)
	if err != nil || len(unknown) == 0 {
		return s.translator.explainPurged(ctx, err)
	}
	b.loaded, b.state.Schema = append(b.loaded, unknown...), unknown[len(unknown)-1].Version
	return b.tracker.Restore(slices.Concat(history, b.loaded), b.state.Schema)
}

// slowLoadThreshold is how long loading the table definitions may take before the log suggests
// loading fewer tables.
const slowLoadThreshold = 5 * time.Second

// loadTables reads the table definitions from the server. The caller must check for concurrent DDL.
func (s *session) loadTables(ctx context.Context, history []*schema.Table) (*startPoint, error) {
	before, err := s.srv.Inspect(ctx)
	if err != nil {
		return nil, err
	}
	tracker := newTracker(before, trackerOptions(&s.cfg)...)
	pool, err := source.DialPool(ctx, s.cfg.Source(), s.srv)
	if err != nil {
		return nil, err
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
	s.log.Info("reading the definitions of tables")
	started := time.Now()
	err = loadPermit.do(ctx, func() (err error) {
		fresh, err = schema.Reload(ctx, querier, tracker, history)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("read table definitions: %w", err)
	}
	if recorder != nil {
		recorder.Querier = source.Servers{s.srv} // the pool is about to close
	}
	if took := time.Since(started); took > slowLoadThreshold && trackerOptions(&s.cfg) == nil {
		s.log.Info("loading all table definitions was slow; set schema.history.internal.store.only.captured.tables.ddl=true to skip databases without captured tables",
			zap.Int("tables", len(tracker.Tables())), zap.Duration("took", took))
	}
	return &startPoint{
		tracker: tracker, tables: tracker, server: before.ServerID, instance: before.Instance, tls: s.srv.TLS(),
		state:  event.State{Position: currentPosition(before), Schema: tracker.Version()},
		loaded: fresh, definitions: recorder, loadedAt: before.Position,
	}, nil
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
