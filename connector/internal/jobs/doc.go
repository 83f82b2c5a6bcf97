// Package jobs is the queue of the snapshots that follow the initial one: those of signals, added
// tables and contracts. It does no I/O except logging. The queue is stored in four lists of
// [event.Signals], which the running connector changes only through a [Queue].
//
//	Waiting ──Schedule──▶ Queued ──▶ Running ──EndChunks, AdvanceView──▶ complete
//	   ▲                    ▲           │
//	   │                    └──Resume───┼── Suspend: the table is missing
//	   └────────────────────────────────┴── EndChunks, AbortView: a backfill has failed
//
// A job ends only by completing, or by a reported cancellation: every other method that removes a
// job logs it. An offset reset replaces the whole state, and reports the jobs that it discards.
package jobs
