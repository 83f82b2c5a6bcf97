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
	// ErrStore means that an object could not be read. Retrying the same record may help.
	ErrStore = errors.New("object store")
	// ErrMissingObject means that a reference points to an object that does not exist.
	ErrMissingObject = errors.New("missing object")
	// ErrIncompleteValue means that a chunked value lacks a part. The resolver skips its other parts.
	ErrIncompleteValue = errors.New("incomplete value")
	// ErrBufferFull means that other partitions occupy the resolver's memory. Retry after reading them.
	ErrBufferFull = errors.New("buffer full")
)

func (r Record) errorf(format string, args ...any) error {
	return fmt.Errorf("%w %v: %s", ErrRecord, r, fmt.Sprintf(format, args...))
}
