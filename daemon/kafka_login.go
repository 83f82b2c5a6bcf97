package daemon

import (
	"context"
	"sync"

	"go.uber.org/zap"

	"cdcd/connector"
	"cdcd/connector/config"
	"cdcd/connector/incremental"
	"cdcd/sink/kafka"
	"cdcd/sink/target"
)

// kafkaLogin opens connections to the Kafka cluster configured in cdcd.yaml. If Kafka rejects
// the credentials, it reads them again from their ${...} references for the next connection,
// because the password may have been rotated. Its methods may be called concurrently.
type kafkaLogin struct {
	mu       sync.Mutex // guards settings
	settings Settings
}

func newKafkaLogin(s Settings) *kafkaLogin {
	return &kafkaLogin{settings: Settings{Config: s.Config, Kafka: s.Kafka, knownBrokers: &kafka.Clusters{}}}
}

func (k *kafkaLogin) currentSettings() Settings {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.settings
}

// openSink opens a connector's sink, and reloads the credentials if Kafka rejects them.
// It is a [connector.SinkOpener].
func (k *kafkaLogin) openSink(ctx context.Context, cfg config.Config, h target.Hooks) (connector.Sink, error) {
	out, err := k.currentSettings().sinkTarget(cfg).Open(ctx, h)
	if kafka.Unauthorized(err) {
		k.reloadCredentials()
	}
	return out, err
}

// openTopic opens a reader for a connector's signal topic. It is a [connector.TopicOpener].
func (k *kafkaLogin) openTopic(t config.SignalTopic, log *zap.Logger) (*kafka.Reader, error) {
	return incremental.KafkaTopics(k.currentSettings().Kafka)(t, log)
}

// reloadCredentials resolves the SASL credentials again. It keeps the other settings, so that
// records still go to the same Kafka cluster.
func (k *kafkaLogin) reloadCredentials() {
	cfg := k.currentSettings().Config
	reloaded, err := kafka.ReadProperties("kafka.", cfg.Kafka, cfg.ConnectorWorker().References.Resolve)
	k.mu.Lock()
	defer k.mu.Unlock()
	if old := k.settings.Kafka.SASL; err != nil || (reloaded.SASL.User == old.User && reloaded.SASL.Password == old.Password && reloaded.SASL.OAuth == nil) {
		return // the caller reports the authentication error
	}
	k.settings.Kafka.SASL = reloaded.SASL
}
