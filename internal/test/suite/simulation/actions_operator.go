package simulation

import (
	"fmt"
	"time"

	"cdcd/connector"
	"cdcd/internal/test/env/virtual"
	"cdcd/offsets"
)

func operatorActions() []action {
	setTarget := func(target offsets.Target) func(*world, arguments) {
		return func(w *world, _ arguments) { w.cluster.setTarget(w.ctx, target) }
	}
	send := func(kind string) func(*world, arguments) {
		return func(w *world, _ arguments) { w.operator.signal(kind, "{}", nil) }
	}
	edit := func(w *world, args arguments) { w.operator.edit(args[0]) }
	resume, maybeRevert := []string{"resume"}, []string{"revert", "wait"}
	anyDDL := []string{"alter", "alter-values", "replace", "alter-key", "hidden-alter", "truncate", "drop", "rename", "swap"}
	snapshot := []argument{anyTable(), oneOf("incremental", "blocking"), oneOf("all", "all", "conditional")}
	return []action{
		{name: "wait", run: func(*world, arguments) {}},
		{name: "pause", weight: 4, then: resume, run: setTarget(offsets.Paused)},
		{name: "long-pause", weight: 2, run: setTarget(offsets.Paused)},
		{name: "stop", weight: 2, then: resume, run: setTarget(offsets.Stopped)},
		{name: "delete-connector", weight: 1, then: resume, run: setTarget(deleted)},
		// It also creates a deleted connector again, and restarts a running or failed one.
		{name: "resume", weight: 2, run: setTarget(offsets.Running)},
		{name: "edit", weight: 4, args: []argument{editOf()}, then: maybeRevert, run: edit},
		{name: "edit-tables", weight: 3, args: []argument{editOf("tables")}, then: append(maybeRevert, "revert"), run: edit},
		{name: "revert", run: revertEdit},
		{name: "finalize", weight: 4, needs: func(s settings) bool { return s.level() < offsets.Newest }, run: func(w *world, _ arguments) { w.operator.finalize() }},
		{name: "snapshot", weight: 8, args: snapshot, run: requestSnapshot},
		{name: "snapshot-before-ddl", weight: 2, args: snapshot, then: anyDDL, run: requestSnapshot},
		{name: "busy-snapshot", weight: 2, args: append(snapshot, anyWrite(), anyInterval()), run: func(w *world, args arguments) {
			requestSnapshot(w, args)
			inApplication(churn)(w, append(arguments{args[0]}, args[len(snapshot):]...))
		}},
		{name: "signal-row", weight: 3, args: snapshot, needs: settings.hasSignalTable, run: insertSignal},
		{name: "pause-snapshot", weight: 1, then: []string{"resume-snapshot"}, run: send("pause-snapshot")},
		{name: "resume-snapshot", run: send("resume-snapshot")},
		{name: "dismiss", weight: 2, run: dismissMarks},
		{name: "stop-snapshot", weight: 1, risks: endsSnapshots, run: send("stop-snapshot")},
	}
}

func revertEdit(w *world, _ arguments) {
	if previous := w.operator.previous; previous != nil {
		w.operator.apply(previous)
	}
}

// describeSnapshot returns the data of an execute-snapshot signal, and its obligation without the signal's id.
func describeSnapshot(w *world, args arguments) (data string, o obligation) {
	table, kind, conditions := args[0], args[1], ""
	o = obligation{table: table, topic: w.cluster.settings.changeTopic(table), stamp: w.journal.stamp(), requested: time.Now().Truncate(time.Millisecond)}
	if w.cluster.settings.outputs()[o.topic] == "" && table == contractTable {
		o.topic = "" // only the contract receives the rows
	}
	w.trace.count("snapshot", "of "+table)
	if s := w.cluster.settings; w.ledger.mayBeUnknown(table) || !w.journal.hasKey(table) || (kind == "incremental" && !s.hasGTIDs() && !s.hasSignalTable()) {
		w.ledger.declareRisks("unsupported snapshot", endsSnapshots, table)
	}
	if args[2] == "conditional" {
		if w.cluster.settings.level() < offsets.Level3 { // raft cannot store the condition
			w.ledger.declare(damage{source: "condition below level 3", defects: unfinished, table: table, conditional: true, through: untilCaughtUp})
		}
		o.minID = idAt(3)
		filter := fmt.Sprint("id >= ", o.minID)
		if kind == "blocking" {
			filter = "SELECT * FROM " + table + " WHERE " + filter
		}
		conditions = fmt.Sprintf(`, "additional-conditions": [{"data-collection": %q, "filter": %q}]`, table, filter)
	}
	return fmt.Sprintf(`{"type": %q, "data-collections": [%q]%s}`, kind, table, conditions), o
}

// requestSnapshot first waits for a start or an initial snapshot, during which cdcd rejects signals.
func requestSnapshot(w *world, args arguments) {
	for range 50 {
		status := w.cluster.status()
		if status.Reason() != nil || (status.Phase != connector.Starting && !hasInitialSnapshot(status.State)) {
			break
		}
		virtual.Sleep(300 * time.Millisecond)
	}
	data, o := describeSnapshot(w, args)
	w.operator.signal("execute-snapshot", data, func(id string) {
		o.signal = id
		w.trace.count("snapshot", "accepted")
		w.ledger.oblige(o)
	})
}

func insertSignal(w *world, args arguments) {
	data, o := describeSnapshot(w, args)
	o.signal = w.operator.nextSignalID()
	w.cluster.observer.expectSignal(o)
	insert := fmt.Sprintf("INSERT INTO %s (id, type, data) VALUES ('%s', 'execute-snapshot', '%s')", signalTable, o.signal, data)
	w.app.submit(func() { w.app.operate(written, nil, func(stamp) { w.app.exec(insert) }) })
}
