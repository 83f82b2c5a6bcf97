package connector

import (
	"context"

	"cdcd/event"
	"cdcd/offsets"
	"cdcd/schema"
	"cdcd/sink/target"
)

// Source yields items in binlog order; *binlog.Tailer implements it. A transaction always
// yields the same *event.Rows items in the same order, regardless of the start position. If the
// source is an [event.Poller], its items are processed in batches.
type Source interface {
	// Next waits for the next item. After an error, the only valid call is Close, unless the
	// error came from ctx.
	Next(ctx context.Context) (event.Item, error)
	Close() error
}

// Sink is the destination of a connector's records. Implementations should provide all methods
// of [target.Sink]. An implementation that lacks some of them is wrapped in an adapter.
type Sink interface{ target.Writer }

// Store persists a connector's position, ownership and table definitions. The cluster node
// implements it.
type Store interface {
	Ownership
	Positions
	History
}

// Clustered is implemented by a Store that is backed by a raft cluster. The connector uses it
// to avoid features that nodes of an earlier release do not support.
type Clustered interface {
	// Cluster returns the cluster's name.
	Cluster() string
	// Level returns the version of the cluster's storage format.
	Level() offsets.Level
}

// Ownership controls which process may write for a connector.
type Ownership interface {
	// Confirm returns nil if this process owns the connector. It always queries the store and
	// never relies on a clock.
	Confirm(ctx context.Context) error
	// Session makes this process the connector's only writer. From then on, the store rejects
	// writes from earlier processes. Call Session before storing anything. The returned session
	// number is greater than all earlier ones and than the "above" argument.
	Session(ctx context.Context, p Producer, above uint64) (uint64, error)
}

// Positions stores a connector's progress.
type Positions interface {
	Load(ctx context.Context) (Stored, error)
	// Mirror asynchronously stores a copy of the connector state s, which the sink has already
	// committed. If Mirror is called again before the write, s may be skipped.
	Mirror(s event.State)
	// Flush waits until the last state passed to Mirror is durable.
	Flush(ctx context.Context) error
}

// History stores the versions of table definitions.
type History interface {
	// PutTables stores table versions; it returns when they are durable.
	PutTables(ctx context.Context, tables []*schema.Table) error
	// Tables returns the stored table definitions up to version v, oldest first. It deletes the
	// definitions that are newer than v.
	Tables(ctx context.Context, v schema.Version) ([]*schema.Table, error)
}

// Producer identifies a transactional Kafka producer.
type Producer struct {
	ID    int64
	Epoch int16
}

// NoProducer is the Producer of a session that does not use Kafka transactions.
var NoProducer = Producer{ID: -1, Epoch: -1}

// Stored is the data that a store holds for a connector.
type Stored struct {
	State  event.State // the last stored state, or the zero State
	Writer uint64      // the number of the session that stored State
	// Fenced is set if the connector was using Kafka transactions when it stored State. In that
	// case, the Kafka state topic may be ahead of State.
	Fenced  bool
	Session uint64         // the latest session number
	Tables  schema.Version // the latest version in the schema history
}

// levelOf returns the current level of a store. Finalizing a cluster raises it during a session.
func levelOf(store Store) offsets.Level {
	if cluster, ok := store.(Clustered); ok {
		return cluster.Level()
	}
	return offsets.Newest
}
