package pipeline

import (
	"errors"
	"fmt"

	"cdcd/event"
)

// ErrUndecided means that rows were published without Kafka transactions, and the server then
// rolled back their source transaction.
var ErrUndecided = errors.New("rows of a rolled-back transaction were already published, and at-least-once delivery cannot retract them")

// RollbackError means that the connector read rows from a source transaction that was then
// rolled back. The connector restarts, reads the transaction again and skips those rows.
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

// rollbackError returns the error for a source transaction that was rolled back. The error ends
// this run of the connector, so that none of the transaction's rows are committed to Kafka.
func (p *pipeline) rollbackError(r event.Rollback) error {
	if !p.Atomic {
		fix := "set exactly.once.support=required to prevent this"
		if p.State.MessageEpoch != "" { // the target has no transactions
			fix = "continue at that position with cdcd offsets reset"
		}
		return fmt.Errorf("transaction %s before %s: %w; %s (the published rows remain in the topics)", r.Group, r.Position, ErrUndecided, fix)
	}
	return &RollbackError{Group: r.Group, at: r.Position}
}
