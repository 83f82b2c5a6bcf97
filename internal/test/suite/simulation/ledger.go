package simulation

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// defect is a set of ways in which a topic can be wrong.
type defect int

const (
	missing    defect = 1 << iota // a row has no live record
	stale                         // the last record of a row is outdated
	extra                         // a live record has no row
	gap                           // an intermediate change has no record
	repeat                        // a change has two records, or is out of order
	unfinished                    // an accepted snapshot did not publish a row

	lacksRows    = missing | stale | gap
	lacksDeletes = extra | gap
	lacksChanges = lacksRows | lacksDeletes
	anyDefect    = lacksChanges | repeat | unfinished
)

// String names the first defect of the set.
func (d defect) String() string {
	return map[defect]string{
		missing: "missing row", stale: "stale row", extra: "extra row", gap: "gap", repeat: "repeat", unfinished: "unfinished snapshot",
	}[d&-d]
}

// excuse permits defects, because cdcd has reported them or the operator has chosen them. It covers only the
// operations up to its creation, so the topic must still receive all later changes.
type excuse struct {
	source  string
	defects defect
	// accepted is set if a topic may differ from its table without a mark in raft. That applies to
	// everything before finalize.
	accepted bool
	// These fields limit the excuse if they are set.
	table, topic string
	id           int64
	signal       string
	conditional  bool
	removed      bool
	// from and through are the first and last operation. through defaults to the current one.
	from, through stamp

	granted time.Time
}

// untilNextStart is the value of excuse.through for a command that takes effect at the connector's next start.
const untilNextStart = forever

// finding is a defect of one row.
type finding struct {
	defect       defect
	table, topic string
	id           int64
	signal       string    // the unfinished snapshot's signal
	conditional  bool      // that snapshot has a condition
	stamp        stamp     // the operation whose change is affected
	last         stamp     // the later operation, if any, that committed or restored that change
	removed      bool      // the table was truncated, dropped or renamed
	unmarked     bool      // the topic differs from its table, and no mark in raft admits that
	since        time.Time // only later excuses apply
}

func (e excuse) covers(f finding) bool {
	inScope := matches(e.table, f.table) && matches(e.topic, f.topic) && matches(e.id, f.id) && matches(e.signal, f.signal) && matches(e.conditional, f.conditional)
	inScope = inScope && matches(e.removed, f.removed)
	return inScope && (e.accepted || !f.unmarked) && e.defects&f.defect != 0 && e.from <= max(f.stamp, f.last) && f.stamp <= e.through && !e.granted.Before(f.since)
}

// matches reports whether a limit is unset or equals v.
func matches[T comparable](limit, v T) bool { return cmp.Or(limit, v) == v }

// obligation is a snapshot that cdcd has accepted.
type obligation struct {
	table, topic string
	minID        int64 // the snapshot's condition
	stamp        stamp
	requested    time.Time
	signal       string
}

// automatic is the signal of an initial snapshot or a backfill. Earlier records fulfil those too.
const automatic = "automatic"

// ledger holds the excuses and obligations of a run. It is safe for concurrent use.
type ledger struct {
	journal *journal
	trace   *trace

	storesMarks atomic.Bool // the cluster has level 4 or higher

	mu          sync.Mutex
	touches     []touch
	excuses     []excuse
	obligations []obligation
	undoneFrom  stamp // the first operation that was undone since the connector last started over, or 0
	lags        []lag
}

// lag is a range of operations that the replica did not apply immediately.
type lag struct{ from, through stamp }

func (l *ledger) beginLag() {
	from := l.journal.stamp() + 1
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lags = append(l.lags, lag{from, forever})
}

func (l *ledger) endLag() {
	now := l.journal.stamp()
	l.mu.Lock()
	defer l.mu.Unlock()
	for i := range l.lags {
		l.lags[i].through = min(l.lags[i].through, now)
	}
}

// excuseSkip excuses the loss of operations that the operator has skipped. A snapshot of a lagging
// replica may also lack their rows.
func (l *ledger) excuseSkip(from, through stamp) {
	l.grant(excuse{source: "command skip", defects: lacksChanges, from: from, through: through})
	l.excuseLags("command skip", from, through)
}

