package connector

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/connector/incremental"
	"cdcd/connector/internal/routing"
	"cdcd/event"
	"cdcd/internal/archive/fallback"
	"cdcd/internal/contract/publish"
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

// recordsLists reports whether the schema history may contain lists.
func (s *session) recordsLists() bool {
	store, ok := s.deps.Store.(Clustered)
	return s.cfg.Snapshot.NewTables || ok && store.Level() >= offsets.Level3
}

var errNoContracts = errors.New("cdcd.contracts requires release 0.3 on all nodes; upgrade them and run cdcd cluster finalize")

// checkContractLevel rejects contracts that an older node has accepted. That node ignores them, so
// their topics would miss the changes that it reads after their backfill.
func (s *session) checkContractLevel() error {
	if !s.isFinalized() && len(s.cfg.Format.Contracts) > 0 {
		return errNoContracts
	}
	return nil
}

// committedConfig returns the record of the connector's last run, which is zero at its first start. The
// history may end with entries from a start that failed before its commit.
func (s *session) committedConfig(t *takeover, history []*schema.Table) recordedConfig {
	if len(history) == 0 {
		return recordedConfig{}
	}
	version, last := t.state.Schema, recordedConfig{lists: routing.UnknownLists}
	if version == 0 && t.last != nil && s.isTransactional() { // a reset has cleared the version
		version = t.last.State.Schema
	}
	for _, entry := range history {
		if version == 0 || entry.Version <= version {
			last = recordedConfig{cmp.Or(entry.Lists, last.lists), cmp.Or(entry.Contracts, last.contracts)}
		}
	}
	return last
}

// initializeLists returns the history entries to store with newly loaded definitions. If a
// backfill may be due, it keeps the previous lists for applyLists, because the next load does not
// discard these entries if their commit fails.
func (s *session) initializeLists(b *startPoint) (_ []*schema.Table, err error) {
	s.cancelBackfills(b, func(event.Backfill) bool { return b.snapshot != nil })
	if !s.recordsLists() {
		return nil, nil
	}
	lists := b.previous.lists
	if lists == "" || b.snapshot != nil {
		if lists, err = s.encodeLists(); err != nil {
			return nil, err
		}
	}
	return b.addEntry(b.tracker.SetLists(lists)), nil
}

