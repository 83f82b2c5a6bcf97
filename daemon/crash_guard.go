package daemon

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"cdcd/connector"
)

const (
	// maxStartAttempts is how many times a node starts a connector that may have crashed it.
	maxStartAttempts = 3
	// suspectTimeout limits how long one suspect (see [crashGuard]) delays the start of the
	// next.
	suspectTimeout = 5 * time.Minute
	// A connector that reports an error is waiting for a server, and processes nothing. After
	// blamelessAfter an exit does not count against it. After yieldAfter the next suspect starts;
	// that takes longer, because two suspects that run together share the blame.
	blamelessAfter = time.Second
	yieldAfter     = 15 * time.Second
)

var (
	errCrashLoop = fmt.Errorf("the process exited uncleanly %d times while this connector was starting, so it may be the cause; "+
		"check the log for a fatal error and the system for an out-of-memory kill, then run cdcd connectors resume", maxStartAttempts)
	errSuspectQueued = errors.New("waiting for another connector to catch up: after an unclean exit, the connectors that were starting are started one at a time")
)

// startNote counts the starts of one connector revision that neither became stable nor ended
// cleanly.
type startNote struct {
	Revision uint64 `json:"revision"`
	Attempts int    `json:"attempts"`
}

// attempt is a job that this process has started.
type attempt struct {
	job          connector.Job
	started      time.Time
	cleared      bool
	failingSince time.Time // zero while the connector reports no error
}

// blockedFor reports whether the connector has reported an error for at least d.
func (a *attempt) blockedFor(d time.Duration, now time.Time) bool {
	return !a.failingSince.IsZero() && now.Sub(a.failingSince) >= d
}

// crashGuard decides which jobs may start, so that a connector that kills its process cannot
// keep a node down. It has no clock and does no I/O; [starter] stores its notes.
//
// A suspect is a connector that was starting when an earlier process exited uncleanly. Suspects
// start one at a time, so that the next exit is blamed on one of them only. Other connectors
// start at once.
type crashGuard struct {
	suspects map[string]startNote // loaded from the notes of earlier processes
	jobs     map[string]connector.Job
	attempts map[string]*attempt
}

func newCrashGuard(suspects map[string]startNote) *crashGuard {
	return &crashGuard{suspects: suspects, attempts: map[string]*attempt{}}
}

// assign replaces the jobs that the cluster has placed on this node.
func (g *crashGuard) assign(jobs []connector.Job) {
	previous := g.jobs
	g.jobs = map[string]connector.Job{}
	for _, j := range jobs {
		g.jobs[j.Name] = j
		// A new generation on the same node is a pause and a resume that were applied together.
		if was, ok := previous[j.Name]; ok && was.Generation != j.Generation {
			delete(g.suspects, j.Name)
		}
		g.clearSuspect(j.Name, j.Revision)
	}
}

// clearSuspect removes a suspect that should no longer run (revision 0) or has a newer
// revision. A resume, a restart and a new configuration each raise the revision. An older
// revision only means that the node is still replaying the raft log.
func (g *crashGuard) clearSuspect(name string, revision uint64) {
	if revision == 0 || revision > g.suspects[name].Revision {
		delete(g.suspects, name)
	}
}

// observeRuns clears the attempts of connectors that are stable or have ended without a crash.
func (g *crashGuard) observeRuns(runs []connector.Run, now time.Time) {
	running := map[string]connector.Run{}
	for _, r := range runs {
		running[r.Name] = r
	}
	for name, a := range g.attempts {
		r, ok := running[name]
		ok = ok && sameJob(r.Job, a.job)
		switch {
		case !ok && sameJob(g.jobs[name], a.job): // its predecessor is still stopping
		case !ok:
			g.clearAttempt(a)
			delete(g.attempts, name)
		case r.Stable, r.Phase == connector.Failed, r.Phase == connector.Stopped:
			g.clearAttempt(a)
		case r.Reason() == nil, isReadingSecrets(r.Reason()):
			a.failingSince = time.Time{}
		case a.failingSince.IsZero():
			a.failingSince = now
		}
	}
}

