// Package incremental processes signals, takes incremental snapshots and repairs keys.
//
// A [Stream] wraps the binlog stream. Between two transactions it applies signals and emits
// the snapshot chunks that were read meanwhile. Signals arrive as rows of the signal table, or through
// an [Inbox], which HTTP and the other [Channels] fill.
//
// Two signals need the connector's run loop, and so end the stream with an error: [ErrBlocking]
// to take a blocking snapshot, and [MoveError] to move to another binlog position.
//
//	stream.go    the stream; waker.go interrupts a blocked read, stop.go ends the stream
//	cursor.go    the stream's position in the binlog
//	actions.go   the action of each signal
//	backfill.go  the snapshots of newly captured tables and new contracts
//	renames.go   the snapshots of renamed and dropped tables
//	moved_rows.go  rows whose key changes without a record for a contract
//	chunk.go     a chunk, from its query until its rows are emitted
//	reader.go    the queries; watermarks.go for servers without GTIDs
//	barrier.go   requests that wait until a binlog position is committed
//	repair.go    repair requests; repair_job.go rereads their keys
//	inbox.go     the delivery of signals to the stream
//	channel*.go  the Kafka and file channels; signal_row.go for the signal table
//
// docs/guides/snapshots.md describes the guarantees.
package incremental
