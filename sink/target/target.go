package target

import (
	"context"

	"cdcd/event"
	"cdcd/sink/format"
)

// Target is a messaging system, with the settings of one connector.
type Target interface {
	Examiner
	// Name returns the kind of system, such as "kafka".
	Name() string
	// Open opens the sink of one session.
	Open(ctx context.Context, h Hooks) (Sink, error)
	// Peek returns the last committed state, without fencing the connector's owner.
	Peek(ctx context.Context) (Peeked, error)
}

// Examiner checks whether a target meets a connector's needs. It changes nothing.
type Examiner interface {
	Examine(ctx context.Context, n Needs) Report
}

// Hooks are a sink's callbacks. They may run on any goroutine, and must not call the sink.
type Hooks struct {
	Committed func(event.State) // receives the durable states, in order
	Health    func(error)       // receives the result of each request
}

// Sink is an open connection to a target. After an error it can only be closed. The error should
// be an [Error]; of the others, a connector retries only network errors.
type Sink interface {
	Writer
	Examiner
	// Wait returns the error of a sink that fails in the background, or nil when ctx ends.
	Wait(ctx context.Context) error
}

// Writer writes encoded records, in order for each key. One goroutine at a time calls Append and
// Commit.
type Writer interface {
	// Takeover confirms ownership and opens a session. It is called once, before Append.
	Takeover(ctx context.Context, o Owner) error
	// Append copies the batch's records. It blocks while the sink's buffer is full.
	Append(ctx context.Context, b *format.Batch) error
	// Commit marks a boundary between source transactions, and does not wait. Once all earlier
	// records are durable, Hooks.Committed receives s or a later state, with the commit's number.
	Commit(ctx context.Context, s event.State) error
	// Flush waits until every committed state is durable and reported.
	Flush(ctx context.Context) error
	// Close releases the sink without flushing it. It may be called more than once.
	Close() error
}

// Transactional is a Sink that stores records, table versions and the state atomically. Its
// Takeover fences the previous owner, and its Close discards uncommitted records.
type Transactional interface { //nolint:interfacebloat // transactions provide all of these together
	Sink
	// CommitWithNext is Commit during a backlog: the sink may wait for the next boundary.
	CommitWithNext(ctx context.Context, s event.State) error
	// Offer proposes to split the open source transaction after the appended records, with s as
	// the state to resume from. It reports whether the sink commits there.
	Offer(s event.State) bool
	// PutTables adds table versions to the next commit, so that a lost store can be rebuilt.
	PutTables(tables []TableRecord)
	// Tables returns the committed table versions, in commit order.
	Tables(ctx context.Context) ([]TableRecord, error)
	// Abort closes the sink, and returns an error if it could not abort the open transaction.
	Abort(ctx context.Context) error
}
