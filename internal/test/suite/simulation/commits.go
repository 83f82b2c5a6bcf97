package simulation

import (
	"context"
	"slices"

	"cdcd/event"
	"cdcd/internal/mark"
	"cdcd/internal/mark/note"
	"cdcd/offsets"
)

// commitMonitor checks at each commit of a session that a mark is durable before a position passes its cause.
// It takes the causes from the scenario, so it also notices a mark that cdcd never meant to set.
type commitMonitor struct {
	ctx      context.Context //nolint:containedctx // it ends with the run
	observer *observer
	raft     *raft
	settings settings

	previous event.Position // of the session's last commit outside an initial snapshot
	letters  int64          // the dead letters until then
}

func (m *commitMonitor) onCommit(s event.State) {
	if s.Position.IsZero() || hasInitialSnapshot(s) || m.raft.level() < offsets.Level4 {
		m.previous = event.Position{}
		return
	}
	l, previous := m.observer.ledger, m.previous
	if !previous.IsZero() && s.DeadLetterTotal > m.letters {
		m.checkLetter()
	}
	m.previous, m.letters = s.Position, s.DeadLetterTotal
	causes := l.listUnlogged()
	if previous.IsZero() || causes == nil || l.dismissing.Load() || l.firstUndone() != 0 { // positions repeat after a restore
		return
	}
	from, through := l.progress.lastPassed(previous), l.progress.lastPassed(s.Position)
	for _, d := range causes {
		if from < d.operation && d.operation <= through {
			m.checkCause(d)
		}
	}
}

func (m *commitMonitor) checkLetter() {
	trace := m.observer.trace
	if trace.occurred("action", "swap", "rename-secret", "dismiss") { // a helper table gets no mark
		return
	}
	trace.count("commit", "passed a dead letter")
	if !slices.ContainsFunc(m.raft.marks(), func(k mark.Mark) bool { return k.Reason == mark.Skipped }) {
		trace.violate("position before its mark", "a commit has passed a dead letter, but raft has no mark %s", mark.Skipped)
	}
}

func (m *commitMonitor) checkCause(d damage) {
	trace := m.observer.trace
	for topic, table := range m.settings.outputs() {
		if table != d.table {
			continue
		}
		trace.count("commit", "passed a cause")
		if !m.isMarked(topic, d) && !m.observer.ledger.needsNoMark(topic, d) && m.keepsOldRow(topic, d) {
			trace.violate("position before its mark", "a commit has passed operation %d (%s), but raft has no mark of topic %s", d.operation, d.source, topic)
		}
	}
}

// isMarked also accepts the notes from which the next session derives the mark of a cascade.
func (m *commitMonitor) isMarked(topic string, d damage) bool {
	set := read(m.raft, func(s *offsets.State) mark.Set { return s.Marks(connectorName).Clone() })
	admits := func(k mark.Mark) bool {
		return matches(topicOf(m.settings, k.Output), topic) && defectsOf(k)&d.defects != 0
	}
	_, hasBacklog := note.CascadeBacklog.Lookup(&set)
	return slices.ContainsFunc(set.List(), admits) || (d.source == "cascade" && (hasBacklog || note.CascadeUnchecked.Get(&set)))
}

// keepsOldRow reports whether the last record of some key has a state that the operation has ended.
func (m *commitMonitor) keepsOldRow(topic string, d damage) bool {
	b := m.observer.repairs.broker.Load()
	if m.settings["drops"] == "nothing" && m.observer.trace.occurred("effect", "lost-marker") && b.findOpenOffset(topic, 0) >= 0 {
		return false // a committed truncate record may be unreadable
	}
	records := decodeRecords(b.tryRead(m.ctx, topic))
	for id, history := range m.observer.ledger.journal.histories(d.table) {
		i := slices.IndexFunc(history, func(c change) bool { return c.stamp == d.operation && !c.undone })
		if i < 0 || (!history[i].row.exists() && m.settings.keepsKeys(d.table)) {
			continue
		}
		if old := history[i-1].row; old.exists() && lastOf(records[id]).after == old && lastOf(history).row != old {
			return true
		}
	}
	return false
}
