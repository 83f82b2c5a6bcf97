package jobs

import (
	"cmp"
	"slices"

	"cdcd/event"
	"cdcd/internal/verify/repair"
	"cdcd/schema"
)

// maxEndedReceipts limits the receipts that no client has released, because each commit stores them.
const maxEndedReceipts = 32

// maxFailureBytes limits [event.Receipt.Failure]. The log contains the whole error.
const maxFailureBytes = 400

// findReceipt returns the index of a signal's receipt in s, which may be nil, or -1.
func findReceipt(s *event.Signals, signal string) int {
	if s == nil {
		return -1
	}
	return slices.IndexFunc(s.Receipts, func(r event.Receipt) bool { return r.Signal == signal })
}

// HasReceipt reports whether s, which may be nil, records the outcome of a signal.
func HasReceipt(s *event.Signals, signal string) bool { return findReceipt(s, signal) >= 0 }

// AddReceipt starts to record the outcome of a signal's jobs.
func (q Queue) AddReceipt(signal string, jobs []Job) {
	added := event.Receipt{Signal: signal}
	for _, j := range jobs {
		added.Remaining = append(added.Remaining, j.Table)
	}
	isActive := func(r event.Receipt) bool { return q.Contains(func(j Job) bool { return j.Signal == r.Signal }) }
	if *q.state != nil {
		ended := without((*q.state).Receipts, isActive)
		for _, r := range ended[:max(0, len(ended)-maxEndedReceipts)] {
			q.ReleaseReceipt(r.Signal)
		}
	}
	q.update(func(s *event.Signals) { s.Receipts = append(slices.Clip(s.Receipts), added) })
}

// ReleaseReceipt removes a signal's receipt. Its jobs continue.
func (q Queue) ReleaseReceipt(signal string) {
	if i := findReceipt(*q.state, signal); i >= 0 {
		q.update(func(s *event.Signals) { s.Receipts = slices.Concat(s.Receipts[:i], s.Receipts[i+1:]) })
	}
}

// updateReceipt changes a signal's receipt, if it has one, and makes it the last to be evicted.
func (q Queue) updateReceipt(signal string, change func(*event.Receipt)) {
	i := findReceipt(*q.state, signal)
	if i < 0 {
		return
	}
	q.update(func(s *event.Signals) {
		r := s.Receipts[i]
		change(&r)
		s.Receipts = slices.Concat(s.Receipts[:i], s.Receipts[i+1:], []event.Receipt{r})
	})
}

// RecordFailure keeps the first reason why a job of a signal has ended early. The reason must not
// contain row values.
func (q Queue) RecordFailure(signal, reason string) {
	q.updateReceipt(signal, func(r *event.Receipt) { r.Failure = cmp.Or(r.Failure, truncate(reason, maxFailureBytes)) })
}

// recordCompletion skips a table that the signal has yet to read again, such as a suspended one.
func (q Queue) recordCompletion(signal string, rows int64, tables ...schema.ID) {
	q.updateReceipt(signal, func(r *event.Receipt) {
		r.Rows += rows
		r.Remaining = without(r.Remaining, func(id schema.ID) bool {
			return slices.Contains(tables, id) && !q.Contains(func(j Job) bool { return j.Signal == signal && j.Table == id })
		})
	})
}

// DescribeRequest returns the progress of a signal in s, which may be nil.
func DescribeRequest(s *event.Signals, signal string) *repair.SnapshotRequest {
	i := findReceipt(s, signal)
	if i < 0 {
		return &repair.SnapshotRequest{State: repair.SnapshotUnknown}
	}
	receipt := s.Receipts[i]
	r := &repair.SnapshotRequest{State: repair.SnapshotComplete, Rows: receipt.Rows, Remaining: receipt.Remaining, Failure: receipt.Failure}
	if len(r.Remaining) > 0 || r.Failure != "" {
		r.State = repair.SnapshotIncomplete
	}
	for _, t := range s.Suspended {
		if t.Signal == signal && slices.Contains(r.Remaining, t.ID) {
			r.Failure = cmp.Or(r.Failure, explainMissing(t.ID)+"; the snapshot restarts if a table is renamed to that name")
		}
	}
	for _, t := range slices.Backward(s.Tables) {
		if t.Signal != signal {
			continue
		}
		r.State, r.Paused, r.Rows = repair.SnapshotRunning, s.Paused, r.Rows+t.Rows
		r.Table, r.TableRows = t.ID, t.Rows
		if t.Filter == "" {
			r.TableExpected = t.Expected
		}
	}
	for _, b := range s.Blocking {
		if b.Signal != signal {
			continue
		}
		r.State = repair.SnapshotRunning
		if b.Progress == nil {
			continue
		}
		r.Rows += b.Progress.Rows
		if unread := without(b.Progress.Tables, (*event.TableProgress).IsComplete); len(unread) > 0 {
			r.Table, r.TableRows = unread[0].ID, unread[0].Rows
		}
	}
	return r
}
