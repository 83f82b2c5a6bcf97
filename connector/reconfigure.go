package connector

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/connector/internal/advice"
	"cdcd/connector/internal/detect"
	"cdcd/connector/internal/jobs"
	"cdcd/connector/internal/routing"
	"cdcd/event"
	"cdcd/internal/contract/publish"
	"cdcd/internal/problem"
	"cdcd/offsets"
	"cdcd/schema"
)

// The schema history records the include and exclude lists with which a connector ran. A start
// with other lists commits them in the same state as the tables that they add, so each change
// requests its backfill exactly once. The lists are recorded even if cdcd.snapshot.new.tables is
// off, because one change may enable it and add a table. Contracts, and the settings that name
// topics, are recorded in the same way.

// maxRecordedBytes limits the encoded lists or contracts. It leaves room for the entry's other fields.
const maxRecordedBytes = offsets.MaxEntry - 4<<10

// recordedConfig holds the encoded lists and contracts of one run.
type recordedConfig struct{ lists, contracts string }

// recordedAt returns the record that applies at a version of the history, or at its end if version is 0.
// The history may end with entries from a start that failed before its commit.
func recordedAt(history []*schema.Table, version schema.Version) (last recordedConfig) {
	for _, entry := range history {
		if version == 0 || entry.Version <= version {
			last = recordedConfig{cmp.Or(entry.Lists, last.lists), cmp.Or(entry.Contracts, last.contracts)}
		}
	}
	return last
}

// reconfiguration applies the differences between the recorded and the current configuration to a
// start point.
type reconfiguration struct {
	database
	cfg          *config.Config
	log          *zap.Logger
	out          *output
	recorder     routing.Recorder
	recordsLists bool // the schema history may contain lists
	at           *startPoint
	queue        jobs.Queue // the jobs in at
}

func (s *session) reconfigure(at *startPoint) *reconfiguration {
	_, inMemory := s.deps.Store.(*Memory)
	_, clustered := s.deps.Store.(Clustered)
	return &reconfiguration{
		database: s.database, cfg: &s.cfg, log: s.log, out: s.out, at: at, queue: s.queueIn(&at.state),
		recorder:     routing.Recorder{Config: &s.cfg, Key: s.deps.Key, Durable: !inMemory || s.out.guarantee.StoresState(), MaxBytes: maxRecordedBytes},
		recordsLists: s.cfg.Snapshot.NewTables || (clustered && s.out.isFinalized()),
	}
}

// causes returns the detection of causes for the current state of the start point.
func (r *reconfiguration) causes() *detect.Start {
	return r.out.causes.Start(detect.Point{
		Server: r.info, Tracker: r.at.tracker, State: r.at.state, Dropped: r.out.dropped,
		Recorder: r.recorder, PreviousLists: r.at.previous.lists, PreviousContracts: r.at.previous.contracts,
		Snapshots: r.at.snapshot != nil, Reconfigured: r.at.reconfigured,
	})
}

// initializeLists returns the history entries to store with newly loaded definitions. If a
// backfill may be due, it keeps the previous lists for applyLists, because the next load does not
// discard these entries if their commit fails.
func (r *reconfiguration) initializeLists() (_ []*schema.Table, err error) {
	if r.at.snapshot != nil {
		r.queue.Cancel(jobs.Reconfigured, jobs.Job.IsPendingBackfill)
	}
	if !r.recordsLists {
		return nil, nil
	}
	lists := r.at.previous.lists
	if lists == "" || r.at.snapshot != nil {
		if lists, err = r.encodeLists(); err != nil {
			return nil, err
		}
	}
	return r.at.addEntry(r.at.tracker.SetLists(lists)), nil
}

// initializeContracts is like initializeLists. An initial snapshot backfills every contract.
func (r *reconfiguration) initializeContracts() ([]*schema.Table, error) {
	if r.at.tracker.Contracts() == "" && r.cfg.ContractText == "" {
		return nil, nil
	}
	history, err := publish.DecodeHistory(r.at.previous.contracts)
	if err != nil {
		return nil, err
	}
	edited, err := history.Edit(r.cfg.ContractText, r.cfg.Format.Contracts)
	if err != nil {
		return nil, err
	}
	if r.at.snapshot != nil {
		history = edited
	}
	return r.at.setContracts(history)
}

