package auto

import (
	"cmp"
	"slices"
	"time"
)

const (
	// maxRuns limits the verifications of a node. Only one may be a background run, so that a repair does not
	// wait for the schedules of other connectors.
	maxRuns = 2
	// maxShortScan is the longest expected duration of a scan that is short work.
	maxShortScan = 30 * time.Second
	// A scan that short work has displaced for maxDisplacement gets a turn. A resumed scan reads for at least
	// minTurn, and for as long as it took to resume.
	maxDisplacement = 40 * time.Second
	minTurn         = 10 * time.Second
)

// ticket is the state of a job in a node's queue.
type ticket struct {
	job

	owner *Scheduler
	ready bool // the job is due, and can start

	first time.Time     // when the first turn began, or zero
	spent time.Duration // the duration of the finished turns
	began time.Time     // the scan's first read, which may precede a restart; zero until it is known
	long  bool          // the scan has been expected to exceed maxShortScan

	displaced time.Time // since when the job would run if there were no short work, or zero

	slot *slot // nil unless the job has a turn
}

// slot is the state of a turn.
type slot struct {
	admitted time.Time
	read     time.Duration // approximately the time for which the scan has read
	// protected is the time until which the turn is not interrupted. It is zero before the first checkpoint.
	protected time.Time
	resumable bool
	yield     chan struct{}
	yielding  bool // yield is closed
	ended     bool // the owner releases the slot together with its next offer
	resumes   bool // set with ended if the job needs another turn
}

// isShort is true for a repair or a request until its scan proves long. Other jobs are never short.
func (t *ticket) isShort() bool { return t.trigger >= byRequest && !t.long }

// rank is the class of a ticket. A lower one has priority.
type rank int

const (
	uninterruptible rank = iota
	starved
	short
	ordinary
)

func (t *ticket) rank(now time.Time) rank {
	switch s := t.slot; {
	case s != nil && !s.ended && (!s.resumable || (!s.yielding && (t.isShort() || now.Before(s.protected)))):
		return uninterruptible
	case !t.displaced.IsZero() && now.Sub(t.displaced) >= maxDisplacement:
		return starved
	case t.isShort():
		return short
	}
	return ordinary
}

// compareAge orders the tickets of one rank. Scans end in the order in which they began, so that few have
// large files at a time.
func compareAge(a, b *ticket) int {
	order := func(t *ticket) (unstarted int, since time.Time) {
		if t.first.IsZero() {
			return 1, t.due
		}
		return 0, cmp.Or(t.began, t.first)
	}
	aUnstarted, aSince := order(a)
	bUnstarted, bSince := order(b)
	return cmp.Or(cmp.Compare(b.trigger, a.trigger), cmp.Compare(aUnstarted, bUnstarted), aSince.Compare(bSince), a.first.Compare(b.first))
}

// fitsBeside reports whether t can run together with the others.
func (t *ticket) fitsBeside(others []*ticket) bool {
	return len(others) < maxRuns && !slices.ContainsFunc(others, func(other *ticket) bool {
		return other.owner == t.owner || (other.trigger.isBackground() && t.trigger.isBackground())
	})
}

// selectTickets returns the tickets that should have the slots, and updates [ticket.displaced].
func selectTickets(tickets []*ticket, now time.Time) (selected []*ticket) {
	sorted := slices.Clone(tickets)
	slices.SortStableFunc(sorted, func(a, b *ticket) int { return cmp.Or(cmp.Compare(a.rank(now), b.rank(now)), compareAge(a, b)) })
	var withoutShort []*ticket
	for _, t := range sorted {
		competes := t.ready || t.slot != nil
		if competes && t.fitsBeside(selected) {
			selected = append(selected, t)
		}
		deserves := competes && !t.isShort() && t.fitsBeside(withoutShort)
		if deserves {
			withoutShort = append(withoutShort, t)
		}
		if !deserves || t.slot != nil {
			t.displaced = time.Time{}
		} else if t.displaced.IsZero() {
			t.displaced = now
		}
	}
	return selected
}
