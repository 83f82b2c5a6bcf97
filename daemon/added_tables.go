package daemon

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/http"
	"slices"
	"time"

	"go.uber.org/zap"

	"cdcd/api/connect"
	"cdcd/cluster"
	"cdcd/connector"
	"cdcd/connector/config"
	"cdcd/connector/property"
	"cdcd/event"
	"cdcd/internal/base/panics"
	"cdcd/internal/hide/edit"
	"cdcd/internal/mark"
	"cdcd/internal/mark/note"
	"cdcd/offsets"
)

// addedTablesTimeout limits how long a configuration change waits for the database server.
const addedTablesTimeout = 5 * time.Second

// filterProperties decide which tables are captured.
var filterProperties = []string{
	"database.include.list", "database.exclude.list", "table.include.list", "table.exclude.list",
	"database.whitelist", "database.blacklist", "table.whitelist", "table.blacklist",
}

// configChange holds a connector's new configuration, its previous configuration and its stored
// position, which together show whether the change captures additional tables.
type configChange struct {
	worker   config.Worker
	name     string
	props    property.Map
	previous property.Map // previous configuration; nil if unknown
	stored   event.State
	key      property.Key
	history  historyReader // may be nil
	level    offsets.Level
}

// readConfigChange pairs the new configuration, props, with the one stored in the cluster. Call
// it before storing props, which overwrites the previous configuration.
func readConfigChange(from registry, key property.Key, worker config.Worker, name string, props property.Map) configChange {
	c := configChange{worker: worker, name: name, props: props, key: key}
	if node, ok := from.(*cluster.Node); ok {
		store := node.Store(name, 0)
		c.history, c.level = store, store.Level()
	}
	var sealed []byte
	from.Read(func(s *offsets.State) { sealed, c.stored = s.LastConfig(name), s.Offset(name) })
	// On error c.previous is nil, which addedTables handles as an unknown configuration.
	c.previous, _ = openConfig(key, name, sealed)
	return c
}

// noteReplaced lets the connector's next start detect the change, even if no start has recorded the
// previous lists and topic names. Call it before storing the change.
func (c configChange) noteReplaced(ctx context.Context, to registry) error {
	if err := c.noteHiding(ctx, to); err != nil {
		return err
	}
	isRecorded := func(name string) bool {
		return slices.Contains(filterProperties, name) || config.IsRoutingProperty(name)
	}
	if c.level < offsets.Level4 || c.previous == nil || !slices.ContainsFunc(property.Changes(c.previous, c.props), isRecorded) {
		return nil
	}
	change := connector.TopicChange{Config: config.Config{Name: c.name}, Key: c.key, Stored: c.stored}
	change.History, _ = readHistory(ctx, c.history) // a damaged history must not block the edit, and an extra note is harmless
	var marks mark.Set
	to.Read(func(s *offsets.State) { marks = s.Marks(c.name).Clone() })
	update := change.NoteReplaced(&marks, func() (config.Config, error) { return c.parsePrevious(isRecorded) })
	if update.Len() == 0 {
		return nil
	}
	return to.Apply(ctx, offsets.UpdateMarks{Connector: c.name, Update: update})
}

// noteHiding is like noteReplaced for the hidden columns, which release 0.4 did not record.
func (c configChange) noteHiding(ctx context.Context, to registry) error {
	if c.level < offsets.Level4 || c.previous == nil || c.stored.Schema == 0 || !slices.ContainsFunc(property.Changes(c.previous, c.props), edit.IsProperty) {
		return nil
	}
	var rules string
	to.Read(func(s *offsets.State) { rules = note.HidingRules.Get(s.Marks(c.name)) })
	if rules != "" {
		return nil
	}
	rules = edit.UnknownNote
	if previous, err := c.parsePrevious(edit.IsProperty); err == nil {
		rules = edit.Encode(&previous, c.key, "")
	}
	notes := note.Map{}
	note.HidingRules.Set(notes, rules)
	return to.Apply(ctx, offsets.UpdateMarks{Connector: c.name, Update: mark.Update{Topics: notes}})
}

// addedTables returns the newly captured tables whose existing rows would not be published, and
// the commands that snapshot them. It does not connect to the database server if the include
// and exclude lists are unchanged.
func (c configChange) addedTables(ctx context.Context) (tables, commands []string, err error) {
	changed := slices.ContainsFunc(filterProperties, func(name string) bool { return c.previous[name] != c.props[name] })
	if c.stored.Position.IsZero() || (c.previous != nil && !changed) {
		return nil, nil, nil
	}
	cfg, err := c.parse()
	if err != nil {
		return nil, nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, addedTablesTimeout)
	defer cancel()
	return connector.AddedTables(ctx, cfg, c.previousFilter(), c.stored)
}