func (b *startPoint) setContracts(history publish.History) ([]*schema.Table, error) {
	stored, err := history.Encode(maxRecordedBytes)
	if err != nil {
		return nil, err
	}
	return b.addEntry(b.tracker.SetContracts(stored)), nil
}

// addEntry makes b.state refer to a new history entry, and returns the entries to store.
func (b *startPoint) addEntry(entry *schema.Table) []*schema.Table {
	b.state.Schema = entry.Version
	return []*schema.Table{entry}
}

// apply updates the lists, contracts and backfills for the current configuration.
func (r *reconfiguration) apply(ctx context.Context) error {
	before := r.at.state
	if err := r.causes().EditHiding(ctx); err != nil {
		return err
	}
	if err := r.applyContracts(ctx); err != nil {
		return err
	}
	r.queue.Cancel(jobs.Reconfigured, func(j jobs.Job) bool { return j.IsPendingBackfill() && !r.backfill.Selects(j.Output()) })
	err := r.applyLists(ctx)
	r.at.reconfigured = r.at.reconfigured || r.at.state.Signals != before.Signals || r.at.state.Schema != before.Schema
	return err
}

func (r *reconfiguration) applyContracts(ctx context.Context) error {
	history, err := publish.DecodeHistory(r.at.tracker.Contracts())
	if err != nil || history[0].Text == r.cfg.ContractText {
		return err
	}
	edited, err := history.Edit(r.cfg.ContractText, r.cfg.Format.Contracts)
	if err != nil {
		return err
	}
	r.causes().EditCapture()
	if slices.ContainsFunc(r.cfg.Format.Contracts, history.ReadsNewTable) {
		r.forgetUncapturedBranches()
	}
	if err := r.causes().EditContracts(ctx, history); err != nil {
		return err
	}
	entries, err := r.at.setContracts(edited)
	if err != nil {
		return err
	}
	if added := history.AddedBackfills(r.cfg.Format.Contracts, r.at.state.Signals.Backfilling(), r.at.tracker); len(added) > 0 {
		r.log.Info("backfilling contracts", advice.TableFields(added)...)
		r.queue.AddBackfills(added...)
	}
	r.skipUnpublished()
	return r.out.storeTables(ctx, entries)
}

// skipUnpublished ends the interrupted snapshots of tables that no longer have an output. Their
// remaining rows would otherwise go to a change topic that the configuration excludes.
func (r *reconfiguration) skipUnpublished() {
	if r.at.state.Snapshot != nil {
		r.at.state.Snapshot = r.queue.SkipTables(r.at.state.Snapshot, event.InitialSignal, func(id schema.ID) bool { return inSnapshot(r.cfg, id) })
	}
	if request := r.at.state.Signals.NextBlocking(); request != nil && request.Progress != nil {
		r.queue.UpdateView(*request, r.queue.SkipTables(request.Progress, request.Signal, r.cfg.Filter.Table))
	}
}

func (r *reconfiguration) applyLists(ctx context.Context) error {
	if !r.recordsLists {
		if _, clustered := r.out.store.(Clustered); clustered {
			r.causes().NoteConfig()
		}
		return nil
	}
	recorder, stored := r.recorder, r.at.tracker.Lists()
	recorded := recorder.Decode(stored)
	previous := r.causes().CompleteRecord(recorded)
	next := recorder.NewRecord(previous)
	if recorder.HasUnknownChange(previous) {
		r.causes().EditUnknown()
		r.forgetUncapturedBranches()
	} else if recorder.IsLost(stored) {
		r.causes().LoseConfig()
		r.forgetUncapturedBranches()
	}
	if err := r.applyRouting(ctx, previous); err != nil {
		return err
	}
	current, err := recorder.Encode(&next)
	if err != nil || recorded.String() == next.String() || stored == current {
		return err
	}
	if previous.Lists != next.Lists {
		r.causes().EditCapture()
		if err := r.handleAddedTables(ctx, previous.Lists); err != nil {
			return err
		}
	}
	return r.out.storeTables(ctx, r.at.addEntry(r.at.tracker.SetLists(current)))
}

