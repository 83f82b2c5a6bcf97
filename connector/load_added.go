package connector

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"go.uber.org/zap"

	"cdcd/connector/internal/jobs"
	"cdcd/connector/internal/routing"
	"cdcd/internal/hide/ledger"
	"cdcd/internal/problem/frozen"
	"cdcd/schema"
	"cdcd/source"
)

// addedDatabasesTimeout limits how long loadAddedDatabases delays a start.
const addedDatabasesTimeout = 30 * time.Second

// loadAddedDatabases stores the table definitions of newly captured databases, so that a signal
// can snapshot those tables before their first change. The schema history lacks these
// definitions if schema.history.internal.store.only.captured.* is set.
func (s *session) loadAddedDatabases(ctx context.Context, b *startPoint) error {
	if trackerOptions(&s.cfg) == nil || s.memory.databasesChecked {
		return nil
	}
	limited, cancel := context.WithTimeout(ctx, addedDatabasesTimeout)
	defer cancel()
	tables, err := s.readAddedDatabases(limited, b)
	if err != nil && ctx.Err() == nil {
		s.log.Warn("cannot read the tables of newly captured databases, so snapshots cannot find them; restart the connector once it has caught up", zap.Error(err))
	}
	if len(tables) > 0 {
		if tables, err = b.putTables(tables, ledger.Added); err != nil {
			return err
		}
		return s.out.storeTables(ctx, tables) // the session may end before they are committed, so the next one checks again
	}
	// The next session tries again, unless that would delay every start.
	s.memory.databasesChecked = err == nil || errors.Is(limited.Err(), context.DeadlineExceeded)
	return nil
}

// readAddedDatabases returns the table definitions of newly captured databases. A database is
// new if it has a captured table, but b.tracker knows none of its tables. A table is omitted, or
// marked as unknown, if DDL may have changed it since the start position.
func (s *session) readAddedDatabases(ctx context.Context, b *startPoint) ([]*schema.Table, error) {
	// Use a separate connection, so that a timeout does not break the session's connection.
	srv, err := source.Dial(ctx, s.cfg.Source())
	if err != nil {
		return nil, err
	}
	defer func() { _ = srv.Close() }()
	known, unread := map[string]bool{}, b.tracker.Unread()
	for _, t := range b.tracker.Tables() {
		known[t.ID.Database] = known[t.ID.Database] || !s.cfg.Filter.Signals(t.ID)
	}
	// This Load only collects database names: its filter rejects every table.
	added := map[string]bool{}
	err = schema.Load(ctx, srv, newTracker(s.info, schema.WithFilter(func(id schema.ID) bool {
		if !known[id.Database] && routing.PublishesRows(s.cfg.Filter, id) {
			added[id.Database] = true
		}
		return false
	})))
	if err != nil || len(added) == 0 {
		return nil, err
	}
	loaded := newTracker(s.info, schema.WithFilter(func(id schema.ID) bool {
		return added[id.Database] && b.tracker.Table(id) == nil && unread[id] == ""
	}))
	if err := schema.Load(ctx, srv, loaded); err != nil {
		return nil, err
	}
	tables, unknown := loaded.Tables(), []*schema.Table(nil)
	_, err = s.reader.scanLaterDDL(ctx, b, srv, func(d schema.DDL) bool {
		flavor := s.info.Flavor.Dialect()
		if d.Executed && schema.MayBeSkipped(d, flavor) { // if it created the database, later DDL creates each table
			return false
		}
		tables = slices.DeleteFunc(tables, func(t *schema.Table) bool {
			touched := schema.Touches(d, flavor, t.ID)
			// Without atomic DDL, the binlog does not show whether CREATE TABLE IF NOT EXISTS was skipped.
			if touched && !d.Executed && !leavesEmpty(d, flavor, t.ID.Database) {
				unknown = append(unknown, &schema.Table{ID: t.ID, Dropped: true, Unread: "the table had unread DDL when its database was first captured"})
			}
			return touched
		})
		return len(tables) == 0
	})
	if err != nil {
		return nil, err
	}
	return append(tables, unknown...), nil
}

