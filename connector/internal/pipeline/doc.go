// Package pipeline moves items from a source to a sink in three stages. [Run] builds them from
// one [Config], for a snapshot or for the binlog.
//
//	source ─▶ reader ─▶ queue ─▶ workers 1..N ─▶ orderer ─▶ sink
//
// The reader tracks the state and batches items. The queue is bounded in bytes. Workers encode
// chunks in parallel. The orderer restores binlog order, adds what depends on it (ids, revisions
// and transaction metadata), appends the records and commits.
package pipeline
