package daemon

import (
	"maps"
	"time"

	"go.uber.org/zap"

	"cdcd/connector"
	"cdcd/internal/archive/archiver"
	"cdcd/internal/problem"
	"cdcd/offsets"
)

// archiverStartsFile is like startsFile. An archiver has its own count, because it also runs while
// its connector is paused or has failed.
const archiverStartsFile = "archiver-starts.json"

var (
	errArchiverCrashLoop = problem.Kind{Code: "archive.crash-loop", Advice: problem.Advise("Then run %s", problem.Restart())}.
				Errorf("the process exited uncleanly %d times while this archiver was starting; check for an out-of-memory kill", maxStartAttempts)
	errArchiverQueued = problem.New("archive.crash-suspected", "the process exited uncleanly while this archiver was starting, so it waits until other archivers and connectors are stable")
)

// archiverGuard applies a [crashGuard] to the archivers of a node. It is not safe for concurrent use.
type archiverGuard struct {
	guard  *crashGuard
	file   *startFile
	opened time.Time
	// connectorSuspected reports whether a connector may be about to crash the process again.
	connectorSuspected func() bool
}

func openArchiverGuard(dir string, connectorSuspected func() bool, log *zap.Logger) *archiverGuard {
	file := openStartFile(dir, archiverStartsFile, log)
	return &archiverGuard{newCrashGuard(maps.Clone(file.saved)), file, time.Now(), connectorSuspected}
}

// admit decides which of the wanted archivers may run, and records their starts on disk. status
// returns nil for an archiver that has nothing to archive.
func (g *archiverGuard) admit(wanted []connector.Job, status func(name string) *archiver.Status, now time.Time) {
	g.guard.assign(wanted)
	var runs []connector.Run
	for _, j := range g.guard.admittedJobs() {
		run := connector.Run{Job: j}
		run.Stable = true
		if s := status(j.Name); s != nil {
			run.Stable, run.Err = s.Stable, s.Err
		}
		runs = append(runs, run)
	}
	g.guard.observeRuns(runs, now)
	// The last attempt waits for the connectors, so that neither fails for the other's crashes.
	starting := g.guard.next(now, func(j connector.Job) bool {
		return g.guard.suspects[j.Name].Attempts == maxStartAttempts-1 && now.Sub(g.opened) < suspectTimeout && g.connectorSuspected()
	})
	g.file.save(g.guard.notesToSave(starting, now))
	g.guard.recordStarts(starting, now)
}

// clearSuspects resets the counts of changed and deleted connectors, including those on other nodes.
func (g *archiverGuard) clearSuspects(s *offsets.State) {
	for name := range g.guard.suspects {
		var revision uint64
		if s.Config(name) != nil {
			revision = s.Revision(name)
		}
		g.guard.clearSuspect(name, revision)
	}
}

// mode returns the last decision of admit for a wanted archiver.
func (g *archiverGuard) mode(name string) archiverMode {
	switch {
	case g.guard.hasStarted(g.guard.jobs[name]):
		return archiverRunning
	case g.guard.suspects[name].Attempts >= maxStartAttempts:
		return archiverCrashed
	}
	return archiverQueued
}

// close records that the archivers have stopped gracefully.
func (g *archiverGuard) close() { g.admit(nil, nil, time.Now()) }
