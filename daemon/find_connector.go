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

// Finder loads a connector for a command that connects to its database, sink or stores.
type Finder struct {
	Config Config  // supplies the sink's login, and resolves references
	Node   NodeAPI // nil for the cluster port
}

const startOrUseFile = "start the daemon, or use --file"

// FindConnector calls [Finder.FindConnector] with the cdcd.yaml at path.
func FindConnector(ctx context.Context, path, name, file string) (config.Config, kafka.Target, error) {
	cfg, err := LoadConfig(path)
	if err != nil {
		return config.Config{}, kafka.Target{}, err
	}
	return Finder{Config: cfg}.FindConnector(ctx, name, file)
}

// FindConnector returns a connector's configuration, without the database password, and its Kafka
// settings. The connector is read from file or, if that is empty, from the running cluster. The Kafka
// settings are zero for another sink.
func (f Finder) FindConnector(ctx context.Context, name, file string) (config.Config, kafka.Target, error) {
	a, err := f.find(ctx, name, file)
	if err != nil {
		return config.Config{}, kafka.Target{}, err
	}
	cfg, target, err := f.resolve(name, a, false)
	if err == nil && file == "" {
		err = f.checkSystems(ctx, cfg, target, kafkaSystem, storeSystem)
	}
	return cfg, target, err
}

// FindArchive is like FindConnector, but fails unless this machine can open the connector's archive.
func (f Finder) FindArchive(ctx context.Context, name, file string) (config.Config, error) {
	a, err := f.find(ctx, name, file)
	if err != nil {
		return config.Config{}, err
	}
	cfg, _, err := f.resolve(name, a, false)
	switch {
	case err != nil:
	case cfg.Archive == nil:
		err = fmt.Errorf("connector %s does not set cdcd.archive.enabled=true; for an archive that it used earlier, pass that configuration with --file", name)
	case a.DataDir != "" && a.DataDir != locateDataDir(f.Config) && (cfg.Archive.LocalDir != "" || len(cfg.Archive.Keys) == 0):
		err = fmt.Errorf("the archive of connector %s, or its key, is in %s; run the command on that node", name, a.DataDir)
	}
	return cfg, err
}

func (f Finder) find(ctx context.Context, name, file string) (appliedConnector, error) {
	if file != "" {
		found, err := readNamedConnector(file, name)
		return appliedConnector{Config: f.Config.PinDestination(found.Config)}, err
	}
	a, err := f.fetchApplied(ctx, name, startOrUseFile)
	if err == nil && a.Stored.Config == nil {
		err = fmt.Errorf("unknown connector %q; for a deleted connector, use --file", name)
	}
	return a, err
}

// resolve decrypts and parses a configuration.
func (f Finder) resolve(name string, a appliedConnector, needsDatabase bool) (_ config.Config, _ kafka.Target, err error) {
	if a.Config, err = f.openProperties(name, a); err != nil {
		return config.Config{}, kafka.Target{}, err
	}
	if !needsDatabase {
		delete(a.Config, "database.password") // its reference may not resolve in the operator's shell
	}
	s, err := parseSettings(f.Config, f.Config.ConnectorWorker(), []configfile.Connector{{Name: name, Config: a.Config}}, zap.NewNop())
	if err != nil && needsDatabase {
		err = fmt.Errorf("%w\nrun the command as the daemon's user and with its environment", err)
	}
	if err := cmp.Or(err, a.checkShared(s)); err != nil {
		return config.Config{}, kafka.Target{}, err
	}
	if s.connectors[0].SinkType != "" {
		return s.connectors[0], kafka.Target{}, nil
	}
	return s.connectors[0], s.connectors[0].KafkaTarget(s.Kafka, f.Config.Cluster.Name, nil), nil
}

// openProperties returns a connector's decrypted properties.
func (f Finder) openProperties(name string, a appliedConnector) (map[string]string, error) {
	if a.Config != nil {
		return a.Config, nil
	}
	key, keyErr := secretKey(f.Config, nil) // needed only if the configuration contains secrets
	props, err := openConfig(key, name, a.Stored.Config)
	if err != nil {
		return nil, cmp.Or(keyErr, err)
	}
	return props, nil
}

// FetchPosition calls [Finder.FetchPosition] with the cdcd.yaml at path.
func FetchPosition(ctx context.Context, path, name string) (event.Position, error) {
	cfg, err := LoadConfig(path)
	if err != nil {
		return event.Position{}, err
	}
	return Finder{Config: cfg}.FetchPosition(ctx, name)
}

// FetchPosition returns a connector's stored position from the running cluster, or zero if it has none.
func (f Finder) FetchPosition(ctx context.Context, name string) (event.Position, error) {
	a, err := f.fetchApplied(ctx, name, startOrUseFile)
	return a.Stored.Offset.Position, err
}

// fetchApplied ignores the connectors directory, because an edited file may name a Kafka cluster that
// the connector has never used. It does not open a stopped node's data directory, because a scheduled
// command could then keep the daemon from starting. It appends fix to an error of the cluster port.
func (f Finder) fetchApplied(ctx context.Context, name, fix string) (appliedConnector, error) {
	if f.Node != nil {
		return httpAdmin{f.Node}.loadApplied(ctx, name)
	}
	client, err := cluster.Dial(ctx, f.Config.ClusterConfig())
	if err != nil {
		return appliedConnector{}, err
	}
	defer client.Close()
	a, err := portAdmin{NewAdmin(client), client}.loadApplied(ctx, name)
	if err != nil {
		return a, fmt.Errorf("load connector %s from the cluster: %w; %s", name, err, fix)
	}
	return a, nil
}

func readNamedConnector(file, name string) (configfile.Connector, error) {
	all := configfile.Reader{All: true}.File(file)
	if len(all) == 0 {
		return configfile.Connector{}, fmt.Errorf("%s defines no connector; pass a connector file", file)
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
