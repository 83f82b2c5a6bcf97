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

// kafkaLogin has connectors reach the Kafka cluster of cdcd.yaml. When it refuses the login,
// the references there are read again for whoever connects next: a password may have been
// changed where they lead. The methods may be called concurrently.
type kafkaLogin struct {
	mu       sync.Mutex // guards settings
	settings Settings
}

func newKafkaLogin(s Settings) *kafkaLogin {
	return &kafkaLogin{settings: Settings{Config: s.Config, Kafka: s.Kafka, knownBrokers: &kafka.Clusters{}}}
}

func (k *kafkaLogin) current() Settings {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.settings
}

// sinks is a [connector.SinkOpener].
func (k *kafkaLogin) sinks(ctx context.Context, cfg config.Config, h target.Hooks) (connector.Sink, error) {
	out, err := k.current().target(cfg).Open(ctx, h)
	if kafka.Unauthorized(err) {
		k.reread()
	}
	return out, err
}

// topics is a [connector.TopicOpener].
func (k *kafkaLogin) topics(t config.SignalTopic, log *zap.Logger) (*kafka.Reader, error) {
	return incremental.KafkaTopics(k.current().Kafka)(t, log)
}

// reread takes up another login. The cluster stays the one that the records went to.
func (k *kafkaLogin) reread() {
	cfg := k.current().Config
	now, err := kafka.ReadProperties("kafka.", cfg.Kafka, cfg.ConnectorWorker().References.Resolve)
	k.mu.Lock()
	defer k.mu.Unlock()
	if old := k.settings.Kafka.SASL; err != nil || now.SASL.User == old.User && now.SASL.Password == old.Password && now.SASL.OAuth == nil {
		return // the refusal says what is wrong
	}
	k.settings.Kafka.SASL = now.SASL
}
