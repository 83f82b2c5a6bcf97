package jobs

import (
	"cmp"
	"slices"

	"cdcd/event"
	"cdcd/schema"
)

// Job is the snapshot of one table.
type Job struct {
	Table    schema.ID
	Signal   string // the ID of the request
	Contract string // the only topic that receives the rows, if a contract is backfilled
	Cause    Cause
	Method   Method
	Phase    Phase

	Surrogate string     // see [event.Incremental.Surrogate]
	Condition string     // the filter of chunks, or the SELECT of a view; may contain row values
	Sealed    bool       // the job has a condition that is encrypted or lost
	After     *event.Txn // the transaction that precedes a new view's request; may be nil
}

// Cause is the origin of a job.
type Cause uint8

// The causes of jobs.
const (
	Signal   Cause = iota // an operator
	Initial               // the initial snapshot, which could not finish the table
	Backfill              // a new table, topic or contract
)

// Method is the way in which a job reads rows.
type Method uint8

// The methods of jobs.
const (
	Undecided Method = iota // a backfill that is not scheduled
	Chunks                  // an incremental snapshot
	View                    // a blocking snapshot
)

// Phase is the state of a job.
type Phase uint8

// The phases of jobs.
const (
	Queued    Phase = iota
	Running         // some rows are published
	Done            // other tables of the same view remain
	Waiting         // a backfill needs its table's definition, or a place in the queue
	Suspended       // the job restarts if a table takes its name
)

// Output returns the table and the contract of j.
func (j Job) Output() event.Backfill { return event.Backfill{Table: j.Table, Contract: j.Contract} }

// String returns the table, and the contract if there is one.
func (j Job) String() string { return j.Output().String() }

// IsConditional reports whether the job may omit rows.
func (j Job) IsConditional() bool { return j.Condition != "" || j.Sealed }

// IsPendingBackfill reports whether j is a backfill that is not suspended.
func (j Job) IsPendingBackfill() bool { return j.Cause == Backfill && j.Phase != Suspended }

// OfBackfill returns the job of a waiting backfill.
func OfBackfill(b event.Backfill) Job {
	return Job{Table: b.Table, Signal: b.Signal(), Contract: b.Contract, Cause: Backfill, Phase: Waiting}
}

// OfInitial returns the job that finishes a table of the initial snapshot.
func OfInitial(id schema.ID) Job {
	return Job{Table: id, Signal: event.InitialSignal, Cause: Initial, Method: View}
}

// OfChunks returns the job of an incremental snapshot.
func OfChunks(t *event.Incremental) Job {
	j := Job{Table: t.ID, Signal: t.Signal, Contract: t.Contract, Method: Chunks, Surrogate: t.Surrogate, Condition: t.Filter, Sealed: t.Condition != 0}
	if t.After != nil {
		j.Phase = Running
	}
	return j.withCause(true)
}

// OfView returns the jobs of a blocking snapshot, which may be nil.
func OfView(b *event.Blocking) []Job {
	if b == nil {
		return nil
	}
	return List(&event.Signals{Blocking: []*event.Blocking{b}})
}

func findInView(b *event.Blocking, match func(Job) bool) bool {
	progress := map[schema.ID]*event.TableProgress{}
	for _, t := range cmp.Or(b.Progress, &event.Progress{}).Tables {
		progress[t.ID] = t
	}
	return slices.ContainsFunc(b.Tables, func(t event.BlockingTable) bool {
		j := Job{Table: t.ID, Signal: b.Signal, Contract: b.Contract, Method: View, Condition: t.Select, Sealed: t.Condition != 0}
		switch p := progress[t.ID]; {
		case b.Progress == nil:
		case p == nil || p.IsComplete():
			j.Phase = Done
		case p.Begun():
			j.Phase = Running
		}
		return match(j.withCause(len(b.Tables) == 1))
	})
}

func ofSuspended(t event.Suspended) Job {
	j := Job{Table: t.ID, Signal: t.Signal, Contract: t.Contract, Method: Chunks, Phase: Suspended, Surrogate: t.Surrogate}
	if t.Blocking {
		j.Method = View
	}
	if j = j.withCause(true); j.Cause == Backfill {
		j.Method = Undecided
	}
	return j
}

// withCause derives the cause, which is stored as a reserved signal ID. A backfill has a request of its own.
func (j Job) withCause(ownRequest bool) Job {
	switch {
	case ownRequest && j.Signal == j.Output().Signal():
		j.Cause = Backfill
	case j.Method == View && j.Signal == event.InitialSignal:
		j.Cause = Initial
	}
	return j
}

// List returns the jobs in s, which may be nil, in the order in which they run.
func List(s *event.Signals) (all []Job) {
	find(s, func(j Job) bool {
		all = append(all, j)
		return false
	})
	return all
}

// find calls match for each job until it returns true. It does not copy the queue, which can be long.
func find(s *event.Signals, match func(Job) bool) bool {
	if s == nil {
		return false
	}
	return slices.ContainsFunc(s.Blocking, func(b *event.Blocking) bool { return findInView(b, match) }) ||
		slices.ContainsFunc(s.Tables, func(t *event.Incremental) bool { return match(OfChunks(t)) }) ||
		slices.ContainsFunc(s.Backfill, func(b event.Backfill) bool { return match(OfBackfill(b)) }) ||
		slices.ContainsFunc(s.Suspended, func(t event.Suspended) bool { return match(ofSuspended(t)) })
}
