package daemon

import (
	"errors"
	"sync/atomic"

	"cdcd/cluster"
	"cdcd/connector/config"
	"cdcd/connector/property"
	"cdcd/event"
	"cdcd/internal/base/relogin"
	"cdcd/internal/mark"
	"cdcd/internal/problem/stall"
	"cdcd/internal/server/monitor"
	"cdcd/offsets"
	"cdcd/source"
)

// storedConnector reads a connector's configuration from raft.
type storedConnector struct {
	node   *cluster.Node
	key    property.Key
	worker config.Worker
	name   string
}

func (c storedConnector) sealedConfig() (sealed []byte, version configVersion) {
	c.node.Read(func(s *offsets.State) { sealed, version = s.Config(c.name), configVersionOf(s, c.name) })
	return sealed, version
}

func (c storedConnector) parse(sealed []byte) (config.Config, error) {
	if sealed == nil { // a check can begin just before its monitor is stopped
		return config.Config{}, errors.New("the connector has been deleted")
	}
	props, err := openConfig(c.key, c.name, sealed)
	if err != nil {
		return config.Config{}, err
	}
	cfg, _, err := withoutSinkCheck(c.worker).ParseConfig(c.name, props)
	return cfg, err
}

func monitorConfig(cfg config.Config) *monitor.Config {
	return &monitor.Config{Name: cfg.Name, Source: cfg.Source(), Streams: cfg.Snapshot.Streams(), Filter: cfg.Filter}
}

// monitoredConnector implements [monitor.Connector] with the cluster's state.
type monitoredConnector struct {
	storedConnector

	findRecorder func(name string) *mark.Recorder

	archiver atomic.Pointer[startedArchiver] // nil if the archive is off
	failover atomic.Pointer[monitor.Failover]

	stalls stall.Set // those of the monitor and the archiver

	parsed  *monitor.Config
	version configVersion // version of the configuration cached in c.parsed
}

// Config returns the connector's monitoring configuration. The result is cached until the
// configuration changes or refresh is true, because parsing may call a secret store.
func (c *monitoredConnector) Config(refresh bool) (*monitor.Config, error) {
	sealed, version := c.sealedConfig()
	if c.parsed != nil && version == c.version && !refresh {
		return c.parsed, nil
	}
	cfg, err := c.parse(sealed)
	if err != nil {
		return nil, err
	}
	cfg.Keeper = relogin.New(func() (source.Credentials, error) {
		now, err := c.parse(sealed)
		return now.Source().Credentials(), err
	}, source.Credentials.Equal)
	c.parsed, c.version = monitorConfig(cfg), version
	return c.parsed, nil
}

// Frontier implements [monitor.Connector].
func (c *monitoredConnector) Frontier() (pos event.Position, known bool) {
	if a := c.archiver.Load(); a != nil {
		return a.Frontier()
	}
	return c.Position(), true
}

// ArchiveError implements [monitor.Connector].
func (c *monitoredConnector) ArchiveError() error {
	if a := c.archiver.Load(); a != nil {
		return a.ReadError()
	}
	return nil
}

// Failover implements [monitor.Connector].
func (c *monitoredConnector) Failover() monitor.Failover { return *c.failover.Load() }

// Position returns the binlog position stored in raft, which is about a second behind the
// position committed to Kafka.
func (c *monitoredConnector) Position() (pos event.Position) {
	c.node.Read(func(s *offsets.State) { pos = s.Offset(c.name).Position })
	return pos
}
