package cdcd

import (
	"errors"
	"fmt"
)

// The errors that this package creates never contain row values. Wrapped errors from a database
// driver, or from a conversion function passed to [Table.WithColumn], may contain them.
var (
	// ErrRecord means that a record cannot be read or applied. Retrying does not help.
	ErrRecord = errors.New("bad record")
	// ErrRegistry means that the registry did not return a schema. Retrying may help.
	ErrRegistry = errors.New("schema registry")
	// ErrStreamMismatch means that a change's cdcd.stream header differs from that of the
	// changes applied so far, so their revisions cannot be compared. See [Ledger.SwitchStream].
	ErrStreamMismatch = errors.New("stream mismatch")
)

func (r Record) errorf(format string, args ...any) error {
	return fmt.Errorf("%w %v: %s", ErrRecord, r, fmt.Sprintf(format, args...))
}
