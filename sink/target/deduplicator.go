package target

import (
	"context"

	"cdcd/event"
)

// Deduplicator is a [Sink] without transactions that skips the records which an earlier session
// has published. Each record that derives from the binlog has an id, which is the same in every
// replay; see [format.Record.MessageID]. Records without an id must not be skipped.
//
// The sink may set [event.State.Marks] in the states that it passes to Hooks.Committed.
type Deduplicator interface {
	// Resume is called once, after Takeover and before Append and Commit.
	Resume(ctx context.Context, r Replay) error
}

// Replay describes the records that a session may repeat.
type Replay struct {
	// State is the state that the session resumes from.
	State event.State
	// Fresh is true after a first start or an offset reset. No earlier record then has an id that
	// this session uses, and State.Marks is empty.
	Fresh bool
	// Expired returns a function that reports whether an id cannot recur after a position: its
	// transaction precedes the position, or it is not from this connector since the last reset.
	// Use it only to forget ids, never to skip a record. Both functions are safe for concurrent use.
	Expired func(event.Position) func(id string) bool
}
