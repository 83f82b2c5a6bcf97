package pipeline

import (
	"context"
	"errors"
	"fmt"

	"cdcd/event"
	"cdcd/internal/base/message"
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
func (p *pipeline) rollbackError(ctx context.Context, r event.Rollback) error {
	if p.Atomic {
		return &RollbackError{Group: r.Group, at: r.Position}
	}
	undecided := fmt.Errorf("transaction %s before %s: %w", r.Group, r.Position, ErrUndecided)
	if p.State.MessageEpoch == "" {
		return fmt.Errorf("%w; set exactly.once.support=required, then run cdcd verify NAME --repair to remove them", undecided)
	}
	to := fmt.Sprintf("%s:%d", r.Position.File, r.Position.Offset)
	if r.Position.File == "" {
		to = fmt.Sprint(r.Position.GTIDs)
	}
	// The reset would also skip earlier transactions that are undelivered.
	p.rows, p.txn = 0, nil
	return p.stopAfterDelivery(ctx, fmt.Errorf("%w; skip the transaction with cdcd offsets reset NAME --to %s, and snapshot its tables (rolled-back inserts may remain in the topics)", undecided, message.ShellQuote(to)))
}
