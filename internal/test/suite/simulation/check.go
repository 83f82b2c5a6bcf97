package simulation

import (
	"cmp"
	"fmt"
	"slices"
)

// rowCheck compares the records of one row in one topic with the states that the row had. It is pure.
type rowCheck struct {
	history      []change
	records      []record
	dropsUpdates bool // the connector was configured to skip updates at some time
}

func (c rowCheck) String() string {
	var states []string
	for _, ch := range c.history[1:] {
		states = append(states, fmt.Sprintf("%d:%s", ch.stamp, ch.row))
	}
	return fmt.Sprintf("the row had the states %v, and the topic has %v", states, c.records)
}

// firstState returns the index of the first state from start on that equals r, or -1.
func (c rowCheck) firstState(r row, start int) int {
	for i := start; i < len(c.history); i++ {
		if c.history[i].row == r {
			return i
		}
	}
	return -1
}

// hasWrongValue reports whether a record has values that the row never had.
func (c rowCheck) hasWrongValue() bool {
	return slices.ContainsFunc(c.withoutLaterDefaults(), func(r record) bool { return c.firstState(r.after, 0) < 0 })
}

// withoutLaterDefaults returns the records, with the notes that the rows had when a snapshot's view opened.
// After an instant ALTER TABLE, the server returns the new column's default for older row versions too.
func (c rowCheck) withoutLaterDefaults() []record {
	records := slices.Clone(c.records)
	for i, r := range records {
		var altered stamp
		if _, err := fmt.Sscanf(r.after.Note, defaultNoteFormat, &altered); err != nil || r.op != "r" || c.firstState(r.after, 0) >= 0 {
			continue
		}
		for _, ch := range c.history {
			read := ch.row
			read.Note = r.after.Note
			if read == r.after && ch.stamp < altered {
				records[i].after = ch.row
			}
		}
	}
	return records
}

func (c rowCheck) isDropped(ch change) bool { return c.dropsUpdates && ch.cause == updated }

// restoredState returns the earlier state to which a restore or a rename has returned the row, or else i.
func (c rowCheck) restoredState(i int) int {
	for j := i - 1; j > 0 && (c.history[i].cause == unlogged || c.history[i].undone); j-- {
		switch earlier := c.history[j]; {
		case earlier.undone:
		case earlier.row == c.history[i].row:
			i = j
		case earlier.cause != unlogged:
			return i
		}
	}
	return i
}

// removedState returns the state in which a published row was removed. i is the last such state.
func (c rowCheck) removedState(published row, i int) int {
	if earlier := c.restoredState(i); earlier > c.firstState(published, 0) {
		return earlier
	}
	return i
}

// compareLast compares the last record with the current row.
func (c rowCheck) compareLast() []finding {
	have, i := lastOf(c.records).after, len(c.history)-1
	if !have.exists() {
		c.history = withoutNotes(c.history) // new values do not explain a missing row
	}
	for c.history[i].row != have && c.isDropped(c.history[c.restoredState(i)]) && c.firstState(have, 0) < c.restoredState(i) {
		i = c.restoredState(i) - 1
	}
	want, current := c.history[i], lastOf(c.history)
	if want.row == have {
		return nil
	}
	// A row that returns with a rename is as old as its first appearance.
	f := finding{defect: stale, stamp: c.history[c.firstState(want.row, 0)].stamp, last: current.committed}
	if !want.row.exists() {
		f.stamp, f.last = c.history[c.removedState(have, i)].stamp, want.committed
	}
	switch {
	case !have.exists():
		f.defect = missing
	case !want.row.exists():
		f.defect = extra
	case slices.ContainsFunc(c.history[i:], func(ch change) bool { return !ch.row.exists() }):
		if have.Note != want.row.Note { // no snapshot updates a key while it has no row
			have.Note = ""
			return rowCheck{withoutNotes(c.history), []record{{after: have}}, c.dropsUpdates}.compareLast()
		}
		f.defect |= extra // a dropped key change may have hidden the row from a snapshot
	}
	return []finding{f}
}

func withoutNotes(history []change) []change {
	history = slices.Clone(history)
	for i := range history {
		history[i].row.Note = ""
	}
	return history
}

