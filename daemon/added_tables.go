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

// configChange holds a connector's new configuration, its previous configuration and its stored
// position, which together show whether the change captures additional tables.
type configChange struct {
	worker   config.Worker
	name     string
	props    property.Map
	previous property.Map // previous configuration; nil if unknown
	stored   event.State
}

// readConfigChange pairs the new configuration, props, with the one stored in the cluster. Call
// it before storing props, which overwrites the previous configuration.
func readConfigChange(from registry, key property.Key, worker config.Worker, name string, props property.Map) configChange {
	c := configChange{worker: worker, name: name, props: props}
	var sealed []byte
	from.Read(func(s *offsets.State) { sealed, c.stored = s.LastConfig(name), s.Offset(name) })
	// On error c.previous is nil, which addedTables handles as an unknown configuration.
	c.previous, _ = openConfig(key, name, sealed)
	return c
}

// addedTables returns the newly captured tables whose existing rows would not be published, and
// the commands that snapshot them. It does not connect to the database server if the include
// and exclude lists are unchanged.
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

// previousFilter returns the table filter of the previous configuration, or nil if it is
// unknown. It takes only the include and exclude lists from that configuration, because ${...}
// references in the other properties may no longer resolve.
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
	return cfg.Filter.WithoutContracts()
}

// warnAddedTables warns about newly captured tables whose existing rows are not published. It
// logs one line for each command that the operator must run to snapshot them.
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
		log.Warn("the configuration adds tables whose existing rows are not published; to snapshot them, run the given command once the connector is streaming (cdcd.snapshot.new.tables=true automates this for future changes)",
			zap.String("connector", c.name), zap.Int("count", len(tables)), zap.Strings("tables", tables[:min(len(tables), maxNamed)]), zap.String("command", command))
	}
}

// AddedTables returns the tables that the new configuration would start to capture without
// publishing their existing rows, and the commands that snapshot those tables.
func (c connectWorker) AddedTables(ctx context.Context, name string, props property.Map) (tables, commands []string, err error) {
	return readConfigChange(c.node, c.key, c.settings.worker(), name, props).addedTables(ctx)
}
