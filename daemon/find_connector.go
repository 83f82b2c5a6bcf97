package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"go.uber.org/zap"

	"cdcd/cluster"
	"cdcd/connector/config"
	"cdcd/connector/configfile"
	"cdcd/event"
	"cdcd/sink/kafka"
)

// FindConnector returns a connector's configuration, without the database password, and its Kafka
// settings. The path argument is the location of cdcd.yaml. The connector is read from file or, if
// that is empty, from the running cluster. The Kafka settings are zero for another sink.
func FindConnector(ctx context.Context, path, name, file string) (config.Config, kafka.Target, error) {
	cfg, err := LoadConfig(path)
	if err != nil {
		return config.Config{}, kafka.Target{}, err
	}
	var found configfile.Connector
	if file == "" {
		found, err = fetchAppliedConnector(ctx, cfg, name)
	} else {
		found, err = readNamedConnector(file, name)
		found.Config = cfg.PinDestination(found.Config)
	}
	if err != nil {
		return config.Config{}, kafka.Target{}, err
	}
	delete(found.Config, "database.password") // its reference may not resolve in the operator's shell
	return resolveConnector(cfg, found)
}

func resolveConnector(cfg Config, found configfile.Connector) (config.Config, kafka.Target, error) {
	s, err := parseSettings(cfg, cfg.ConnectorWorker(), []configfile.Connector{found}, zap.NewNop())
	if err != nil {
		return config.Config{}, kafka.Target{}, err
	}
	if s.connectors[0].SinkType != "" {
		return s.connectors[0], kafka.Target{}, nil
	}
	return s.connectors[0], s.connectors[0].KafkaTarget(s.Kafka, cfg.Cluster.Name, nil), nil
}

// fetchAppliedConnector ignores the connectors directory, because an edited file may name a Kafka
// cluster that the connector has never used. It does not open a stopped node's data directory,
// because a scheduled command could then keep the daemon from starting.
func fetchAppliedConnector(ctx context.Context, cfg Config, name string) (configfile.Connector, error) {
	found := configfile.Connector{Name: name}
	stored, err := fetchStored(ctx, cfg, name, "start the daemon, or use --file")
	if err != nil {
		return found, err
	}
	if stored.Config == nil {
		return found, fmt.Errorf("unknown connector %q; for a deleted connector, use --file", name)
	}
	return unsealConnector(cfg, name, stored.Config)
}

func unsealConnector(cfg Config, name string, sealed []byte) (configfile.Connector, error) {
	key, keyErr := secretKey(cfg, nil) // needed only if the configuration contains secrets
	props, err := openConfig(key, name, sealed)
	if err != nil {
		return configfile.Connector{}, cmp.Or(keyErr, err)
	}
	return configfile.Connector{Name: name, Config: props}, nil
}

// FetchPosition returns a connector's stored position from the running cluster, or zero if it has
// none. The path argument is the location of cdcd.yaml.
func FetchPosition(ctx context.Context, path, name string) (event.Position, error) {
	cfg, err := LoadConfig(path)
	if err != nil {
		return event.Position{}, err
	}
	stored, err := fetchStored(ctx, cfg, name, "start the daemon, or use --file")
	return stored.Offset.Position, err
}

// fetchStored appends fix to the error for an unavailable cluster.
func fetchStored(ctx context.Context, cfg Config, name, fix string) (cluster.Stored, error) {
	sc := &StoredConnector{config: config.Config{Name: name}}
	if err := sc.dial(ctx, cfg); err != nil {
		return cluster.Stored{}, err
	}
	defer sc.Close()
	stored, err := sc.loadFromRaft(ctx)
	if err != nil {
		return stored, fmt.Errorf("load connector %s from the cluster: %w; %s", name, err, fix)
	}
	return stored, nil
}

func readNamedConnector(file, name string) (configfile.Connector, error) {
	all := configfile.Reader{All: true}.File(file)
	if len(all) == 0 {
		return configfile.Connector{}, fmt.Errorf("%s defines no connector", file)
	}
	var errs []error
	for _, c := range all {
		errs = append(errs, c.Err)
	}
	found, err := findConnectorFile(all, name)
	if err != nil {
		return found, cmp.Or(errors.Join(errs...), err)
	}
	return found, found.Err
}
