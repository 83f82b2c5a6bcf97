package connect

import (
	"context"

	"cdcd/connector"
	"cdcd/connector/config"
	"cdcd/connector/property"
	"cdcd/offsets"
)

// Connector is the current state of a connector.
type Connector struct {
	Target offsets.Target
	Node   string          // "" while the connector is unassigned
	Phase  connector.Phase // lifecycle phase; "" until the node reports one
	Reason string          // why the connector makes no progress
	// Leader is the ID of the raft leader. The REST API reports it as the worker_id of an
	// unassigned connector.
	Leader string
	// Rested is true if the connector has not run since it was stopped. It is also true if the
	// connector was created paused or stopped and has never run. If Rested is true, the REST
	// API lists no task for a paused connector.
	Rested bool
}

// Settings are a connector's configuration.
type Settings struct {
	Config property.Map // as submitted, with unmasked secrets
	// Revision changes with each new configuration. It is never 0.
	Revision uint64
	Topics   []string // sorted topics that the connector has written to
}

// Worker gives the Kafka Connect routes access to the whole cluster. A change is durable when
// its method returns. Methods return offsets.ErrUnknownConnector for an unknown connector, and
// connector.ErrUnavailable while the cluster has no leader.
type Worker interface { //nolint:interfacebloat // one interface serves the whole REST API
	// States returns the state of every connector.
	States(ctx context.Context) (map[string]Connector, error)
	// Settings returns the settings of the named connectors that exist, or of all connectors if
	// names is empty.
	Settings(ctx context.Context, names ...string) (map[string]Settings, error)
	// Configure creates a connector or replaces its configuration. To create a connector with
	// target state t, pass over=0. To replace a configuration, pass its current revision.
	// Configure returns offsets.ErrChanged if the revision does not match.
	Configure(ctx context.Context, name string, config property.Map, over uint64, t offsets.Target) error
	// Parse parses a configuration in the same way as a starting connector.
	Parse(name string, config property.Map) (config.Config, error)
	// Reach tests the login to the connector's database server.
	Reach(ctx context.Context, c config.Config) error
	SetTarget(ctx context.Context, name string, t offsets.Target) error
	// Restart restarts a connector unless it is paused or stopped.
	Restart(ctx context.Context, name string) error
	Delete(ctx context.Context, name string) error
	// ForgetTopics clears the list of topics that a connector has written to.
	ForgetTopics(ctx context.Context, name string) error
	// Place returns the position at which a connector resumes, or nil if it has none.
	Place(ctx context.Context, name string) (*Place, error)
	// Move waits for a stopped connector to exit, and sets its position. It returns a [Problem]
	// if the server cannot stream from that position.
	Move(ctx context.Context, name string, to connector.Target) error
	// SetLogger sets a log level on the other nodes.
	SetLogger(ctx context.Context, name, level string) error
	// KafkaCluster returns the Kafka cluster id, or "" if it is unknown.
	KafkaCluster(ctx context.Context) string
}