// encodeLists returns the current lists and routing for the schema history.
func (r *reconfiguration) encodeLists() (string, error) {
	return r.recorder.Encode(new(r.recorder.NewRecord(routing.Record{})))
}

// handleAddedTables requests the backfill of the captured tables that the previous lists excluded. Without
// cdcd.snapshot.new.tables it marks them, because the check at the edit may have used an outdated state.
func (r *reconfiguration) handleAddedTables(ctx context.Context, lists string) error {
	previous, err := config.ParseLists(lists)
	if err != nil {
		r.forgetUncapturedBranches()
		if r.cfg.Snapshot.NewTables {
			r.log.Warn("the previous include and exclude lists are unknown, so only later changes are backfilled; snapshot any tables that this change added")
		}
		return nil // expected after an upgrade
	}
	ids := routing.ListExisting(r.at.tracker)
	// The schema history lacks the tables that were untracked or hidden from the account.
	err = schema.Load(ctx, r.srv, newTracker(r.info, schema.WithFilter(func(id schema.ID) bool {
		ids = append(ids, id)
		return false
	})))
	if err != nil && (problem.IsRetryable(err) || ctx.Err() != nil || r.cfg.Snapshot.NewTables) {
		return fmt.Errorf("find the added tables: %w", err)
	}
	// The topic of a dropped table lacks its deletes too.
	named, omitted := routing.SelectAdded(r.cfg, previous.Table, slices.AppendSeq(slices.Clone(ids), maps.Keys(r.out.dropped)))
	if err != nil || len(named)+len(omitted) > 0 {
		r.forgetUncapturedBranches()
	}
	if err := r.causes().AddTables(ctx, slices.Concat(named, omitted)); err != nil {
		return err
	}
	if !r.cfg.Snapshot.NewTables { // after an error, the warning names only the tracked tables
		if added, _ := routing.SelectAdded(r.cfg, previous.Table, ids); len(added) > 0 || err != nil {
			r.log.Warn("the topics of added tables lack any existing rows; snapshot these tables", append(advice.TableFields(added), zap.Error(err))...)
			r.causes().SkipSnapshot(ctx, added, "the table was added without a snapshot")
			// The history lists an untracked table as dropped.
			r.out.marks.SetUnknown(slices.DeleteFunc(added, func(id schema.ID) bool { return r.at.tracker.Table(id) != nil }))
		}
		return nil
	}
	r.backfillAdded(previous, ids)
	return nil
}

// forgetUncapturedBranches is called if an edit may have added a table. The stream cannot reread the prepared
// XA branches that had no captured rows. It marks the outputs at the commit of an unknown branch.
func (r *reconfiguration) forgetUncapturedBranches() {
	p := &r.at.state.Position
	p.Prepared = slices.DeleteFunc(slices.Clone(p.Prepared), func(b event.Branch) bool { return b.File == "" })
}

// backfillAdded requests the backfill of the tables among ids that the previous lists excluded.
func (r *reconfiguration) backfillAdded(previous *config.Filter, ids []schema.ID) {
	// An unmatched entry may name a hidden table. The text of a reference must not be stored or logged.
	if _, secret := r.cfg.Filter.Lists(); !secret {
		for _, id := range r.cfg.Filter.WithoutContracts().Missing(ids) {
			ids = append(ids, r.at.tracker.Stored(id))
		}
	}
	ids, skipped := routing.SelectAdded(r.cfg, previous.Table, ids)
	if len(skipped) > 0 {
		r.log.Warn("added tables are not backfilled, because snapshot.include.collection.list omits them", advice.TableFields(skipped)...)
	}
	var added []event.Backfill
	for _, id := range ids {
		added = append(added, event.Backfill{Table: id})
	}
	if len(added) > 0 {
		r.log.Info("backfilling added tables", advice.TableFields(added)...)
		r.queue.AddBackfills(added...)
	}
}
