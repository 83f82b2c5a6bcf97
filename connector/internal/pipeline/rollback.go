package pipeline

import (
	"errors"
	"fmt"

	"cdcd/event"
)

// ErrUndecided says that a transaction was rolled back whose rows a sink has
// that cannot take them back.
var ErrUndecided = errors.New("rows of a transaction that was rolled back were delivered before that was known, and cannot be taken back at least once; " +
	"set exactly.once.support=required, which does: what is on the topics of it already stays there")

// RollbackError ends a session whose source has yielded rows that did not happen.
// The next one reads the group again and leaves them out.
type RollbackError struct {
	Group string // "" when the server has forgotten it altogether
	at    event.Position
}

func (e *RollbackError) Error() string {
	if e.Group == "" {
		return fmt.Sprintf("the server died while it wrote the transaction before %s", e.at)
	}
	return fmt.Sprintf("transaction %s was rolled back, its rows are taken back", e.Group)
}

// rolledBack ends the session, for nothing of the open group to be committed.
func (p *pipeline) rolledBack(r event.Rollback) error {
	if !p.Atomic {
		return fmt.Errorf("transaction %s before %s: %w", r.Group, r.Position, ErrUndecided)
	}
	return &RollbackError{Group: r.Group, at: r.Position}
}
