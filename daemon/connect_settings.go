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

// Settings returns what was stored of connectors before the call. One whose secrets do not
// open here has no properties among all.
func (c connectWorker) Settings(ctx context.Context, names ...string) (map[string]connect.Settings, error) {
	if err := c.node.Sync(ctx); err != nil {
		return nil, unavailable(err)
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
		default: // the others are to be seen all the same
			settings.Config = property.Map{}
		}
		all[name] = settings
	}
	return all, nil
}

// Configure seals a configuration, and stores it if the connector still has the revision over.
func (c connectWorker) Configure(ctx context.Context, name string, config property.Map, over uint64, t offsets.Target) error {
	sealed, err := sealConfig(c.key, name, config)
	if err != nil {
		return &connect.Problem{Code: 400, Message: err.Error()}
	}
	var revision uint64
	var known []byte
	c.node.Read(func(s *offsets.State) { revision, known = s.Revision(name), s.Config(name) })
	change := offsets.Configure{Connector: name, Config: sealed, Over: over, Target: t}
	if replaced, err := openConfig(c.key, name, known); err == nil && revision == over {
		change.Replaces = c.key.Digest(name, replaced)
	}
	pending := readConfigChange(c.node, c.key, c.settings.worker(), name, config)
	if err := c.node.Apply(ctx, change); err != nil {
		return unavailable(err)
	}
	pending.warnAddedTables(context.WithoutCancel(ctx), c.log) // the change is stored, even if the client has disconnected
	return nil
}

// Parse reads a configuration as the connector's start does.
func (c connectWorker) Parse(name string, config property.Map) (config.Config, error) {
	cfg, _, err := c.settings.worker().ParseConfig(name, config)
	return cfg, err
}

// Reach logs in to a connector's server.
func (c connectWorker) Reach(ctx context.Context, cfg config.Config) error {
	server, err := source.Dial(ctx, cfg.Source())
	if err != nil {
		return err
	}
	return server.Close()
}

// Restart has a connector begin anew where it is.
func (c connectWorker) Restart(ctx context.Context, name string) error {
	return unavailable(c.Admin.Restart(ctx, name))
}

// ForgetTopics has the cluster forget which topics a connector has written to.
func (c connectWorker) ForgetTopics(ctx context.Context, name string) error {
	return unavailable(c.node.Apply(ctx, offsets.NoteTopics{Connector: name, Anew: true}))
}

// kafkaCluster is the Kafka cluster that the daemon writes to.
type kafkaCluster struct {
	config kafka.Config

	mu sync.Mutex // guards id
	id string     // "" until a broker has told it
}

// clusterIDTimeout is how long a broker may take to tell the id of its cluster.
const clusterIDTimeout = 2 * time.Second

// KafkaCluster returns the id of the Kafka cluster, "" while no broker tells it.
func (c connectWorker) KafkaCluster(ctx context.Context) string {
	c.kafka.mu.Lock()
	defer c.kafka.mu.Unlock()
	if c.kafka.id == "" {
		ctx, cancel := context.WithTimeout(ctx, clusterIDTimeout)
		defer cancel()
		c.kafka.id, _ = kafka.ClusterID(ctx, c.kafka.config) // the next call asks again
	}
	return c.kafka.id
}
