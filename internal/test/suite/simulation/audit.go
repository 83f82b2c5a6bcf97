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
	topicExcused = "excused"
)

// audit checks all topics, once the connector has caught up.
func audit(w *world) {
	if w.trace.occurred("action", markRules()[mark.Target].causes...) {
		virtual.Sleep(time.Minute) // the sink checks its topics periodically
	}
	excuseLetters(w)
	if w.trace.occurred("option", "drops=updates") { // the stream does not publish them either
		w.ledger.excuseLags("option drops=updates", setupStamp, w.journal.stamp())
	}
	if w.cluster.settings.keepsKeys(contractTable) { // the table gets no mark for removed rows
		w.ledger.grant(excuse{source: "option keep-keys=on", defects: lacksDeletes, table: contractTable, removed: true})
	}
	w.cluster.observer.excuseDelivery(w.cluster.settings)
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
	if c.hasWrongValue() && !w.trace.occurred("effect", "erased-ddl") { // see "Limits" in docs/internals/simulation.md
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

func auditTopic(w *world, topic, table string) string {
	checks, obligations := rowChecks(w, topic, table), w.ledger.listObligations(topic)
	for _, o := range obligations {
		auditReceipt(w, o, checks)
	}
	verdict, marked := topicEqual, markedDefects(w, topic)
	removed := w.ledger.wasTouched(table, markRules()[mark.Removed].causes)
	if w.trace.occurred("effect", lostPosition) && removed {
		marked |= extra // a new connector knows nothing of the tables that no longer exist
	}
	if w.cluster.settings.keepsKeys(table) {
		marked |= extra // a verification clears the marks regardless of extra keys
	}
	if topic != contractTopic && w.trace.occurred("option", "drops=updates") {
		marked |= stale // a dropped key change can hide a row from the snapshot that clears the mark
	}
	for _, id := range slices.Sorted(maps.Keys(checks)) {
		c := checks[id]
		auditRecords(w, topic, id, c)
		findings := c.compareLast()
		if findings != nil {
			admitted := marked
			if w.ledger.wasTouched(table, []string{"alter-key"}) && w.cluster.observer.hasLogged("cleared marks by=verification") {
				admitted |= c.unverifiable()
			}
			verdict, findings[0].unmarked = topicExcused, findings[0].defect&admitted == 0
		}
		findings = append(findings, c.compareSequence()...)
		if w.trace.occurred("effect", "erased-ddl") && slices.ContainsFunc(findings, isUnknownChange) {
			continue
		}
		for _, o := range obligations {
			findings = append(findings, c.compareSnapshot(o)...)
		}
		for _, f := range findings {
			f.table, f.topic, f.id, f.removed = table, topic, id, removed
			if source := w.ledger.findExcuse(f); source != "" {
				w.trace.count("excuse", source)
			} else {
				w.trace.violate(f.defect.String(), "topic %s, key %d, operation %d, unmarked=%t: %s", topic, id-firstID, f.stamp, f.unmarked, c)
			}
		}
	}
	if len(checks) > 0 {
		w.trace.count("topic", verdict)
	}
	return verdict
}

// isUnknownChange reports whether a record matches no operation, as one with wrong values does.
func isUnknownChange(f finding) bool { return f.defect == repeat && f.stamp == 0 }

// excuseLetters excuses the rows that the dead letter topic names.
func excuseLetters(w *world) {
	for _, r := range w.broker.read(w.ctx, letterTopic) {
		var l letter
		check(json.Unmarshal(r.Value, &l))
		table := l.Database + "." + l.Table
		e := excuse{source: "dead letter", defects: lacksChanges | unfinished, topic: l.Prefix + "." + table, id: l.Key.ID}
		for _, ch := range w.journal.histories(table)[e.id] {
			if ch.row.exists() && ch.row.Amount == 0 {
				e.through = ch.stamp
			}
		}
		w.ledger.grant(e)
	}
}
