package connector

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/connector/signal"
	"cdcd/event"
	"cdcd/schema"
	"cdcd/snapshot"
	"cdcd/source"
)

// AddedTables returns the tables that cfg captures but the previous filter did not, and the
// shell commands that snapshot them. It omits tables that cfg excludes from snapshots. It
// returns nothing if the connector will snapshot or backfill them at its next start.
//
// Pass nil if the previous filter is unknown. AddedTables then fails if it needs that filter.
func AddedTables(ctx context.Context, cfg config.Config, previous *config.Filter, stored event.State) (tables, commands []string, err error) {
	// An unfinished snapshot resumes with its original table list, so it omits added tables.
	unfinished := stored.Snapshot != nil && !stored.Snapshot.Copied()
	startsWithSnapshot := stored.Position.IsZero() || stored.Schema != 0 && !unfinished && cfg.Snapshot.Copies(true, false)
	// A connector first stores its lists and its key version at the same start.
	backfills := cfg.Snapshot.NewTables && stored.Keys != ""
	if startsWithSnapshot || backfills {
		return nil, nil, nil
	}
	if previous == nil {
		return nil, nil, errors.New("the connector resumes from a stored position, and its previous include and exclude lists are unknown")
	}
	srv, err := source.Dial(ctx, cfg.Source())
	if err != nil {
		return nil, nil, err
	}
	defer func() { _ = srv.Close() }()
	var info source.ServerInfo
	if err := source.InspectVariables(ctx, srv, &info); err != nil {
		return nil, nil, err
	}
	tracker := newTracker(info, schema.WithFilter(func(id schema.ID) bool {
		return publishesRows(cfg.Filter.WithoutContracts(), id) && cfg.Snapshot.Table(id) && !previous.HasChangeTopic(id)
	}))
	if err := schema.Load(ctx, srv, tracker); err != nil {
		return nil, nil, err
	}
	for _, t := range tracker.Tables() {
		tables = append(tables, t.ID.String())
	}
	for id := range tracker.Unread() {
		tables = append(tables, id.String())
	}
	slices.Sort(tables)
	return tables, snapshotCommands(cfg, info, tracker.Tables()), nil
}

// snapshotCommands returns the shell commands that snapshot the tables. It prefers incremental
// snapshots to blocking ones. It skips tables listed in snapshot.select.statement.overrides: a
// snapshot requested by a signal ignores the override, and would publish the filtered-out rows.
func snapshotCommands(cfg config.Config, info source.ServerInfo, tables []*schema.Table) (commands []string) {
	const perCommand = 250 // Linux limits an argument to 128 KiB
	hasWatermarks := cfg.Signals.Table != schema.ID{}
	if cfg.Signals.ReadOnlyFor(info) {
		hasWatermarks = info.TracksSnapshots()
	}
	var incremental, blocking []string
	for _, t := range tables {
		switch _, err := snapshot.NewIncrement(t, "", ""); {
		case cfg.Snapshot.Select(t.ID) != "":
		case err == nil && hasWatermarks:
			incremental = append(incremental, collectionPattern(t.ID))
		default:
			blocking = append(blocking, collectionPattern(t.ID))
		}
	}
	for names := range slices.Chunk(incremental, perCommand) {
		commands = append(commands, signal.SnapshotCommand(cfg.Name, names...))
	}
	for names := range slices.Chunk(blocking, perCommand) {
		commands = append(commands, signal.BlockingSnapshotCommand(cfg.Name, names...))
	}
	return commands
}

// addedDatabasesTimeout limits how long loadAddedDatabases delays a start.
const addedDatabasesTimeout = 30 * time.Second

// loadAddedDatabases stores the table definitions of newly captured databases, so that a signal
// can snapshot those tables before their first change. The schema history lacks these
// definitions if schema.history.internal.store.only.captured.* is set.
func (s *session) loadAddedDatabases(ctx context.Context, b *startPoint) error {
	if b.initial || b.snapshot != nil || s.trackerOptions() == nil || s.addedDatabasesChecked {
		return nil
	}
	limited, cancel := context.WithTimeout(ctx, addedDatabasesTimeout)
	defer cancel()
	tables, err := s.readAddedDatabases(limited, b)
	if err != nil && ctx.Err() == nil {
		s.deps.Logger.Warn("cannot read the tables of newly captured databases; snapshot signals will not find such a table until one of its rows changes", zap.Error(err))
	}
	if len(tables) > 0 {
		for _, t := range tables {
			b.tracker.Put(t)
		}
		if err := s.storeTables(ctx, tables); err != nil {
			return err
		}
		b.state.Schema = b.tracker.Version()
	}
	// This run of the connector may end before the added definitions are committed, so the next
	// run must check again.
	s.addedDatabasesChecked = len(tables) == 0
	return nil
}

// readAddedDatabases returns the table definitions of newly captured databases. A database is
// new if it has a captured table, but b.tracker knows none of its tables. A table is omitted if
// DDL may have changed it since the start position.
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
		if !known[id.Database] && publishesRows(s.cfg.Filter, id) {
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
	end, err := srv.Inspect(ctx)
	if err != nil {
		return nil, err
	}
	if !b.isSameServer(end) {
		return nil, fmt.Errorf("connected to server %s, but the connector started on server %s", end.ServerID, b.server)
	}
	tables := loaded.Tables()
	_, err = s.firstDDL(ctx, b, end.Position, func(d schema.DDL) bool {
		tables = slices.DeleteFunc(tables, func(t *schema.Table) bool { return schema.Touches(d, s.info.Flavor.Dialect(), t.ID) })
		return len(tables) == 0
	})
	if err != nil {
		return nil, err
	}
	return tables, nil
}
