package simulation

import (
	"slices"
	"time"

	"cdcd/internal/mark"
)

// forecast is what a repair must leave of a topic's damage. It depends only on the scenario.
type forecast struct {
	refusal   string // the reason why nothing can be repaired, or ""
	omitsRows bool   // a row that never had a record may be unwanted
	keepsKeys bool   // the operator wants the keys of removed rows
	// keepsHidden means that such keys exist, and that their records may have values that are now hidden.
	keepsHidden bool
}

func forecastRepair(w *world, topic, table string) forecast {
	s := w.cluster.settings
	f := forecast{
		omitsRows: topic != contractTopic && w.trace.occurred("option", "snapshot=no_data", "snapshot=recovery"),
		keepsKeys: s.keepsKeys(table),
	}
	f.keepsHidden = f.keepsKeys && w.ledger.wasTouched(table, []string{"hiding-edited"}) && listDifferences(w, topic, table)&extra != 0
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

// permits reports whether a row may still differ. An omitted row needs the same evidence as before the repair.
func (f forecast) permits(a topicAudit, id int64, c rowCheck) bool {
	switch d := lastOf(c.compareLast()).defect; {
	case d == 0, f.keepsKeys && d == extra:
		return true
	case f.omitsRows && c.records == nil:
		_, violations := a.judge(id, c)
		return violations == nil
	}
	return false
}

// checkRows requires that a repaired topic has only the predicted differences.
func (f forecast) checkRows(w *world, topic, table string, outcome any) {
	a := newTopicAudit(w, topic, table)
	for id, c := range rowChecks(w, topic, table) {
		if !f.permits(a, id, c) {
			w.trace.violate("wrong after a repair", "topic %s, key %d: %s; the outcome is %+v", topic, id-firstID, c, outcome)
		}
	}
}

// checkUnmarked requires that a repaired topic has no mark, except for the hidden values of retained keys.
func (f forecast) checkUnmarked(w *world, topic string, outcome any) {
	for _, m := range w.cluster.raft.marks() {
		if topicOf(w.cluster.settings, m.Output) == topic && (!f.keepsHidden || m.Reason != mark.Values) {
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

// hadUnpublishedRow also accepts a row whose first record is an update or a delete.
func hadUnpublishedRow(w *world, topic, table string) bool {
	for _, c := range rowChecks(w, topic, table) {
		if len(c.records) > 0 && c.records[0].before.exists() {
			return true
		}
	}
	return hasUnpublishedRow(w, topic, table)
}

// hadOmittedRow reports whether a row has no record, or had none at some time and was then updated, deleted or read by a snapshot.
func hadOmittedRow(w *world, topic, table string, at time.Time) bool {
	repairs := w.repairs.listWrites()
	for id, c := range rowChecks(w, topic, table) {
		if len(c.records) == 0 || !c.records[0].written.After(at) {
			continue
		}
		first := c.records[0]
		repaired := slices.ContainsFunc(repairs, func(r repairWrite) bool { return r.topic == topic && r.id == id && r.record.offset == first.offset })
		if first.before.exists() || first.op == "r" && !repaired {
			return true
		}
	}
	return hasUnpublishedRow(w, topic, table)
}
