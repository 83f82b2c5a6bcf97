package target

import (
	"context"
	"fmt"
)

// Owner represents the node for which a sink writes. Takeover uses it to confirm ownership and
// to reconcile Kafka's position with the one stored outside Kafka.
type Owner interface {
	// Confirm returns nil if this process currently owns the connector. It is called before
	// every InitProducerID request, because even a rejected one would abort the real owner's
	// transaction.
	Confirm(ctx context.Context) error
	// Begin records the producer for all potential owners and chooses the position to resume
	// from. It returns once both are durable. Otherwise a paused owner could wake up, fence its
	// successor and duplicate the successor's records.
	Begin(ctx context.Context, c Claim) (Grant, error)
}

// Claim holds the producer and the state that a sink obtained during a takeover.
type Claim struct {
	// AtLeastOnce is true if the sink uses no Kafka transactions. Read it with [Claim.Transactional].
	AtLeastOnce bool
	// ProducerID and Epoch identify the transactional producer. Without one, both are -1.
	ProducerID int64
	Epoch      int16
	// Last is the last committed state, or nil. No other producer can commit a later one
	// without fencing this sink.
	Last *StateRecord
	// Foreign wraps ErrForeignState if another deployment wrote Last, and is nil otherwise.
	Foreign error
}

// Transactional reports whether the sink uses Kafka transactions. A sink that was written
// before AtLeastOnce existed sets only a negative ProducerID.
func (c Claim) Transactional() bool { return !c.AtLeastOnce && c.ProducerID >= 0 }

// Grant holds the session and commit numbers with which a sink starts writing.
type Grant struct {
	Session uint64 // the session number; never decreases within the state topic
	N       uint64 // number of the last commit; the next one is N+1
}

// TakeoverWithoutFencing confirms ownership and opens a session for a sink without transactions.
func TakeoverWithoutFencing(ctx context.Context, o Owner) (Grant, error) {
	if err := o.Confirm(ctx); err != nil {
		return Grant{}, fmt.Errorf("%w: %w", ErrNotOwner, err)
	}
	return o.Begin(ctx, Claim{AtLeastOnce: true, ProducerID: -1, Epoch: -1})
}
