package daemon

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"go.uber.org/zap"

	"cdcd/connector"
	"cdcd/internal/base/panics"
	"cdcd/internal/problem"
)

const (
	// startsFile is the file in the data directory that counts the start attempts of each
	// starting connector, to detect crash loops. It is outside raft, so writing it needs no
	// quorum. Earlier releases ignore it.
	startsFile = "starts.json"
	// startsInterval is how often the starter checks whether connectors have started
	// successfully (see [connector.Run].Stable).
	startsInterval = 100 * time.Millisecond
)

// starter passes the connectors assigned to this node to the connector manager, once their
// configuration is current and the [crashGuard] allows them to start. It first records each
// start in starts.json, so that a crash can be attributed to the connector.
type starter struct {
	manager *connector.Manager
	file    *startFile // owned by the run goroutine
	// revision returns a connector's configuration revision. It returns 0 if the connector
	// should not run anywhere in the cluster.
	revision func(name string) uint64

	changed chan struct{}
	flushes chan chan struct{} // the run goroutine closes each one after a step
	stop    func()             // ends the run goroutine, and waits for it

	mu      sync.Mutex // guards the fields below
	guard   *crashGuard
	granted bool
	held    []string // connectors whose edited files this node has not submitted yet
	// heldByPeers reports whether another node may be about to submit a connector's file. It may be nil.
	heldByPeers func(name string) bool
	outdated    []string // see errStoredOutdated
}

// openStarter loads the start attempts that the previous process recorded in starts.json, and
// starts the goroutine that starts connectors.
func openStarter(ctx context.Context, m *connector.Manager, dir string, revision func(string) uint64, log *zap.Logger) *starter {
	file := openStartFile(dir, startsFile, log)
	for name, note := range file.saved {
		if note.Attempts >= maxStartAttempts {
			log.Error("not starting a connector that may crash the process", zap.String("connector", name), zap.Error(problem.Explain(errCrashLoop, name)))
		} else {
			log.Warn("an earlier process exited uncleanly while a connector was starting; check for an out-of-memory kill or a panic", zap.String("connector", name), zap.Int("attempts", note.Attempts))
		}
	}
	s := &starter{manager: m, file: file, revision: revision, changed: make(chan struct{}, 1), flushes: make(chan chan struct{}), guard: newCrashGuard(maps.Clone(file.saved))}
	s.stop = panics.Go(context.WithoutCancel(ctx), s.run)
	return s
}

// assign sets the connectors that this node should run. Removed connectors are stopped
// immediately. New ones are started by the run goroutine, because each start must first be
// recorded on disk.
func (s *starter) assign(jobs []connector.Job, granted bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.granted = granted
	s.guard.assign(jobs)
	s.clearSuspectsLocked()
	s.manager.Assign(s.guard.admittedJobs(), granted)
	s.wakeUp()
}

// setHeld prevents the named connectors from starting, and releases all others.
func (s *starter) setHeld(names []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.held = names
	s.wakeUp()
}

// listHeld returns the names that were last passed to setHeld.
func (s *starter) listHeld() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.held
}

// setHeldByPeers prevents the matching connectors from starting. match may be nil.
func (s *starter) setHeldByPeers(match func(name string) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.heldByPeers = match
	s.wakeUp()
}

// setOutdated stops the named connectors and prevents them from starting. It releases all others.
func (s *starter) setOutdated(names []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if slices.Equal(s.outdated, names) {
		return
	}
	s.outdated = names
	for _, name := range names {
		delete(s.guard.attempts, name)
	}
	s.manager.Assign(s.guard.admittedJobs(), s.granted)
	s.wakeUp()
}

// mustWaitLocked reports whether a connector is held, or its assignment has an outdated
// configuration. Assignments arrive asynchronously, so they can lag behind the raft state.
func (s *starter) mustWaitLocked(j connector.Job) bool {
	return slices.Contains(s.held, j.Name) || slices.Contains(s.outdated, j.Name) || (s.heldByPeers != nil && s.heldByPeers(j.Name)) || j.Revision < s.revision(j.Name)
}