// compareSequence finds the repeats, gaps and reorderings.
func (c rowCheck) compareSequence() (findings []finding) {
	at, newest := 0, 0 // the state that a consumer has, and the latest one that it had
	skipped := map[int]bool{}
	for n, r := range c.withoutLaterDefaults() {
		next := c.locate(r, at)
		if next < 0 {
			next = max(c.locate(r, 0), 0)
			findings = append(findings, finding{defect: repeat, stamp: c.history[next].stamp, last: c.lastRepeated(r, next)})
		}
		if n == 0 && next > 0 && !r.confirms() && r.before.exists() {
			findings = append(findings, c.describeOvertaken(next)...)
		}
		// The first record also stands for the changes before the snapshot.
		for i := newest + 1; n > 0 && i < next; i++ {
			skipped[i] = true
		}
		at, newest = next, max(newest, next)
	}
	for i, ch := range c.history {
		isDue := skipped[i] && ch.cause != unlogged && !ch.undone && !c.isDropped(ch)
		if isDue && !slices.ContainsFunc(c.records, func(r record) bool { return c.isRecordOf(r, i) }) {
			findings = append(findings, finding{defect: gap, stamp: ch.stamp, last: ch.committed})
		}
	}
	return findings
}

// lastRepeated returns the last operation that a record can repeat if it leads back to state i.
func (c rowCheck) lastRepeated(r record, i int) stamp {
	if r.confirms() || i == 0 {
		return forever
	}
	return c.history[i].committed
}

// describeOvertaken returns the finding for a row whose first record is an update or a delete.
func (c rowCheck) describeOvertaken(next int) []finding {
	findings := rowCheck{history: c.history[:next], dropsUpdates: c.dropsUpdates}.compareLast()
	for i := range findings {
		findings[i].overtaken = c.history[next].stamp
	}
	return findings
}

// compareRecords finds the snapshot rows that repeat a record, and the wrong numbers of tombstones.
func (c rowCheck) compareRecords() (findings []finding) {
	for i, r := range c.records {
		d := r.compareTombstones()
		switch previous := lastOf(c.records[:i]); {
		case d != 0, r.after != previous.after:
		case r.op == "r":
			d = reread
		case r.op == "u" && r.before == r.after && r.seen > 0 && r.seen <= previous.seen:
			d = repeat
		}
		if d != 0 { // the record may stand for any operation since the row got its state
			findings = append(findings, finding{defect: d, stamp: c.history[max(c.firstState(cmp.Or(r.after, r.before), 0), 0)].stamp, last: forever})
		}
	}
	return findings
}

// isRecordOf reports whether r is the streamed record of the change to state i.
func (c rowCheck) isRecordOf(r record, i int) bool {
	return c.history[i].cause != unlogged && c.history[i-1].row == r.before && c.history[i].row == r.after
}

// locate returns the state to which a record leads from the state at, or -1 if it leads back.
func (c rowCheck) locate(r record, at int) int {
	if r.confirms() {
		return c.firstState(r.after, at)
	}
	for i := at + 1; i < len(c.history); i++ {
		if c.isRecordOf(r, i) {
			return i
		}
	}
	return -1
}

// isExactSince reports whether each change since an earlier check has one record, and each record a change.
func (c rowCheck) isExactSince(earlier rowCheck) bool {
	records := c.records[len(earlier.records):]
	for i := max(len(earlier.history), 1); i < len(c.history); i++ {
		if c.isDropped(c.history[i]) {
			continue
		}
		if len(records) == 0 || records[0].op == "r" || !c.isRecordOf(records[0], i) || records[0].compareTombstones() != 0 {
			return false
		}
		records = records[1:]
	}
	return len(records) == 0
}

// goesBack reports whether the row has not had the state of a repair's record since that of the previous record.
func (c rowCheck) goesBack(previous, repair record) bool {
	if len(c.history) == 0 {
		return repair.after.exists()
	}
	at := c.firstState(previous.after, 0)
	if previous.op == "d" {
		at = c.firstState(row{}, max(c.firstState(previous.before, 0), 0))
	}
	return c.firstState(repair.after, max(at, 0)) < 0
}

// compareSnapshot checks that a snapshot has published the row, if the row has had its current values
// since before the request.
func (c rowCheck) compareSnapshot(o obligation) []finding {
	current := lastOf(c.history).row
	since := c.history[c.firstState(current, 0):]
	origin := since[0].stamp
	restored := lastOf(since).stamp >= o.stamp && slices.ContainsFunc(since, func(ch change) bool { return ch.undone })
	if !current.exists() || current.ID < o.minID || origin > o.stamp || restored {
		return nil
	}
	if len(c.records) > 0 && (o.signal == automatic || !lastOf(c.records).written.Before(o.requested)) {
		return nil
	}
	return []finding{{defect: unfinished, signal: o.signal, conditional: o.minID != 0, stamp: origin, since: o.requested}}
}
