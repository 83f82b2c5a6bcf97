package simulation

import (
	"slices"
	"time"

	"cdcd/internal/health/status"
	"cdcd/internal/test/env/virtual"
)

const (
	// repairTimeout exceeds the sum of the delays between the attempts for one cause.
	repairTimeout = 20 * time.Minute
	// restTime exceeds the delay of a run for a new mark.
	restTime = 90 * time.Second
	// maxScanTime exceeds the duration of a run.
	maxScanTime = 30 * time.Second
)

// auditRepairs lets the automatic repairs finish, and checks all repairs of the daemon.
func auditRepairs(w *world) {
	if !mayRepair(w) && !mayLookUp(w) {
		return
	}
	if settled := time.Now(); mayRepair(w) && finishRepairs(w, settled) && w.cluster.settings.isOn("auto-repair") {
		for _, v := range listVerifications(w).Outputs {
			auditRepaired(w, v, settled)
		}
		auditRest(w)
	}
	for topic, table := range allOutputs() {
		auditDeletes(w, topic, table)
	}
}

// mayRepair reports whether the daemon has had a reason to repair.
func mayRepair(w *world) bool {
	return w.trace.hasCause([]string{"verification-requested", "auto-repair=on"})
}

// mayLookUp reports whether the daemon may have repaired a cascade by key.
func mayLookUp(w *world) bool {
	return w.trace.occurred("option", "lookup=on") && w.trace.occurred("effect", "cascade")
}

// finishRepairs approves each repair that waits, until none is due. With a schedule, it also waits for a
// run of each output that began after a given time.
func finishRepairs(w *world, since time.Time) bool {
	for began, wait := time.Now(), time.Second; virtual.Since(began) < repairTimeout; wait += wait / 8 {
		virtual.Sleep(wait)
		approveRepairs(w)
		list := listVerifications(w)
		isDue := func(v status.Verification) bool {
			return v.Queued || v.Wait != nil || (list.IntervalSeconds > 0 && v.Time.Before(since.Add(verifyInterval/2)))
		}
		if list.Outputs != nil && !slices.ContainsFunc(list.Outputs, isDue) && (list.Running == nil || list.IntervalSeconds > 0) {
			return true
		}
	}
	w.trace.violate("endless repair", "%+v", listVerifications(w))
	return false
}

// auditRepaired requires that an output has no mark and, if it was verified since the last change, equals
// its table, as far as the forecast goes.
func auditRepaired(w *world, v status.Verification, settled time.Time) {
	s, table := w.cluster.settings, v.Output.Table.String()
	topic := topicOf(s, v.Output)
	f := forecastRepair(w, topic, table)
	if f.refusal != "" {
		return
	}
	// Only the operator may publish omitted rows, so their mark stays, even if they get records later.
	if !f.omitsRows || !hadOmittedRow(w, topic, table, v.Time.Add(-maxScanTime)) {
		f.checkUnmarked(w, topic, v)
	}
	// A change without row events may have followed the scan of a run that ended later. Only a mark starts another.
	lacksMark := w.ledger.wasTouched(table, []string{"hidden-write", dismissedChange})
	if !v.Time.Before(settled) && (s.isOn("schedule") || !lacksMark) {
		f.checkRows(w, topic, table, v)
	}
}

// auditRest requires that only the schedule starts further runs.
func auditRest(w *world) {
	before, allowed := w.repairs.countRuns(), 0
	if w.cluster.settings.isOn("schedule") {
		allowed = int(restTime/verifyInterval) + 2 // one may be in progress
	}
	virtual.Sleep(restTime)
	for output, n := range w.repairs.countRuns() {
		if n-before[output] > allowed {
			w.trace.violate("run without a cause", "%s had %d more runs in %v", output, n-before[output], restTime)
		}
	}
}

// auditDeletes checks the deletes of all repairs in a topic, including those that a fault left unconfirmed.
func auditDeletes(w *world, topic, table string) {
	deletes := map[time.Time]map[int64]bool{} // at-least-once delivery may repeat a record
	var total int64
	for _, write := range append(listRepairWrites(topic, w.broker.read(w.ctx, topic), forever), w.repairs.listWrites()...) {
		r := write.record
		if write.topic != topic || !r.isRepairDelete() || deletes[r.written][write.id] {
			continue
		}
		if deletes[r.written] == nil {
			deletes[r.written] = map[int64]bool{}
		}
		deletes[r.written][write.id], total = true, total+1
		auditOrder(w, write)
	}
	if total > 0 && w.cluster.settings.keepsKeys(table) {
		w.trace.violate("delete in an excluded table", "repairs deleted %d keys of topic %s", total, topic)
	}
	limit, isLimited := map[string]int64{"default": 10, "0": 0}[w.cluster.settings["max-deletes"]]
	limit *= int64(1 + w.trace.times("action", "lose-data-dir", "restore-data-dir", "downtime")) // raft holds the count for a day
	if w.trace.occurred("option", "explained-deletes=on") {                                      // those deletes need no approval
		clusters := 1 + w.trace.times("action", "switch-kafka") // a copy may lack the deletes of its source
		limit += int64(keyRange * clusters * w.ledger.countTouches(table, "truncate"))
	}
	if mayLookUp(w) && w.ledger.wasTouched(table, []string{"cascade"}) { // each removes one key, which counts toward no limit
		limit += int64(w.trace.times("effect", "cascade"))
	}
	if approved := w.repairs.approvedDeletes(topic); isLimited && total > limit+approved {
		w.trace.violate("too many deletes", "repairs deleted %d keys of topic %s, with a limit of %d and %d approved", total, topic, limit, approved)
	}
}

// auditWrites checks each record that a repair has confirmed.
func auditWrites(w *world) {
	for _, write := range w.repairs.listWrites() {
		auditOrder(w, write)
		if d := write.record.compareTombstones(); d != 0 {
			w.trace.violate(d.String(), "a repair wrote %s to topic %s", write.record, write.topic)
		}
	}
}

// auditNeeded requires that the repairs since a time have written no row that its last record already had.
func auditNeeded(w *world, since time.Time) {
	for _, write := range w.repairs.listWrites() {
		r, table := write.record, allOutputs()[write.topic]
		// The journal omits the hidden column, and the one that touchRows increments is in record.seen.
		changedOthers := w.ledger.wasTouched(table, []string{"renamed-column", "hiding-edited"}) || w.trace.occurred("option", "drops=unchanged")
		if r.op == "r" && r.written.After(since) && r.after == write.previous.after && r.seen == write.previous.seen && !changedOthers {
			w.trace.violate("repair wrote an equal row", "topic %s, key %d: %s after %s", write.topic, write.id-firstID, r, write.previous)
		}
	}
}

// auditOrder accepts no excuse, because a repair must never make a topic worse.
func auditOrder(w *world, write repairWrite) {
	history := w.journal.histories(allOutputs()[write.topic])[write.id]
	history = slices.DeleteFunc(slices.Clone(history), func(ch change) bool { return ch.committed > write.stamp })
	c := rowCheck{history: history, records: []record{write.previous, write.record}}
	if !c.goesBack(write.previous, write.record) {
		return
	}
	property := "repair wrote an older row"
	if write.record.op == "d" {
		property = "repair deleted a live row"
	}
	w.trace.violate(property, "topic %s, key %d: %s", write.topic, write.id-firstID, c)
}
