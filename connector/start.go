package connector

import (
	"context"
	"fmt"
	"slices"
	"time"

	"go.uber.org/zap"

	"cdcd/connector/internal/detect"
	"cdcd/connector/internal/messageid"
	"cdcd/connector/internal/pipeline"
	"cdcd/connector/internal/plan"
	"cdcd/event"
	"cdcd/internal/base/panics"
	"cdcd/internal/hide/ledger"
	"cdcd/internal/mark"
	"cdcd/internal/problem"
	"cdcd/retry"
	"cdcd/sink/format"
)

// runPhases runs one session. It returns a nil session if it fails before the load phase. If ctx
// ends, the records buffered in the sink are still delivered.
func (r *runner) runPhases(ctx context.Context, watch *serverWatch) (s *session, result outcome, err error) {
	// Prepare: check what can fail without the stored state, before the previous writer is fenced.
	r.deps.OnWait(ctx, true)
	var db database
	defer db.close()
	if err := r.prepare(ctx, &db); err != nil {
		return nil, result, err
	}

	// Take over: become the only writer, and read the durable state, which may exhaust the memory.
	r.deps.OnWait(ctx, false)
	out, err := r.openOutput(ctx)
	if err != nil {
		return nil, result, err
	}
	defer r.closeOutput(ctx, out)
	defer panics.Recover(ctx, &err) // runs before closeOutput, which must not flush after a panic
	stored, number, err := out.takeOver(ctx, r.cfg.Name)
	if err != nil {
		return nil, result, err
	}

	// Plan: decide how to start.
	_, clustered := r.deps.Store.(Clustered)
	p, err := plan.Make(plan.Input{
		Config: &r.cfg, Stored: stored, Memory: r.memory.start, Guarantee: out.guarantee,
		Level: levelOf(r.deps.Store), Clustered: clustered, Earliest: r.deps.Earliest, Epoch: messageid.NewEpoch(number),
	})
	if err != nil {
		return nil, result, err
	}

	// Connect: fix the server and the configuration.
	r.deps.OnWait(ctx, true)
	if s, err = r.openSession(ctx, p, &db, out, watch); err != nil {
		return nil, result, err
	}

	// Load the position and its table definitions, and commit them with the configuration.
	r.deps.OnWait(ctx, false)
	at, err := s.load(ctx)
	defer at.close()
	if err != nil {
		return s, result, err
	}
	if err := s.commit(ctx, at); err != nil {
		return s, result, err
	}
	s.at = at
	r.deps.Metrics.commits.BeginSession()

	// Snapshot, then stream.
	initial := func() mark.Snapshot { return s.queueIn(&at.state).Snapshot(s.listInitialJobs()...) }
	if err := s.reconfigure(at).causes().WatchTopics(ctx, initial); err != nil {
		return s, result, err
	}
	defer s.watchCascades(ctx)()
	defer s.startChecks(ctx)()
	defer r.connector.startPruning(ctx, s)()
	defer r.connector.repairByKey(ctx, s)()
	endVerifications := r.connector.allowVerifications(s)
	defer func() { endVerifications(ctx.Err() == nil && hasType[pipeline.RepairError](err)) }()
	if result, err = s.runInitialSnapshot(ctx); err == nil && !result.restarts() {
		result, err = s.stream(ctx, &watch.streaming)
	}
	return s, result, s.contractTables(at.tracker).ExplainRows(s.annotateTopicError(err, at.tracker.Tables()))
}

// prepare reloads the credentials, checks the object stores and registries, and connects to a single
// server. The choice among several servers depends on the stored state.
func (r *runner) prepare(ctx context.Context, db *database) error {
	if err := retry.Sleep(ctx, r.disruptions.delayAfter(r.lastErr, time.Now())); err != nil {
		return err
	}
	if err := r.reloadCredentials(); err != nil {
		return err
	}
	r.archive.BeginSession(ctx, r.cfg.Archive)
	if err := r.large.BeginSession(ctx, &r.cfg, r.deps.Metrics.large); err != nil {
		return err
	}
	if err := r.registries.checkRecovered(ctx, r.cfg.Format, r.lastErr); err != nil || r.servers != nil {
		return err
	}
	return r.connect(ctx, &r.cfg, db)
}

