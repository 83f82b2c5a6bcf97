package connector

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"time"

	"go.uber.org/zap"

	"cdcd/binlog"
	"cdcd/connector/internal/load"
	"cdcd/event"
	"cdcd/internal/reset/rewind"
	"cdcd/offsets"
	"cdcd/schema"
	"cdcd/source"
)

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

// start fences the connector's previous writer and restores the last durable state, or creates
// the initial state.
func (s *session) start(ctx context.Context) (*startPoint, error) {
	t := &takeover{name: s.cfg.Name, store: s.deps.Store}
	if err := s.out.Takeover(ctx, t); err != nil {
		return nil, err
	}
	t.done, t.state = true, s.restoreProgress(t.state)
	if err := s.checkContractLevel(); err != nil {
		return nil, err
	}
	keysChanged, err := s.chooseKeys(ctx, t)
	if err != nil {
		return nil, err
	}
	if s.revisions, err = s.openRevisions(t.state); err != nil {
		return nil, err
	}
	if s.servers != nil {
		if err := s.connectCandidate(ctx, t.state); err != nil {
			return nil, err
		}
	}
	newEpoch, err := s.resumeSink(ctx, t)
	if err != nil {
		return nil, err
	}
	s.updateStatus(func(st *Status) { st.Err = nil }) // clear the previous session's error now: loading the tables can be slow
	if s.deps.Earliest {
		return s.earliestStartPoint(ctx, t.state)
	}
	// Without a position in raft, an idle connector would seem never to have run.
	onlyInKafka := t.known.State.Position.IsZero() && !t.state.Position.IsZero()
	return s.prepareStartPoint(ctx, t, keysChanged || newEpoch || onlyInKafka)
}

// prepareStartPoint chooses the start point, applies the configuration to it, and stores the result.
// stateChanged is true if t.state differs from the stored state.
func (s *session) prepareStartPoint(ctx context.Context, t *takeover, stateChanged bool) (*startPoint, error) {
	b, err := s.chooseStartPoint(ctx, t)
	if err == nil {
		err = s.loadAddedDatabases(ctx, b)
	}
	if err == nil {
		err = s.correctLabels(ctx, b)
	}
	if err == nil && !b.initial { // storeInitialState has checked the contracts
		err = s.contractTables(b.tracker).CheckAll(ctx)
	}
	if err == nil {
		err = s.storeStartChanges(ctx, b, t.state.Position, stateChanged)
	}
	if err != nil {
		b.close()
		return nil, err
	}
	if !s.started && !b.initial && b.snapshot == nil {
		if err := s.notifySkipped(ctx, b); err != nil {
			return nil, err
		}
	}
	s.started, s.discardPosition, s.instance = true, false, b.instance
	for _, t := range s.recovered {
		b.tracker.Give(t)
	}
	s.advisor.adviseServer(ctx, s.info, b.tracker)
	return b, nil
}

// storeStartChanges stores a new server, configuration, key encoding, message epoch or fingerprint now,
// because an idle connector commits nothing. This is unnecessary when resuming inside a source
// transaction: a commit follows soon.
func (s *session) storeStartChanges(ctx context.Context, b *startPoint, stored event.Position, stateChanged bool) error {
	moved, err := s.adoptServer(b)
	if err != nil {
		return err
	}
	if err := s.applyConfig(ctx, b); err != nil || b.state.Split != nil {
		return err
	}
	state := b.state
	if !moved && !b.initial && b.snapshot == nil { // the archive may need the stored file and offset
		stateChanged = stateChanged || stored.Fingerprint == "" && state.Position.Fingerprint != ""
		stored.Fingerprint = cmp.Or(stored.Fingerprint, state.Position.Fingerprint)
		state.Position = stored
	}
	if moved || b.reconfigured || stateChanged && !b.initial {
		return s.storeState(ctx, state)
	}
	return nil
}

// discardsPosition reports whether snapshot.mode replaces the stored position with a new snapshot.
func (s *session) discardsPosition(state event.State) bool {
	stored := !state.Position.IsZero() && state.Schema != 0
	complete := state.Snapshot.IsComplete()
	return stored && (s.discardPosition || complete && !s.started && s.cfg.Snapshot.Copies(true, false))
}

