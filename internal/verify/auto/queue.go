package auto

import (
	"slices"
	"sync"
	"time"

	"cdcd/internal/verify"
)

// queue holds the jobs of a node's schedulers. It is safe for concurrent use.
type queue struct {
	mu      sync.Mutex // also guards the tickets
	tickets []*ticket  // in the order of arrival
}

// turn permits one run of a job.
type turn struct {
	job

	ticket *ticket
	yield  <-chan struct{} // see [verify.Unattended]
	first  time.Time       // as in ticket
	spent  time.Duration
}

// listStarted returns the jobs of a scheduler that run or were interrupted. n may be nil.
func (n *Node) listStarted(s *Scheduler) (jobs []job) {
	if n == nil {
		return nil
	}
	n.queue.mu.Lock()
	defer n.queue.mu.Unlock()
	for _, t := range n.queue.tickets {
		if t.owner == s && !t.first.IsZero() && (t.slot == nil || !t.slot.ended || t.slot.resumes) {
			jobs = append(jobs, t.job)
		}
	}
	return jobs
}

// offer replaces the jobs that a scheduler can start, and deletes the files of its obsolete ones. If the
// scheduler is idle, it releases its last slot, and may get a turn. Both happen at once, so that a scan does
// not resume between two short jobs.
func (n *Node) offer(s *Scheduler, jobs []job, idle bool, isObsolete func(job, time.Time) bool) (_ turn, ok bool) {
	q, now := &n.queue, time.Now()
	var obsolete []job
	defer func() {
		for _, j := range obsolete {
			n.removeFiles(s.cfg.Connector, j)
		}
	}()
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(jobs) == 0 && !slices.ContainsFunc(q.tickets, func(t *ticket) bool { return t.owner == s }) {
		return turn{}, false
	}
	q.tickets = slices.DeleteFunc(q.tickets, func(t *ticket) bool {
		if t.owner != s {
			return false
		}
		if ended := t.slot; ended != nil && idle {
			t.slot, t.spent = nil, t.spent+now.Sub(ended.admitted)
			if !ended.resumes {
				return true
			}
		}
		if t.slot == nil && !t.first.IsZero() && isObsolete(t.job, t.first) {
			obsolete = append(obsolete, t.job)
			return true
		}
		t.ready = slices.ContainsFunc(jobs, t.sharesScan)
		return !t.ready && t.first.IsZero()
	})
	for _, j := range jobs {
		if i := slices.IndexFunc(q.tickets, func(t *ticket) bool { return t.owner == s && t.sharesScan(j) }); i >= 0 {
			q.tickets[i].job = j
		} else {
			q.tickets = append(q.tickets, &ticket{job: j, owner: s, ready: true})
		}
	}
	t := q.arrange(s, now)
	if t == nil {
		return turn{}, false
	}
	t.slot, t.first = &slot{admitted: now, yield: make(chan struct{})}, earliest(t.first, now)
	return turn{t.job, t, t.slot.yield, t.first, t.spent}, true
}

// arrange interrupts the scans that have lost their slots, and notifies the other schedulers that can start
// a job. It returns the ticket that the caller can start, or nil.
func (q *queue) arrange(caller *Scheduler, now time.Time) (own *ticket) {
	selected := selectTickets(q.tickets, now)
	running := slices.DeleteFunc(slices.Clone(q.tickets), func(t *ticket) bool { return t.slot == nil })
	for _, t := range running {
		if !t.slot.yielding && !slices.Contains(selected, t) {
			t.slot.yielding = true
			close(t.slot.yield)
		}
	}
	for _, t := range selected {
		if t.slot != nil || !t.fitsBeside(running) {
			continue
		}
		running = append(running, t)
		if t.owner == caller {
			own = t
		} else {
			t.owner.notify()
		}
	}
	return own
}

// withdraw removes the jobs of a scheduler whose run has ended. Their files remain.
func (q *queue) withdraw(s *Scheduler) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.tickets = slices.DeleteFunc(q.tickets, func(t *ticket) bool { return t.owner == s })
	q.arrange(s, time.Now())
}

// noteProgress receives the progress of a turn, once per second.
func (q *queue) noteProgress(t *ticket, p verify.Progress) {
	q.mu.Lock()
	defer q.mu.Unlock()
	s, now := t.slot, time.Now()
	if s == nil { // the run has outlasted a panic
		return
	}
	if p.Step == verify.Reading {
		s.read += time.Second
		t.long = t.long || s.read+p.Left > maxShortScan
	}
	if s.resumable = !p.Resumable.IsZero(); !s.resumable || !s.protected.IsZero() {
		return
	}
	s.protected = now
	if !t.began.IsZero() { // a new scan yields as soon as it proves long
		s.protected = now.Add(max(minTurn, now.Sub(s.admitted)))
	}
	t.began = p.Resumable
}

func (q *queue) endTurn(t *ticket, resumes bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	t.slot.ended, t.slot.resumes = true, resumes
}

// resolveCrowding handles a job whose files do not fit beside those of others. It returns true if the job
// should get another turn, because interrupted scans of lower priority have lost their files, or because it now
// waits for the earlier ones.
func (n *Node) resolveCrowding(crowded *ticket) (retries bool) {
	n.queue.mu.Lock()
	defer n.queue.mu.Unlock() // no scan may resume while its files are deleted
	var last *ticket
	for _, t := range n.queue.tickets {
		if t.slot == nil && !t.began.IsZero() && (last == nil || compareAge(t, last) > 0) {
			last = t
		}
	}
	switch {
	case last == nil:
		return false
	case compareAge(last, crowded) > 0:
		n.removeFiles(last.owner.cfg.Connector, last.job)
		last.began = time.Time{}
		return true
	}
	retries, crowded.long = crowded.isShort(), true
	return retries
}
