package connector

import (
	"context"

	"cdcd/event"
	"cdcd/offsets"
	"cdcd/schema"
	"cdcd/sink/target"
)

// Source yields items in binlog order; *binlog.Tailer implements it. A
// transaction has the same *event.Rows items in the same order whenever it is
// read, from whatever position. The items of a source that is an [event.Poller] travel in
// batches.
type Source interface {
	// Next waits for the next item. After an error other than ctx's the source
	// can only be closed.
	Next(ctx context.Context) (event.Item, error)
	Close() error
}

// Sink is the result of a [SinkOpener]. It should be a [target.Sink]; a sink that was written for
// an earlier release is adapted to one.
type Sink interface{ target.Writer }

// Store keeps how far the connector has got, who moves it and what its tables
// looked like; the cluster's node implements it.
type Store interface {
	Ownership
	Positions
	History
}

// Clustered is the Store of a cluster, which may have nodes of an earlier release.
type Clustered interface {
	// Cluster returns its name.
	Cluster() string
	// Level says what may be stored.
	Level() offsets.Level
}

// Ownership says who may write.
type Ownership interface {
	// Confirm returns nil while this process owns the connector. It asks, and
	// never answers from a clock.
	Confirm(ctx context.Context) error
	// Session makes this process the connector's owner, so that what an earlier
	// one still sends is refused. Its number is larger than every earlier one
	// and than above. Nothing can be stored before it.
	Session(ctx context.Context, p Producer, above uint64) (uint64, error)
}

// Positions are how far the connector has got.
type Positions interface {
	Load(ctx context.Context) (Stored, error)
	// Mirror stores a state; it does not wait, and a later one may replace it
	// before it is written.
	Mirror(s event.State)
	// Flush waits until the last mirrored state is durable.
	Flush(ctx context.Context) error
}

// History is what the tables looked like.
type History interface {
	// PutTables stores table versions; it returns when they are durable.
	PutTables(ctx context.Context, tables []*schema.Table) error
	// Tables returns the stored versions up to v in version order and forgets
	// later ones.
	Tables(ctx context.Context, v schema.Version) ([]*schema.Table, error)
}

// Producer is who writes in Kafka transactions.
type Producer struct {
	ID    int64
	Epoch int16
}

// NoProducer is who writes without.
var NoProducer = Producer{ID: -1, Epoch: -1}

// Stored is what a store knows of a connector.
type Stored struct {
	State   event.State    // the last that was mirrored, the zero State when there is none
	Writer  uint64         // the session that mirrored it
	Fenced  bool           // that session wrote in Kafka transactions: Kafka may know a later state
	Session uint64         // the newest
	Tables  schema.Version // the newest
}