// chooseStartPoint applies snapshot.mode. It resumes from the stored state, discards that
// state, or keeps its position and reloads the table definitions.
func (s *session) chooseStartPoint(ctx context.Context, t *takeover) (*startPoint, error) {
	mode := s.cfg.Snapshot
	stored := !t.state.Position.IsZero() && t.state.Schema != 0 // false at a first start, or if an operator set the position
	incomplete := stored && !t.state.Snapshot.IsComplete()
	switch {
	case mode.Recovers() && !s.started && t.state.Position.IsZero():
		return nil, fmt.Errorf("%w: snapshot.mode=recovery requires a stored position, but there is none; set another mode", ErrNoReset)
	case mode.Recovers() && !s.started && incomplete:
		return nil, fmt.Errorf("%w: snapshot.mode=recovery cannot resume an incomplete snapshot; set snapshot.mode=initial", ErrNoReset)
	case s.discardsPosition(t.state):
		t.abortsSnapshot = incomplete
		return s.initialize(ctx, t, offsets.Rebase(t.state, event.Position{}, offsets.Discarded))
	case stored && (s.started || !mode.Recovers()):
		return s.resume(ctx, t)
	}
	return s.initialize(ctx, t, offsets.Rebase(t.state, t.state.Position, offsets.Reloaded))
}

// isPositionLost reports whether err means that the stored position is no longer available on
// the server.
func isPositionLost(err error) bool {
	return errors.Is(err, binlog.ErrPurged) || errors.Is(err, ErrOtherServer) || errors.Is(err, source.ErrReset)
}

// newTracker returns a tracker that reads DDL as the server does.
func newTracker(info source.ServerInfo, more ...schema.Option) *schema.Tracker {
	opts := append([]schema.Option{
		schema.WithFlavor(info.Flavor.Dialect()), schema.WithDefaultEngine(info.DefaultEngine),
		schema.WithRelease(info.Release.Major, info.Release.Minor, info.Release.Patch),
	}, more...)
	if info.LowerCaseTables == 1 { // with lower_case_table_names=2, names keep their case
		opts = append(opts, schema.WithLowerCaseNames())
	}
	return schema.New(opts...)
}

// trackerOptions returns options that make the schema tracker skip uncaptured databases, of
// which a server may have thousands. It returns nil unless
// schema.history.internal.store.only.captured.* is set.
func (s *session) trackerOptions() []schema.Option {
	if tracked := trackedTables(s.cfg.SchemaChanges, s.cfg.Filter); tracked != nil {
		return []schema.Option{schema.WithFilter(tracked)}
	}
	return nil
}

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

// loadHistory returns the schema history up to version v. As a side effect, the store deletes
// all later versions.
func (s *session) loadHistory(ctx context.Context, v schema.Version) ([]*schema.Table, error) {
	tables, err := s.deps.Store.Tables(ctx, v)
	if err != nil {
		return nil, fmt.Errorf("load the schema history: %w", err)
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

// mayHaveAdvanced reports whether the binlog may contain events between b and the given
// position. It always returns true if b has only a MySQL GTID set, because a DDL statement can
// be in the binlog before it appears in gtid_executed.
func (b *startPoint) mayHaveAdvanced(after event.Position) bool {
	return b.state.Position.File != b.loadedAt.File || b.loadedAt.String() != after.String()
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

// storeInitialState stores the start position and the table definitions, so that a restart
// before the first record uses the same position. It then reloads the definitions to save
// memory: the store shares identical definitions between the connectors of a process.
func (s *session) storeInitialState(ctx context.Context, b *startPoint, tables []*schema.Table) error {
	// Once the position is stored, the connector must publish every row of this definition.
	if err := s.contractTables(b.tracker).CheckAll(ctx); err != nil {
		return err
	}
	lists, err := s.initializeLists(b)
	if err != nil {
		return err
	}
	if b.state.Position.Fingerprint == "" { // snapshot.mode=recovery keeps the stored one
		if b.state.Position.Fingerprint, err = s.readFingerprint(ctx, s.srv, s.info, event.Position{}); err != nil {
			return err
		}
	}
	contracts, err := s.initializeContracts(b)
	if err != nil {
		return err
	}
	tables = slices.Concat(tables, lists, contracts)
	loadPermit := &permit{limiter: s.deps.Turns}
	if err := loadPermit.do(ctx, func() error { return s.storeTables(ctx, tables) }); err != nil {
		return err
	}
	if err := s.publishInitialRecords(ctx, b); err != nil {
		return err
	}
	b.definitions = nil
	if err := s.storeState(ctx, b.state); err != nil {
		return fmt.Errorf("store the connector's start position: %w", err)
	}
	b.tracker.Forget() // avoid keeping the tables in memory twice
	if _, err := s.restoreTracker(ctx, b.tracker, b.state.Schema); err != nil {
		return err
	}
	if b.snapshot != nil {
		for i := range b.snapshot.tables {
			t := &b.snapshot.tables[i]
			t.Table = b.tracker.Table(t.Table.ID)
		}
	}
	s.deps.Logger.Info("starting with the current table definitions", zap.Stringer("position", b.state.Position), zap.Int("tables", len(b.tracker.Tables())))
	return nil
}
