package auto

import (
	"cmp"
	"time"
)

// minStoredAge keeps the marks that end soon from causing writes to raft.
const minStoredAge = time.Minute

// trackAge returns the time since which every survey has found an output marked, or zero. A mark has only the
// time of its newest cause. Below level 5, a restart loses the earlier ones.
func (s *Scheduler) trackAge(at *situation, now time.Time) (since time.Time) {
	for _, m := range at.marks {
		if isDamage(m) && s.cfg.Policy.Auto {
			since = earliest(earliest(since, m.Time), now)
		}
	}
	if !since.IsZero() {
		since = earliest(since, at.Marked)
		last := cmp.Or(s.surveyed.Load(), &survey{})
		if i, found := last.find(at.Output); found {
			since = earliest(since, last.plans[i].markedSince)
		}
	}
	if since.IsZero() != at.Marked.IsZero() && (since.IsZero() || (now.Sub(since) >= minStoredAge && s.cfg.Marks.HasLevel5())) {
		s.update(at.Output, func(r *record) { r.Marked = since.UTC() })
	}
	return since
}
