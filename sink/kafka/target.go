package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"go.uber.org/zap"

	"cdcd/sink/target"
)

// Target is a Kafka cluster with the settings of one connector. It implements [target.Target].
type Target struct {
	TxnConfig
	AtLeastOnce bool      // write without transactions
	Fallback    bool      // write without transactions if the brokers are too old for them
	Clusters    *Clusters // caches broker addresses across connector restarts; may be nil
}

var _ target.Transactional = (*Transactional)(nil)

// Name returns "kafka".
func (Target) Name() string { return "kafka" }

// Open opens a [Transactional] sink for exactly-once delivery, or a [Kafka] sink for
// at-least-once delivery.
func (t Target) Open(ctx context.Context, h target.Hooks) (target.Sink, error) {
	if t.Clusters != nil {
		t.Seen = t.Clusters.brokersFor(t.Brokers)
	}
	t.ClientID = cmp.Or(t.ClientID, "cdcd-"+t.Connector) // identifies the connector in quotas and broker metrics
	t.OnCommit = h.Committed
	t.Events.Connected = func() { h.Health(nil) }
	t.Events.Produced = func(Produced) { h.Health(nil) }
	t.Events.Failed = func(f Failure) { h.Health(describeFailure(f)) }
	t.Events.throttled = h.Throttled
	if !t.AtLeastOnce {
		txn, err := OpenTransactional(ctx, t.TxnConfig)
		if err == nil {
			return txn, nil
		}
		if !t.Fallback || !errors.Is(err, ErrTooOld) {
			return nil, err
		}
		t.Logger.Warn("delivery is at least once, since exactly.once.support is only requested, not required, and the brokers are too old for exactly-once delivery", zap.String("connector", t.Connector), zap.Error(err))
	}
	k, err := Open(ctx, t.Config)
	if err != nil {
		return nil, err
	}
	return k, nil
}

// Examine checks the brokers, ACLs and topics that the connector needs. See [Examine].
func (t Target) Examine(ctx context.Context, n target.Needs) target.Report {
	return Examine(ctx, t.TxnConfig, n)
}

// Peek reads the connector's last committed position from its state topic. See [Peek].
func (t Target) Peek(ctx context.Context) (target.Peeked, error) { return Peek(ctx, t.TxnConfig) }

// describeFailure names the request that timed out, because a context's error does not.
func describeFailure(f Failure) error {
	if errors.Is(f.Err, context.DeadlineExceeded) {
		return fmt.Errorf("no response from Kafka to the %s request: %w", f.Op, f.Err)
	}
	return f.Err
}
