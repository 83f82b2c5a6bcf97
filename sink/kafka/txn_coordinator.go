package kafka

import (
	"context"
	"errors"
	"fmt"
	"time"

	kafkago "github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// TxnError is why Kafka refuses to have our transactions.
type TxnError struct {
	Op  string
	ID  string // transactional id
	Err error
}

func (e *TxnError) Error() string {
	return fmt.Sprintf("sink: %s of transactional id %s: %v", e.Op, e.ID, e.Err)
}

func (e *TxnError) Unwrap() error { return e.Err }

// As makes a refusal a [target.Error], without hiding the broker's code in Err.
func (e *TxnError) As(to any) bool { return errors.As(retryRefusal(e.Err), to) }

// coordinators is our own table of the coordinator: one entry, asked for at once
// after an error. One goroutine at a time uses it.
type coordinators struct {
	client *client
	id     string
	broker int32 // anyBroker while not known

	unavailable time.Time // since when Kafka has none; zero while it has
}

// slowCoordinator is when it is likely that Kafka will not have a coordinator by itself.
const slowCoordinator = 5 * time.Second

func (c *coordinators) forget() { c.broker = anyBroker }

// ask sends a request to the coordinator.
func (c *coordinators) ask(ctx context.Context, req kmsg.Request) (kmsg.Response, bool, error) {
	if c.broker == anyBroker {
		if err := c.find(ctx); err != nil {
			return nil, false, err
		}
	}
	return c.client.send(ctx, c.broker, req)
}

func (c *coordinators) find(ctx context.Context) error {
	req := kmsg.NewPtrFindCoordinatorRequest()
	req.SetVersion(3)
	req.CoordinatorKey, req.CoordinatorType = c.id, 1
	r, err := c.client.ask(ctx, req)
	if err != nil {
		return err
	}
	resp := r.(*kmsg.FindCoordinatorResponse)
	if err := codeError(resp.ErrorCode); err != nil {
		return c.missing(err, time.Now())
	}
	c.broker, c.unavailable = resp.NodeID, time.Time{}
	return nil
}

// missing says what to look at when Kafka goes on having no coordinator.
func (c *coordinators) missing(err error, now time.Time) error {
	if !errors.Is(err, kafkago.GroupCoordinatorNotAvailable) {
		return err
	}
	if c.unavailable.IsZero() {
		c.unavailable = now
	}
	if now.Sub(c.unavailable) < slowCoordinator {
		return err
	}
	return fmt.Errorf("%w: Kafka cannot make or load the topic __transaction_state. Are there as many brokers as their transaction.state.log.replication.factor, 3 by default? The log of the broker has the reason", err)
}

// initProducer is one try to become the owner in Kafka: the transaction of the
// one before is aborted, unless it is committed already, and what that one still
// sends is refused.
func (t *Transactional) initProducer(ctx context.Context) (producer, bool, error) {
	req := kmsg.NewPtrInitProducerIDRequest()
	req.SetVersion(t.k.client.at(kmsg.InitProducerID, 4))
	req.TransactionalID, req.TransactionTimeoutMillis = &t.id, int32(t.cfg.Timeout.Milliseconds())
	req.ProducerID, req.ProducerEpoch = -1, -1
	r, sent, err := t.coords.ask(ctx, req)
	if err != nil {
		return noProducer, sent, err
	}
	resp := r.(*kmsg.InitProducerIDResponse)
	return producer{id: resp.ProducerID, epoch: resp.ProducerEpoch}, true, codeError(resp.ErrorCode)
}

// endTxn commits or aborts. The caller knows that there is a transaction: an
// empty one must not be ended.
func (t *Transactional) endTxn(ctx context.Context, step Step, version int16, owner producer, commit bool, done func(*kmsg.EndTxnResponse)) error {
	req := kmsg.NewPtrEndTxnRequest()
	req.SetVersion(version)
	req.TransactionalID, req.ProducerID, req.ProducerEpoch, req.Commit = t.id, owner.id, owner.epoch, commit
	op := "abort"
	if commit {
		op = "commit"
	}
	return t.insist(ctx, op, step, func(ctx context.Context) (bool, error) {
		r, sent, err := t.coords.ask(ctx, req)
		if err != nil {
			return sent, err
		}
		resp := r.(*kmsg.EndTxnResponse)
		if err := codeError(resp.ErrorCode); err != nil {
			return true, err
		}
		done(resp)
		return true, nil
	})
}
