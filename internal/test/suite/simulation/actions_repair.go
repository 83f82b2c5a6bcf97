package simulation

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"go.uber.org/zap"

	"cdcd/internal/health/status"
	"cdcd/internal/test/env/virtual"
	"cdcd/internal/verify"
	"cdcd/offsets"
)

func repairActions() []action {
	storesMarks := func(s settings) bool { return s.level() >= offsets.Level4 }
	causes := oneOf("alter-values", "alter-values", "update", "update", "delete", "delete", "insert", "empty", "lose-topic", "truncate", "stall")
	overlaps := oneOf(append(overlapNames(), "sweep", "sweep", "sweep", "bulk", "reinsert")...)
	return []action{
		{name: "hidden-write", weight: 2, args: []argument{anyTable(), oneOf("update", "delete", "insert", "empty")}, then: []string{"verify", "wait"}, run: inApplication(writeWithoutLog)},
		{name: "sweep", weight: 1, args: []argument{anyTable(), anyInterval()}, run: inApplication(sweepKeys)},
		{name: "reinsert", weight: 1, args: []argument{anyTable()}, run: inApplication(reinsertRows)},
		{name: "verify", weight: 2, args: []argument{anyTable(), oneOf("repair", "repair", "report")}, needs: storesMarks, run: requestVerification},
		{name: "repair-table", args: []argument{anyTable()}, run: func(w *world, args arguments) { runVerify(w.operator, verify.Options{Tables: args}) }},
		{name: "foreign-write", args: []argument{anyTable()}, run: writeAsOtherProducer},
		{name: "approve", weight: 1, needs: storesMarks, run: func(w *world, _ arguments) { approveRepairs(w) }},
		{name: "await-run", weight: 1, needs: settings.verifies, run: func(w *world, _ arguments) {
			pollUntil(100*time.Millisecond, func() bool { return listVerifications(w).Running != nil })
		}},
		// The last argument is the number of round trips from the repair's first read to the overlapping step.
		{name: "busy-repair", weight: 3, args: []argument{anyTable(), causes, overlaps, numberBelow(16)}, needs: storesMarks, run: overlapRepair},
	}
}

// overlapNames lists the actions that busy-repair runs during a repair.
func overlapNames() []string {
	return []string{
		"sweep", "bulk", "reinsert", "move-key", "begin", "prepare", "commit", "alter-values", "truncate", "swap", "snapshot", "crash", "hand-over", "cut", "lose-topic", "rename-secret",
	}
}

type hiddenWrite struct {
	table string
	stamp stamp
}

// declareUndoneHidden declares the rows whose hidden writes a restore undoes. The binlog shows neither change.
func declareUndoneHidden(w *world, kept, now stamp) {
	for _, h := range w.damage.hidden {
		for id, history := range w.journal.histories(h.table) {
			if h.stamp > kept && slices.ContainsFunc(history, func(c change) bool { return c.stamp == h.stamp }) {
				w.ledger.declare(damage{source: "hidden-write", evidence: byNothing, defects: lacksChanges, table: h.table, id: id, from: now, through: now})
			}
		}
	}
}

// writeWithoutLog changes a table on all servers with sql_log_bin=0.
func writeWithoutLog(w *world, args arguments) {
	table := args[0]
	w.app.change(unlogged, table, func(version stamp) []string {
		statement := "DELETE FROM " + table
		switch args[1] {
		case "update":
			statement = updateRows(table, version)
		case "delete": // at most the default limit of deletes
			statement += fmt.Sprintf(" WHERE id < %d", idAt(10))
		case "insert":
			id := findID(w, table, 0, false)
			if id == 0 {
				return nil
			}
			statement = w.app.insertRows(table, version, id)
			if w.ledger.wasTouched(table, []string{"create"}) { // the connector may assume that later DDL changes no row
				w.ledger.declare(damage{source: "hidden-write", evidence: byNothing, defects: stale, table: table, id: id, from: version, through: untilNextStart})
			}
		}
		w.ledger.declare(damage{source: "hidden-write", evidence: byNothing, defects: lacksChanges, from: version, through: version})
		w.damage.hidden = append(w.damage.hidden, hiddenWrite{table, version})
		catchUp(w)
		for _, server := range w.db.servers {
			s := server.connect()
			w.app.execIn(s, "SET SESSION sql_log_bin = 0", statement)
			s.Close()
		}
		return nil
	})
}

// writeAsOtherProducer repeats the last record of a topic.
func writeAsOtherProducer(w *world, args arguments) {
	topic := w.cluster.settings.changeTopic(args[0])
	w.ledger.declare(damage{source: "foreign-write", defects: repeats | reread, evidence: byNothing, topic: topic})
	last := lastOf(w.broker.read(w.ctx, topic))
	check(w.broker.client.ProduceSync(w.ctx, &kgo.Record{Topic: topic, Key: last.Key, Value: last.Value, Headers: last.Headers}).FirstErr())
}

