package ledger

import (
	"fmt"

	"cdcd/internal/problem"
)

// ErrExposed means that the configuration no longer hides a column or some rows.
var ErrExposed = problem.New("hiding.exposed", "hidden data could be published")

type exposedError struct{ error }

func (e exposedError) Unwrap() error { return e.error }

// Skippable makes the pipeline deliver the earlier transactions first. An edit that replaces the former
// name would otherwise publish their rows.
func (exposedError) Skippable() {}

func exposedf(format string, args ...any) error {
	return exposedError{fmt.Errorf("%w: %s", ErrExposed, fmt.Sprintf(format, args...))}
}
