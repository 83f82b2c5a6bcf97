package simulation

import (
	"slices"
	"time"

	"cdcd/internal/mark/note"
	"cdcd/internal/test/env/simnet"
	"cdcd/internal/test/env/virtual"
	"cdcd/offsets"
	"cdcd/schema"
	"cdcd/sink/target"
)

// maxOverlap is how long the previous owner may continue after a hand-over.
const maxOverlap = 3 * time.Second

func nodeFaults() []action {
	anyPeer := oneOf("kafka", "kafka", "database", "database", "server0")
	return []action{
		{name: "crash", weight: 7, run: func(w *world, _ arguments) { restartOn(w, w.cluster.raft) }},
		{name: "downtime", weight: 2, args: []argument{oneOf("2", "6", "8")}, run: skipDays},
		{name: "hand-over", weight: 2, args: []argument{durationUpTo(maxOverlap)}, run: func(w *world, args arguments) { w.cluster.handOver(w.ctx, args.duration(0)) }},
		{name: "cut", weight: 4, args: []argument{anyPeer}, run: func(w *world, args arguments) { w.network.disturb(args[0], simnet.Link{Down: true}, 0) }},
		{name: "outage", weight: 3, args: []argument{anyPeer, durationUpTo(90 * time.Second)}, run: func(w *world, args arguments) {
			w.network.disturb(args[0], simnet.Link{Down: true}, args.duration(1))
		}},
		{name: "slow", weight: 3, args: []argument{anyPeer, durationUpTo(2 * time.Second)}, run: func(w *world, args arguments) {
			w.network.disturb(args[0], simnet.Link{Delay: args.duration(1)}, 10*time.Second)
		}},
		{name: "lose-quorum", weight: 2, args: []argument{durationUpTo(10 * time.Second)}, run: func(w *world, args arguments) { w.cluster.raft.loseQuorum(args.duration(0)) }},
		{name: "lose-data-dir", weight: 2, risks: strandsPosition, run: func(w *world, _ arguments) { replaceRaft(w, newRaft(w.trace, w.cluster.raft.level())) }},
		{name: "backup-data-dir", weight: 1, then: []string{"restore-data-dir"}, run: func(w *world, _ arguments) { w.raftCopy = w.cluster.raft.clone() }},
		{name: "restore-data-dir", risks: strandsPosition, run: restoreDataDir},
	}
}

func restartOn(w *world, r *raft) {
	w.cluster.crashAll()
	w.cluster.raft = r
	w.cluster.startNode(w.ctx)
}

const (
	day = 24 * time.Hour
	// markLifetime is how long a table that no longer exists keeps its mark.
	markLifetime = 7 * day
	// maxDowntime keeps the transactional ID from expiring. Unlike Kafka, kfake would reuse its producer ID.
	maxDowntime = 24 * day
)

// markExpired is the effect of a downtime after which the marks of dropped tables may have expired.
const markExpired = "mark-expired"

// skipDays crashes cdcd, and starts it some days later. A running one would spend them on heartbeats.
func skipDays(w *world, args arguments) {
	d := min(time.Duration(args.number(0))*day, max(maxDowntime-virtual.Since(w.trace.began), 0))
	w.cluster.crashAll()
	w.app.submit(func() { w.app.commitAll(false) })
	w.app.wait()
	if virtual.Since(w.trace.began)+d > markLifetime {
		w.ledger.touch(markExpired, "")
	}
	virtual.Sleep(d)
	w.cluster.startNode(w.ctx)
}

func sumDowntime(steps []step) (sum time.Duration) {
	for _, s := range steps {
		if s.action == "downtime" {
			sum += time.Duration(s.args.number(0)) * day
		}
	}
	return sum
}

func restoreDataDir(w *world, _ arguments) {
	if w.raftCopy != nil && w.raftCopy.level() == w.cluster.raft.level() {
		replaceRaft(w, w.raftCopy.clone())
	}
}

func replaceRaft(w *world, r *raft) {
	stored := w.cluster.raft.stored()
	if !stored.Fenced || w.cluster.settings["delivery"] == "at-least-once" || w.broker.read(w.ctx, target.StateTopic(connectorName)) == nil {
		losePosition(w, r)
	}
	hasLists := func(t *schema.Table) bool {
		return t.Lists != "" && t.Lists != "unknown" && t.Version <= stored.State.Schema
	}
	keepsNote := read(r, func(s *offsets.State) bool { return note.PreviousConfig.Get(s.Marks(connectorName)) != "" })
	if w.trace.occurred("effect", notedEdit) && !keepsNote && !slices.ContainsFunc(w.cluster.raft.history(), hasLists) {
		w.ledger.declare(damage{source: "lost-previous-lists", evidence: chooseLossEvidence(r), defects: lacksChanges | unfinished, through: untilNextStart})
	}
	restartOn(w, r)
}

// chooseLossEvidence requires none if raft is restored, because an earlier state looks like the last one.
func chooseLossEvidence(next *raft) evidence {
	if len(next.history()) > 0 {
		return byNothing
	}
	return byDoubt
}

const (
	lostPosition    = "lost-position"
	forgottenMarker = "forgotten-marker" // the position was lost after a marker
)

// losePosition is called if the only copy of the connector's state is lost or replaced. The connector
// then starts over or rewinds, and forgets its signals.
func losePosition(w *world, next *raft) {
	w.trace.count("effect", lostPosition)
	if w.trace.occurred("effect", "lost-marker") {
		w.trace.count("effect", forgottenMarker)
	}
	w.ledger.touch(lostPosition, "")
	w.ledger.declareNewSnapshot(lostPosition, untilNextStart)
	w.ledger.declare(damage{source: lostPosition, evidence: byMark, defects: repeat | unfinished, through: untilNextStart})
	w.ledger.declare(damage{source: lostPosition, evidence: byMark, defects: lacksDeletes, removed: true, through: untilNextStart})
	w.ledger.declareSkippedUndo(chooseLossEvidence(next))
	if w.trace.occurred("effect", secretRenamed) { // the lineage is lost too
		w.operator.coverNames()
	}
}
