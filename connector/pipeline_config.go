package connector

import (
	"context"
	"time"

	"cdcd/event"
	"cdcd/schema"
	"cdcd/sink/format"
	"cdcd/sink/target"
)

// pipelineConfig describes one run of a pipeline.
type pipelineConfig struct {
	Source     itemSource
	Encoder    planner
	Sink       target.Sink
	Metrics    pipelineObserver
	State      event.State // the state that Source resumes from
	Workers    int
	QueueBytes int64 // bounds the binlog that is read and not yet appended to Sink
	Atomic     bool  // Sink stores records and states atomically
	EventIDs   bool  // records get the headers cdcd.gtid and cdcd.seq
	Revisions  revisionConfig

	Version     func() schema.Version                        // returns the newest table version
	StoreTables func(context.Context, []*schema.Table) error // stores table versions before rows use them
	Capture     func(schema.ID) bool                         // filters TRUNCATE; Source has filtered the rows

	// The remaining fields are optional.

	Transactions  *format.Transactions // prints transaction metadata
	Heartbeats    *heartbeatConfig
	Notify        func(context.Context, event.Notification) []encodeFunc // sends a notification and returns its records
	SchemaChanges func(*event.DDL) encodeFunc                            // returns a statement's records, or nil
	SkipRows      func(*event.Rows, error) bool                          // decides whether to skip unreadable rows; called concurrently
	OnTableChange func([]schema.Change)
	OnRead        func(file string, offset, boundary uint64) // receives the reader's position and last boundary
}

// itemSource yields items in binlog order. The items of an [event.Poller] travel in batches.
type itemSource interface {
	Next(ctx context.Context) (event.Item, error)
}

// planner compiles the plan of a table version.
type planner interface {
	Plan(t *schema.Table) (format.Plan, error)
}

// encodeFunc appends records that do not come from rows. A worker calls it.
type encodeFunc func(*format.Batch) error

// pipelineObserver counts a pipeline's work.
type pipelineObserver interface {
	// Accepted counts the items that were read at about the given time. It returns the number of
	// their last boundary, or 0 if they have none.
	Accepted(t *tally, now time.Time) (boundary uint64)
	// Idle records that the server has nothing more to send.
	Idle()
	// Encoded counts records before they are appended to the sink.
	Encoded(b *format.Batch)
	// WatchQueue receives a function that returns the queue's size.
	WatchQueue(bytes func() int64)
}

// pipelineResult describes where a pipeline stopped.
type pipelineResult struct {
	State   event.State // the last boundary that was read
	LastTxn *event.Txn  // the last transaction that was read, or nil
	Ended   bool        // the source ended, and the sink has every record up to State
}
