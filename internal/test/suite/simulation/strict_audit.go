package simulation

// auditStrict ends a run of the strict profile.
func auditStrict(w *world) {
	if !awaitCatchUp(w) {
		w.trace.violate("no progress", "%s", formatStatus(w.cluster.status()))
	}
}
