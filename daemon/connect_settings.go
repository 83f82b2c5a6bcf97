package daemon

import (
	"context"
	"slices"
	"sync"
	"time"

	"cdcd/api/connect"
	"cdcd/connector/config"
	"cdcd/connector/property"
	"cdcd/offsets"
	"cdcd/sink/kafka"
	"cdcd/source"
)

// Settings returns the stored settings of the named connectors, or of all connectors if none is
// named. It reflects every change made before the call. If this node cannot decrypt a
// configuration, a request by name fails, while a request for all connectors returns that
// configuration empty.
func (c connectWorker) Settings(ctx context.Context, names ...string) (map[string]connect.Settings, error) {
	if err := c.node.Sync(ctx); err != nil {
		return nil, wrapUnavailable(err)
	}
	stored, all := map[string][]byte{}, map[string]connect.Settings{}
	c.node.Read(func(s *offsets.State) {
		for _, name := range s.Connectors() {
			if config := s.Config(name); config != nil && (len(names) == 0 || slices.Contains(names, name)) {
				stored[name], all[name] = config, connect.Settings{Revision: s.Revision(name), Topics: s.Topics(name)}
			}
		}
	})
	for name, config := range stored {
		settings := all[name]
		opened, err := openConfig(c.key, name, config)
		switch {
		case err == nil:
			settings.Config = opened
		case len(names) > 0:
			return nil, err
		default: // still list the other connectors
			settings.Config = property.Map{}
		}
		all[name] = settings
	}
	return all, nil
}

// Configure encrypts a configuration's secrets and stores it, if the connector's revision still
// equals expectedRevision.
func (c connectWorker) Configure(ctx context.Context, name string, config property.Map, expectedRevision uint64, t offsets.Target) error {
	config = c.settings.Config.PinDestination(config)
	sealed, err := sealConfig(c.key, name, config)
	if err != nil {
		return connect.ProblemOf(400, err)
	}
	var revision uint64
	var stored []byte
	c.node.Read(func(s *offsets.State) { revision, stored = s.Revision(name), s.Config(name) })
	change := offsets.Configure{Connector: name, Config: sealed, Over: expectedRevision, Target: t}
	if replaced, err := openConfig(c.key, name, stored); err == nil && revision == expectedRevision {
		change.Replaces = c.key.Digest(name, replaced)
	}
	pending := readConfigChange(c.node, c.key, c.settings.worker(), name, config)
	if err := pending.noteReplaced(ctx, c.node); err != nil {
		return wrapUnavailable(err)
	}
	if err := c.node.Apply(ctx, change); err != nil {
		return wrapUnavailable(err)
	}
	// The change is already stored, so log the warning even if the client has disconnected.
	pending.warnAddedTables(context.WithoutCancel(ctx), c.log)
	return nil
}

// Parse parses a submitted configuration in the same way as a starting connector.
func (c connectWorker) Parse(name string, config property.Map) (config.Config, error) {
	cfg, _, err := c.settings.worker().ParseConfig(name, c.settings.Config.PinDestination(config))
	return cfg, err
}

// CheckDestinationEdit rejects a configuration that would redirect a connector with a position.
func (c connectWorker) CheckDestinationEdit(name string, config property.Map) error {
	return checkStoredDestination(c.node, c.key, name, c.settings.Config.PinDestination(config))
}

// Reach checks that the connector can log in to its database server.
func (c connectWorker) Reach(ctx context.Context, cfg config.Config) error {
	server, err := source.Dial(ctx, cfg.Source())
	if err != nil {
		return err
	}
	return server.Close()
}

// Restart restarts a connector.
func (c connectWorker) Restart(ctx context.Context, name string) error {
	return wrapUnavailable(c.Admin.Restart(ctx, name))
}

// ForgetTopics clears the list of topics that a connector has written to.
func (c connectWorker) ForgetTopics(ctx context.Context, name string) error {
	return wrapUnavailable(c.node.Apply(ctx, offsets.NoteTopics{Connector: name, Anew: true}))
}

// kafkaCluster is the Kafka cluster that the daemon writes to.
type kafkaCluster struct {
	config kafka.Config

	mu sync.Mutex // guards id
	id string     // empty until fetched from a broker
}

// clusterIDTimeout limits the request for the Kafka cluster ID.
const clusterIDTimeout = 2 * time.Second

// KafkaCluster returns the Kafka cluster ID, or "" if no broker has responded yet.
func (c connectWorker) KafkaCluster(ctx context.Context) string {
	c.kafka.mu.Lock()
	defer c.kafka.mu.Unlock()
	if c.kafka.id == "" && len(c.kafka.config.Brokers) > 0 {
		ctx, cancel := context.WithTimeout(ctx, clusterIDTimeout)
		defer cancel()
		c.kafka.id, _ = kafka.ClusterID(ctx, c.kafka.config) // the next call retries
	}
	return c.kafka.id
}
