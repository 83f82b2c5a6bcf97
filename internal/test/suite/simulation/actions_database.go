package simulation

import (
	"os"
	"path/filepath"
	"strconv"
	"time"

	"cdcd/internal/test/env/virtual"
	"cdcd/sink/target"
)

func databaseFaults() []action {
	const purges = endsSnapshots | strandsPosition
	anyServer := []argument{numberBelow(2)}
	return []action{
		{name: "rotate", weight: 2, args: anyServer, run: inApplication(rotateBinlog)},
		{name: "purge", weight: 2, args: anyServer, risks: purges, run: inApplication(purgeBinlog)},
		{name: "expire", weight: 2, risks: purges, run: expireBinlogs},
		{name: "age-archive", run: ageArchive},
		{name: "backup", weight: 2, args: []argument{oneOf("logical", "physical")}, then: []string{"restore"}, run: inApplication(backUpPrimary)},
		{name: "restore", risks: purges, run: inApplication(restorePrimary)},
		{name: "lag", weight: 3, needs: settings.hasReplica, then: []string{"catch-up", "catch-up", "failover"}, run: inApplication(stopReplica)},
		{name: "catch-up", needs: settings.hasReplica, run: inApplication(func(w *world, _ arguments) { catchUp(w) })},
		{name: "switchover", weight: 3, needs: settings.hasReplica, run: inApplication(switchOver)},
		{name: "failover", weight: 2, needs: settings.hasReplica, risks: purges, run: inApplication(failOver)},
		{name: "reload-replica", weight: 2, needs: settings.hasReplica, risks: purges, run: inApplication(reloadReplica)},
		{name: "repoint", weight: 3, args: anyServer, needs: func(s settings) bool { return s["topology"] == "replica" }, run: func(w *world, args arguments) { w.network.repoint(args.number(0)) }},
	}
}

// databaseDamage holds the state of the database faults. Only the application's jobs use it.
type databaseDamage struct {
	hidden      []hiddenWrite
	restore     func() // returns the primary to its backup, or is nil
	replicaStop stamp  // the last operation that a lagging replica has, or 0
}

func connectTo(w *world, index int) session { return w.db.servers[index%len(w.db.servers)].connect() }

func rotateBinlog(w *world, args arguments) {
	s := connectTo(w, args.number(0))
	defer s.Close()
	rotate(w.ctx, s)
}

// purgeBinlog deletes all files of a server that no dump is reading.
func purgeBinlog(w *world, args arguments) {
	s := connectTo(w, args.number(0))
	defer s.Close()
	file := rotate(w.ctx, s)
	catchUp(w)
	virtual.Sleep(10 * time.Millisecond) // idle dumps move to the new file
	w.app.execIn(s, "PURGE BINARY LOGS TO '"+file+"'")
	w.ledger.obscureUndo()
}

// expireBinlogs purges all servers after a quiet period, in which a healthy reader catches up.
func expireBinlogs(w *world, _ arguments) {
	virtual.Sleep(3 * time.Second)
	for i := range w.db.servers {
		w.app.submit(func() { purgeBinlog(w, arguments{strconv.Itoa(i)}) })
	}
}

// ageArchive makes the stored segments older than any retention time. Their files have real times, which
// no downtime reaches.
func ageArchive(w *world, _ arguments) {
	for _, path := range must(filepath.Glob(w.cluster.worker.DataDir + "/archive/*/*/*/*.seg")) {
		check(os.Chtimes(path, time.Time{}, time.Unix(1, 0)))
	}
}

func backUpPrimary(w *world, args arguments) {
	w.app.commitAll(true)
	primary, kept := w.db.source(), w.journal.stamp()
	restore := primary.backUp()
	w.damage.restore = func() { undoOperations(w, kept, func() { restore(primary, args[0] == "physical") }) }
}

func restorePrimary(w *world, _ arguments) {
	if w.damage.restore != nil {
		w.app.commitAll(true)
		w.damage.restore()
		declareReusedGTIDs(w)
	}
}

