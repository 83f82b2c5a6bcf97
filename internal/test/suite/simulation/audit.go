package simulation

import (
	"encoding/json"
	"fmt"
	"hash/fnv"
	"maps"
	"slices"
	"time"

	"cdcd/internal/mark"
	"cdcd/internal/test/env/virtual"
)

// The verdicts on a topic.
const (
	topicEqual   = "equal"
	topicDamaged = "damaged"
)

// audit checks all topics, once the connector has caught up.
func audit(w *world) {
	if w.trace.occurred("action", markRules()[mark.Target].causes...) {
		virtual.Sleep(time.Minute) // the sink checks its topics periodically
	}
	awaitLateWrites(w)
	admitLetters(w)
	if w.trace.occurred("option", "drops=updates") { // the stream does not publish them either
		w.ledger.declareLags("drops=updates", setupStamp, w.journal.stamp())
	}
	if w.cluster.settings.keepsKeys(contractTable) { // the table gets no mark for removed rows
		w.ledger.declare(damage{source: "keep-keys=on", evidence: byMark, defects: lacksDeletes, table: contractTable, removed: true})
	}
	w.ledger.declareDelivery(w.cluster.settings)
	current := w.cluster.settings.outputs()
	for topic, table := range allOutputs() {
		if current[topic] != "" && !isHelper(table) {
			w.trace.result.topics[topic] = auditTopic(w, topic, table)
			continue
		}
		for id, c := range rowChecks(w, topic, table) {
			auditRecords(w, topic, id, c)
		}
	}
	for _, table := range allTables() {
		digest := fnv.New64()
		_, _ = fmt.Fprint(digest, w.app.readRows(table))
		w.trace.result.tables[table] = fmt.Sprintf("%x", digest.Sum64())
	}
}

func rowChecks(w *world, topic, table string) map[int64]rowCheck {
	dropsUpdates := topic != contractTopic && w.trace.occurred("option", "drops=updates")
	records, checks := decodeRecords(w.broker.read(w.ctx, topic)), map[int64]rowCheck{}
	for id := range records {
		checks[id] = rowCheck{history: []change{{}}, records: records[id]}
	}
	for id, history := range w.journal.histories(table) {
		checks[id] = rowCheck{history, records[id], dropsUpdates}
	}
	return checks
}

func auditRecords(w *world, topic string, id int64, c rowCheck) {
	if c.hasWrongValue() {
		w.trace.violate("wrong value", "topic %s, key %d: %s", topic, id-firstID, c)
	}
	var overlap time.Duration
	if w.trace.occurred("action", "hand-over") {
		overlap = maxOverlap
	}
	for _, r := range c.records {
		if !w.cluster.observer.wasOutput(topic, r.written.Add(-overlap), r.written.Add(time.Millisecond)) {
			w.trace.violate("excluded table", "topic %s received %s while it was not configured", topic, r)
		}
	}
}

// topicAudit judges the rows of one topic.
type topicAudit struct {
	topic, table string
	ledger       *ledger
	obligations  []obligation
	marked       defect // the differences that may remain
	removed      bool   // see finding.removed
	doubted      bool   // see isDoubted
}

func newTopicAudit(w *world, topic, table string) topicAudit {
	a := topicAudit{
		topic: topic, table: table, ledger: w.ledger, obligations: w.ledger.listObligations(topic), marked: markedDefects(w, topic),
		removed: w.ledger.wasTouched(table, append(markRules()[mark.Removed].causes, "cascade")), doubted: isDoubted(w, topic),
	}
	if (a.doubted || !w.app.exists(table)) && a.removed && w.ledger.wasTouched(table, []string{markExpired}) {
		a.marked |= extra // a doubt replaces the expired mark once a table has the name again
	}
	if w.trace.occurred("effect", lostPosition) && a.removed {
		a.marked |= extra // a new connector knows nothing of the tables that no longer exist
	}
	if w.cluster.settings.keepsKeys(table) {
		a.marked |= extra // a verification clears the marks regardless of extra keys
	}
	return a
}

// judge returns the sources of a row's declared and reported defects, and a violation for each other defect.
func (a topicAudit) judge(id int64, c rowCheck) (sources []string, violations []violation) {
	findings := c.compareLast()
	if findings != nil {
		findings[0].unmarked = findings[0].defect&a.marked == 0
	}
	findings = slices.Concat(findings, c.compareSequence(), c.compareRecords())
	for _, o := range a.obligations {
		findings = append(findings, c.compareSnapshot(o)...)
	}
	requested := a.ledger.trace.times("snapshot", "of "+a.table)
	for _, f := range findings {
		if f.overtaken != 0 && f.overtaken <= a.ledger.progress.lastBeforeStream() { // the change replaces the snapshot row
			continue
		}
		f.table, f.topic, f.id, f.removed, f.doubted = a.table, a.topic, id, a.removed, a.doubted
		source, isShown := a.ledger.explain(f)
		if isShown {
			sources = append(sources, source)
			continue
		}
		if f.defect == reread && requested > 0 {
			requested--
			continue
		}
		reason := "no fault explains it"
		if source != "" {
			reason = "cdcd does not report this effect of " + source
		}
		violations = append(violations, violation{f.defect.String(), fmt.Sprintf("%s: topic %s, key %d, operation %d: %s", reason, a.topic, id-firstID, f.stamp, c)})
	}
	return sources, violations
}

func auditTopic(w *world, topic, table string) string {
	if (mayRepair(w) || mayLookUp(w)) && w.ledger.mayLackChanges(table, topic) { // the stream may correct a key first
		w.ledger.declare(damage{source: "repair", defects: reread, evidence: byNothing, topic: topic})
	}
	a, checks, verdict := newTopicAudit(w, topic, table), rowChecks(w, topic, table), topicEqual
	for _, o := range a.obligations {
		auditReceipt(w, o, checks)
	}
	for _, id := range slices.Sorted(maps.Keys(checks)) {
		c := checks[id]
		auditRecords(w, topic, id, c)
		for mayLookUp(w) && len(c.records) > 0 && c.records[0].isRepairDelete() { // a lookup also deletes a key that never had a record
			c.records = c.records[1:]
		}
		if c.compareLast() != nil {
			verdict = topicDamaged
		}
		sources, violations := a.judge(id, c)
		if sources == nil && violations == nil && w.trace.onCleanRow != nil {
			w.trace.onCleanRow(a, id, c)
		}
		for _, source := range sources {
			w.trace.count("damage", source)
		}
		for _, v := range violations {
			w.trace.violate(v.property, "%s", v.detail)
		}
	}
	if len(checks) > 0 {
		w.trace.count("topic", verdict)
	}
	return verdict
}

// admitLetters records the rows that the dead letter topic names.
func admitLetters(w *world) {
	for _, r := range w.broker.read(w.ctx, letterTopic) {
		var l letter
		check(json.Unmarshal(r.Value, &l))
		table := l.Database + "." + l.Table
		e := damage{source: "dead letter", defects: lacksChanges | unfinished, topic: l.Prefix + "." + table, id: l.Key.ID}
		for _, ch := range w.journal.histories(table)[e.id] {
			if ch.row.exists() && ch.row.Amount == 0 {
				e.through = ch.stamp
			}
		}
		w.ledger.admit(e)
	}
}
