package auto

import (
	"fmt"
	"hash/fnv"
	"slices"
	"time"

	"cdcd/internal/mark"
	"cdcd/internal/verify/repair"
)

// A repair starts once its output has had no cause for quietPeriod, but at most maxDelay after the first.
const (
	quietPeriod = 20 * time.Second // exceeds the interval at which a recurring cause is recorded
	maxDelay    = 45 * time.Second
	// These apply instead if DDL continues after a run, so that the second run follows the migration.
	// They also apply to an output that is only unverified.
	migrationQuietPeriod = 45 * time.Second
	migrationMaxDelay    = 10 * time.Minute
)

// A recurring cause waits for pauseFactor times the duration of its last run.
const (
	pauseFactor = 4
	minPause    = 30 * time.Second
)

// The delay of a retry doubles with each attempt.
const (
	minRetryDelay = 10 * time.Second
	maxRetryDelay = 15 * time.Minute
	// maxAttempts limits the runs for a request, and the inconclusive ones for a cause.
	maxAttempts = 6
	// maxStalls is lower, because a write that Kafka does not accept delays the stream and restarts it.
	maxStalls = 3
)

// trigger is the reason for a run. A higher one has priority.
type trigger int

const (
	none    trigger = iota
	byDoubt         // the output is unverified
	bySchedule
	byRequest
	byMark
)

// isBackground reports whether the run is limited to one of the node's slots.
func (t trigger) isBackground() bool { return t != byMark }

// situation holds the facts that decide when an output is verified.
type situation struct {
	record

	marks []mark.Mark // without those that are being repaired by key
	noticed
	known   time.Time // when the output joined the schedule
	changed time.Time // when the table of a waiting repair last changed, or zero
}

// noticed holds the times at which the oldest unhandled cause was noticed: of a mark, and of the state "unverified".
type noticed struct{ marked, unverified time.Time }

func isDamage(m mark.Mark) bool { return m.Reason.IsDamage() }

// isHandled reports whether no run with the given identity can clear m.
func (r *record) isHandled(m mark.Mark, identity string) bool {
	h := r.Handled
	return m.Unverifiable != "" || (h.Identity == identity && (m.Serial <= h.Through || m.Serial == h.Own))
}

// listUnhandled returns the marks that a run with the given identity could clear.
func (s *situation) listUnhandled(identity string) []mark.Mark {
	if slices.ContainsFunc(s.marks, func(m mark.Mark) bool { return m.Unverifiable != "" }) {
		return nil // a comparison may be possible, but the state "unverified" adds nothing to such a mark
	}
	return slices.DeleteFunc(slices.Clone(s.marks), func(m mark.Mark) bool { return s.isHandled(m, identity) })
}

// isHalted reports whether only an operator's request starts a repair.
func (r *record) isHalted() bool { return r.Stalls >= maxStalls }

// needsOperator reports whether the output has a mark that the next run is not expected to clear.
func (s *situation) needsOperator(identity string) bool {
	return slices.ContainsFunc(s.marks, func(m mark.Mark) bool {
		return isDamage(m) && (s.Wait != nil || s.Error != "" || s.Last.Reason != "" || s.isHandled(m, identity))
	})
}

// plan holds the times at which each trigger starts a run. A time is zero if its trigger does not apply.
type plan struct {
	due   [byMark + 1]time.Time
	retry time.Time
}

func (s *situation) makePlan(policy repair.Policy, identity string) plan {
	p := plan{retry: s.Retry}
	p.due[byRequest] = earliest(s.Request.Time, s.planRecheck())
	if policy.Interval > 0 {
		p.due[bySchedule] = nextSlot(s.Output, policy.Interval, latest(s.Time, s.known))
	}
	switch causes := s.listUnhandled(identity); {
	case !policy.Auto, len(causes) == 0, s.isHalted():
	case slices.ContainsFunc(causes, isDamage):
		p.due[byMark] = s.planRepair(causes)
	default:
		p.due[byDoubt] = s.planVerification(causes[0])
	}
	return p
}

// isQueued reports whether a mark or the state "unverified" starts a run.
func (p plan) isQueued() bool { return !p.due[byMark].IsZero() || !p.due[byDoubt].IsZero() }