// initializeContracts is like initializeLists. An initial snapshot backfills every contract.
func (s *session) initializeContracts(b *startPoint) ([]*schema.Table, error) {
	if b.tracker.Contracts() == "" && s.cfg.ContractText == "" {
		return nil, nil
	}
	history, err := publish.DecodeHistory(b.previous.contracts)
	if err != nil {
		return nil, err
	}
	edited, err := history.Edit(s.cfg.ContractText, s.cfg.Format.Contracts)
	if err != nil {
		return nil, err
	}
	if b.snapshot != nil {
		history = edited
	}
	return b.setContracts(history)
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

// applyConfig updates the lists, contracts and backfills in b for the current configuration.
func (s *session) applyConfig(ctx context.Context, b *startPoint) error {
	s.added = fallback.AddedTables{Backfill: s.inbox.RequestBackfill, Report: s.inbox.ReportOmitted}
	before := b.state
	if err := s.applyContracts(ctx, b); err != nil {
		return err
	}
	s.cancelBackfills(b, func(backfill event.Backfill) bool { return !s.backfill.Selects(backfill) })
	err := s.applyLists(ctx, b)
	b.reconfigured = b.reconfigured || b.state.Signals != before.Signals || b.state.Schema != before.Schema
	return err
}

func (s *session) applyContracts(ctx context.Context, b *startPoint) error {
	history, err := publish.DecodeHistory(b.tracker.Contracts())
	if err != nil || history[0].Text == s.cfg.ContractText {
		return err
	}
	edited, err := history.Edit(s.cfg.ContractText, s.cfg.Format.Contracts)
	if err != nil {
		return err
	}
	entries, err := b.setContracts(edited)
	if err != nil {
		return err
	}
	if added := history.AddedBackfills(s.cfg.Format.Contracts, b.state.Signals.Backfilling(), b.tracker); len(added) > 0 {
		s.deps.Logger.Info("backfilling contracts", tableFields(added)...)
		b.state.Signals = b.state.Signals.WithBackfill(added...)
	}
	s.skipUnpublished(b)
	return s.storeTables(ctx, entries)
}

// skipUnpublished ends the interrupted snapshots of tables that no longer have an output. Their
// remaining rows would otherwise go to a change topic that the configuration excludes.
func (s *session) skipUnpublished(b *startPoint) {
	if b.state.Snapshot != nil {
		b.state.Snapshot = s.skipTables(b.state.Snapshot, event.InitialSignal, s.inSnapshot)
	}
	if request := b.state.Signals.NextBlocking(); request != nil && request.Progress != nil {
		next := *request
		next.Progress = s.skipTables(next.Progress, request.Signal, s.cfg.Filter.Table)
		b.state.Signals = b.state.Signals.WithNextBlocking(&next)
	}
}

// skipTables leaves the other tables to the stream. It also forgets their views, because a later change
// topic must not miss the changes that only a contract's snapshot rows contain.
func (s *session) skipTables(p *event.Progress, signal string, keep func(schema.ID) bool) *event.Progress {
	skipped, suspender := map[schema.ID]bool{}, incremental.Suspender{Logger: s.deps.Logger, LogOnly: true}
	for _, t := range p.Tables {
		if skipped[t.ID] = !keep(t.ID); skipped[t.ID] && !t.IsComplete() {
			suspender.Suspend(nil, event.Suspended{ID: t.ID, Signal: signal})
		}
	}
	return p.Restarted(skipped).Streamed(skipped)
}

func (s *session) applyLists(ctx context.Context, b *startPoint) error {
	if !s.recordsLists() {
		return nil
	}
	recorder, stored := s.newRecorder(), b.tracker.Lists()
	previous := recorder.Decode(stored)
	next := recorder.NewRecord(previous)
	if err := s.applyRouting(ctx, b, previous, &next); err != nil {
		return err
	}
	current, err := recorder.Encode(&next)
	if err != nil || previous.String() == next.String() || stored == current {
		return err
	}
	if previous.Lists != next.Lists {
		if err := s.handleAddedTables(ctx, b, previous.Lists); err != nil {
			return err
		}
	}
	return s.storeTables(ctx, b.addEntry(b.tracker.SetLists(current)))
}

func (s *session) newRecorder() routing.Recorder {
	_, inMemory := s.deps.Store.(*Memory)
	return routing.Recorder{Config: &s.cfg, Key: s.deps.Key, Durable: !inMemory || s.isTransactional(), MaxBytes: maxRecordedBytes}
}

// encodeLists returns the current lists and routing for the schema history.
func (s *session) encodeLists() (string, error) {
	recorder := s.newRecorder()
	return recorder.Encode(new(recorder.NewRecord(routing.Record{})))
}

func (s *session) cancelBackfills(b *startPoint, match func(event.Backfill) bool) {
	if ids := slices.DeleteFunc(b.state.Signals.Backfilling(), func(id event.Backfill) bool { return !match(id) }); len(ids) > 0 {
		s.deps.Logger.Info("backfill cancelled by the configuration or by a new initial snapshot", tableFields(ids)...)
		b.state.Signals = b.state.Signals.WithoutBackfill(match)
	}
}

func tableFields[T fmt.Stringer](ids []T) []zap.Field {
	return []zap.Field{zap.Int("count", len(ids)), zap.Stringers("tables", ids[:min(len(ids), maxLoggedNames)])}
}

// handleAddedTables requests the backfill of the captured tables that the previous lists excluded. Without
// cdcd.snapshot.new.tables it warns of them, because the check at the edit may have used an outdated state.
func (s *session) handleAddedTables(ctx context.Context, b *startPoint, lists string) error {
	previous, err := config.ParseLists(lists)
	if err != nil {
		if s.cfg.Snapshot.NewTables {
			s.deps.Logger.Warn("the previous include and exclude lists are unknown, so only later changes are backfilled; snapshot any tables that this change added")
		}
		return nil // expected after an upgrade
	}
	ids := slices.Collect(maps.Keys(b.tracker.Unread()))
	for _, t := range b.tracker.Tables() {
		ids = append(ids, t.ID)
	}
	// The schema history lacks the tables that were untracked or hidden from the account.
	err = schema.Load(ctx, s.srv, newTracker(s.info, schema.WithFilter(func(id schema.ID) bool {
		ids = append(ids, id)
		return false
	})))
	if _, retryable := classifyError(err); err != nil && (retryable || ctx.Err() != nil || s.cfg.Snapshot.NewTables) {
		return fmt.Errorf("find the added tables: %w", err)
	}
	if !s.cfg.Snapshot.NewTables { // after an error, the warning names only the tracked tables
		if added, _ := routing.SelectAdded(&s.cfg, previous.Table, ids); len(added) > 0 || err != nil {
			s.deps.Logger.Warn("the topics of added tables lack any existing rows; snapshot these tables", append(tableFields(added), zap.Error(err))...)
		}
		return nil
	}
	// An unmatched entry may name a hidden table. The text of a reference must not be stored or logged.
	if _, secret := s.cfg.Filter.Lists(); !secret {
		for _, id := range s.cfg.Filter.WithoutContracts().Missing(ids) {
			ids = append(ids, b.tracker.Stored(id))
		}
	}
	ids, skipped := routing.SelectAdded(&s.cfg, previous.Table, ids)
	if len(skipped) > 0 {
		s.deps.Logger.Warn("added tables are not backfilled, because snapshot.include.collection.list omits them", tableFields(skipped)...)
	}
	var added []event.Backfill
	for _, id := range ids {
		added = append(added, event.Backfill{Table: id})
	}
	if len(added) > 0 {
		s.deps.Logger.Info("backfilling added tables", tableFields(added)...)
		b.state.Signals = b.state.Signals.WithBackfill(added...)
	}
	return nil
}

// signalsAfterAbort returns the signal state without its first blocking snapshot, which has
// failed. The table of a backfill waits again.
func (s *session) signalsAfterAbort(signals *event.Signals, cause error) *event.Signals {
	b, ok := signals.NextBlocking().Backfills()
	if signals = signals.WithNextBlocking(nil); !ok || !s.backfill.Selects(b) {
		return signals
	}
	if s.at.tracker.Table(b.Table) != nil { // otherwise loadBackfillTables decides
		s.backfill.Fail(b.Table, explainSelect(cause))
	}
	return signals.WithBackfill(b)
}
