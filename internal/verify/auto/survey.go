package auto

import (
	"cmp"
	"slices"
	"time"

	"cdcd/internal/health/status"
	"cdcd/internal/mark"
	"cdcd/internal/mark/note"
	"cdcd/schema"
)

// survey describes all outputs. It is immutable.
type survey struct {
	plans   []outputPlan               // sorted by output
	summary status.VerificationSummary // without the fields that depend on the time
	// scheduled and repairs are the earliest times in the schedule and for a mark, or zero.
	scheduled, repairs time.Time
	markedSince        time.Time // the earliest of the outputs, or zero
	// needsOperator means that no run will clear some mark.
	needsOperator bool
	// needsPolling means that a request is due later, or that a wait may end with its marks.
	needsPolling bool
}

type outputPlan struct {
	plan

	status        status.Verification
	needsOperator bool
	markedSince   time.Time // see trackAge
}

// surveyCost limits the share of time that the surveys of thousands of outputs take.
const surveyCost = 20

// surveyor makes the surveys of one session. It is not safe for concurrent use.
type surveyor struct {
	*Scheduler

	last    *survey
	noticed map[mark.Output]noticed
	known   map[mark.Output]time.Time // see situation

	// These fields describe the last complete survey.
	changes    uint64 // the result of [mark.Recorder.Changes]
	began      time.Time
	took       time.Duration
	hasOrphans bool // a mark belongs to no output, as after DROP TABLE
}

// refresh returns a survey. If outdated is true, it lacks some changes, and a later call includes them.
func (s *surveyor) refresh(now time.Time) (_ *survey, outdated bool) {
	changes, age := s.cfg.Marks.Changes(), now.Sub(s.began)
	if s.last != nil && ((s.changes == changes && age < surveyInterval) || age < surveyCost*s.took) {
		return s.last, s.changes != changes
	}
	s.noteSharing(now)
	since, marks := s.readScheduleStart(now), countDamage(s.cfg.Marks.Unclaimed(s.cfg.Marks.List()))
	var plans []outputPlan
	watched := map[schema.ID]bool{}
	for _, j := range s.cfg.Node.listStarted(s.Scheduler) {
		watched[j.output.Table] = true
	}
	if s.cfg.Policy.IsEnabled() || len(note.Verification.Names(s.cfg.Marks)) > 0 {
		causes, known := map[mark.Output]noticed{}, map[mark.Output]time.Time{}
		for _, o := range s.listOutputs() {
			at := s.observe(o, since, now)
			causes[o], known[o], marks = at.noticed, at.known, marks-countDamage(at.marks)
			plans = append(plans, s.planOutput(&at))
			watched[o.Table] = watched[o.Table] || at.Wait != nil
		}
		s.noticed, s.known = causes, known
	}
	s.pruneRecords(now)
	s.tables.retain(watched)
	s.changes, s.began, s.took, s.hasOrphans = changes, now, time.Since(now), marks > 0
	s.publish(plans)
	return s.last, false
}

// refreshOutput includes the result of a run in the survey.
func (s *surveyor) refreshOutput(o mark.Output, now time.Time) {
	if i, found := s.last.find(o); found {
		at, plans := s.observe(o, now, now), slices.Clone(s.last.plans)
		s.noticed[o], plans[i] = at.noticed, s.planOutput(&at)
		s.publish(plans)
	}
}

func (v *survey) find(o mark.Output) (i int, found bool) {
	return slices.BinarySearchFunc(v.plans, o, func(p outputPlan, o mark.Output) int { return p.status.Output.Compare(o) })
}

// willRun reports whether a run of an output is planned.
func (v *survey) willRun(o mark.Output) bool {
	i, found := v.find(o)
	return found && !v.plans[i].next().IsZero()
}

func (s *surveyor) planOutput(at *situation) outputPlan {
	p := outputPlan{at.makePlan(s.cfg.Policy, s.cfg.Identity), at.describe(), at.needsOperator(s.cfg.Identity), s.trackAge(at, time.Now())}
	p.status.Queued, p.status.Next = p.status.Queued || p.isQueued(), p.next().UTC()
	return p
}

func (s *surveyor) publish(plans []outputPlan) {
	v, outputs := &survey{plans: plans, needsOperator: s.hasOrphans}, make([]status.Verification, len(plans))
	for i, p := range plans {
		outputs[i], v.needsOperator = p.status, v.needsOperator || p.needsOperator
		v.scheduled, v.repairs = earliest(v.scheduled, p.due[bySchedule]), earliest(v.repairs, p.due[byMark])
		v.markedSince = earliest(v.markedSince, p.markedSince)
	}
	v.summary = summarize(s.cfg.Connector, outputs)
	v.needsPolling = v.summary.Queued+v.summary.Waiting > 0
	s.last = v
	s.surveyed.Store(v)
}

// observe adds the facts that are not stored to the record of an output.
func (s *surveyor) observe(o mark.Output, since, now time.Time) situation {
	r := s.load(o)
	at := situation{record: r, marks: s.cfg.Marks.Unclaimed(s.cfg.Marks.MarksOf(o)), known: cmp.Or(s.known[o], now)}
	keepOrStart := func(earlier time.Time) time.Time {
		if earlier.IsZero() || earlier.Before(r.Time) { // a run has ended since
			return now
		}
		return earlier
	}
	for _, m := range at.listUnhandled(s.cfg.Identity) {
		if isDamage(m) {
			at.marked = keepOrStart(s.noticed[o].marked)
		} else {
			at.unverified = keepOrStart(s.noticed[o].unverified)
		}
	}
	if s.last == nil { // frequent restarts must not postpone a run forever
		at.known = since
		if !at.marked.IsZero() {
			at.marked = now.Add(quietPeriod - maxDelay)
		}
	}
	if r.Wait != nil {
		at.changed = s.tables.watch(o.Table, now) // an earlier owner may have published changes
	}
	if !r.Gone.IsZero() {
		s.update(o, func(r *record) { r.Gone = time.Time{} })
	}
	if r.Wait != nil && countDamage(at.marks) == 0 { // they were dismissed
		at.Wait = nil
		s.update(o, func(r *record) {
			if !s.isMarked(o) {
				r.Wait = nil
			}
		})
	}
	return at
}

func countDamage(marks []mark.Mark) (n int) {
	for _, m := range marks {
		if isDamage(m) {
			n++
		}
	}
	return n
}

// isMarked is false for an output that is only unverified.
func (s *Scheduler) isMarked(o mark.Output) bool { return countDamage(s.cfg.Marks.MarksOf(o)) > 0 }

// readScheduleStart returns the time since which the connector has a schedule, and stores it the first time.
func (s *Scheduler) readScheduleStart(now time.Time) time.Time {
	if s.cfg.Policy.Interval == 0 {
		note.ScheduleStart.Delete(s.cfg.Marks)
		return now
	}
	since := cmp.Or(note.ScheduleStart.Get(s.cfg.Marks), now)
	note.ScheduleStart.Set(s.cfg.Marks, since)
	return since
}

// listOutputs returns the outputs of the captured tables, in the order of their names.
func (s *Scheduler) listOutputs() (outputs []mark.Output) {
	for _, t := range s.cfg.Marks.Tables() {
		outputs = append(outputs, s.cfg.Marks.Outputs(t.ID, mark.Verify)...)
	}
	slices.SortFunc(outputs, mark.Output.Compare)
	return outputs
}
