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

// AddedTables returns the server's tables that cfg captures and a previous filter did not,
// and the shell commands that snapshot them. It omits the tables that a connector with this
// stored state snapshots at its next start, or that its snapshots exclude. A nil previous
// filter is unknown, which is an error if the result depends on it.
func AddedTables(ctx context.Context, cfg config.Config, previous *config.Filter, stored event.State) (tables, commands []string, err error) {
	unfinished := stored.Snapshot != nil && !stored.Snapshot.Copied() // such a snapshot resumes with its original tables
	startsWithSnapshot := stored.Position.IsZero() || stored.Schema != 0 && !unfinished && cfg.Snapshot.Copies(true, false)
	if startsWithSnapshot {
		return nil, nil, nil
	}
	if previous == nil {
		return nil, nil, errors.New("the connector resumes from a stored position, and its previous table lists are unknown")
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
		return publishesRows(cfg.Filter, id) && cfg.Snapshot.Table(id) && !previous.Table(id)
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

// snapshotCommands returns the shell commands that snapshot tables: incrementally if that is
// possible, otherwise with a blocking snapshot. It skips tables with a statement in
// snapshot.select.statement.overrides, because a signal would publish the rows that the
// statement excludes.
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

// loadAddedDatabases stores the table definitions of databases that the configuration has
// begun to capture, if schema.history.internal.store.only.captured.* kept them out of the
// history. Otherwise a signal could not snapshot such a table before its first change.
func (s *session) loadAddedDatabases(ctx context.Context, b *startPoint) error {
	if b.initial || b.snapshot != nil || s.trackerOptions() == nil || s.addedDatabasesChecked {
		return nil
	}
	limited, cancel := context.WithTimeout(ctx, addedDatabasesTimeout)
	defer cancel()
	tables, err := s.readAddedDatabases(limited, b)
	if err != nil && ctx.Err() == nil {
		s.deps.Logger.Warn("cannot read the tables of newly captured databases; a signal cannot snapshot them before their first change", zap.Error(err))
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
	s.addedDatabasesChecked = len(tables) == 0 // check again if this session may end before it commits the tables
	return nil
}

// readAddedDatabases returns the definitions of the tables in databases that have a captured
// table and no known one. It omits tables that DDL after the start position may have changed.
func (s *session) readAddedDatabases(ctx context.Context, b *startPoint) ([]*schema.Table, error) {
	srv, err := source.Dial(ctx, s.cfg.Source()) // a timeout must not break the session's connection
	if err != nil {
		return nil, err
	}
	defer func() { _ = srv.Close() }()
	known, unread := map[string]bool{}, b.tracker.Unread()
	for _, t := range b.tracker.Tables() {
		known[t.ID.Database] = known[t.ID.Database] || !s.cfg.Filter.Signals(t.ID)
	}
	// The first pass only lists the tables.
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
		return nil, fmt.Errorf("server %s answered instead of %s", end.ServerID, b.server)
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
