package connector

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/connector/incremental"
	"cdcd/connector/internal/routing"
	"cdcd/connector/property"
	"cdcd/connector/signal"
	"cdcd/event"
	"cdcd/internal/base/message"
	"cdcd/offsets"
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
	// A connector first stores its lists and its key version at the same start.
	if startsWithSnapshot(cfg, stored) || cfg.Snapshot.NewTables && stored.Keys != "" {
		return nil, nil, nil
	}
	if previous == nil {
		return nil, nil, errors.New("the connector resumes from a stored position, and its previous include and exclude lists are unknown")
	}
	info, tracker, err := loadPublished(ctx, cfg, func(id schema.ID) bool { return !previous.HasChangeTopic(id) })
	if err != nil {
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

// TopicChange describes a new configuration that may send tables to other topics.
type TopicChange struct {
	Config config.Config
	// Previous is the [config.Config.Routing] of the replaced configuration, or "" if it is unknown.
	// The routing of the connector's last run takes precedence, if History records it.
	Previous string
	History  []*schema.Table
	Key      property.Key
	Stored   event.State
	// Level is the cluster's level. A node of release 0.3 erases the recorded routing without a backfill.
	Level offsets.Level
}

// MovedTables is like [AddedTables], for the tables whose topics change.
func (c TopicChange) MovedTables(ctx context.Context) (tables, commands []string, err error) {
	var lists string
	for _, entry := range c.History {
		if c.Stored.Schema == 0 || entry.Version <= c.Stored.Schema {
			lists = cmp.Or(entry.Lists, lists)
		}
	}
	recorder := routing.Recorder{Config: &c.Config, Key: c.Key}
	recorded := recorder.Decrypt(recorder.Decode(lists).Routing)
	previous := cmp.Or(recorded, c.Previous)
	current, _ := c.Config.Routing()
	backfills := recorded != "" && c.Config.Snapshot.NewTables && c.Level >= offsets.Level4
	switch {
	case startsWithSnapshot(c.Config, c.Stored), previous == current, backfills:
		return nil, nil, nil
	case previous == "":
		return nil, nil, errors.New("the connector resumes from a stored position, and its previous topic names are unknown")
	}
	info, tracker, err := loadPublished(ctx, c.Config, func(schema.ID) bool { return true })
	if err != nil {
		return nil, nil, err
	}
	moved, err := routing.SelectMoved(ctx, &c.Config, previous, tracker)
	for _, t := range moved {
		tables = append(tables, t.ID.String())
	}
	return tables, snapshotCommands(c.Config, info, moved), err
}

// startsWithSnapshot reports whether the connector's next start takes a snapshot of all tables. An
// unfinished snapshot does not count, because it resumes with its original table list.
func startsWithSnapshot(cfg config.Config, stored event.State) bool {
	unfinished := !stored.Snapshot.IsComplete()
	return stored.Position.IsZero() || stored.Schema != 0 && !unfinished && cfg.Snapshot.Copies(true, false)
}

// loadPublished reads the definitions of the matching tables that a snapshot would write to a change topic.
func loadPublished(ctx context.Context, cfg config.Config, match func(schema.ID) bool) (info source.ServerInfo, _ *schema.Tracker, _ error) {
	srv, err := source.Dial(ctx, cfg.Source())
	if err != nil {
		return info, nil, err
	}
	defer func() { _ = srv.Close() }()
	if err := source.InspectVariables(ctx, srv, &info); err != nil {
		return info, nil, err
	}
	tracker := newTracker(info, schema.WithFilter(func(id schema.ID) bool { return routing.SnapshotsChangeTopic(&cfg, id) && match(id) }))
	return info, tracker, schema.Load(ctx, srv, tracker)
}

// applyRouting backfills the tables whose topics have changed. Without cdcd.snapshot.new.tables, it
// warns at each start until storeResolvedRouting has ended the warning.
func (s *session) applyRouting(ctx context.Context, b *startPoint, previous routing.Record, next *routing.Record) error {
	switch moved, err := s.newRecorder().CompareRecords(ctx, previous, next, b.tracker); {
	case err != nil:
		return err
	case len(moved) == 0:
		if n, _ := s.inbox.Missing.Count(incremental.MovedTopics); n > 0 && b.snapshot != nil {
			s.inbox.Missing.Dismiss() // a new initial snapshot replaces the operator's
		}
	case s.cfg.Snapshot.NewTables:
		s.backfillMoved(b, moved)
	default:
		if previous.Routing != next.Routing {
			b.state.Signals = restartSnapshots(b.state.Signals, moved)
		}
		s.warnMoved(moved)
	}
	return nil
}

// restartSnapshots restarts the unfinished snapshots of moved tables, because their first rows went
// to the previous topics.
func restartSnapshots(signals *event.Signals, moved []*schema.Table) *event.Signals {
	if signals == nil {
		return nil
	}
	isMoved := map[schema.ID]bool{}
	for _, t := range moved {
		isMoved[t.ID] = true
	}
	next := *signals
	next.Tables = slices.Clone(next.Tables)
	for i, t := range next.Tables {
		if isMoved[t.ID] && t.Contract == "" {
			restarted := *t
			restarted.After, restarted.Max, restarted.Rows = nil, nil, 0
			next.Tables[i] = &restarted
		}
	}
	if b := next.NextBlocking(); b != nil && isOperatorRequest(b) && slices.ContainsFunc(b.Tables, func(t event.BlockingTable) bool { return isMoved[t.ID] }) {
		restarted := *b
		restarted.Progress = nil
		return next.WithNextBlocking(&restarted)
	}
	return &next
}

func isOperatorRequest(b *event.Blocking) bool {
	_, isBackfill := b.Backfills()
	return !isBackfill && b.Signal != event.InitialSignal
}

// recordBlockingSnapshot ends the warnings about the tables that a finished snapshot has read in full.
func (s *session) recordBlockingSnapshot(b *event.Blocking, absent map[schema.ID]bool) {
	for _, t := range b.Tables {
		if isOperatorRequest(b) && t.Select == "" && t.Condition == 0 && !absent[t.ID] {
			s.inbox.Missing.RecordSnapshot(t.ID, b.Signal)
		}
	}
}

// storeResolvedRouting removes the replaced routings from the schema history once no table remains in
// their warning. No binlog dump may be open.
func (s *session) storeResolvedRouting(ctx context.Context) error {
	if remaining, warned := s.inbox.Missing.Count(incremental.MovedTopics); remaining > 0 || !warned || s.at.state.Split != nil {
		return nil
	}
	record := s.newRecorder().Decode(s.at.tracker.Lists())
	if len(record.Replaced) == 0 {
		return nil
	}
	record.Replaced = nil
	text, err := s.newRecorder().Encode(&record)
	if err != nil {
		return err
	}
	if err := s.storeTables(ctx, s.at.addEntry(s.at.tracker.SetLists(text))); err != nil {
		return err
	}
	return s.storeState(ctx, s.at.state)
}

// backfillMoved also restarts an unfinished backfill, whose first rows went to the previous topic.
func (s *session) backfillMoved(b *startPoint, tables []*schema.Table) {
	var moved []event.Backfill
	isMoved := map[event.Backfill]bool{}
	for _, t := range tables {
		backfill := event.Backfill{Table: t.ID}
		moved, isMoved[backfill] = append(moved, backfill), true
	}
	s.deps.Logger.Info("backfilling tables whose topics have changed", tableFields(moved)...)
	b.state.Signals = b.state.Signals.WithoutBackfill(func(b event.Backfill) bool { return isMoved[b] }).WithBackfill(moved...)
}

func (s *session) warnMoved(tables []*schema.Table) {
	var ids []schema.ID
	byID := map[schema.ID]*schema.Table{}
	for _, t := range tables {
		ids, byID[t.ID] = append(ids, t.ID), t
	}
	commands := snapshotCommands(s.cfg, s.info, tables)
	if len(commands) == 0 {
		commands = []string{""}
	}
	for _, command := range commands {
		s.deps.Logger.Warn("the topics of tables have changed, and the new topics lack the existing rows; to snapshot them, run the given command or set cdcd.snapshot.new.tables=true",
			append(tableFields(ids), zap.String("command", command))...)
	}
	if _, warned := s.inbox.Missing.Count(incremental.MovedTopics); warned {
		return // keep the progress of earlier sessions
	}
	cfg, info := s.cfg, s.info
	s.inbox.Missing.Add(incremental.MovedTopics, ids, nil, func(ids []schema.ID) string {
		const maxNamed, maxCommand = 5, 300
		var names []string
		var remaining []*schema.Table
		for _, id := range ids {
			names, remaining = append(names, id.String()), append(remaining, byID[id])
		}
		fix := "snapshot them as the log describes"
		if commands := snapshotCommands(cfg, info, remaining); len(commands) == 1 && len(commands[0]) <= maxCommand {
			fix = "run " + commands[0]
		}
		return fmt.Sprintf("the topics of tables have changed, and the new topics lack the existing rows of %s; %s", message.List(names, maxNamed), fix)
	})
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
	tables, unknown := loaded.Tables(), []*schema.Table(nil)
	err = s.scanDDL(ctx, b, end.Position, func(d schema.DDL) bool {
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
