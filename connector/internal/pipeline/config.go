package pipeline

import (
	"context"
	"time"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/format"
	"cdcd/sink/target"
)

// Config describes one run of a pipeline.
type Config struct {
	Source     Source
	Encoder    Encoder
	Sink       target.Sink
	Metrics    Metrics
	State      event.State // the state that Source resumes from
	Workers    int
	QueueBytes int64 // limits the binlog bytes read but not yet appended to Sink
	Atomic     bool  // Sink stores records and states atomically
	EventIDs   bool  // records get the headers cdcd.gtid and cdcd.seq
	Revisions  Revisions

	Version     func() schema.Version                        // returns the newest table version
	StoreTables func(context.Context, []*schema.Table) error // stores table versions before rows use them
	Capture     func(schema.ID) bool                         // filters TRUNCATE; Source has filtered the rows

	// The remaining fields are optional.

	Transactions  *format.Transactions // prints transaction metadata
	Heartbeats    *Heartbeats
	Notify        func(context.Context, event.Notification) []EncodeFunc // sends a notification and returns its records
	SchemaChanges func(*event.DDL) EncodeFunc                            // returns a statement's records, or nil
	SkipRows      func(*event.Rows, error) bool                          // decides whether to skip unreadable rows; called concurrently
	OnTableChange func([]schema.Change)
	OnRead        func(file string, offset, boundary uint64) // receives the reader's position and last boundary
}

// Source yields items in binlog order. The items of an [event.Poller] are processed in batches.
type Source interface {
	Next(ctx context.Context) (event.Item, error)
}

// Encoder compiles the plan of a table version.
type Encoder interface {
	Plan(t *schema.Table) (format.Plan, error)
}

// EncodeFunc appends records that do not come from rows. A worker calls it.
type EncodeFunc func(*format.Batch) error

// Metrics counts a pipeline's work.
type Metrics interface {
	// Accepted counts the items that were read at about the given time. It returns the number of
	// their last boundary, or 0 if they have none.
	Accepted(t *Tally, now time.Time) (boundary uint64)
	// Idle records that the server has nothing more to send.
	Idle()
	// Encoded counts records before they are appended to the sink.
	Encoded(b *format.Batch)
	// WatchQueue receives a function that returns the queue's size.
	WatchQueue(bytes func() int64)
}

// Result describes where a pipeline stopped.
type Result struct {
	State   event.State // the last boundary that was read
	LastTxn *event.Txn  // the last transaction that was read, or nil
	Ended   bool        // the source ended, and the sink has every record up to State
}
