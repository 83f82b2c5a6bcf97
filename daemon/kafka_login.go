package daemon

import (
	"context"

	"cdcd/connector"
	"cdcd/connector/config"
	"cdcd/sink/kafka"
	"cdcd/sink/target"
)

// withKafkaReload returns the settings with which a node connects to the Kafka cluster of cdcd.yaml. After a refused
// login, they resolve only the SASL credentials again, so that records still go to the same cluster.
func (s Settings) withKafkaReload() Settings {
	cfg := s.Config
	s.Kafka.SASL = s.Kafka.SASL.WithReload(func() (kafka.SASL, error) {
		now, err := kafka.ReadProperties("kafka.", cfg.Kafka, cfg.ConnectorWorker().References.Resolve)
		return now.SASL, err
	})
	return Settings{Config: cfg, Kafka: s.Kafka, knownBrokers: &kafka.Clusters{}}
}

// openSink is a [connector.SinkOpener].
func (s Settings) openSink(ctx context.Context, cfg config.Config, h target.Hooks) (connector.Sink, error) {
	return s.sinkTarget(cfg).Open(ctx, h)
}