// leavesEmpty reports whether a statement certainly creates or drops a database.
func leavesEmpty(d schema.DDL, flavor schema.Flavor, database string) bool {
	parts := schema.Outline(d, flavor)
	return len(parts) == 1 && parts[0].Kind == schema.PartDatabase && parts[0].ID.Database == database && !schema.MayBeSkipped(d, flavor)
}

// loadBackfillTables reads the missing definitions of the tables that wait for a backfill or a repair. If
// unread DDL may change such a table, the stream stops again once it has passed that DDL. No
// binlog dump may be open.
func (s *session) loadBackfillTables(ctx context.Context) error {
	missing := map[schema.ID]bool{}
	for _, b := range s.at.state.Signals.Backfilling() {
		if id := b.Table; s.backfill.Selects(b) && s.at.tracker.Table(id) == nil && !s.backfill.Failed(id) {
			missing[id] = true
		}
	}
	arrival := ledger.Added
	for _, m := range s.marks.List() {
		if id := m.Output.Table; m.Unverifiable == frozen.UnknownDefinition && s.at.tracker.Table(id) == nil && !s.backfill.Failed(id) {
			missing[id], arrival = true, ledger.Adopted // an unlogged rename may have given hidden data this name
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
	after, err := s.reader.scanLaterDDL(ctx, s.at, srv, func(d schema.DDL) bool {
		maps.DeleteFunc(missing, func(id schema.ID, _ bool) bool { return schema.Touches(d, s.info.Flavor.Dialect(), id) })
		return len(missing) == 0
	})
	if err != nil {
		return err
	}
	if s.backfill != nil {
		s.backfill.LoadAfter = after
	}
	for id := range missing {
		if absent[id] {
			s.marks.SetTable(id, nil)
		}
	}
	s.queueIn(&s.at.state).Cancel(jobs.NoSuchTable, func(j jobs.Job) bool { return j.IsPendingBackfill() && missing[j.Table] && absent[j.Table] })
	return s.storeBackfillTables(ctx, slices.DeleteFunc(loaded.Tables(), func(t *schema.Table) bool { return !missing[t.ID] }), arrival)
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
	waiting := slices.DeleteFunc(jobs.List(s.at.state.Signals), func(j jobs.Job) bool { return j.Table != id || !j.IsPendingBackfill() })
	if len(waiting) == 0 || s.backfill == nil {
		s.log.Warn("cannot read the definition of a marked table; set it with cdcd schema set, or dismiss the mark", zap.Stringer("table", id), zap.Error(err))
		return false, nil
	}
	s.backfill.Fail(id, err)
	s.queueIn(&s.at.state).Mark("the table's definition cannot be read for its backfill", waiting...)
	return false, nil
}

func (s *session) storeBackfillTables(ctx context.Context, tables []*schema.Table, arrival ledger.Arrival) error {
	entries, err := s.at.putTables(tables, arrival)
	if err != nil {
		return err
	}
	for _, t := range tables {
		s.marks.SetTable(t.ID, t)
		s.cascades.Redefine(t.ID)
	}
	if err := s.checkContracts(ctx, s.at); err != nil {
		return err
	}
	if err := errors.Join(checkMasks(&s.cfg, s.at.tracker.Tables()), s.out.storeTables(ctx, entries)); err != nil || s.at.state.Split != nil {
		return err
	}
	return s.out.storeState(ctx, s.at.state)
}

// putTables adds definitions from the server, and returns the entries to store.
func (b *startPoint) putTables(tables []*schema.Table, arrival ledger.Arrival) ([]*schema.Table, error) {
	for _, t := range tables {
		b.tracker.Put(t)
	}
	if err := cmp.Or(b.ledger.Accept(tables, arrival), b.ledger.Start(false)); err != nil {
		return nil, err
	}
	entries := slices.Concat(tables, b.ledger.TakeEntries())
	b.state.Schema = b.tracker.Version()
	return entries, nil
}
