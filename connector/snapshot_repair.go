package connector

import (
	"context"
	"slices"

	"cdcd/connector/internal/jobs"
	"cdcd/internal/mark"
	"cdcd/schema"
)

// listInitialJobs returns a job for each table whose change topic an initial snapshot publishes.
func (s *session) listInitialJobs() (all []jobs.Job) {
	for _, t := range s.marks.Tables() {
		if s.cfg.Snapshot.Table(t.ID) {
			all = append(all, jobs.OfInitial(t.ID))
		}
	}
	return all
}

// viewRepair describes the marks that an initial or blocking snapshot clears.
type viewRepair struct {
	mark.Snapshot

	unchecked *startPoint // the argument of a checkLastView that must follow the commit, or nil
}

// beginRepair lets the open view clear the marks of the tables that it reads from their first rows.
func (s *session) beginRepair(all []jobs.Job) *viewRepair {
	view, unread := s.at.snapshot, map[schema.ID]bool{}
	for _, t := range view.progress.Tables {
		unread[t.ID] = !t.Begun() && !t.IsComplete()
	}
	queue := s.queueIn(&s.at.state)
	all = slices.DeleteFunc(all, func(j jobs.Job) bool { return view.missing[j.Table] })
	view.repair.Snapshot = queue.Snapshot(all...)
	s.marks.BeginSnapshot(queue.Snapshot(slices.DeleteFunc(all, func(j jobs.Job) bool { return !unread[j.Table] })...))
	return &view.repair
}

// endRepair clears the marks that a complete snapshot has repaired.
func (s *session) endRepair(ctx context.Context, repair *viewRepair) error {
	clearMarks := s.marks.EndSnapshot(repair.Snapshot)
	if clearMarks == nil && repair.unchecked == nil {
		return nil
	}
	err := s.out.flush(ctx)
	if err == nil && repair.unchecked != nil {
		err = s.checkLastView(ctx, repair.unchecked)
	}
	if err == nil && clearMarks != nil {
		clearMarks()
	}
	return err
}
