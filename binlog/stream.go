package binlog

import (
	"context"
	"errors"
	"slices"
	"time"
)

// Stream is a source of raw binlog events, such as a dump connection or binlog files. It is
// not safe for concurrent use.
type Stream interface {
	// Next returns the next events, each with its header, body and checksum, if any. It waits
	// only for the first one, and returns no events and no error if the deadline passes first.
	// Neither the deadline nor the end of ctx loses an event. A complete stream ends with
	// io.EOF, an interrupted one with a [Retryable] error. An error comes without events.
	//
	// The next call may overwrite the slice and the events, except those larger than 256 KiB.
	Next(ctx context.Context) ([][]byte, error)
	// Verified reports whether the stream has verified the CRC-32 of all events that the last
	// call to Next returned. If not, the caller must verify each event.
	Verified() bool
	// SetDeadline limits how long Next waits. The zero time removes the limit.
	SetDeadline(time.Time)
	// Pending reports whether Next is known to have more to return, either events or io.EOF,
	// without waiting for the server to log anything new.
	Pending() bool
	// Close releases the stream. It may be called more than once.
	Close() error
}

// maxBorrowedEvent is the size of the largest event whose memory a [Stream] may reuse on the
// next read. Larger events have their own allocation and need not be copied.
const maxBorrowedEvent = maxReadBuffer

// retainBytes returns b, a part of an event, copying it if the stream may overwrite it.
func retainBytes(b []byte) []byte {
	if len(b) > maxBorrowedEvent {
		return b
	}
	return slices.Clone(b)
}

// errNoEventYet means that the stream's deadline passed before an event arrived.
var errNoEventYet = errors.New("timed out waiting for the next event")
