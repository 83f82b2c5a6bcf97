package daemon

import (
	"context"
	"maps"
	"slices"
	"time"

	"go.uber.org/zap"

	"cdcd/connector"
	"cdcd/connector/config"
	"cdcd/connector/property"
	"cdcd/event"
	"cdcd/internal/panics"
	"cdcd/offsets"
)

// addedTablesTimeout limits how long a configuration change waits for the database server.
const addedTablesTimeout = 5 * time.Second

// filterProperties decide which tables are captured.
var filterProperties = []string{
	"database.include.list", "database.exclude.list", "table.include.list", "table.exclude.list",
	"database.whitelist", "database.blacklist", "table.whitelist", "table.blacklist",
}

// configChange is a connector's new configuration, with its previous one and its state.
type configChange struct {
	worker   config.Worker
	name     string
	props    property.Map
	previous property.Map // nil if unknown
	stored   event.State
}

// readConfigChange must be called before props is stored.
func readConfigChange(from registry, key property.Key, worker config.Worker, name string, props property.Map) configChange {
	c := configChange{worker: worker, name: name, props: props}
	var sealed []byte
	from.Read(func(s *offsets.State) { sealed, c.stored = s.LastConfig(name), s.Offset(name) })
	c.previous, _ = openConfig(key, name, sealed) // addedTables reports a missing configuration
	return c
}

// addedTables returns the result of [connector.AddedTables]. It connects to the database server
// only if an include or exclude list has changed.
func (c configChange) addedTables(ctx context.Context) (tables, commands []string, err error) {
	changed := slices.ContainsFunc(filterProperties, func(name string) bool { return c.previous[name] != c.props[name] })
	if c.stored.Position.IsZero() || c.previous != nil && !changed {
		return nil, nil, nil
	}
	cfg, err := ParseConnector(zap.NewNop(), c.worker, c.name, c.props)
	if err != nil {
		return nil, nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, addedTablesTimeout)
	defer cancel()
	return connector.AddedTables(ctx, cfg, c.previousFilter(), c.stored)
}

// previousFilter returns nil if the filter is unknown. It parses only the previous lists,
// because other references of the previous configuration may no longer resolve.
func (c configChange) previousFilter() *config.Filter {
	if c.previous == nil {
		return nil
	}
	props := maps.Clone(c.props)
	for _, name := range filterProperties {
		delete(props, name)
		if list, ok := c.previous[name]; ok {
			props[name] = list
		}
	}
	cfg, err := ParseConnector(zap.NewNop(), c.worker, c.name, props)
	if err != nil {
		return nil
	}
	return cfg.Filter
}

// warnAddedTables logs the added tables, with one line for each command.
func (c configChange) warnAddedTables(ctx context.Context, log *zap.Logger) {
	const maxNamed = 100
	var tables, commands []string
	var err error
	if panicked := panics.Catch(func() { tables, commands, err = c.addedTables(ctx) }); panicked != nil {
		err = panicked
	}
	if err != nil {
		log.Warn("cannot check whether the configuration adds tables; if it does, snapshot them to publish their existing rows",
			zap.String("connector", c.name), zap.Error(err))
	}
	if len(tables) > 0 && len(commands) == 0 {
		commands = []string{""}
	}
	for _, command := range commands {
		log.Warn("the configuration adds tables whose existing rows are not published; run the command once the connector streams",
			zap.String("connector", c.name), zap.Int("count", len(tables)), zap.Strings("tables", tables[:min(len(tables), maxNamed)]), zap.String("command", command))
	}
}

// AddedTables returns the tables that a configuration would add without their existing rows,
// and the commands that snapshot them.
func (c connectWorker) AddedTables(ctx context.Context, name string, props property.Map) (tables, commands []string, err error) {
	return readConfigChange(c.node, c.key, c.settings.worker(), name, props).addedTables(ctx)
}
