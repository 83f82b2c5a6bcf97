package connector

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"cdcd/connector/config"
	"cdcd/connector/internal/plan"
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
	backfills := cfg.Snapshot.NewTables && stored.Keys != ""
	if plan.StartsWithSnapshot(&cfg, stored) || backfills {
		return nil, nil, nil
	}
	if previous == nil {
		return nil, nil, errors.New("the connector resumes from a stored position, and its previous include and exclude lists are unknown")
	}
	info, tracker, err := loadPublished(ctx, cfg, func(id schema.ID) bool { return !previous.HasChangeTopic(id) })
	if err != nil {
		return nil, nil, err
	}
	tables = tableNames(routing.ListExisting(tracker))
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
	recorder := routing.Recorder{Config: &c.Config, Key: c.Key}
	recorded := recorder.Decrypt(recorder.Decode(recordedAt(c.History, c.Stored.Schema).lists).Routing)
	previous := cmp.Or(recorded, c.Previous)
	current, _ := c.Config.Routing()
	backfills := recorded != "" && c.Config.Snapshot.NewTables && c.Level >= offsets.Level4
	switch {
	case plan.StartsWithSnapshot(&c.Config, c.Stored), previous == current, backfills:
		return nil, nil, nil
	case previous == "":
		return nil, nil, errors.New("the connector resumes from a stored position, and its previous topic names are unknown")
	}
	info, tracker, err := loadPublished(ctx, c.Config, func(schema.ID) bool { return true })
	if err != nil {
		return nil, nil, err
	}
	moved, err := routing.SelectMoved(ctx, &c.Config, previous, tracker)
	return tableNames(routing.SelectIDs(moved, nil)), snapshotCommands(c.Config, info, moved), err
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

// snapshotCommands returns the shell commands that snapshot the tables. It prefers incremental
// snapshots to blocking ones. It skips tables listed in snapshot.select.statement.overrides: a
// snapshot requested by a signal ignores the override, and would publish the filtered-out rows.
func snapshotCommands(cfg config.Config, info source.ServerInfo, tables []*schema.Table) (commands []string) {
	const perCommand = 250 // Linux limits an argument to 128 KiB
	hasWatermarks := cfg.Signals.Table != schema.ID{}
	if cfg.Signals.ReadOnlyFor(info) {
		hasWatermarks = info.TracksSnapshots()
	}
	var incremental, blocking []schema.ID
	for _, t := range tables {
		switch _, err := snapshot.NewIncrement(t, "", ""); {
		case cfg.Snapshot.Select(t.ID) != "":
		case err == nil && hasWatermarks:
			incremental = append(incremental, t.ID)
		default:
			blocking = append(blocking, t.ID)
		}
	}
	for ids := range slices.Chunk(incremental, perCommand) {
		commands = append(commands, snapshotCommand(cfg.Name, false, ids...))
	}
	for ids := range slices.Chunk(blocking, perCommand) {
		commands = append(commands, snapshotCommand(cfg.Name, true, ids...))
	}
	return commands
}

// snapshotCommand returns a command that every POSIX shell can run, also with further flags. Only a
// signal's patterns can express a name with an unprintable character or a leading hyphen in that way.
func snapshotCommand(connector string, blocking bool, tables ...schema.ID) string {
	command := message.SnapshotCommand(connector, blocking, tableNames(tables)...)
	if !strings.Contains(command, "$'") && !strings.Contains(command, " -- ") {
		return command
	}
	var patterns []string
	for _, id := range tables {
		patterns = append(patterns, collectionPattern(id))
	}
	if blocking {
		return signal.BlockingSnapshotCommand(connector, patterns...)
	}
	return signal.SnapshotCommand(connector, patterns...)
}
