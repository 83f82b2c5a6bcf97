package daemon

import (
	"context"
	"sync"

	"go.uber.org/zap"

	"cdcd/connector"
	"cdcd/connector/config"
	"cdcd/connector/incremental"
	"cdcd/sink/kafka"
)

// kafkaLogin has connectors reach the Kafka cluster of cdcd.yaml. When it refuses the login,
// the references there are read again for whoever connects next: a password may have been
// changed where they lead. The methods may be called concurrently.
type kafkaLogin struct {
	config Config

	mu     sync.Mutex // guards what follows
	kafka  kafka.Config
	opener connector.SinkOpener
}

func newKafkaLogin(s Settings) *kafkaLogin {
	return &kafkaLogin{config: s.Config, kafka: s.Kafka, opener: connector.KafkaSink(s.Kafka, s.Config.Cluster.Name)}
}

// sinks is a [connector.SinkOpener].
func (k *kafkaLogin) sinks(ctx context.Context, cfg config.Config, h connector.Hooks) (connector.Sink, error) {
	k.mu.Lock()
	open := k.opener
	k.mu.Unlock()
	out, err := open(ctx, cfg, h)
	if kafka.Unauthorized(err) {
		k.reread()
	}
	return out, err
}

// topics is a [connector.TopicOpener].
func (k *kafkaLogin) topics(t config.SignalTopic, log *zap.Logger) (*kafka.Reader, error) {
	k.mu.Lock()
	base := k.kafka
	k.mu.Unlock()
	return incremental.KafkaTopics(base)(t, log)
}

// reread takes up another login. The cluster stays the one that the records went to.
func (k *kafkaLogin) reread() {
	now, err := kafka.ReadProperties("kafka.", k.config.Kafka, k.config.ConnectorWorker().References.Resolve)
	k.mu.Lock()
	defer k.mu.Unlock()
	if err != nil || now.SASL.User == k.kafka.SASL.User && now.SASL.Password == k.kafka.SASL.Password && now.SASL.OAuth == nil {
		return // the refusal says what is wrong
	}
	k.kafka.SASL = now.SASL
	k.opener = connector.KafkaSink(k.kafka, k.config.Cluster.Name)
}
