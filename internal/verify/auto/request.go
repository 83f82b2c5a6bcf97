package auto

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"cdcd/connector/incremental"
	"cdcd/internal/health/status"
	"cdcd/internal/mark"
	"cdcd/internal/mark/note"
	"cdcd/internal/verify/decide"
	"cdcd/internal/verify/repair"
)

// Request durably queues verifications. It returns [incremental.ErrNotStreaming] or [repair.ErrRejected].
func (s *Scheduler) Request(ctx context.Context, r status.VerifyRequest) (status.QueueResponse, error) {
	if err := s.checkAttached(); err != nil {
		return status.QueueResponse{}, err
	}
	captured := map[string]bool{}
	outputs := slices.DeleteFunc(s.listOutputs(), func(o mark.Output) bool {
		table := o.Table.String()
		captured[table] = true
		return (len(r.Tables) > 0 && !slices.Contains(r.Tables, table)) || (r.Marked && !s.isMarked(o))
	})
	if i := slices.IndexFunc(r.Tables, func(table string) bool { return !captured[table] }); i >= 0 {
		return status.QueueResponse{}, fmt.Errorf("%w: table %.200q does not exist or is not captured; names have the form database.table", repair.ErrRejected, r.Tables[i])
	}
	now := time.Now().UTC()
	for _, o := range outputs {
		s.update(o, func(rec *record) { rec.request(r.Repair, now) })
	}
	return status.QueueResponse{Queued: len(outputs)}, s.cfg.Marks.Flush(ctx)
}

func (r *record) request(repairs bool, now time.Time) {
	r.Request, r.Attempts, r.Retry = request{now, repairs || r.Request.Repair}, 0, time.Time{}
	if repairs {
		r.Stalls = 0
	}
}

// Approve is like Request for repairs that wait.
func (s *Scheduler) Approve(ctx context.Context, r status.ApproveRequest) (status.QueueResponse, error) {
	if err := s.checkAttached(); err != nil {
		return status.QueueResponse{}, err
	}
	waits := map[mark.Output]*status.RepairWait{}
	for _, a := range r.Repairs {
		if waits[a.Output] = s.load(a.Output).Wait; waits[a.Output] == nil {
			return status.QueueResponse{}, fmt.Errorf("%w: no repair of %.400q waits for approval", repair.ErrRejected, a.Output)
		}
		if waits[a.Output].Through > a.Through {
			return status.QueueResponse{}, fmt.Errorf("%w: the repair of %.400q now waits because %s; review it again, and pass its \"through\"", repair.ErrRejected, a.Output, waits[a.Output].Reason)
		}
	}
	now := time.Now().UTC()
	for _, a := range r.Repairs {
		w := waits[a.Output]
		s.update(a.Output, func(rec *record) {
			writes := min(*cmp.Or(a.Writes, &w.Writes), w.Writes)
			deletes := min(a.Deletes, w.Deletes)
			rec.Wait, rec.Approval = nil, &decide.Approval{
				Deletes: deletes, Writes: writes, Through: w.Through,
				// A partial approval first covers the keys with a limit.
				Exempt:   decide.Exempt{Deletes: max(0, rec.Exempt.Deletes-(w.Deletes-deletes)), Writes: max(0, rec.Exempt.Writes-(w.Writes-writes))},
				Complete: w.Deletes > 0 && a.Deletes >= w.Deletes, Absent: w.Absent > 0 && writes == w.Writes,
			}
			rec.request(true, now)
		})
	}
	return status.QueueResponse{Queued: len(waits)}, s.cfg.Marks.Flush(ctx)
}

func (s *Scheduler) checkAttached() error {
	switch {
	case s.cfg.Node == nil:
		return fmt.Errorf("%w: cdcd verifies only topics in Kafka", repair.ErrRejected)
	case s.attached.Load() == nil:
		return incremental.ErrNotStreaming
	}
	return nil
}

// Record stores the result of a verification, which may have run in another process.
func (s *Scheduler) Record(v repair.Verified) {
	if !slices.Contains(repair.Verdicts(), v.Verdict) || !s.cfg.Marks.HasOutput(v.Output) {
		return
	}
	equal, unproven := v.Verdict.IsEqual() && !v.StatusOnly, s.cfg.Marks.Unproven(v.Output) > 0
	s.update(v.Output, func(r *record) {
		r.Last, r.Time = v.Summary, time.Now().UTC()
		note.LastVerified.Set(s.cfg.Marks, latest(r.Time, note.LastVerified.Get(s.cfg.Marks)))
		r.Last.Reason = mark.Clip(v.Reason)
		if equal {
			r.Wait, r.Stalls, r.Equal, r.Partial = nil, 0, r.Time, false
			if v.Retained == 0 {
				r.Proven = r.Time
			} else if unproven {
				r.Doubted = r.Time
			}
		}
		r.Partial = r.Partial || v.Absent > 0
		if !r.isHalted() {
			r.Error = ""
		}
	})
	if equal { // after the record, so that no write has neither guard
		s.cfg.Marks.Trust(v.Output, v.Through)
	}
	if equal && (v.Absent == 0 || v.Retained == 0) { // a retained key may be the old key of an absent row
		s.cfg.Marks.TrustKeys(v.Output, v.Through)
	}
	if equal && v.Absent == 0 {
		s.cfg.Marks.Complete(v.Output, v.Through)
	}
	if (v.Verdict != repair.Skipped || len(v.Obstacles) > 0) && !v.StatusOnly { // only the keys may have been compared
		s.cfg.Marks.SetObstacles(v.Output, v.Through, v.Obstacles)
	}
}
