package simulation

import "slices"

// forecast is what a repair must leave of a topic's damage. It depends only on the scenario.
type forecast struct {
	refusal   string  // the reason why nothing can be repaired, or ""
	omitsRows bool    // a row that never had a record may be unwanted
	moved     []stamp // but not if one of these cascades has given a published row its key
	keepsKeys bool    // the operator wants the keys of removed rows
}

func forecastRepair(w *world, topic, table string) forecast {
	s := w.cluster.settings
	f := forecast{
		omitsRows: topic != contractTopic && w.trace.occurred("option", "snapshot=no_data", "snapshot=recovery"),
		keepsKeys: s.keepsKeys(table),
	}
	for _, d := range w.ledger.listUnlogged() {
		if d.source == "cascade" {
			f.moved = append(f.moved, d.operation)
		}
	}
	switch {
	case !w.app.exists(table):
		f.refusal = "no table"
	case !w.journal.hasKey(table):
		f.refusal = "no key"
	case s["drops"] == "updates" && topic != contractTopic:
		f.refusal = "skipped updates"
	case s.isOn("override") && table == "shop.items":
		f.refusal = "select override"
	}
	return f
}

// permits reports whether a row may still differ.
func (f forecast) permits(c rowCheck) bool {
	d := lastOf(c.compareLast()).defect
	isOmitted := f.omitsRows && c.records == nil && !slices.Contains(f.moved, lastOf(c.history).stamp)
	return d == 0 || isOmitted || (f.keepsKeys && d == extra)
}

// checkRows requires that a repaired topic has only the predicted differences.
func (f forecast) checkRows(w *world, topic, table string, outcome any) {
	for id, c := range rowChecks(w, topic, table) {
		if !f.permits(c) {
			w.trace.violate("wrong after a repair", "topic %s, key %d: %s; the outcome is %+v", topic, id-firstID, c, outcome)
		}
	}
}

// checkUnmarked requires that a repaired topic has no mark.
func checkUnmarked(w *world, topic string, outcome any) {
	for _, m := range w.cluster.raft.marks() {
		if topicOf(w.cluster.settings, m.Output) == topic {
			w.trace.violate("mark after a repair", "%s %s (%s); the outcome is %+v", topic, m.Reason, m.Cause, outcome)
		}
	}
}

// listDifferences returns the ways in which a topic differs from its table.
func listDifferences(w *world, topic, table string) (defects defect) {
	for _, c := range rowChecks(w, topic, table) {
		defects |= lastOf(c.compareLast()).defect
	}
	return defects
}

// hasUnpublishedRow reports whether a row has no record at all.
func hasUnpublishedRow(w *world, topic, table string) bool {
	for _, c := range rowChecks(w, topic, table) {
		if c.records == nil && lastOf(c.history).row.exists() {
			return true
		}
	}
	return false
}
