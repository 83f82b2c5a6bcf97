package daemon

import (
	"cdcd/connector"
	"cdcd/connector/config"
)

// updateRunning applies a new configuration to a running connector if only the snapshot rate
// limits have changed. It returns false if the connector must restart instead.
func (r *runner) updateRunning(old, next connector.Job) bool {
	before, err := openConfig(r.key, old.Name, old.Config)
	if err != nil {
		return false
	}
	after, err := openConfig(r.key, next.Name, next.Config)
	if err != nil {
		return false
	}
	limits, ok := config.ChangedLimits(before, after)
	return ok && r.manager.SetSnapshotLimits(old, next, limits)
}

// updateRunning calls update for each started connector that has a new revision. If update returns
// true, the new revision counts as started, so the following assign does not restart the connector.
func (s *starter) updateRunning(jobs []connector.Job, update func(old, next connector.Job) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, j := range jobs {
		a, ok := s.guard.attempts[j.Name]
		if ok && a.job.Generation == j.Generation && a.job.Revision < j.Revision && update(a.job, j) {
			a.job, s.guard.jobs[j.Name] = j, j
		}
	}
}
