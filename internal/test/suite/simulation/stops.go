package simulation

import (
	"fmt"
	"slices"
	"strings"
)

// stop is an error that a connector cannot overcome without the operator.
type stop struct {
	phrase string
	causes []string // it is legitimate only after one of these actions or effects, or with one of these options
	// check, unless nil, must accept the error too.
	check func(t *trace, message string) bool
	// fix is the runbook's step, if the error prints no command.
	fix      func(*world)
	fixFirst bool // fix precedes the printed command
}

func stops() []stop {
	const archiveAhead = "the binlog archive contains transactions that the server does not have"
	undone := []string{"undo"}
	replaced := []string{"restore", "failover", "reload-replica"}
	startOver := func(w *world) { w.operator.reset("now") }
	return []stop{
		{phrase: exposedError, causes: []string{"rename-secret", "rename", "replace", "swap", "drop"}, check: mayExpose, fix: func(w *world) {
			w.operator.remedyExposure(fmt.Sprint(w.cluster.status().Reason()))
		}},
		{phrase: "snapshot.mode=recovery", causes: []string{"snapshot=recovery"}, fixFirst: true, fix: func(w *world) { w.operator.edit("snapshot=initial") }},
		{phrase: "does not have transactions that were already read", causes: undone},
		{phrase: "no longer has this part of its binlog", causes: binlogLosses(), fix: startOver},
		{phrase: "occurs more than once in the binlog archive", causes: replaced, fix: startOver},
		{phrase: archiveAhead, causes: []string{"undo", "lag"}, fix: func(w *world) {
			if w.trace.times("stop", archiveAhead) > 2 && w.trace.occurred("effect", "undo") { // purged transactions follow the lost ones
				startOver(w)
			}
			w.cluster.reconcile(w.ctx)
		}},
		{phrase: "do not continue position", causes: undone, fix: startOver},
		{phrase: "no longer has the primary or unique key", causes: []string{"alter-key"}, fix: startOver},
		{phrase: "the server cannot send its binlog", causes: []string{"restore"}, fix: startOver},
		{phrase: "prepared an XA branch has changed", causes: undone},
		{phrase: "missing GTIDs", causes: undone, fix: startOver},
		{phrase: "the table definition is unknown; start over", causes: []string{"hidden-alter", "hidden-undo"}},
		{phrase: "definition differs from the connector's", causes: []string{"hidden-undo"}, fix: startOver},
		// A second restore can delete the DDL that followed the first, while the archive has undone transactions instead.
		{phrase: "attempts: snapshot table", causes: []string{"restore"}, fix: startOver, check: func(t *trace, message string) bool {
			missesDDL := strings.Contains(message, "definition differs from the connector's") || strings.Contains(message, "altered, dropped or truncated")
			return missesDDL && t.occurred("option", "archive=on") && t.times("action", "restore") > 1
		}},
		{phrase: "has not yet applied transactions", causes: undone, fix: startOver},
		{phrase: "was changed in statement format", causes: []string{"statement-format"}},
		{phrase: "statement-format DML may have changed", causes: []string{"statement-format"}},
		{phrase: "cdcd schema set", causes: []string{"hidden-alter", "hidden-undo", "statement-format", "seek", "set-position", "snapshot=recovery", "tracking-edited"}},
		// A rewind proves only the definitions of the tables that are captured at the time.
		{phrase: "the schema history lacks the definition of", causes: []string{"rewind"}, check: func(t *trace, message string) bool {
			return t.occurred("action", "edit-tables") && strings.Contains(message, "cdcd schema set")
		}},
		{phrase: "the table definition is unknown", causes: []string{doubtfulRename}, check: func(t *trace, message string) bool {
			return slices.ContainsFunc(baseTables(), func(table string) bool {
				return t.occurred("effect", doubtfulRename+" of "+table) && strings.Contains(message, "table "+table)
			})
		}},
		{phrase: "the state topic holds no position", causes: []string{"lose-state-topic", "switch-kafka"}},
		{phrase: "was deleted while in use", causes: []string{"lose-state-topic"}},
		{phrase: "is older than the one in raft", causes: []string{"switch-kafka", lostPosition}},
		{phrase: "the state topic belongs to another cluster", causes: []string{"switch-kafka"}},
		{phrase: "an unknown session has written", causes: []string{"restore-data-dir", "lose-data-dir"}},
		{phrase: "the offsets were reset to the position in Kafka", causes: []string{"delivery=at-least-once"}},
		{phrase: "contract " + contractTopic, causes: []string{"drop", "rename", "swap", "alter-key", "hidden-alter"}, fix: func(w *world) { w.operator.edit("contract=off") }},
	}
}

// explainStop returns the stop that an error describes, if one of its causes has occurred.
func explainStop(t *trace, message string) (stop, bool) {
	for _, s := range stops() {
		if s.check != nil && !s.check(t, message) {
			continue
		}
		if strings.Contains(message, s.phrase) && t.hasCause(s.causes) {
			return s, true
		}
	}
	return stop{}, false
}