// planVerification waits for the end of a migration, because no damage is known.
func (s *situation) planVerification(cause mark.Mark) time.Time {
	due := earliest(cause.Time.Add(migrationQuietPeriod), s.unverified.Add(migrationMaxDelay))
	if slices.Contains(s.Reasons, cause.Reason) {
		return latest(due, s.Pause)
	}
	return due
}

func (s *situation) planRepair(causes []mark.Mark) time.Time {
	var newest time.Time
	recurs, migrates := true, s.marked.Before(s.Pause)
	for _, m := range causes {
		newest = latest(newest, m.Time)
		if !isDamage(m) { // further DDL only extends the quiet period
			continue
		}
		recurs = recurs && slices.Contains(s.Reasons, m.Reason)
		migrates = migrates && slices.Contains([]mark.Reason{mark.Values, mark.Removed, mark.Replaced, mark.Incomplete}, m.Reason)
	}
	quiet, limit := quietPeriod, maxDelay
	if migrates && recurs {
		quiet, limit = migrationQuietPeriod, migrationMaxDelay
	}
	due := earliest(newest.Add(quiet), s.marked.Add(limit))
	if recurs {
		return latest(due, s.Pause)
	}
	return due
}

// planRecheck returns the time at which a waiting repair is planned again, or zero if its table has not
// changed. The pause grows with the wait, so that a busy table is not scanned constantly.
func (s *situation) planRecheck() time.Time {
	if s.Wait == nil || !s.changed.After(s.Checked) || s.isHalted() {
		return time.Time{}
	}
	settled := earliest(s.changed.Add(quietPeriod), s.Time.Add(migrationMaxDelay))
	return latest(latest(settled, s.Pause), s.Time.Add(min(s.Time.Sub(s.Wait.Since)/2, maxRecheckDelay)))
}

const maxRecheckDelay = time.Hour

// nextSlot returns the output's first time in the schedule after t. Each output has its own phase in the
// interval, which a restart does not change.
func nextSlot(o mark.Output, interval time.Duration, t time.Time) time.Time {
	h := fnv.New64a()
	_, _ = fmt.Fprintf(h, "/%q%q%q", o.Table.Database, o.Table.Name, o.Contract)
	phase := time.Duration(h.Sum64() * 0x9e3779b97f4a7c15 >> 1 % uint64(interval))
	return t.Add(-phase).Truncate(interval).Add(phase + interval)
}

// next returns the earliest time at which a run may start, or zero.
func (p plan) next() (t time.Time) {
	for _, due := range p.due {
		t = earliest(t, due)
	}
	if t.IsZero() {
		return t
	}
	return latest(t, p.retry)
}

// trigger returns the highest trigger that is due.
func (p plan) trigger(now time.Time) trigger {
	for t := byMark; t > none && !now.Before(p.retry); t-- {
		if !p.due[t].IsZero() && !now.Before(p.due[t]) {
			return t
		}
	}
	return none
}

// pause delays the next run for the given marks, which a run has seen.
func (r *record) pause(marks []mark.Mark, started, now time.Time) {
	if len(marks) == 0 {
		return
	}
	if started.After(r.Pause) { // otherwise alternating reasons would never pause
		r.Reasons = nil
	}
	for _, m := range marks {
		if !slices.Contains(r.Reasons, m.Reason) {
			r.Reasons = append(r.Reasons, m.Reason)
		}
	}
	r.Pause = now.Add(max(minPause, pauseFactor*now.Sub(started)))
}

// backOff delays the next run after one that failed or was inconclusive.
func (r *record) backOff(started, now time.Time) {
	delay := min(minRetryDelay<<min(r.Attempts, 10), maxRetryDelay)
	if r.Attempts++; r.Attempts > 1 { // a run that keeps failing late must not scan constantly
		delay = max(delay, pauseFactor*now.Sub(started))
	}
	r.Retry = now.Add(delay)
}

func latest(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

// earliest ignores a zero time.
func earliest(a, b time.Time) time.Time {
	if b.IsZero() || (!a.IsZero() && a.Before(b)) {
		return a
	}
	return b
}