// openSession returns a session with the plan's key encoding, on a server that suits the plan.
func (r *runner) openSession(ctx context.Context, p plan.Plan, db *database, out *output, watch *serverWatch) (_ *session, err error) {
	cfg := r.cfg
	if p.LegacyKeys {
		if cfg.Format, err = r.legacyFormat(); err != nil {
			return nil, err
		}
	}
	encoder, err := r.newEncoder(ctx, cfg.Format, out.sink)
	if err != nil {
		return nil, err
	}
	if r.servers == nil {
		r.selector.LoadErrant(&cfg, false, p.State.Position)
	} else {
		r.selector.LoadErrant(&cfg, true, p.Stored.Position)
		if err := r.chooseServer(ctx, &cfg, p.Required, watch); err != nil {
			return nil, err
		}
		if err := r.connect(ctx, &cfg, db); err != nil {
			return nil, err
		}
	}
	s := r.newSession(cfg, p, *db, out, encoder)
	if err := out.causes.Begin(ctx, detect.Session{Connector: &s.cfg, Plan: p, Encoder: encoder}); err != nil {
		return nil, err
	}
	return s, out.resume(ctx, p)
}

// legacyFormat returns the record format with the key encoding of cdcd 0.2.
func (r *runner) legacyFormat() (format.Config, error) {
	f, warnings, err := r.cfg.LegacyFormat()
	if err != nil {
		return f, problem.Errorf("config.key-compatibility", "cannot keep the record key encoding of cdcd 0.2 with this configuration; change the configuration, or set cdcd.key.compatibility=debezium: %w", err)
	}
	r.warnLegacy.Do(func() {
		for _, w := range warnings {
			r.log.Warn("connector property", zap.Stringer("warning", w))
		}
	})
	return f, nil
}

// load carries out the plan's action. The caller must close the result, even after an error.
func (s *session) load(ctx context.Context) (*startPoint, error) {
	s.status.update(func(st *Status) { st.Err = nil }) // clear the previous session's error now: loading can be slow
	switch s.plan.Action {
	case plan.Inspect:
		return s.earliestStartPoint(ctx, s.plan.State)
	case plan.Resume, plan.ResumeSnapshot:
		return s.resume(ctx)
	case plan.Initialize, plan.ReloadTables:
	}
	if s.plan.RepeatsSnapshot {
		s.log.Warn("snapshot.mode replaces the stored position with a new snapshot, so topics keep the rows that were deleted since that position",
			zap.Stringer("position", s.plan.Stored.Position), zap.String("fix", "run cdcd verify --repair after the snapshot, or set snapshot.mode=initial"))
	}
	if err := s.out.causes.CheckFormerPosition(ctx, s.hasReached); err != nil {
		return nil, err
	}
	return s.initialize(ctx)
}

// hasReached reports whether the server has the transactions before a position.
func (s *session) hasReached(ctx context.Context, p event.Position) (bool, error) {
	probe := serverProbe{translator{cfg: &s.cfg}, s.srv, s.info}
	valid, err := probe.validPositions(ctx, false, p)
	if err != nil && problem.IsRetryable(err) {
		return false, err
	}
	return !isUndone(probe.findLoss(p, valid)), ctx.Err()
}

// commit applies the configuration to a start point, and stores the result.
func (s *session) commit(ctx context.Context, b *startPoint) error {
	var steps []func(context.Context, *startPoint) error
	switch s.plan.Action {
	case plan.Inspect: // stores nothing
		return nil
	case plan.Initialize, plan.ReloadTables:
		// Once the position is stored, the contracts must publish every row of these definitions.
		steps = append(steps, s.checkContracts, s.markNewPosition, s.storeInitialState, s.correctLabels, s.storeStartChanges)
	case plan.ResumeSnapshot:
		steps = append(steps, s.correctLabels, s.checkContracts, s.storeStartChanges)
	case plan.Resume:
		steps = append(steps, s.loadAddedDatabases, s.correctLabels, s.checkContracts, s.storeStartChanges, s.notifySkipped)
	}
	for _, step := range steps {
		if err := step(ctx, b); err != nil {
			return err
		}
	}
	if err := s.reconfigure(b).causes().Committed(ctx); err != nil {
		return err
	}
	s.memory.start.Started, s.memory.start.PositionLost, s.memory.marked = true, false, ""
	s.memory.contradicted = nil
	s.memory.instance, s.translator.instance = b.instance, b.instance
	for _, t := range s.memory.recovered {
		b.tracker.Give(t)
	}
	s.advisor.CheckServer(ctx, s.info, b.tracker)
	s.advisor.CheckPosition(s.info, b.state.Position)
	return checkMasks(&s.cfg, b.tracker.Tables())
}

