package connector

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"go.uber.org/zap"

	"cdcd/binlog"
	"cdcd/connector/config"
	"cdcd/event"
	"cdcd/offsets"
	"cdcd/schema"
	"cdcd/source"
)

// The schema history records the include and exclude lists with which a connector ran. A start
// with other lists commits them in the same state as the tables that they add, so each change
// requests its backfill exactly once. The lists are recorded even if cdcd.snapshot.new.tables is
// off, because one change may enable it and add a table.

// unknownLists replaces lists that cannot be stored, so that older ones are not used instead.
const unknownLists = "unknown"

// resumeBackfill applies changed lists to a resumed state, and stores the result.
func (s *session) resumeBackfill(ctx context.Context, b *startPoint) error {
	before := b.state.Signals
	entries, err := s.planBackfill(ctx, b)
	if err == nil && len(entries) > 0 {
		err = s.storeTables(ctx, entries)
	}
	// Inside a split transaction, the next commit stores the state.
	if err != nil || len(entries) == 0 && b.state.Signals == before || b.state.Split != nil {
		return err
	}
	return s.storeState(ctx, b.state)
}

// planBackfill updates the backfills in b.state for the current configuration. The caller must
// add the returned entries to the schema history before it stores that state.
func (s *session) planBackfill(ctx context.Context, b *startPoint) ([]*schema.Table, error) {
	snapshotsAll := b.initial && b.snapshot != nil
	s.cancelBackfills(b, func(id schema.ID) bool { return snapshotsAll || !s.backfill.Selects(id) })
	if store, ok := s.deps.Store.(Clustered); s.backfill == nil && (!ok || store.Level() < offsets.Level3) {
		return nil, nil
	}
	stored := b.tracker.Lists()
	current, err := s.encodeLists()
	if err != nil && s.backfill != nil {
		return nil, fmt.Errorf("cannot use cdcd.snapshot.new.tables: %w", err)
	}
	// Lists that cannot be decrypted, because cluster.secret changed, are unknown.
	previous, _ := s.deps.Key.OpenText(s.cfg.Name, stored)
	text, _ := s.cfg.Filter.Lists()
	unchanged := previous == text || stored == current
	if unchanged && !b.initial {
		return nil, nil
	}
	if firstStart := b.initial && !b.hadHistory; s.backfill != nil && !unchanged && !snapshotsAll && !firstStart {
		if err := s.requestAddedTables(ctx, b, previous); err != nil {
			return nil, err
		}
	}
	entry := b.tracker.SetLists(current)
	b.state.Schema = entry.Version
	return []*schema.Table{entry}, nil
}

func (s *session) cancelBackfills(b *startPoint, match func(schema.ID) bool) {
	if ids := slices.DeleteFunc(b.state.Signals.Backfilling(), func(id schema.ID) bool { return !match(id) }); len(ids) > 0 {
		s.deps.Logger.Info("backfill cancelled by the configuration or by a new initial snapshot", tableFields(ids)...)
		b.state.Signals = b.state.Signals.WithoutBackfill(match)
	}
}

func tableFields(ids []schema.ID) []zap.Field {
	return []zap.Field{zap.Int("count", len(ids)), zap.Stringers("tables", ids[:min(len(ids), maxLoggedNames)])}
}

// encodeLists returns the current lists for the schema history, or unknownLists and an error.
func (s *session) encodeLists() (text string, err error) {
	const maxBytes = offsets.MaxEntry - 4<<10 // leaves room for the entry's other fields
	text, secret := s.cfg.Filter.Lists()
	if _, durable := s.deps.Store.(Clustered); secret && durable {
		if text, err = s.deps.Key.SealText(s.cfg.Name, text); err != nil {
			return unknownLists, errors.New("an include or exclude list uses a ${…} reference, so it must be stored encrypted; set cluster.secret")
		}
	}
	if len(text) > maxBytes {
		return unknownLists, fmt.Errorf("the encoded include and exclude lists exceed %d bytes; shorten them with patterns", maxBytes)
	}
	return text, nil
}

