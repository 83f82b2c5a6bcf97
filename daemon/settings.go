package daemon

import (
	"context"
	"errors"
	"fmt"

	"go.uber.org/zap"

	"cdcd/connector"
	"cdcd/connector/config"
	"cdcd/connector/configfile"
	"cdcd/connector/property"
	"cdcd/internal/panics"
	"cdcd/sink/kafka"
	"cdcd/sink/target"
)

// Settings are a daemon's configuration, checked.
type Settings struct {
	Config     Config
	Kafka      kafka.Config
	connectors []config.Config
	files      []configfile.Connector // that connectors were made of
	refused    refusals               // the other files

	knownBrokers *kafka.Clusters // nil outside a running daemon
}

// target chooses the system that a connector writes to.
func (s Settings) target(cfg config.Config) target.Target {
	return cfg.KafkaTarget(s.Kafka, s.Config.Cluster.Name, s.knownBrokers)
}

// Examine checks a connector's server, target and schema registries. It changes nothing.
func (s Settings) Examine(ctx context.Context, cfg config.Config) []connector.Examined {
	return connector.ExamineWith(ctx, cfg, s.target(cfg))
}

// LoadSettings reads cdcd.yaml and the connectors' files. An error means that cdcd.yaml
// is wrong, and lists everything that is wrong in any of them.
func LoadSettings(path string, log *zap.Logger) (Settings, error) {
	cfg, err1 := LoadConfig(path)
	files, refused, passedOver, err2 := loadConnectors(cfg.Connectors, path)
	s, err3 := NewSettings(cfg, nil, log)
	switch {
	case len(passedOver) == 0:
	case cfg.Connectors.all():
		log.Warn("files in the folder of the connectors are passed over: they hold none", zap.Strings("files", passedOver))
	default:
		log.Warn("files in the folder of the connectors are passed over: the name of a connector's file ends in .json, unless cdcd.yaml says connectors: {directory: …, formats: all}", zap.Strings("files", passedOver))
	}
	away := false // what keeps secrets; one wait for it is enough
	for _, f := range files {
		if len(f.Repeated) > 0 {
			log.Warn("the connector's file has properties twice, of which the last one counts", zap.String("connector", f.Name), zap.Strings("properties", f.Repeated))
		}
		if err := s.checkFile(f, &away, log); err != nil {
			refused = refused.add(f, fmt.Errorf("%s: %w", f.Path, err))
		}
		if !refused.name(f.Name) { // nor another file of the same connector
			s.files = append(s.files, f)
		}
	}
	s.refused = refused
	if err := errors.Join(err1, err2, err3); err != nil {
		return s, errors.Join(err, refused.err())
	}
	return s, nil
}

// checkFile says what is wrong with a connector's file. Where what keeps secrets is away it is
// waited for once; such connectors are read again when they start.
func (s Settings) checkFile(f configfile.Connector, away *bool, log *zap.Logger) error {
	if *away && property.Asks(f.Config) {
		return nil
	}
	_, err := ParseConnector(log, s.worker(), f.Name, f.Config)
	if property.SaysAway(err) {
		*away, err = true, nil
	}
	return err
}

// NewSettings checks what the files hold.
func NewSettings(cfg Config, files []configfile.Connector, log *zap.Logger) (Settings, error) {
	worker := cfg.ConnectorWorker()
	base, err1 := kafka.ReadProperties("kafka.", cfg.Kafka, worker.References.Resolve)
	base.Logger = log
	warnings, err2 := worker.Check()
	for _, w := range warnings {
		log.Warn("property of the worker section", zap.Stringer("warning", w))
	}
	if err2 != nil {
		err2 = fmt.Errorf("worker:\n%w", err2)
	}
	connectors, err3 := parseConnectors(files, worker, log)
	return Settings{Config: cfg, Kafka: base, connectors: connectors, files: files}, errors.Join(err1, err2, err3)
}

// worker is what all connectors have in common.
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

// ParseConnector reads a connector's properties and logs what is doubtful.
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

// catchPanic calls f, which reads a connector's configuration. It logs and returns a panic of f.
func catchPanic(log *zap.Logger, connector string, f func()) error {
	err := panics.Catch(f)
	if err == nil {
		return nil
	}
	log.Error("cannot load the connector's configuration", zap.String("connector", connector), zap.Error(err), zap.String("stack", err.Stack))
	return err
}
