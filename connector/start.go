package connector

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"go.uber.org/zap"

	"cdcd/event"
	"cdcd/offsets"
	"cdcd/schema"
)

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
