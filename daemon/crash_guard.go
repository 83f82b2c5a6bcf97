package daemon

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"time"

	"cdcd/connector"
	"cdcd/internal/problem"
)

const (
	// maxStartAttempts limits how many times a node starts a connector that is suspected of
	// crashing the process.
	maxStartAttempts = 3
	// suspectTimeout is the longest time that one suspect can delay the start of the next. A
	// suspect is a connector that may have crashed the process; see [crashGuard].
	suspectTimeout = 5 * time.Minute
	// These delays apply to a starting connector that waits or reports an error. Such a
	// connector reads no data, so it is unlikely to crash the process.
	//   - After blamelessAfter, a crash is no longer blamed on the connector.
	//   - After yieldAfter, the next connector suspected of a crash may start.
	//
	// yieldAfter is longer because a crash may be blamed on both connectors if they run
	// together.
	blamelessAfter = time.Second
	yieldAfter     = 15 * time.Second
)

var (
	errCrashLoop = problem.Kind{Code: "node.crash-loop", Advice: problem.Advise("Then run %s", problem.Resume())}.
			Errorf("the process exited uncleanly %d times while this connector was starting; "+
			"check the log for a fatal error and the system for an out-of-memory kill", maxStartAttempts)
	errSuspectQueued = problem.New("node.crash-suspected", "waiting for another connector to catch up, because connectors start one at a time after a crash")
)

// startNote counts the unclean process exits during a connector's startup. The count applies to
// one revision of the connector's configuration. It is saved to disk to detect crash loops.
type startNote struct {
	Revision uint64 `json:"revision"`
	Attempts int    `json:"attempts"`
}

// attempt tracks one start of a connector by this process.
type attempt struct {
	job          connector.Job
	started      time.Time
	cleared      bool
	failingSince time.Time // zero while the connector reports no error
	waitingSince time.Time // zero unless the connector waits for its turn or its server
}

// blockedFor reports whether the connector has waited, or reported an error, for at least d.
func (a *attempt) blockedFor(d time.Duration, now time.Time) bool {
	return slices.ContainsFunc([]time.Time{a.failingSince, a.waitingSince}, func(since time.Time) bool { return !since.IsZero() && now.Sub(since) >= d })
}

// setWaiting records whether a connector waits. It reports whether its start must be counted again
// before it continues.
func (g *crashGuard) setWaiting(j connector.Job, waiting bool, now time.Time) (recount bool) {
	a, ok := g.attempts[j.Name]
	switch {
	case !ok || !sameJob(a.job, j) || a.cleared:
	case waiting:
		a.waitingSince = cmp.Or(a.waitingSince, now)
	default:
		recount = a.blockedFor(blamelessAfter, now)
		a.waitingSince, a.failingSince = time.Time{}, time.Time{}
	}
	return recount
}

// crashGuard decides which connectors may start, so that a connector that crashes the process
// cannot keep a node down. It has no clock and does no I/O; [starter] saves the counts of start
// attempts to disk.
//
// A suspect is a connector that was starting when an earlier process exited uncleanly. Suspects
// start one at a time, so that the next exit is blamed on only one of them. Other connectors
// start immediately.
type crashGuard struct {
	// suspects holds the connectors that were starting when an earlier process crashed.
	suspects map[string]startNote
	jobs     map[string]connector.Job
	attempts map[string]*attempt
}

func newCrashGuard(suspects map[string]startNote) *crashGuard {
	return &crashGuard{suspects: suspects, attempts: map[string]*attempt{}}
}

// assign replaces the set of connectors that the cluster has assigned to this node.
func (g *crashGuard) assign(jobs []connector.Job) {
	previous := g.jobs
	g.jobs = map[string]connector.Job{}
	for _, j := range jobs {
		g.jobs[j.Name] = j
		// A new assignment to the same node means that the connector was paused and resumed
		// since the last call. Resuming resets the connector's crash count.
		if was, ok := previous[j.Name]; ok && was.Generation != j.Generation {
			delete(g.suspects, j.Name)
		}
		g.clearSuspect(j.Name, j.Revision)
	}
}

// clearSuspect resets a connector's count of crashes if the connector should no longer run
// (revision 0) or has a newer revision. A resume, a restart and a new configuration each
// increase the revision. An older revision is ignored: it only means that the node is still
// replaying the raft log.
func (g *crashGuard) clearSuspect(name string, revision uint64) {
	if revision == 0 || revision > g.suspects[name].Revision {
		delete(g.suspects, name)
	}
}

// observeRuns updates the start attempts from the connectors' current status. A connector that
// runs stably, or has ended without a crash, is no longer suspected of crashing the process.
func (g *crashGuard) observeRuns(runs []connector.Run, now time.Time) {
	running := map[string]connector.Run{}
	for _, r := range runs {
		running[r.Name] = r
	}
	for name, a := range g.attempts {
		r, ok := running[name]
		ok = ok && sameJob(r.Job, a.job)
		switch {
		case !ok && sameJob(g.jobs[name], a.job): // the connector's previous run is still stopping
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

// isSettled reports whether all started connectors have finished their startup and are still
// assigned to this node. If so, the caller can skip observeRuns.
func (g *crashGuard) isSettled() bool {
	for name, a := range g.attempts {
		if !a.cleared || !sameJob(g.jobs[name], a.job) {
			return false
		}
	}
	return true
}

// isReadingSecrets reports whether a connector is not ready only because it is reading from a
// secret store. That is a normal step of startup, not an outage.
func isReadingSecrets(reason error) bool {
	_, ok := errors.AsType[*connector.DeferredBuildError](reason)
	return ok
}

func (g *crashGuard) clearAttempt(a *attempt) {
	a.cleared = true
	delete(g.suspects, a.job.Name)
}

// next returns the connectors that may start now. Connectors suspected of crashing the process
// start one at a time, in order of fewest start attempts. All others start immediately.
// Connectors for which skip returns true are ignored.
func (g *crashGuard) next(now time.Time, skip func(connector.Job) bool) (jobs []connector.Job) {
	var queued []connector.Job
	for _, j := range slices.DeleteFunc(g.withheldJobs(), skip) {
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

// recordStarts marks the connectors as started, so that admittedJobs includes them.
func (g *crashGuard) recordStarts(jobs []connector.Job, now time.Time) {
	for _, j := range jobs {
		g.attempts[j.Name] = &attempt{job: j, started: now}
	}
}

// notesToSave returns the counts of start attempts to write to disk. Starts in progress are
// counted in advance, so that the next process sees them if this one crashes.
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

// admittedJobs returns the assigned connectors that have been allowed to start.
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
		return connector.Status{Phase: connector.Failed, Err: problem.Explain(errCrashLoop, name)}
	case n > 0:
		return connector.Status{Phase: connector.Starting, Err: errSuspectQueued}
	}
	return connector.Status{Phase: connector.Starting}
}

func sameJob(a, b connector.Job) bool {
	return a.Name == b.Name && a.Generation == b.Generation && a.Revision == b.Revision
}