// isSettled reports whether observeRuns has nothing to do: every attempt is cleared and still
// assigned.
func (g *crashGuard) isSettled() bool {
	for name, a := range g.attempts {
		if !a.cleared || !sameJob(g.jobs[name], a.job) {
			return false
		}
	}
	return true
}

// isReadingSecrets recognizes the reason that is a normal step of a start, and not an outage.
func isReadingSecrets(reason error) bool {
	_, ok := errors.AsType[*connector.DeferredBuildError](reason)
	return ok
}

func (g *crashGuard) clearAttempt(a *attempt) {
	a.cleared = true
	delete(g.suspects, a.job.Name)
}

// next returns the jobs that may start now: all that are not suspects, and one suspect if no
// other suspect is still starting. The suspect with the fewest attempts goes first.
func (g *crashGuard) next(now time.Time) (jobs []connector.Job) {
	var queued []connector.Job
	for _, j := range g.withheldJobs() {
		switch n := g.suspects[j.Name].Attempts; {
		case n == 0:
			jobs = append(jobs, j)
		case n < maxStartAttempts:
			queued = append(queued, j)
		}
	}
	if len(queued) == 0 || g.isSuspectStarting(now) {
		return jobs
	}
	return append(jobs, slices.MinFunc(queued, func(a, b connector.Job) int {
		return cmp.Compare(g.suspects[a.Name].Attempts, g.suspects[b.Name].Attempts)
	}))
}

func (g *crashGuard) isSuspectStarting(now time.Time) bool {
	for name := range g.suspects {
		if a, ok := g.attempts[name]; ok && !a.blockedFor(yieldAfter, now) && now.Sub(a.started) < suspectTimeout {
			return true
		}
	}
	return false
}

// recordStarts records an attempt for each job, after which admittedJobs includes the job.
func (g *crashGuard) recordStarts(jobs []connector.Job, now time.Time) {
	for _, j := range jobs {
		g.attempts[j.Name] = &attempt{job: j, started: now}
	}
}

// notesToSave returns the notes that the next process needs if this one exits while jobs are
// starting.
func (g *crashGuard) notesToSave(starting []connector.Job, now time.Time) map[string]startNote {
	notes := maps.Clone(g.suspects)
	count := func(j connector.Job) {
		earlier := g.suspects[j.Name]
		notes[j.Name] = startNote{Revision: max(j.Revision, earlier.Revision), Attempts: earlier.Attempts + 1}
	}
	for _, a := range g.attempts {
		if !a.cleared && !a.blockedFor(blamelessAfter, now) {
			count(a.job)
		}
	}
	for _, j := range starting {
		count(j)
	}
	return notes
}

// admittedJobs returns the jobs to run.
func (g *crashGuard) admittedJobs() []connector.Job {
	return g.selectJobs(g.hasStarted)
}

// withheldJobs returns the jobs that are assigned to this node and have not started.
func (g *crashGuard) withheldJobs() []connector.Job {
	return g.selectJobs(func(j connector.Job) bool { return !g.hasStarted(j) && !j.HandingOver })
}

func (g *crashGuard) hasStarted(j connector.Job) bool {
	a, ok := g.attempts[j.Name]
	return ok && sameJob(a.job, j)
}

func (g *crashGuard) selectJobs(keep func(connector.Job) bool) (jobs []connector.Job) {
	for _, name := range slices.Sorted(maps.Keys(g.jobs)) {
		if j := g.jobs[name]; keep(j) {
			jobs = append(jobs, j)
		}
	}
	return jobs
}

// status returns the status of a connector that has not started.
func (g *crashGuard) status(name string) connector.Status {
	switch n := g.suspects[name].Attempts; {
	case n >= maxStartAttempts:
		return connector.Status{Phase: connector.Failed, Err: errCrashLoop}
	case n > 0:
		return connector.Status{Phase: connector.Starting, Err: errSuspectQueued}
	}
	return connector.Status{Phase: connector.Starting}
}

func sameJob(a, b connector.Job) bool {
	return a.Name == b.Name && a.Generation == b.Generation && a.Revision == b.Revision
}
