package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"go.uber.org/zap"

	"cdcd/connector"
	"cdcd/connector/config"
	"cdcd/connector/configfile"
	"cdcd/connector/property"
	"cdcd/internal/base/panics"
	"cdcd/sink/kafka"
	"cdcd/sink/target"
)

// Settings is a daemon's validated configuration.
type Settings struct {
	Config     Config
	Kafka      kafka.Config
	connectors []config.Config
	files      []configfile.Connector // the valid connector files
	rejected   rejectedFiles          // the invalid connector files

	// These fields are set only if the connectors directory is watched.
	path          string // the location of cdcd.yaml
	scan          directoryScan
	watchInterval time.Duration

	knownBrokers *kafka.Clusters // Kafka brokers seen so far; nil outside a running daemon
}

func (s Settings) watchesFiles() bool { return s.watchInterval > 0 }

// sinkTarget chooses the system that a connector writes to.
func (s Settings) sinkTarget(cfg config.Config) target.Target {
	if cfg.SinkType == pulsarType {
		return pulsarTarget{s.Config, cfg, cmp.Or(s.Kafka.Logger, zap.NewNop()).With(zap.String("connector", cfg.Name))}
	}
	return cfg.KafkaTarget(s.Kafka, s.Config.Cluster.Name, s.knownBrokers)
}

// Examine checks a connector's database server, sink, schema registries, object stores
// and work directory. It changes nothing, except for temporary test objects.
func (s Settings) Examine(ctx context.Context, cfg config.Config) []connector.CheckResult {
	all := connector.ExamineWith(ctx, cfg, s.sinkTarget(cfg))
	if cfg.Archive != nil {
		all = append(all, connector.CheckResult{Part: "archive", Report: s.examineArchive(ctx, cfg.Archive)})
	}
	if cfg.Repair.IsEnabled() {
		all = append(all, connector.CheckResult{Part: "work directory", Report: s.Config.examineWorkDir(estimateLargestTable(ctx, cfg))})
	}
	return all
}

// LoadSettings reads cdcd.yaml and the connector files. It fails only if cdcd.yaml is invalid;
// the error then also lists the problems of the connector files.
func LoadSettings(path string, log *zap.Logger) (Settings, error) {
	cfg, err1 := LoadConfig(path)
	scan := scanConnectors(cfg, path)
	s, err2 := NewSettings(cfg, nil, log)
	cfg.Connectors.logSkipped(log, scan.skipped)
	storeUnavailable := false
	s.files, s.rejected = scan.validate(func(f configfile.Connector) error {
		if err := s.checkFile(f, &storeUnavailable, log); !errors.Is(err, errStoreUnavailable) {
			return err
		}
		return nil // the file is validated when its connector starts
	})
	if cfg.Connectors.Watch {
		s.path, s.scan, s.watchInterval = path, scan, watchInterval
	}
	if err := errors.Join(err1, scan.err, err2); err != nil {
		return s, errors.Join(err, s.rejected.joinErrors())
	}
	return s, nil
}

// NewSettings validates a configuration and connector files that are already in memory. It
// ignores connectors.watch.
func NewSettings(cfg Config, files []configfile.Connector, log *zap.Logger) (Settings, error) {
	files = slices.Clone(files)
	for i := range files {
		files[i].Config = cfg.PinDestination(files[i].Config)
	}
	s, err := parseSettings(cfg, cfg.ConnectorWorker(), files, log)
	return s, errors.Join(err, cfg.checkNodePulsar(cfg.references(), log))
}

// parseSettings is NewSettings for a command that does not connect to Pulsar, and whose
// connectors already have their destination.
func parseSettings(cfg Config, worker config.Worker, files []configfile.Connector, log *zap.Logger) (Settings, error) {
	base, err1 := kafka.ReadProperties("kafka.", cfg.Kafka, worker.References.Resolve)
	base.Logger = log
	warnings, err2 := worker.Check()
	for _, w := range warnings {
		log.Warn("problem with a worker property", zap.Stringer("warning", w))
	}
	if err2 != nil {
		err2 = fmt.Errorf("worker:\n%w", err2)
	}
	connectors, err3 := parseConnectors(files, worker, log)
	return Settings{Config: cfg, Kafka: base, connectors: connectors, files: files}, errors.Join(err1, err2, err3)
}

// worker returns the settings that all connectors share.
func (s Settings) worker() config.Worker { return s.Config.ConnectorWorker() }

func parseConnectors(files []configfile.Connector, worker config.Worker, log *zap.Logger) ([]config.Config, error) {
	var configs []config.Config
	var errs []error
	for _, f := range files {
		c, err := ParseConnector(log, worker, f.Name, f.Config)
		configs, errs = append(configs, c), append(errs, err)
	}
	return configs, errors.Join(errs...)
}

// ParseConnector parses a connector's properties and logs any warnings.
func ParseConnector(log *zap.Logger, worker config.Worker, name string, props map[string]string) (cfg config.Config, err error) {
	var warnings []property.Warning
	if panicked := catchPanic(log, name, func() { cfg, warnings, err = worker.ParseConfig(name, props) }); panicked != nil {
		return cfg, panicked
	}
	for _, w := range warnings {
		log.Warn("connector property", zap.String("connector", name), zap.Stringer("warning", w))
	}
	return cfg, err
}

// catchPanic calls f, which loads a connector's configuration. If f panics, catchPanic logs the
// panic and returns it as an error.
func catchPanic(log *zap.Logger, connector string, f func()) error {
	err := panics.Catch(f)
	if err == nil {
		return nil
	}
	log.Error("cannot load the connector's configuration", zap.String("connector", connector), zap.Error(err), zap.String("stack", err.Stack))
	return err
}
