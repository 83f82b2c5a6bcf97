// Package event defines the types shared by sources, encoders and sinks.
//
// A source emits [Item] values in binlog order: [Begin], then [Rows] and [DDL], then [Commit]
// or [Rollback], with [Heartbeat] and [Notification] in between. A snapshot emits [Rows], and
// a [Commit] at each point where its [Progress] can be stored. A [State] is the stored result:
// the position to resume from, snapshot progress and pending [Signals].
//
// Transactions are streamed, so one of any size needs only bounded memory. The rows of a
// prepared XA branch are not emitted until its outcome is known.
package event
