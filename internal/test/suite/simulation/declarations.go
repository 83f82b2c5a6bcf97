package simulation

import (
	"slices"
	"time"
)

// risk is a set of the consequences that many actions share.
type risk int

const (
	// endsSnapshots may end or restart the snapshots of the step's table, or of all.
	endsSnapshots risk = 1 << iota
	// outdatesRecords changes columns that the journal omits, so a repair may publish any row of the table.
	outdatesRecords
	// strandsPosition may leave the connector at a position that the server does not have.
	strandsPosition
)

// declareRisks declares the shared consequences of a fault. table is "" if it concerns all tables.
func (l *ledger) declareRisks(source string, risks risk, table string) {
	if risks&strandsPosition != 0 && l.trace.occurred("option", "snapshot=when_needed") {
		l.declareNewSnapshot(source, untilCaughtUp)
	}
	names := []string{table}
	if table != "" {
		names = append(names, movedName(table))
	}
	for _, name := range names {
		if risks&outdatesRecords != 0 {
			l.declare(damage{source: source, defects: reread, evidence: byNothing, table: name, through: forever})
		}
		if risks&endsSnapshots == 0 {
			continue
		}
		lost := unfinished
		if l.progress.firstUnread() == 0 {
			lost |= lacksChanges
		}
		l.declare(damage{source: source, defects: lost, table: name, through: untilCaughtUp})
		l.declare(damage{source: source, defects: reread, evidence: byNothing, table: name, through: untilCaughtUp})
	}
}

const startedOver = "started-over"

// declareNewSnapshot declares that the connector may discard its position.
func (l *ledger) declareNewSnapshot(source string, through stamp) {
	l.trace.count("effect", startedOver)
	l.touch(startedOver, "")
	l.declare(damage{source: source, defects: lacksChanges, from: l.progress.firstUnread(), through: through})
	l.declare(damage{source: source, defects: unfinished, through: untilCaughtUp})
	l.declare(damage{source: source, defects: unfinished, evidence: byNothing, signal: automatic, through: through})
	l.declare(damage{source: source, defects: reread, evidence: byNothing, through: through})
}

// declareUnlogged declares that the current operation changes rows of a table without row events.
func (l *ledger) declareUnlogged(source string, defects defect, table string) {
	l.declare(damage{source: source, defects: defects, table: table, operation: l.journal.stamp()})
}

// listUnlogged returns the results of declareUnlogged.
func (l *ledger) listUnlogged() (list []damage) {
	l.update(func(d *damage) {
		if d.operation == d.through {
			list = append(list, *d)
		}
	})
	return list
}

// declareReplay declares that a table may start over in a resumed initial snapshot, which repeats its changes.
func (l *ledger) declareReplay(source, table string) {
	if l.progress.firstUnread() == 0 || l.progress.stored.Load().Snapshot != nil { // the stream has not passed its views
		l.declare(damage{source: source, defects: repeat, evidence: byNothing, table: table, through: untilCaughtUp})
	}
}

// declareDelivery declares the repeats of a connector that has run with some settings until now.
func (l *ledger) declareDelivery(s settings) {
	if s["delivery"] == "at-least-once" {
		l.declare(damage{source: "delivery=at-least-once", defects: repeats | noTombstone, evidence: byNothing, through: untilNextStart})
	}
}

// declareRewind declares the repeats after a reset. target is the last operation before the new position, or 0
// if that is a stored one.
func (l *ledger) declareRewind(target stamp) {
	from := l.progress.firstUnread()
	switch {
	case target != 0:
		from = min(from, l.journal.firstInSecond(target))
	case l.trace.hasCause([]string{"switch-kafka", "lag", "undo", "restore-data-dir"}): // the state topic, the server or raft is behind
		from = 0
	}
	l.declare(damage{source: "rewind", defects: repeat, evidence: byNothing, from: from, through: untilNextStart})
}

// declareSkip declares the loss of operations that the operator has skipped.
func (l *ledger) declareSkip(from, through stamp) {
	l.declare(damage{source: "skip", defects: lacksChanges, evidence: byMark, from: from, through: through})
	l.declareLags("skip", from, through)
}

// declareLags declares that a snapshot may lack the rows of operations that are not streamed, if a replica had
// yet to apply them.
func (l *ledger) declareLags(source string, from, through stamp) {
	l.mu.Lock()
	lags := slices.Clone(l.lags)
	l.mu.Unlock()
	for _, lag := range lags {
		if first, last := max(from, lag.from), min(through, lag.through); first <= last {
			l.declare(damage{source: source, defects: unfinished, evidence: byNothing, from: first, through: last})
		}
	}
}

// hideUndo is called if a fault leaves cdcd no evidence of an earlier restore or lossy failover.
func (l *ledger) hideUndo() { l.declareSkippedUndo(byNothing) }

// obscureUndo is called if a fault may leave cdcd only the evidence that it cannot exclude an earlier undo.
func (l *ledger) obscureUndo() { l.declareSkippedUndo(byDoubt) }

// declareSkippedUndo declares that the connector may continue although its topics have undone operations.
func (l *ledger) declareSkippedUndo(owed evidence) {
	if from := l.firstUndone(); from != 0 {
		l.trace.count("effect", "hidden-undo") // the connector may skip DDL
		l.declare(damage{source: "undetectable restore", defects: lacksChanges | repeats, evidence: owed, from: from, through: untilNextStart})
	}
}

// declareEdit declares the consequences of new settings, and records those that may justify a mark.
func declareEdit(o *observer, before, after settings) {
	l, previous := o.ledger, before.outputs()
	differs := func(options ...string) bool {
		return slices.ContainsFunc(options, func(name string) bool { return before[name] != after[name] })
	}
	for topic, table := range after.outputs() {
		if previous[topic] != "" {
			continue
		}
		l.touch("added", table)
		lost := lacksRows
		if o.wasOutput(topic, time.Time{}, time.Now()) {
			l.touch("returned", table)
			l.declareReplay("added table", table)
			lost = lacksChanges
		}
		if before.isOn("archive") || l.trace.occurred("option", "archive=on") {
			l.touch("archive-lacks", table)
			lost = lacksChanges
		}
		l.declare(damage{source: "added table", defects: lost | unfinished, topic: topic, through: untilCaughtUp})
		l.declare(damage{source: "added table", defects: reread, evidence: byNothing, topic: topic, through: untilCaughtUp})
	}
	lostWatermarks := !after.hasGTIDs() && before.hasSignalTable() && !after.hasSignalTable()
	if lostWatermarks || differs("drops", "sources", "snapshot") {
		l.touch("snapshot-edited", "")
		l.declareRisks("edit", endsSnapshots, "")
	}
	if differs("drops") {
		l.declareRisks("edit", outdatesRecords, "")
	}
	if differs("snapshot") && after["snapshot"] == "when_needed" {
		l.declareNewSnapshot("snapshot=when_needed", untilCaughtUp)
	}
}
