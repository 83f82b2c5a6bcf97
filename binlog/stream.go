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
	// Next returns the next events. Each has its header, its body and any checksum. Next waits
	// only for the first event. If the deadline passes first, it returns no events and no
	// error. No event is lost if the deadline passes or ctx is canceled.
	//
	// Next returns io.EOF at the end of the stream, and a [Retryable] error if the stream is
	// interrupted. It never returns both events and an error.
	//
	// The next call may overwrite the slice and any event of up to 256 KiB. The caller may
	// clear the elements of the slice.
	Next(ctx context.Context) ([][]byte, error)
	// Verified reports whether the stream has verified the CRC-32 of all events that the last
	// call to Next returned. If not, the caller must verify each event.
	Verified() bool
	// SetDeadline limits how long Next waits. The zero time removes the limit.
	SetDeadline(time.Time)
	// Pending reports whether more events or io.EOF are known to be available. If so, Next does
	// not have to wait for new writes to the binlog.
	Pending() bool
	// Close releases the stream. It may be called more than once.
	Close() error
}

// maxBorrowedEvent is the size of the largest event whose memory a [Stream] may reuse on the
// next read. Larger events have their own allocation and need not be copied.
const maxBorrowedEvent = maxReadBuffer

// retainBytes returns the event bytes b in a slice that stays valid after the next call to
// [Stream.Next]. It copies b only if the stream may reuse the memory.
func retainBytes(b []byte) []byte {
	if len(b) > maxBorrowedEvent {
		return b
	}
	return slices.Clone(b)
}

// errNoEventYet means that the stream's deadline passed before an event arrived.
var errNoEventYet = errors.New("timed out waiting for the next event")