// declareReusedGTIDs is called when a primary may assign undone GTIDs again. Only a fingerprint reveals that, and
// raft stores none below level 4.
func declareReusedGTIDs(w *world) {
	needsRaft := w.trace.occurred("option", "delivery=at-least-once") || w.trace.occurred("snapshot", "resumed") ||
		w.trace.occurred("effect", resetBeforeFinalize)
	if w.trace.beganBelowLevel4() && needsRaft {
		w.ledger.hideUndo()
	}
}

// undoOperations calls a function that returns the primary to an earlier operation, and reloads the replica.
func undoOperations(w *world, kept stamp, undo func()) {
	w.app.operate(unlogged, allTables(), func(now stamp) {
		if len(w.db.servers) > 1 {
			w.db.replica().follow(nil)
		}
		virtual.Sleep(time.Second) // cdcd cannot tell apart transactions of the same second
		w.ledger.obscureUndo()     // an earlier one
		// The connector's own watermarks and a rotation can be undone too.
		if now > kept+1 || !w.db.gtids || w.trace.occurred("option", "watermarks=on") {
			w.trace.count("effect", "undo")
			w.ledger.touch("undo", "")
			w.ledger.recordUndo(kept + 1)
		}
		if mayForgetPublished(w, kept) {
			w.ledger.hideUndo()
		}
		if w.trace.occurred("option", "snapshot=initial_only") { // it stores no fingerprint
			w.ledger.obscureUndo()
		}
		w.ledger.declare(damage{source: "undo", defects: anyDefect, from: kept + 1, through: untilCaughtUp})
		declareUndoneHidden(w, kept, now)
		undo()
		w.ledger.restored.Store(int64(now))
		w.app.reconnect()
		for _, branch := range query(w.ctx, w.app.session, "XA RECOVER") {
			w.app.exec("XA ROLLBACK '" + lastOf(branch).String + "'")
		}
		w.db.reloadReplica()
		w.journal.undoAfter(kept)
		w.damage = databaseDamage{}
		w.ledger.endLag()
	})
}

// mayForgetPublished reports whether a connector with at-least-once delivery, or with a lost state topic, has
// stored no transaction after an operation. It may have published some nevertheless.
func mayForgetPublished(w *world, kept stamp) bool {
	stored, mayLag := w.ledger.progress.stored.Load(), w.trace.occurred("option", "delivery=at-least-once")
	if w.trace.occurred("action", "lose-state-topic") && w.broker.read(w.ctx, target.StateTopic(connectorName)) == nil {
		stored, mayLag = new(w.cluster.raft.stored().State), true
	}
	if stored == nil || stored.Position.IsZero() || !mayLag {
		return false
	}
	last := w.journal.find(func(o operation) bool { return o.stamp >= kept })
	next := w.journal.find(func(o operation) bool { return o.stamp > kept && o.position != last.position })
	return !w.db.hasPassed(stored.Position, next.position)
}

func stopReplica(w *world, _ arguments) {
	if w.damage.replicaStop == 0 {
		catchUp(w)
		w.db.replica().SetApplying(false)
		w.damage.replicaStop = w.journal.stamp()
		w.ledger.beginLag()
	}
}

func catchUp(w *world) {
	w.db.catchUp(w.ctx)
	w.damage.replicaStop = 0
	w.ledger.endLag()
}

// switchOver exchanges the roles of the servers without any loss. Prepared transactions survive.
func switchOver(w *world, _ arguments) {
	w.app.commitAll(false)
	catchUp(w)
	w.db.promote()
	w.db.replica().follow(w.db.source())
	w.app.reconnect()
	w.damage = databaseDamage{}
	declareReusedGTIDs(w) // the new primary may have lost its own transactions in a failover
}

// failOver promotes the replica, even if it lags.
func failOver(w *world, _ arguments) {
	w.app.commitAll(true)
	stopReplica(w, nil)
	undoOperations(w, w.damage.replicaStop, func() {
		w.db.promote()
		w.network.repoint(w.db.primary)
	})
}

func reloadReplica(w *world, _ arguments) {
	w.app.commitAll(true)
	w.db.reloadReplica()
	w.ledger.obscureUndo()
	w.damage.replicaStop = 0
	w.ledger.endLag()
}