// setWaiting implements [connector.Deps.OnWait]. If the start is no longer counted on disk, the connector
// continues only once it is, because its first row may crash the process.
func (s *starter) setWaiting(ctx context.Context, j connector.Job, waiting bool) {
	s.mu.Lock()
	recount := s.guard.setWaiting(j, waiting, time.Now())
	s.mu.Unlock()
	if !recount {
		return
	}
	done := make(chan struct{})
	select {
	case s.flushes <- done:
		<-done
	case <-ctx.Done():
	}
}

// wakeUp makes the run goroutine look for connectors to start.
func (s *starter) wakeUp() {
	select {
	case s.changed <- struct{}{}:
	default:
	}
}

// clearSuspectsLocked resets the crash counts of connectors that an operator has paused,
// resumed, changed or deleted. It acts only while the leader allows this node to run
// connectors. At other times the local raft state may be stale.
func (s *starter) clearSuspectsLocked() {
	if !s.granted {
		return
	}
	for name := range s.guard.suspects {
		s.guard.clearSuspect(name, s.revision(name))
	}
}

func (s *starter) run(ctx context.Context) {
	for {
		var poll <-chan time.Time
		if !s.isIdle() {
			poll = time.After(startsInterval)
		}
		select {
		case <-s.changed:
		case <-poll:
		case done := <-s.flushes:
			s.step(time.Now())
			close(done)
			continue
		case <-ctx.Done():
			return
		}
		s.step(time.Now())
	}
}

// isIdle reports whether all assigned connectors have finished starting and no start attempts
// remain on record. Only a new assignment can then require a step.
func (s *starter) isIdle() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.file.saved) == 0 && s.guard.isSettled() && len(s.guard.withheldJobs()) == 0
}

func (s *starter) step(now time.Time) {
	s.mu.Lock()
	s.clearSuspectsLocked()
	if !s.guard.isSettled() {
		s.guard.observeRuns(s.manager.Runs(), now)
	}
	starting := s.guard.next(now, s.mustWaitLocked)
	notes := s.guard.notesToSave(starting, now)
	s.mu.Unlock()

	s.file.save(notes)
	if len(starting) == 0 {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.guard.recordStarts(slices.DeleteFunc(starting, func(j connector.Job) bool { return !sameJob(s.guard.jobs[j.Name], j) || s.mustWaitLocked(j) }), now)
	s.manager.Assign(s.guard.admittedJobs(), s.granted)
}

// hasUntestedSuspect reports whether a connector that may have crashed the process has neither
// become stable nor used up its attempts.
func (s *starter) hasUntestedSuspect() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for name, note := range s.guard.suspects {
		a, started := s.guard.attempts[name]
		if note.Attempts < maxStartAttempts && (!started || !a.blockedFor(yieldAfter, time.Now())) {
			return true
		}
	}
	return false
}

// listRuns returns the status of the connectors on this node, including those that are assigned
// but have not started.
func (s *starter) listRuns() []connector.Run {
	s.mu.Lock()
	defer s.mu.Unlock()
	runs := s.manager.Runs()
	for _, j := range s.guard.withheldJobs() {
		if !slices.ContainsFunc(runs, func(r connector.Run) bool { return r.Name == j.Name }) {
			status := s.guard.status(j.Name)
			if status.Err == nil && slices.Contains(s.outdated, j.Name) {
				status.Err = errStoredOutdated
			}
			runs = append(runs, connector.Run{Job: j, Status: status, LagSeconds: -1})
		}
	}
	return runs
}

// crashLoopsWithoutGrant returns the connectors that have used up their start attempts. It
// returns them only while the node does not know its assignments, for example because the
// cluster has no quorum.
func (s *starter) crashLoopsWithoutGrant() (runs []connector.Run) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for name := range s.guard.suspects {
		if status := s.guard.status(name); !s.granted && status.Phase == connector.Failed {
			runs = append(runs, connector.Run{Job: connector.Job{Name: name}, Status: status, LagSeconds: -1})
		}
	}
	return runs
}

// close stops all connectors gracefully. It then clears their start attempts in starts.json, so
// that the next process does not blame them for a crash. Connectors that never ran keep their
// counts.
func (s *starter) close() {
	s.stop()
	s.manager.Close()
	s.mu.Lock()
	s.guard.assign(nil)
	s.guard.observeRuns(nil, time.Now())
	notes := s.guard.notesToSave(nil, time.Now())
	s.mu.Unlock()
	s.file.save(notes)
}
