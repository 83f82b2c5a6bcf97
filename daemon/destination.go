package daemon

import (
	"cmp"
	"fmt"
	"maps"
	"strings"

	"cdcd/connector/config"
	"cdcd/connector/configfile"
	"cdcd/connector/property"
	"cdcd/event"
	"cdcd/internal/problem"
	"cdcd/offsets"
	"cdcd/sink/target"
)

// These properties are a connector's destination. A stored configuration without them means Kafka.
const (
	sinkTypeProperty  = "cdcd.sink.type"
	tenantProperty    = pulsarPrefix + "tenant"
	namespaceProperty = pulsarPrefix + "namespace"
)

// errDestinationEdit means that a connector file would leave the published records behind.
var errDestinationEdit = problem.New("file.destination", "cannot change the connector's destination")

func (c Config) hasKafka() bool { return c.Kafka["bootstrap.servers"] != "" }

// hasSink is false only for an invalid or zero Config.
func (c Config) hasSink() bool { return c.hasKafka() || len(c.Pulsar) > 0 }

func sinkTypeOf(props property.Map) string {
	return strings.ToLower(strings.TrimSpace(props[sinkTypeProperty]))
}

// PinDestination returns the configuration to store for a submitted connector. For Pulsar it
// adds the node's default sink type, tenant and namespace, so that another node or an edit of
// cdcd.yaml cannot redirect the connector. It does not modify props.
func (c Config) PinDestination(props property.Map) property.Map {
	byDefault := sinkTypeOf(props) == "" && !c.hasKafka() && len(c.Pulsar) > 0
	if props == nil || (!byDefault && sinkTypeOf(props) != pulsarType) {
		return props
	}
	props = maps.Clone(props)
	props[sinkTypeProperty] = pulsarType
	props[tenantProperty] = cmp.Or(strings.TrimSpace(props[tenantProperty]), c.Pulsar["tenant"], "public")
	props[namespaceProperty] = cmp.Or(strings.TrimSpace(props[namespaceProperty]), c.Pulsar["namespace"], "default")
	return props
}

// checkSink implements [config.Worker.CheckSink].
func (c Config) checkSink(cfg config.Config) ([]property.Warning, []property.Error) {
	if cfg.SinkType == pulsarType {
		return c.checkConnectorPulsar(cfg)
	}
	if own := cfg.Sink.Kafka; c.hasSink() && !c.hasKafka() && (own == nil || own.Brokers == nil) {
		return nil, []property.Error{{Name: "producer.override.bootstrap.servers", Text: "is required, because the connector writes to Kafka and cdcd.yaml has no kafka.bootstrap.servers"}}
	}
	return nil, nil
}

// withoutSinkCheck returns a worker for tasks that publish nothing, such as a reset or the
// archiver. They also work on a node whose cdcd.yaml lacks the connector's sink.
func withoutSinkCheck(w config.Worker) config.Worker {
	w.CheckSink = nil
	return w
}

// checkDestinationEdit refuses another destination for a connector that has a position, because
// the new topics would silently lack all earlier rows.
func checkDestinationEdit(connector string, state event.State, stored, next property.Map) error {
	if stored == nil || state.Position.IsZero() {
		return nil
	}
	for _, name := range []string{sinkTypeProperty, tenantProperty, namespaceProperty} {
		was, now := stored[name], next[name]
		if name == sinkTypeProperty {
			was, now = cmp.Or(sinkTypeOf(stored), "kafka"), cmp.Or(sinkTypeOf(next), "kafka")
		}
		if was != now {
			return property.Error{Name: name, Text: fmt.Sprintf("cannot change from %s to %s while the connector has a position; set %s=%s, use a new connector name, or first stop the connector and run %s",
				was, now, name, was, target.ResetCommand(connector, "now"))}
		}
	}
	return nil
}

// checkStoredDestination applies checkDestinationEdit to the local raft state.
func checkStoredDestination(r registry, key property.Key, name string, next property.Map) error {
	var sealed []byte
	var state event.State
	r.Read(func(s *offsets.State) { sealed, state = s.LastConfig(name), s.Offset(name) })
	return checkDestinationEdit(name, state, openPublicConfig(key, name, sealed), next)
}

func (s submission) checkDestination(f configfile.Connector) error {
	if err := checkStoredDestination(s.registry, s.key, f.Name, f.Config); err != nil {
		return fmt.Errorf("%s: %w:\n%w", f.Path, errDestinationEdit, err)
	}
	return nil
}
