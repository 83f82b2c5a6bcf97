// Package jobs is the queue of the snapshots that follow the initial one: those of signals, added
// tables and contracts. It does no I/O except logging. The queue is stored in four lists of
// [event.Signals], which a [Queue] changes.
//
//	Waiting ──Schedule──▶ Queued ──▶ Running ──EndChunks, AdvanceView──▶ complete
//	   ▲                    ▲           │
//	   │                    └──Resume───┼── Suspend: the table is missing
//	   └────────────────────────────────┴── EndChunks, AbortView: a backfill has failed
//
// A job ends only by completing, or by a reported cancellation: every other method that removes a
// job logs it. An offset reset, a condition that raft cannot store and a table that a view skips
// end jobs outside this package, each with a warning.
package jobs
