package simulation

import (
	"fmt"
	"regexp"
	"strings"
	"time"

	"cdcd/connector"
	"cdcd/schema"
)

func resetActions() []action {
	operationsAgo := []argument{numberBelow(6)}
	return []action{
		{name: "reset", weight: 4, args: []argument{oneOf("last", "last", "kafka", "now")}, run: func(w *world, args arguments) { w.operator.reset(connector.Target(args[0])) }},
		{name: "rewind", weight: 2, args: operationsAgo, run: func(w *world, args arguments) { rewindTo(w, w.journal.recent(args.number(0))) }},
		{name: "seek", weight: 2, args: operationsAgo, run: seekPosition},
		{name: "set-position", weight: 1, args: operationsAgo, run: signalPosition},
		// The next reset or schema set is killed this long after its first write.
		{name: "kill-command", weight: 3, args: []argument{oneOf("1ms", "2ms", "3ms")}, then: []string{"remedy"}, run: func(w *world, args arguments) { w.operator.killAfter = args.duration(0) }},
		{name: "remedy", weight: 6, run: func(w *world, _ arguments) { applyRemedy(w) }},
	}
}

// rewindTo resets the connector to the second in which an operation began.
func rewindTo(w *world, o operation) bool {
	return w.operator.resetAfter(connector.Target(o.began.UTC().Format(time.RFC3339)), max(o.stamp-1, setupStamp))
}

func seekPosition(w *world, args arguments) {
	o := w.journal.recent(args.number(0))
	w.operator.resetAfter(connector.Target(o.position), o.stamp)
}

func signalPosition(w *world, args arguments) {
	o := w.journal.recent(args.number(0))
	data := fmt.Sprintf(`{"gtid_set": %q}`, o.position)
	file, offset, _ := strings.Cut(o.position, ":")
	if !w.db.gtids {
		data = fmt.Sprintf(`{"binlog_filename": %q, "binlog_position": %s}`, file, offset)
	}
	if w.cluster.status().Phase != connector.Running { // the signal would be refused
		return
	}
	w.ledger.touch("moved", "")
	w.operator.declareMove(w.cluster.raft.stored().State.Position, o.stamp)
	w.operator.signal("set-binlog-position", data, nil)
}

// applyRemedy runs the command that the connector's error prints. It omits the final cdcd verify
// --repair, which would hide a loss. It reports whether the error is a legitimate stop.
func applyRemedy(w *world) bool {
	reason := w.cluster.status().Reason()
	if reason == nil {
		return enableWatermarks(w)
	}
	message := reason.Error()
	s, ok := explainStop(w.trace, message)
	if !ok {
		return false
	}
	w.trace.count("stop", s.phrase)
	w.trace.printf("REMEDY for: %s", message)
	set := regexp.MustCompile(`cdcd schema set .*?--table (\S+) --from '?([^\s']+)`).FindStringSubmatch(message)
	reset := regexp.MustCompile(`cdcd offsets reset .*?--to (?:'([^']*)'|([\w:.-]*\w))`).FindStringSubmatch(message)
	switch {
	case s.fixFirst:
		s.fix(w)
	case set != nil && strings.Contains(message, "edit the contract;") && findOperation(w, set[2]).definitions[set[1]] == "":
		w.operator.edit("contract=off")
	case set != nil:
		defineTable(w, set[1], set[2])
	case reset != nil:
		followResetAdvice(w, message, reset[1]+reset[2])
	case strings.Contains(message, "#resume-from-raft"):
		followResetAdvice(w, message, "last")
	case strings.Contains(message, "#purged-binlog"):
		followResetAdvice(w, message, "now")
	case s.fix != nil:
		s.fix(w)
	case w.cluster.status().Phase != connector.Failed: // it may still recover by itself
		return false
	default:
		w.trace.violate("stop without a remedy", "%s", message)
		return false
	}
	return true
}

// enableWatermarks follows the advice of a backfill whose signal table an edit has removed, if there is one.
func enableWatermarks(w *world) bool {
	s, signals := w.cluster.settings, w.cluster.status().State.Signals
	if signals == nil || len(signals.Backfill) == 0 || s.hasGTIDs() || s.hasSignalTable() {
		return false
	}
	w.operator.edit("watermarks=on")
	return true
}

// findOperation returns the operation of a transaction.
func findOperation(w *world, transaction string) operation {
	var first stamp
	if !w.db.gtids && w.trace.occurred("effect", startedOver) {
		first = stamp(w.ledger.restored.Load())
	}
	return w.journal.find(func(o operation) bool { return o.stamp >= first && w.db.contains(o.position, transaction) })
}

// defineTable sets the definition that a table had in a transaction.
func defineTable(w *world, table, transaction string) {
	o := findOperation(w, transaction)
	if o.definitions[table] == "" && w.ledger.firstUndone() != 0 && (!w.db.contains(o.position, transaction) || o.stamp >= w.ledger.firstUndone()) { // a restore has undone the transaction
		w.operator.reset(connector.ToNow)
		return
	}
	database, name, _ := strings.Cut(table, ".")
	w.operator.setSchema(schema.ID{Database: database, Name: name}, transaction, o.definitions[table])
}

// followResetAdvice resets to the first target that an error names, unless it offers another for this
// situation. If the command is refused, it starts over, as the runbook advises.
func followResetAdvice(w *world, message, to string) {
	var done bool
	switch {
	case to == "TIME", w.operator.onMirror && (strings.Contains(message, "--to TIME") || strings.Contains(message, "#mirrored-kafka-cluster")):
		done = rewindTo(w, w.journal.find(func(o operation) bool { return o.stamp > setupStamp }))
	case strings.Contains(message, connector.ErrOtherDeployment.Error()): // there is no other deployment
		done = w.operator.reset(connector.ToKafka)
	case to == "last", to == "kafka", to == "now":
		done = w.operator.reset(connector.Target(to))
	case strings.Contains(message, "statement format"):
		done = skipStatement(w, message, to)
	}
	if done || w.operator.reset(connector.ToNow) {
		w.operator.onMirror = false
	}
}

// skipStatement resets to the position after the transaction that an error names.
func skipStatement(w *world, message, to string) bool {
	if w.db.gtids {
		return w.operator.resetAfter(connector.Target(to), w.journal.find(func(o operation) bool { return w.db.contains(o.position, to) }).stamp)
	}
	at := regexp.MustCompile(`[\w-]+\.\d{6}:\d+`).FindString(message)
	o := w.journal.find(func(o operation) bool { return w.db.contains(o.position, at) })
	return w.operator.resetAfter(connector.Target(o.position), o.stamp)
}