// sweepKeys changes one key after another, so that some still differ when a repair reads them.
func sweepKeys(w *world, args arguments) {
	table := args[0]
	for key := range keyRange {
		w.app.change(written, table, func(version stamp) []string {
			switch id := idAt(key); {
			case !w.journal.hasRow(table, id):
				return []string{w.app.insertRows(table, version, id)}
			case key%3 == 0:
				return []string{fmt.Sprintf("DELETE FROM %s WHERE id = %d", table, id)}
			default:
				return []string{fmt.Sprintf("%s WHERE id = %d", updateRows(table, version), id)}
			}
		})
		virtual.Sleep(args.duration(1))
	}
}

// reinsertRows deletes the first rows, and then inserts all of their keys.
func reinsertRows(w *world, args arguments) {
	deleteRows(w, arguments{args[0], "0"})
	w.app.change(written, args[0], func(version stamp) []string {
		return []string{w.app.insertRows(args[0], version, idAt(0), idAt(1), idAt(2))}
	})
}

// stallCommit keeps a transaction invisible for some seconds after it is in the binlog, as a slow
// semi-synchronous replica does. A verification then finds differences that a repair must not write.
func stallCommit(w *world, args arguments) {
	if w.cluster.observer.lastSettings()["visibility"] == "7ms" {
		w.db.source().SetCommitDelay(5 * time.Second)
		defer w.db.source().SetCommitDelay(7 * time.Millisecond)
		next := w.journal.stamp() + 1 // if it becomes visible before the repair, that publishes the current rows of its keys
		w.ledger.declare(damage{source: "stall", defects: reread, evidence: byNothing, table: args[0], from: next, through: untilCaughtUp})
	}
	writeRows(w, arguments{args[0], "0"})
}

// listVerifications returns an empty list unless the owner has a session.
func listVerifications(w *world) status.VerificationList {
	list, _ := w.cluster.owner().manager.Verifications(connectorName).List()
	return list
}

func requestVerification(w *world, args arguments) {
	scheduler := w.cluster.owner().manager.Verifications(connectorName)
	if scheduler == nil {
		return
	}
	w.trace.count("effect", "verification-requested")
	ctx, cancel := context.WithTimeout(w.ctx, commandTimeout)
	defer cancel()
	_, err := scheduler.Request(ctx, status.VerifyRequest{Tables: args[:1], Repair: args[1] == "repair"})
	w.operator.print("requested a verification", zap.Error(err))
}

// approveRepairs runs cdcd marks approve.
func approveRepairs(w *world) {
	var request status.ApproveRequest
	for _, v := range listVerifications(w).Outputs {
		if v.Wait != nil {
			request.Repairs = append(request.Repairs, v.Wait.Approve(v.Output))
			w.repairs.recordApproval(topicOf(w.cluster.settings, v.Output), v.Wait.Deletes) // a failed request may have an effect
		}
	}
	scheduler := w.cluster.owner().manager.Verifications(connectorName)
	if scheduler == nil || request.Repairs == nil {
		return
	}
	ctx, cancel := context.WithTimeout(w.ctx, commandTimeout)
	defer cancel()
	_, err := scheduler.Approve(ctx, request)
	w.trace.count("repair", "approved")
	w.operator.print("approved repairs", zap.Error(err))
}

// overlapRepair makes a topic differ, requests its repair, and runs another step while that reads the rows.
func overlapRepair(w *world, args arguments) {
	table, cause, overlap := args[0], args[1], args[2]
	for _, other := range []string{contractTable, "shop.items", "crm.users"} {
		if s := w.cluster.settings; table == keylessTable || s.outputs()[s.changeTopic(table)] == "" { // no repair would start
			table = other
		}
	}
	if overlap == "rename-secret" && !w.cluster.settings.hides() {
		overlap = "sweep"
	}
	play := func(line string) {
		words := strings.Fields(line)
		w.play([]step{{action: words[0], args: words[1:]}})
	}
	pollUntil(time.Second, func() bool {
		s := w.cluster.status()
		return isIdle(s) || s.Reason() != nil || w.cluster.target != offsets.Running
	})
	switch cause {
	case "stall":
		w.ledger.touch(cause, table)
		inApplication(stallCommit)(w, arguments{table})
	case "alter-values", "lose-topic", "truncate":
		play(cause + " " + table)
	default:
		play("hidden-write " + table + " " + cause)
	}
	if overlap == "commit" {
		play("prepare " + table + " 0")
	}
	play("verify " + table + " repair")
	for range 4 {
		if w.repairs.awaitRead(5 * time.Second) {
			w.trace.count("overlap", overlap)
			break
		}
		approveRepairs(w)
	}
	virtual.Sleep(time.Duration(args.number(3)) * 2 * w.network.latency)
	switch overlap {
	case "crash":
		play("crash")
	case "hand-over":
		play("hand-over 1s")
	case "rename-secret":
		play("rename-secret in-place")
	case "cut":
		play("cut kafka")
	default:
		more := map[string]string{"sweep": "3ms", "move-key": "0", "begin": "0", "prepare": "0", "swap": "atomic", "snapshot": "incremental all"}
		play(overlap + " " + table + " " + more[overlap])
	}
}
