package auto

import (
	"cmp"
	"slices"
	"time"

	"cdcd/internal/base/message"
	"cdcd/internal/health/humanize"
	"cdcd/internal/health/status"
	"cdcd/internal/mark"
	"cdcd/internal/mark/note"
)

// summarize returns the fields of the summary that the outputs determine.
func summarize(connector string, outputs []status.Verification) (s status.VerificationSummary) {
	var waiting, failing string
	for _, v := range outputs {
		s.Last = latest(s.Last, v.Time)
		if v.Queued {
			s.Queued++
		}
		if v.Wait != nil {
			s.Waiting++
			if waiting == "" {
				waiting = "the repair of " + v.Output.String() + " needs approval, because " + v.Wait.Reason + "; it would " + humanize.Plan(v.Wait.Counts()) + "; run " + message.Command("marks approve", "", connector)
			}
		}
		if v.Error != "" {
			s.Failing++
			if failing == "" {
				failing = "cannot verify " + v.Output.String() + ": " + v.Error
			}
		}
	}
	s.Problem = cmp.Or(waiting, failing)
	return s
}

// maxIdle is how long a repair may be due without any run, as during a paused snapshot, before an operator
// should know of its mark.
const maxIdle = 5 * time.Minute

// Summary returns nil if the connector has neither a policy nor a result. It does not block.
func (s *Scheduler) Summary() *status.VerificationSummary {
	var summary status.VerificationSummary
	running := s.progress.Load()
	if v := s.surveyed.Load(); v != nil {
		summary = v.summary
		if !v.scheduled.IsZero() {
			summary.OverdueSeconds = max(0, time.Since(v.scheduled).Seconds())
		}
		if !v.markedSince.IsZero() {
			summary.MarkedSeconds = max(0, time.Since(v.markedSince).Seconds())
		}
		scans := !v.repairs.IsZero() && (running != nil || time.Since(v.repairs) < maxIdle)
		delayed := s.cfg.IsKeyedDelayed != nil && s.cfg.IsKeyedDelayed()
		summary.Repairing = s.attached.Load() != nil && !v.needsOperator && !delayed && (scans || s.cfg.Marks.IsAllClaimed())
	}
	summary.Last = latest(summary.Last, note.LastVerified.Get(s.cfg.Marks))
	summary.AutoRepair, summary.IntervalSeconds, summary.Running = s.cfg.Policy.Auto, s.cfg.Policy.Interval.Seconds(), running
	if summary == (status.VerificationSummary{}) {
		return nil
	}
	return &summary
}

// List returns false unless the connector has a session. s may be nil.
func (s *Scheduler) List() (list status.VerificationList, ok bool) {
	if s == nil || s.attached.Load() == nil {
		return list, false
	}
	surveyed := cmp.Or(s.surveyed.Load(), &survey{})
	list.Outputs = []status.Verification{}
	for _, o := range s.listOutputs() { // the survey may precede a request or a result
		r := s.load(o)
		v := r.describe()
		if i, found := surveyed.find(o); found {
			p := surveyed.plans[i]
			v.Queued, v.Next = v.Queued || p.isQueued(), p.status.Next
		}
		list.Outputs = append(list.Outputs, v)
	}
	list.VerificationSummary = summarize(s.cfg.Connector, list.Outputs)
	if live := s.Summary(); live != nil {
		list.AutoRepair, list.Repairing, list.Running, list.Last = live.AutoRepair, live.Repairing, live.Running, latest(list.Last, live.Last)
		list.IntervalSeconds, list.OverdueSeconds, list.MarkedSeconds = live.IntervalSeconds, live.OverdueSeconds, live.MarkedSeconds
	}
	return list, true
}

// ListStored is like [Scheduler.List] for a connector that does not run.
func ListStored(connector string, set *mark.Set) status.VerificationList {
	outputs := []status.Verification{}
	for o := range note.Verification.Keys(set) {
		stored, readable := note.Verification.Of(o).Lookup(set)
		if r, err := parseRecord(stored); readable && err == nil { // otherwise the next session evicts it
			outputs = append(outputs, r.describe())
		}
	}
	slices.SortFunc(outputs, func(a, b status.Verification) int { return a.Output.Compare(b.Output) })
	return status.VerificationList{VerificationSummary: summarize(connector, outputs), Outputs: outputs}
}
