package target

import (
	"context"
	"math"
	"time"

	"cdcd/event"
	"cdcd/sink/format"
)

// Target is a destination for records, such as a Kafka cluster, with the settings of one
// connector.
type Target interface {
	Examiner
	// Name returns the kind of system, such as "kafka".
	Name() string
	// Open opens a sink for one run of the connector.
	Open(ctx context.Context, h Hooks) (Sink, error)
	// Peek returns the last committed source position, without fencing the running connector.
	Peek(ctx context.Context) (Peeked, error)
}

// Examiner checks whether a connector can write to a destination such as a Kafka cluster,
// without modifying it.
type Examiner interface {
	Examine(ctx context.Context, n Needs) Report
}

// Hooks are a sink's callbacks. They may run on any goroutine, and must not call the sink.
type Hooks struct {
	Committed func(event.State) // called in order with each durably committed position
	Health    func(error)       // called with each request's error, or nil on success
	// Skipped, if not nil, counts records that a [Deduplicator] did not publish again.
	Skipped func(records int)
	// Throttled, if not nil, is called with each additional pause that a quota imposes.
	Throttled func(time.Duration)
}

// Sink is an open connection to a [Target]. After an error it can only be closed. Its errors
// should implement [Error]. Among errors that do not, the connector retries only network
// errors.
type Sink interface {
	Writer
	Examiner
	// Wait returns the error of a sink that fails in the background, or nil when ctx ends.
	Wait(ctx context.Context) error
}

// Writer writes encoded records, in order for each key. One goroutine at a time calls Append and
// Commit.
type Writer interface {
	// Takeover confirms that this node may run the connector, and calls o.Begin to choose the
	// position to resume from. It is called once, before Append.
	Takeover(ctx context.Context, o Owner) error
	// Append copies the batch's records. It blocks while the sink's buffer is full.
	Append(ctx context.Context, b *format.Batch) error
	// Commit marks the end of a source transaction at position s, without blocking. Once all
	// earlier records are durable, Hooks.Committed receives s or a later position. The sink
	// sets State.N in that call to the commit's sequence number.
	Commit(ctx context.Context, s event.State) error
	// Flush waits until all earlier commits are durable and have been reported to
	// Hooks.Committed.
	Flush(ctx context.Context) error
	// Close releases the sink without flushing it. It may be called more than once.
	Close() error
}

// SizeChecker is a [Sink] that limits the size of a record.
type SizeChecker interface {
	// CheckSize returns a [*TooLargeError] if Append would reject record i of b. It writes no
	// record, and may be called concurrently with itself and with Append.
	CheckSize(ctx context.Context, b *format.Batch, i int) error
}

// Measurer is a [Sink] whose topics have settings that affect large values.
type Measurer interface {
	// Measure compares record i of b with its topic's limit. It is safe for concurrent use.
	Measure(ctx context.Context, b *format.Batch, i int) (Measurement, error)
}

// Measure calls s.Measure if s is a [Measurer]. Other sinks have no limit.
func Measure(ctx context.Context, s Sink, b *format.Batch, i int) (Measurement, error) {
	if m, ok := s.(Measurer); ok {
		return m.Measure(ctx, b, i)
	}
	return Measurement{Limit: math.MaxInt}, nil
}

// HealthReporter is a [Sink] that distinguishes a slow target from an unavailable one.
type HealthReporter interface {
	// HealthSince reports whether the target has acknowledged records since a time, and whether a
	// broker was unavailable. It also works after the sink has failed or was closed.
	HealthSince(since time.Time) (delivered, outage bool)
}

// HealthSince calls s.HealthSince if s is a [HealthReporter]. Other sinks report neither.
func HealthSince(s Sink, since time.Time) (delivered, outage bool) {
	if r, ok := s.(HealthReporter); ok {
		return r.HealthSince(since)
	}
	return false, false
}

// Measurement describes a record and its topic.
type Measurement struct {
	TooLarge   bool // the record may be rejected even after compression
	Limit      int  // the [format.Record.Size] up to which every record fits
	Partitions int  // 0 if the target has no partitions
	MayCompact bool // the topic is compacted, or its settings are unknown
}

// Transactional is a Sink that stores records, table definitions and the source position
// atomically. Its Takeover method fences the node that previously ran the connector. Its Close
// method discards uncommitted records.
type Transactional interface { //nolint:interfacebloat // exactly-once delivery needs all of these methods
	Sink
	// CommitWithNext is like Commit, but signals that another source transaction follows soon,
	// so the sink may wait and commit both together.
	CommitWithNext(ctx context.Context, s event.State) error
	// Offer lets the sink commit the appended records in the middle of a source transaction. s
	// is the position to resume from after such a commit. Offer returns true if the sink
	// chooses to commit.
	Offer(s event.State) bool
	// PutTables adds table definitions to the next commit, so that they can be restored if
	// cdcd's data directory is lost.
	PutTables(tables []TableRecord)
	// Tables returns the committed table definitions, in commit order.
	Tables(ctx context.Context) ([]TableRecord, error)
	// Abort closes the sink, and returns an error if it could not abort the open transaction.
	Abort(ctx context.Context) error
}
