package connector

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"sync"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/sink/kafka"
)

// KafkaSink returns an opener of Kafka sinks on the cluster that base names, for
// the connectors of a cdcd cluster; what a connector's own properties say comes
// on top.
func KafkaSink(base kafka.Config, cluster string) SinkOpener {
	seen := seenBrokers{of: map[string]*kafka.Brokers{}}
	return func(ctx context.Context, cfg config.Config, h Hooks) (Sink, error) {
		c := cfg.Sink.Apply(base)
		c.Seen = seen.at(c.Brokers)
		c.ClientID = cmp.Or(c.ClientID, "cdcd-"+cfg.Name) // quotas and the brokers' metrics tell connectors apart by it
		c.Topics = cfg.Topics
		c.OnCommit = h.Committed
		c.Events.Connected = func() { h.Health(nil) }
		c.Events.Produced = func(kafka.Produced) { h.Health(nil) }
		c.Events.Failed = func(f kafka.Failure) { h.Health(f.Err) }
		if cfg.Delivery == config.Disabled {
			return opened(kafka.Open(ctx, c))
		}
		t, err := kafka.OpenTransactional(ctx, kafka.TxnConfig{
			Config: c, Connector: cfg.Name, Cluster: cluster, Timeout: cfg.TransactionTimeout, Split: cfg.Oversize == config.SplitOversize, Classic: cfg.ClassicProtocol,
		})
		if errors.Is(err, kafka.ErrTooOld) && cfg.Delivery == config.Requested {
			c.Logger.Warn("delivery is at least once, since exactly.once.support is only requested", zap.String("connector", cfg.Name), zap.Error(err))
			return opened(kafka.Open(ctx, c))
		}
		return opened(t, err)
	}
}

// seenBrokers remembers the brokers of each Kafka cluster that connectors write to.
type seenBrokers struct {
	mu sync.Mutex                // guards of
	of map[string]*kafka.Brokers // by the addresses that are configured
}

func (s *seenBrokers) at(configured []string) *kafka.Brokers {
	s.mu.Lock()
	defer s.mu.Unlock()
	cluster := strings.Join(configured, ",")
	if s.of[cluster] == nil {
		s.of[cluster] = &kafka.Brokers{}
	}
	return s.of[cluster]
}

// opened leaves no interface around a nil.
func opened[S Sink](s S, err error) (Sink, error) {
	if err != nil {
		return nil, err
	}
	return s, nil
}