// excuseLags excuses the snapshots that lack the rows of operations that a replica had yet to apply.
func (l *ledger) excuseLags(source string, from, through stamp) {
	l.mu.Lock()
	lags := slices.Clone(l.lags)
	l.mu.Unlock()
	for _, lag := range lags {
		if first, last := max(from, lag.from), min(through, lag.through); first <= last {
			l.grant(excuse{source: source, defects: unfinished, from: first, through: last})
		}
	}
}

func (l *ledger) grant(e excuse) {
	e.accepted = e.accepted || !l.storesMarks.Load()
	if e.granted = time.Now(); e.through == 0 {
		e.through = l.journal.stamp()
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.excuses = append(l.excuses, e)
}

// touch is an action or effect that may justify a mark. table is "" if it concerns all tables.
type touch struct{ cause, table string }

func (l *ledger) touch(cause, table string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.touches = append(l.touches, touch{cause, table})
}

func (l *ledger) forgetTouches(cause string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.touches = slices.DeleteFunc(l.touches, func(t touch) bool { return t.cause == cause })
}

func (l *ledger) wasTouched(table string, causes []string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.ContainsFunc(l.touches, func(t touch) bool {
		return slices.Contains(causes, t.cause) && (matches(t.table, table) || movedName(t.table) == table)
	})
}

// recordUndo notes that the operations from a given one were undone.
func (l *ledger) recordUndo(from stamp) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.undoneFrom = min(cmp.Or(l.undoneFrom, from), from)
}

// forgetUndo returns the first undone operation that the connector's position may contain, or 0.
func (l *ledger) forgetUndo() (from stamp) {
	l.mu.Lock()
	defer l.mu.Unlock()
	from, l.undoneFrom = l.undoneFrom, 0
	return from
}

// hideUndo is called if the evidence of a restore or a lossy failover is removed. It reports whether
// there was one.
func (l *ledger) hideUndo() bool {
	from := l.forgetUndo()
	if from == 0 {
		return false
	}
	l.recordUndo(from)
	l.trace.count("effect", "hidden-undo") // the connector may skip DDL
	l.grant(excuse{source: "undetectable restore", accepted: true, defects: lacksChanges | repeat, from: from, through: untilNextStart})
	return true
}

// eraseUndo is like hideUndo, for the deletion of the binlog files that would reveal the undo.
func (l *ledger) eraseUndo() {
	if l.hideUndo() && l.trace.occurred("action", "alter") {
		l.trace.count("effect", "erased-ddl") // the connector may decode rows with an undone definition
	}
}

// endCommands limits the excuses with untilNextStart that were granted before a session began.
func (l *ledger) endCommands(sessionBegan time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for i, e := range l.excuses {
		if e.through == untilNextStart && !e.granted.After(sessionBegan) {
			l.excuses[i].through = l.journal.stamp()
		}
	}
}

// renewRestartWarnings is called at a restart, because that warning is logged once for equal conditions.
func (l *ledger) renewRestartWarnings(now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for i, e := range l.excuses {
		if e.through == untilNextStart && e.source == "report "+restartWarning {
			l.excuses[i].granted = now
		}
	}
}

// findExcuse returns the source of an excuse for a finding, or "".
func (l *ledger) findExcuse(f finding) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, e := range l.excuses {
		if e.covers(f) {
			return e.source
		}
	}
	return ""
}

// excusesChanges reports whether an excuse permits a topic to lack any change.
func (l *ledger) excusesChanges(table, topic string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.ContainsFunc(l.excuses, func(e excuse) bool {
		return matches(e.table, table) && matches(e.topic, topic) && e.defects&lacksChanges != 0
	})
}

func (l *ledger) oblige(o obligation) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !slices.Contains(l.obligations, o) {
		l.obligations = append(l.obligations, o)
	}
}

func (l *ledger) listObligations(topic string) []obligation {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(l.obligations), func(o obligation) bool { return o.topic != topic })
}