// movedTables is like addedTables, for the tables whose topics change.
func (c configChange) movedTables(ctx context.Context) (tables, commands []string, err error) {
	changed := slices.ContainsFunc(property.Changes(c.previous, c.props), config.IsRoutingProperty)
	if c.stored.Position.IsZero() || !changed {
		return nil, nil, nil
	}
	change := connector.TopicChange{Key: c.key, Stored: c.stored, Level: c.level}
	if change.Config, err = c.parse(); err != nil {
		return nil, nil, err
	}
	if previous, err := c.parsePrevious(config.IsRoutingProperty); err == nil {
		change.Previous, _ = previous.Routing()
	}
	ctx, cancel := context.WithTimeout(ctx, addedTablesTimeout)
	defer cancel()
	if c.history != nil {
		if change.History, err = readHistory(ctx, c.history); err != nil {
			return nil, nil, err
		}
	}
	return change.MovedTables(ctx)
}

// parse parses the new configuration. Over HTTP, an error is the client's.
func (c configChange) parse() (config.Config, error) {
	cfg, err := ParseConnector(zap.NewNop(), c.worker, c.name, c.props)
	if err != nil {
		return cfg, connect.ProblemOf(http.StatusBadRequest, err)
	}
	return cfg, nil
}

// previousFilter returns the table filter of the previous configuration, or nil if it is unknown.
func (c configChange) previousFilter() *config.Filter {
	cfg, err := c.parsePrevious(func(name string) bool { return slices.Contains(filterProperties, name) })
	if err != nil {
		return nil
	}
	return cfg.Filter.WithoutContracts()
}

// parsePrevious takes only the matching properties from the previous configuration, because ${...}
// references in the others may no longer resolve.
func (c configChange) parsePrevious(match func(name string) bool) (config.Config, error) {
	if c.previous == nil {
		return config.Config{}, errors.New("the previous configuration is unknown")
	}
	props := maps.Clone(c.props)
	maps.DeleteFunc(props, func(name, _ string) bool { return match(name) })
	for name, value := range c.previous {
		if match(name) {
			props[name] = value
		}
	}
	return ParseConnector(zap.NewNop(), c.worker, c.name, props)
}

// warnAddedTables warns about tables whose existing rows are not published, because they are newly
// captured or their topics change. It logs one line for each command that the operator must run to
// snapshot them.
func (c configChange) warnAddedTables(ctx context.Context, log *zap.Logger) {
	log = log.With(zap.String("connector", c.name))
	added, err1 := listWarningFields(ctx, c.addedTables)
	for _, fields := range added {
		log.Warn("the configuration adds tables whose existing rows are not published; to snapshot them, run the given command once the connector is streaming", fields...)
	}
	moved, err2 := listWarningFields(ctx, c.movedTables)
	for _, fields := range moved {
		log.Warn("the configuration changes the topics of tables, and the new topics lack the existing rows; to snapshot them, run the given command once the connector is streaming", fields...)
	}
	if err := cmp.Or(err1, err2); err != nil {
		log.Warn("cannot check whether the configuration adds tables or changes their topics; if it does, snapshot them to publish their existing rows", zap.Error(err))
	}
}

// listWarningFields returns the log fields for each command that find returns.
func listWarningFields(ctx context.Context, find func(context.Context) (tables, commands []string, err error)) (all [][]zap.Field, err error) {
	const maxNamed = 100
	var tables, commands []string
	if panicked := panics.Catch(func() { tables, commands, err = find(ctx) }); panicked != nil {
		return nil, panicked
	}
	if len(tables) > 0 && len(commands) == 0 {
		commands = []string{""}
	}
	for _, command := range commands {
		all = append(all, []zap.Field{zap.Int("count", len(tables)), zap.Strings("tables", tables[:min(len(tables), maxNamed)]), zap.String("command", command)})
	}
	return all, err
}

// AddedTables returns the tables that the new configuration would start to capture, or write to
// other topics, without publishing their existing rows. It also returns the commands that snapshot
// those tables.
func (c connectWorker) AddedTables(ctx context.Context, name string, props property.Map) (tables, commands []string, err error) {
	change := readConfigChange(c.node, c.key, c.settings.worker(), name, props)
	moved, movedCommands, err := change.movedTables(ctx)
	if err != nil {
		return nil, nil, err
	}
	tables, commands, err = change.addedTables(ctx)
	// A new prefix also moves the added tables, and they need only one snapshot.
	if len(moved) > 0 && !slices.ContainsFunc(tables, func(table string) bool { return !slices.Contains(moved, table) }) {
		return moved, movedCommands, nil
	}
	tables = append(tables, moved...)
	slices.Sort(tables)
	return slices.Compact(tables), append(commands, movedCommands...), err
}
