package target

import (
	"context"
	"fmt"
)

// Owner represents the node that runs the connector. A starting sink uses it to confirm that
// the connector is still assigned to this node, and to reconcile the binlog position in the
// state topic with the one that cdcd stores itself.
type Owner interface {
	// Confirm returns nil if the connector is currently assigned to this process. It is called
	// before every InitProducerID request, because even a rejected request would abort the
	// transaction of the node that really runs the connector.
	Confirm(ctx context.Context) error
	// Begin chooses the position to resume from, and stores the producer ID and epoch where all
	// nodes can read them. It must not return until they are durable. Otherwise a stalled node
	// could wake up, fence its successor and duplicate the successor's records.
	Begin(ctx context.Context, c Claim) (Grant, error)
}

// Claim holds the producer ID and the last committed position that a starting sink obtained
// from Kafka.
type Claim struct {
	// AtLeastOnce is true if the sink uses no Kafka transactions. Read it with [Claim.Transactional].
	AtLeastOnce bool
	// ProducerID and Epoch identify the transactional producer. Without one, both are -1.
	ProducerID int64
	Epoch      int16
	// Last is the last committed position in the state topic, or nil. No other producer can
	// commit a later one without fencing this sink.
	Last *StateRecord
	// Foreign is non-nil if another cdcd deployment wrote Claim.Last. It wraps ErrForeignState.
	Foreign error
}

// Transactional reports whether the sink uses Kafka transactions. Checking AtLeastOnce is not
// enough: older Sink implementations leave it false and set a negative ProducerID instead.
func (c Claim) Transactional() bool { return !c.AtLeastOnce && c.ProducerID >= 0 }

// Grant is the result of [Owner.Begin]. It holds the sequence numbers that a sink stores with
// each committed position.
type Grant struct {
	// Session numbers this run of the connector. It never decreases from one state topic record
	// to the next.
	Session uint64
	N       uint64 // number of the sink's last commit; the next one is N+1
}

// TakeoverWithoutFencing implements Takeover for a sink without transactions. It confirms that
// this node may run the connector, and calls o.Begin without a producer ID.
func TakeoverWithoutFencing(ctx context.Context, o Owner) (Grant, error) {
	if err := o.Confirm(ctx); err != nil {
		return Grant{}, fmt.Errorf("%w: %w", ErrNotOwner, err)
	}
	return o.Begin(ctx, Claim{AtLeastOnce: true, ProducerID: -1, Epoch: -1})
}
