package daemon

import (
	"cmp"
	"context"
	"strings"

	"go.uber.org/zap"

	"cdcd/api"
	"cdcd/api/connect"
	"cdcd/cluster"
	"cdcd/connector"
	"cdcd/connector/property"
	"cdcd/connector/signal"
	"cdcd/offsets"
	"cdcd/sink/format"
)

// connectWorker lets the Kafka Connect REST API read and change the cluster.
type connectWorker struct {
	Admin

	node     *cluster.Node
	key      property.Key // encrypts secrets in stored configurations
	kafka    *kafkaCluster
	settings Settings
	log      *zap.Logger
}

var (
	_ api.Connectors = connectWorker{}
	_ connect.Worker = connectWorker{}
)

// All returns the status of every connector.
func (c connectWorker) All(ctx context.Context) (map[string]api.Connector, error) {
	states, err := c.States(ctx)
	if err != nil {
		return nil, err
	}
	all := map[string]api.Connector{}
	for name, s := range states {
		all[name] = api.Connector{Target: s.Target, Node: s.Node, Phase: s.Phase, Reason: s.Reason}
	}
	return all, nil
}

// States returns the connectors as the leader sees them.
func (c connectWorker) States(ctx context.Context) (map[string]connect.Connector, error) {
	v, err := c.cluster.LeaderView(ctx)
	if err != nil {
		return nil, wrapUnavailable(err)
	}
	all := map[string]connect.Connector{}
	for name, one := range v.Connectors {
		all[name] = connect.Connector{
			Target: parseTarget(one.Target), Node: one.Node, Phase: connector.Phase(one.Phase), Reason: one.Error,
			Leader: v.Leader, Rested: one.Rested,
		}
	}
	return all, nil
}

// parseTarget is the inverse of [offsets.Target.String].
func parseTarget(text string) offsets.Target {
	if text == offsets.Running.String() {
		return offsets.Running
	}
	return offsets.Target(text)
}

// SetTarget sets a connector's target state.
func (c connectWorker) SetTarget(ctx context.Context, name string, t offsets.Target) error {
	return wrapUnavailable(c.Admin.SetTarget(ctx, name, t))
}

// Signal sends a signal to a connector, on whichever node it runs.
func (c connectWorker) Signal(ctx context.Context, name string, m signal.Message) error {
	return translateSignalError(c.cluster.Deliver(ctx, name, m.Text()))
}

// Delete deletes a connector.
func (c connectWorker) Delete(ctx context.Context, name string) error {
	return wrapUnavailable(c.Admin.Delete(ctx, name))
}

// DebeziumVersion returns the Debezium version whose record format a connector reproduces.
// Status requests must be fast, so it reads the local raft state and contacts no secret store.
// It returns the default version if debezium.version cannot be resolved that way.
func (c connectWorker) DebeziumVersion(name string) string {
	const key = "debezium.version"
	// Ignore the error, because the connector itself reports an unreadable configuration.
	props, _ := openConfig(c.key, name, storedConfig(c.node, name))
	worker := c.settings.Config.ConnectorWorker()
	release := cmp.Or(strings.TrimSpace(props[key]), worker.Properties[key])
	if !property.Asks(property.Map{key: release}) {
		release, _ = worker.References.Resolve(release)
	}
	return format.Release(strings.TrimSpace(release)).Version()
}
