package auto

import (
	"time"

	"cdcd/internal/mark"
	"cdcd/internal/verify/decide"
	"cdcd/internal/verify/repair"
)

// guards implements [verify.Unattended.Guards].
func (r *run) guards(topic string) decide.Guards {
	now, before, historyStart := time.Now(), &r.before, r.cfg.Marks.HistoryStart()
	g := decide.Guards{
		Policy: r.cfg.Policy, RecentDeletes: before.Deletes.sum(now), RecentWrites: before.Writes.sum(now),
		OtherConnector: r.cfg.Node.ListWriters().ExplainShared(r.cfg.Connector, topic),
		Unproven:       r.cfg.Marks.Unproven(r.output), Exclusive: r.isExclusive(r.output, topic),
		Held: !r.cfg.Policy.Auto && !before.Request.Repair,
	}
	if doubted := latest(latest(historyStart, before.Doubted), readTime(r.cfg.Marks, forgottenNote)); before.Proven.Before(doubted) {
		g.DoubtedKeys = doubted
	}
	if before.Equal.Before(historyStart) {
		g.DoubtedValues = historyStart
	}
	if before.Wait != nil {
		g.Waiting = before.Wait.Reason
	}
	if before.Approval != nil {
		g.Approval = *before.Approval
	}
	r.unproven = g.Unproven
	return g
}

// Completeness explains an output's rows without a record.
func (s *Scheduler) Completeness(o mark.Output) repair.Completeness {
	r, a := s.load(o), s.attached.Load()
	switch {
	case s.cfg.Marks.Omitted(o) > 0:
		return repair.Declined
	case r.Partial, r.Equal.IsZero() && a != nil && a.OmittedRows && o.Contract == "":
		return repair.Partial
	case !r.Equal.IsZero():
		return repair.Complete
	}
	return ""
}

// forgottenNote holds the newest record.Gone of the expired guards. Their tables may return, so an older
// record in any topic may come from another database.
const forgottenNote = "verify-forgotten"

// pruneRecords deletes the records and guards of former outputs, once they no longer restrict a repair.
// notes holds the records that belong to no current output.
func (s *Scheduler) pruneRecords(notes map[string]string, now time.Time) {
	former := map[mark.Output]bool{}
	for _, note := range notes {
		former[parseRecord(note).Output] = true
	}
	for _, o := range s.cfg.Marks.Guarded() {
		former[o] = true
	}
	for o := range former {
		if !s.cfg.Marks.HasOutput(o) {
			s.pruneRecord(o, now)
		}
	}
}

func (s *Scheduler) pruneRecord(o mark.Output, now time.Time) {
	r, marks := s.load(o), s.cfg.Marks
	doubted := r.Proven.Before(r.Doubted) || marks.Unproven(o) > 0
	switch guarded := doubted || marks.Omitted(o) > 0 || r.Deletes.sum(now)+r.Writes.sum(now) > 0; {
	case guarded && (r.Gone.IsZero() || r.Request.exists()): // a request must not apply to a later table of that name
		s.update(o, func(r *record) { r.Gone, r.Request, r.Approval = now.UTC(), request{}, nil })
	case !guarded || now.Sub(r.Gone) > maxFormerAge:
		if doubted {
			writeTime(marks, forgottenNote, latest(readTime(marks, forgottenNote), r.Gone))
		}
		marks.Forget(o)
	}
}

// readTime returns zero if there is no note.
func readTime(marks *mark.Recorder, note string) time.Time {
	t, _ := time.Parse(time.RFC3339Nano, marks.Note(note))
	return t
}

func writeTime(marks *mark.Recorder, note string, t time.Time) {
	marks.SetNote(note, t.UTC().Format(time.RFC3339Nano))
}
