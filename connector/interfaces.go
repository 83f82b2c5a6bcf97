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
	// Next waits for the next item. After an error other than ctx's the source
	// can only be closed.
	Next(ctx context.Context) (event.Item, error)
	Close() error
}

// Sink is the result of a [SinkOpener]. It should be a [target.Sink]; a sink that was written for
// an earlier release is adapted to one.
type Sink interface{ target.Writer }

// Store persists a connector's position, ownership and table definitions. The cluster node
// implements it.
type Store interface {
	Ownership
	Positions
	History
}

// Clustered is the Store of a cluster, which may have nodes of an earlier release.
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
	// Session makes this process the connector's owner, so that writes of earlier owners are
	// rejected. It returns a session number greater than all earlier ones and greater than
	// above. It must be called before anything is stored.
	Session(ctx context.Context, p Producer, above uint64) (uint64, error)
}

// Positions stores a connector's progress.
type Positions interface {
	Load(ctx context.Context) (Stored, error)
	// Mirror stores a state asynchronously. A later state may replace it before it is written.
	Mirror(s event.State)
	// Flush waits until the last mirrored state is durable.
	Flush(ctx context.Context) error
}

// History stores the versions of table definitions.
type History interface {
	// PutTables stores table versions; it returns when they are durable.
	PutTables(ctx context.Context, tables []*schema.Table) error
	// Tables returns the stored versions up to v in version order and deletes later ones.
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
	State   event.State    // the last mirrored state, or the zero State
	Writer  uint64         // the session that mirrored State
	Fenced  bool           // Writer used Kafka transactions, so Kafka may hold a later state
	Session uint64         // the latest session number
	Tables  schema.Version // the latest table version
}