// requestAddedTables requests the backfill of the captured tables that the previous lists excluded.
func (s *session) requestAddedTables(ctx context.Context, b *startPoint, lists string) error {
	previous, err := config.ParseLists(lists)
	if err != nil {
		s.deps.Logger.Warn("the previous include and exclude lists are unknown, so only later changes are backfilled; snapshot any tables that this change added")
		return nil //nolint:nilerr // expected after an upgrade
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
	if err != nil {
		return fmt.Errorf("find the tables to backfill: %w", err)
	}
	ids = append(ids, s.cfg.Filter.Missing(ids)...)
	ids = slices.DeleteFunc(ids, func(id schema.ID) bool { return !publishesRows(s.cfg.Filter, id) || previous.Table(id) })
	s.cfg.Filter.Sort(ids)
	ids = slices.Compact(ids)
	if skipped := slices.DeleteFunc(slices.Clone(ids), s.backfill.Selects); len(skipped) > 0 {
		s.deps.Logger.Warn("added tables are not backfilled, because snapshot.include.collection.list omits them", tableFields(skipped)...)
	}
	if ids = slices.DeleteFunc(ids, func(id schema.ID) bool { return !s.backfill.Selects(id) }); len(ids) > 0 {
		s.deps.Logger.Info("backfilling added tables", tableFields(ids)...)
		b.state.Signals = b.state.Signals.WithBackfill(ids...)
	}
	return nil
}

// loadBackfillTables reads the missing definitions of the tables that wait for a backfill. If
// unread DDL may change such a table, the stream stops again once it has passed that DDL. No
// binlog dump may be open.
func (s *session) loadBackfillTables(ctx context.Context) error {
	missing := map[schema.ID]bool{}
	for _, id := range s.at.state.Signals.Backfilling() {
		if s.backfill.Selects(id) && s.at.tracker.Table(id) == nil && !s.backfill.Failed(id) {
			missing[id] = true
		}
	}
	if len(missing) == 0 {
		return nil
	}
	srv, err := source.Dial(ctx, s.cfg.Source())
	if err != nil {
		return err
	}
	defer func() { _ = srv.Close() }()
	loaded, absent := newTracker(s.info), map[schema.ID]bool{}
	for id := range missing {
		if absent[id], err = s.loadBackfillTable(ctx, srv, loaded, id); err != nil {
			return err
		}
	}
	end, err := srv.Inspect(ctx)
	if err != nil {
		return err
	}
	if !s.at.isSameServer(end) {
		return binlog.ErrMoved
	}
	_, err = s.firstDDL(ctx, s.at, end.Position, func(d schema.DDL) bool {
		maps.DeleteFunc(missing, func(id schema.ID, _ bool) bool { return schema.Touches(d, s.info.Flavor.Dialect(), id) })
		return len(missing) == 0
	})
	if err != nil {
		return err
	}
	s.backfill.LoadAfter = end.Position
	s.at.state.Signals = s.at.state.Signals.WithoutBackfill(func(id schema.ID) bool { return missing[id] && absent[id] })
	return s.storeBackfillTables(ctx, slices.DeleteFunc(loaded.Tables(), func(t *schema.Table) bool { return !missing[t.ID] }))
}

// loadBackfillTable reads one definition, and reports whether no such table exists. A permanent
// error fails only that table's backfill.
func (s *session) loadBackfillTable(ctx context.Context, srv *source.Server, into *schema.Tracker, id schema.ID) (absent bool, err error) {
	switch err = schema.LoadTable(ctx, srv, into, id); {
	case err == nil:
		return into.Table(id) == nil, nil // a view or a sequence
	case source.IsNoSuchTable(err):
		return true, nil
	case ctx.Err() != nil || !isDefinitionUnavailable(err):
		return false, err
	}
	s.backfill.Fail(id, err)
	return false, nil
}

func (s *session) storeBackfillTables(ctx context.Context, tables []*schema.Table) error {
	for _, t := range tables {
		s.at.tracker.Put(t)
	}
	s.at.state.Schema = s.at.tracker.Version()
	if err := errors.Join(s.checkMasks(s.at.tracker.Tables()), s.storeTables(ctx, tables)); err != nil || s.at.state.Split != nil {
		return err
	}
	return s.storeState(ctx, s.at.state)
}

// signalsAfterAbort returns the signal state without its first blocking snapshot, which has
// failed. The table of a backfill waits again.
func (s *session) signalsAfterAbort(signals *event.Signals, cause error) *event.Signals {
	id, ok := signals.Asked().Backfills()
	if signals = signals.WithAsked(nil); !ok || !s.backfill.Selects(id) {
		return signals
	}
	if s.at.tracker.Table(id) != nil { // otherwise loadBackfillTables decides
		s.backfill.Fail(id, explainSelect(cause))
	}
	return signals.WithBackfill(id)
}