func (s *session) markNewPosition(ctx context.Context, b *startPoint) error {
	return s.reconfigure(b).causes().NewPosition(ctx)
}

func (s *session) checkContracts(ctx context.Context, b *startPoint) error {
	return s.contractTables(b.tracker).CheckAll(ctx)
}

// storeStartChanges stores a new server, configuration, key encoding, message epoch or fingerprint now,
// because an idle connector commits nothing. This is unnecessary when resuming inside a source
// transaction: a commit follows soon.
func (s *session) storeStartChanges(ctx context.Context, b *startPoint) error {
	moved, err := s.adoptServer(b)
	if err != nil {
		return err
	}
	if err := s.reconfigure(b).apply(ctx); err != nil || b.state.Split != nil {
		return err
	}
	state, gainedFingerprint := b.state, false
	if !moved && s.plan.Action == plan.Resume { // the archive may need the stored file and offset
		state.Position = s.plan.State.Position
		state.Position.Prepared = slices.DeleteFunc(slices.Clone(state.Position.Prepared), func(stored event.Branch) bool {
			return !slices.ContainsFunc(b.state.Position.Prepared, func(kept event.Branch) bool { return kept.XID == stored.XID })
		})
		gainedFingerprint = s.gainsFingerprint(b.state.Position)
		if gainedFingerprint {
			state.Position.Fingerprint = b.state.Position.Fingerprint
		}
	}
	if s.plan.MustStore || moved || gainedFingerprint || b.reconfigured || s.marks.IsDue() {
		return s.out.storeState(ctx, state)
	}
	return nil
}

// storeInitialState stores the start position and the table definitions, so that a restart
// before the first record uses the same position. It then reloads the definitions to save
// memory: the store shares identical definitions between the connectors of a process.
func (s *session) storeInitialState(ctx context.Context, b *startPoint) error {
	if err := s.reconfigure(b).causes().EditHiding(ctx); err != nil { // this commit discards the former names of revealed columns
		return err
	}
	lists, err := s.reconfigure(b).initializeLists()
	if err != nil {
		return err
	}
	if b.state.Position.Fingerprint == "" { // snapshot.mode=recovery keeps the stored one
		if b.state.Position.Fingerprint, err = s.translator.readFingerprint(ctx, s.srv, s.info, event.Position{}); err != nil {
			return err
		}
	}
	contracts, err := s.reconfigure(b).initializeContracts()
	if err != nil {
		return err
	}
	tables := slices.Concat(b.loaded, lists, contracts)
	loadPermit := &permit{limiter: s.deps.Turns}
	if err := loadPermit.do(ctx, func() error { return s.out.storeTables(ctx, tables) }); err != nil {
		return err
	}
	if err := s.publishInitialRecords(ctx, b); err != nil {
		return err
	}
	b.definitions, b.loaded = nil, nil
	if err := s.out.storeState(ctx, b.state); err != nil {
		return fmt.Errorf("store the connector's start position: %w", err)
	}
	b.tracker.Forget() // avoid keeping the tables in memory twice
	history, err := s.out.loadHistory(ctx, b.state.Schema)
	if err != nil {
		return err
	}
	if err := s.out.restoreTracker(b.tracker, history, b.state.Schema); err != nil {
		return err
	}
	if err := b.ledger.Accept(b.tracker.Tables(), ledger.Added); err != nil { // releases the first copies
		return err
	}
	if b.snapshot != nil {
		for i := range b.snapshot.tables {
			t := &b.snapshot.tables[i]
			t.Table = b.tracker.Table(t.Table.ID)
		}
	}
	s.log.Info("starting with the current table definitions", zap.Stringer("position", b.state.Position), zap.Int("tables", len(b.tracker.Tables())))
	return nil
}

// startChecks starts the background checks of the target, of labels and of removed tables.
func (s *session) startChecks(ctx context.Context) (stop func()) {
	tables := s.at.tracker.Tables()
	return panics.Go(ctx,
		func(ctx context.Context) { s.advisor.CheckTarget(ctx, s.out.sink, tables, targetCheckDelay) },
		s.newLabelWatch(tables), s.out.causes.WatchRemoved)
}

// targetCheckDelay postpones the background check of Kafka's settings, to avoid extra load
// while many connectors start at once.
const targetCheckDelay = 5 * time.Second
