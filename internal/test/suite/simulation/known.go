package simulation

import "cdcd/connector"

// The known faults of cdcd. No check excuses them. Each is an option whose default makes a run avoid the fault,
// and has a scenario in testdata/known that must fail.
const (
	// purgedRestore is a restore that gets no mark, because a binlog is deleted before the connector has stopped.
	purgedRestore = "purged-restore"
	// undoneDefinition is a server that contradicts the stored definitions after an undetectable restore. The
	// connector follows it without a mark, and backfills and verifications fail without end.
	undoneDefinition = "undone-definition"
	// hangingState is a lost commit marker in the state topic, which blocks the next start or repeats changes.
	hangingState = "hanging-state"
	// missingFingerprint is a restore that gets no mark, because snapshot.mode=initial_only stored the position.
	missingFingerprint = "missing-fingerprint"
	// unfencedWrite is a late request that gets no mark, because the session that it overwrites ends before its next
	// check, or raft lacks its producer ID.
	unfencedWrite = "unfenced-write"
)

func knownFaults() []string {
	return []string{purgedRestore, undoneDefinition, hangingState, missingFingerprint, unfencedWrite}
}

func knownOptions() (list []option) {
	for _, name := range knownFaults() {
		list = append(list, option{name, false, []value{{name: "avoid", weight: 1}, {name: "reach"}}})
	}
	return list
}

// avoids is called at the risk of a known fault, and reports whether the run must avoid it.
func avoids(w *world, fault string) bool {
	if w.scenario.settings[fault] != "avoid" {
		return false
	}
	w.trace.printf("AVOID %s", fault)
	w.trace.count("avoided", fault)
	return true
}

// avoidPurgedRestore lets the connector and the operator handle an undo before a step deletes a binlog.
func avoidPurgedRestore(w *world, a action) {
	if a.risks&deletesBinlog == 0 || !w.trace.occurred("action", "restore", "failover") {
		return
	}
	w.app.wait()
	if w.ledger.firstUndone() != 0 && avoids(w, purgedRestore) {
		settle(w)
	}
}

// avoidUndoneDefinition follows the procedure for a restored database, although cdcd has not asked for it.
func avoidUndoneDefinition(w *world) {
	hasDDL := w.trace.occurred("action", listNames(append(ddlActions(), hideActions()...))...)
	if hasDDL && w.trace.occurred("effect", "hidden-undo") && avoids(w, undoneDefinition) {
		w.operator.reset(connector.ToNow)
	}
}
