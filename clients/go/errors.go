package cdcd

import (
	"errors"
	"fmt"
)

// Errors of this package never hold a row's values. Those of a database driver or of a
// conversion function may.
var (
	// ErrRecord means that a record cannot be read or applied. Retrying does not help.
	ErrRecord = errors.New("bad record")
	// ErrRegistry means that the registry did not return a schema. Retrying may help.
	ErrRegistry = errors.New("schema registry")
	// ErrStreamMismatch means that a change belongs to a different stream than the ledger.
	ErrStreamMismatch = errors.New("stream mismatch")
)

func (r Record) errorf(format string, args ...any) error {
	return fmt.Errorf("%w %v: %s", ErrRecord, r, fmt.Sprintf(format, args...))
}
