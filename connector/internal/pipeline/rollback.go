package pipeline

import (
	"errors"
	"fmt"

	"cdcd/event"
)

// ErrUndecided means that rows were published without Kafka transactions, and the server then
// rolled back their source transaction.
var ErrUndecided = errors.New("rows of a rolled-back transaction were already published, and at-least-once delivery cannot retract them; " +
	"set exactly.once.support=required to prevent this (the published rows remain in the topics)")

// RollbackError ends a session whose source returned rows that were then rolled back. The next
// session reads the transaction again and skips them.
type RollbackError struct {
	Group string // the transaction's ID; "" if the server discarded it in a crash
	at    event.Position
}

func (e *RollbackError) Error() string {
	if e.Group == "" {
		return fmt.Sprintf("the server crashed while writing the transaction before %s", e.at)
	}
	return fmt.Sprintf("transaction %s was rolled back; discarding its rows", e.Group)
}

// rollbackError returns the error that ends the session, so that no part of the open
// transaction is committed.
func (p *pipeline) rollbackError(r event.Rollback) error {
	if !p.Atomic {
		return fmt.Errorf("transaction %s before %s: %w", r.Group, r.Position, ErrUndecided)
	}
	return &RollbackError{Group: r.Group, at: r.Position}
}
