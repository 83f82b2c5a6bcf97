package pipeline

import (
	"context"
	"fmt"

	"cdcd/event"
	"cdcd/internal/problem"
)

// ErrUndecided means that rows were published without Kafka transactions, and the server then
// rolled back their source transaction.
var ErrUndecided = problem.Kind{Code: "binlog.published-rollback", Loss: problem.RolledBack}.
	New("rows of a rolled-back transaction were already published, and at-least-once delivery cannot retract them")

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

// Problem implements [problem.Typed].
func (*RollbackError) Problem() problem.Kind {
	return problem.Kind{Code: "binlog.rollback", Retry: problem.Always, Class: problem.Rollback}
}

// rollbackError returns the error for a source transaction that was rolled back. The error ends
// this run of the connector, so that none of the transaction's rows are committed to Kafka.
func (p *pipeline) rollbackError(ctx context.Context, r event.Rollback) error {
	if p.Atomic {
		return &RollbackError{Group: r.Group, at: r.Position}
	}
	undecided := fmt.Errorf("transaction %s before %s: %w", r.Group, r.Position, ErrUndecided)
	if p.State.MessageEpoch == "" {
		return problem.Kind{Loss: problem.RolledBack, Advice: problem.Advise("set exactly.once.support=required, then run %s to remove them", problem.Repair())}.Wrap(undecided)
	}
	to := fmt.Sprintf("%s:%d", r.Position.File, r.Position.Offset)
	if r.Position.File == "" {
		to = fmt.Sprint(r.Position.GTIDs)
	}
	// The reset would also skip earlier transactions that are undelivered.
	p.rows, p.txn = 0, nil
	advice := problem.Advise("skip the transaction with %s, and snapshot its tables (rolled-back inserts may remain in the topics)", problem.ResetToPosition(to))
	return p.stopAfterDelivery(ctx, problem.Kind{Advice: advice}.Wrap(undecided))
}
