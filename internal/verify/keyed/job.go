package keyed

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"cdcd/internal/mark"
	"cdcd/internal/problem"
	"cdcd/internal/verify/keyed/rowimage"
	"cdcd/internal/verify/repair"
	"cdcd/schema"
)

const (
	minDelay = time.Second
	maxDelay = time.Minute
	// delayFactor limits the share of time that failing attempts take, as for many large rows.
	delayFactor = 20
	// maxRetries limits the attempts for a key that keeps changing.
	maxRetries = 100
)

var (
	errVoid     = problem.New("keyed.interrupted", "DDL or a lost connection has followed the cause")
	errChanging = problem.New("keyed.interrupted", "a row changed during every attempt")
	errUnknown  = problem.New("keyed.needs-comparison", "a row no longer belongs to the contract, and its last record is unknown")
)

// delayError is a failure after which a job is retried.
type delayError struct {
	error

	rejected bool // the topic has rejected rows again, whose cause an operator must fix
}

type jobID struct {
	mark  mark.Key
	table *schema.Table
}

// job holds the unfinished lists of a mark and a table version. An attempt turns Changes into keys.
type job struct {
	List

	keys  keySet
	bytes int

	added time.Time // since when no attempt has succeeded
	due   time.Time // zero unless an attempt has failed
	pause time.Duration
	// rejected describes the last attempt, and wasRejected any of them.
	rejected, wasRejected bool
}

func (j *job) id() jobID { return jobID{j.Mark, j.Table} }

// append adds a later job that has had no attempt. Its Void can be set only after that of j.
func (j *job) append(later *job) {
	j.Claims += later.Claims
	j.bytes += later.bytes
	j.Changes, j.Void = append(j.Changes, later.Changes...), cmp.Or(j.Void, later.Void)
}

func (j *job) measure() (bytes int) {
	for _, c := range j.Changes {
		bytes += rowimage.Size(c.Before) + rowimage.Size(c.After)
	}
	for _, e := range j.keys.entries {
		bytes += rowimage.Size(e.tuple) + rowimage.Size(e.before)
	}
	return bytes
}

func (j *job) delay(err error, took time.Duration) {
	cause, _ := errors.AsType[delayError](err)
	j.pause, j.rejected = min(max(2*j.pause, minDelay), maxDelay), cause.rejected
	j.due = time.Now().Add(j.pause)
	if j.rejected {
		j.wasRejected = true
		j.due = time.Now().Add(max(j.pause, delayFactor*took))
	}
}

func (j *job) isDelayed() bool { return j.rejected || time.Since(j.added) > maxDelay }

// attempt sends the keys of a job, and keeps those that need another attempt. An error other than
// [delayError] abandons the job.
func (q *Queue) attempt(ctx context.Context, j *job, confirmed *bool) error {
	if j.rejected && !q.cfg.Marks.Has(j.Mark) { // an operator has repaired or dismissed the mark
		j.keys = keySet{}
		return nil
	}
	plan, err := q.planner.find(ctx, j.Table, j.Mark.Output)
	if err != nil {
		return err
	}
	if err := q.checkOutput(j, plan.output.Topic); err != nil {
		return err
	}
	for _, c := range j.Changes {
		if err := plan.addKeys(ctx, &j.keys, c); err != nil {
			return err
		}
	}
	j.Changes = nil
	// The new keys precede the old ones, so that a row which cannot be written keeps its old record.
	for _, deleted := range []bool{false, true} {
		for batch := range slices.Chunk(j.keys.list(deleted), repair.BatchKeys) {
			if err := q.send(ctx, j, plan, batch); err != nil {
				return err
			}
			*confirmed = true
		}
	}
	if !*confirmed {
		response, err := q.cfg.Barrier(ctx, repair.BarrierRequest{Wait: true})
		*confirmed = response.Reached
		if !response.Reached {
			return delayError{error: cmp.Or(err, context.DeadlineExceeded)}
		}
	}
	if j.Void != nil && j.Void.Load() {
		return errVoid
	}
	if err := j.keys.takeRejection(); err != nil {
		return delayError{err, true}
	}
	j.added, j.due, j.pause, j.rejected = time.Now(), time.Time{}, 0, false
	return nil
}

// checkOutput returns an error unless the keys in the topic are those that the connector writes today.
func (q *Queue) checkOutput(j *job, topic string) error {
	o := j.Mark.Output
	if j.Void != nil && j.Void.Load() {
		return errVoid
	}
	changed := q.cfg.Marks.DismissedMoves(o).Keys
	for _, m := range q.cfg.Marks.MarksOf(o) {
		if reason := cmp.Or(m.Unverifiable, m.Obstacle.Reason); reason != "" && m.Reason.IsDamage() {
			return errors.New(reason)
		}
		changed = changed || m.KeyChanged
	}
	if changed {
		return errors.New("the record keys may have changed")
	}
	return q.cfg.Check(o, topic)
}

// send repairs some keys, and removes those that are done.
func (q *Queue) send(ctx context.Context, j *job, plan *plan, batch []*entry) error {
	response, err := q.cfg.Repair(ctx, plan.newRequest(batch))
	isLetter := j.Mark.Reason == mark.Skipped
	switch {
	case errors.Is(err, repair.ErrRejected):
		return err
	case err != nil:
		return delayError{error: err}
	case response.Failed > 0 && !isLetter: // a scan has more ways to write a key
		return errors.New(response.Reason)
	case response.Absent > 0 && isLetter && j.Mark.Output.Contract != "":
		return errUnknown
	case response.Failed > 0: // a scan would fail too
		j.keys.rejection = errors.New(response.Reason)
	}
	remaining := map[*entry]bool{}
	for _, i := range response.FailedKeys {
		remaining[batch[i]] = true
	}
	for _, i := range response.Retry {
		remaining[batch[i]] = true
		if batch[i].retries++; batch[i].retries > maxRetries {
			return errChanging
		}
	}
	for _, e := range batch {
		if !remaining[e] {
			delete(j.keys.entries, e.name)
		}
	}
	return nil
}
