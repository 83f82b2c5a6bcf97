package simulation

import (
	"slices"
	"time"

	"cdcd/connector"
	"cdcd/event"
	"cdcd/internal/test/env/virtual"
	"cdcd/offsets"
)

const (
	catchUpTimeout = 10 * time.Minute
	// retryTimeout is how long the operator watches a retried error before applying its remedy.
	retryTimeout = 40 * time.Second
	maxRemedies  = 25
)

// settle ends all faults, and follows the advice of each error until the connector has caught up.
// It reports whether that happened.
func settle(w *world) bool {
	w.trace.printf("SETTLE")
	w.network.heal()
	w.cluster.raft.loseQuorum(0)
	w.app.submit(func() {
		w.app.commitAll(true)
		catchUp(w)
	})
	w.app.wait()
	if w.cluster.settings["snapshot"] == "initial_only" {
		w.operator.edit("snapshot=initial")
	}
	if w.cluster.target != offsets.Running {
		w.cluster.setTarget(w.ctx, offsets.Running)
	}
	for range maxRemedies {
		if awaitCatchUp(w) {
			w.ledger.forgetUndo()
			return true
		}
		if !applyRemedy(w) {
			status := w.cluster.status()
			w.trace.violate("no progress", "the connector is %s with the error %v, and the signals %+v", status.Phase, status.Reason(), status.State.Signals)
			return false
		}
	}
	w.trace.violate("useless remedy", "the connector still fails after %d remedies", maxRemedies)
	return false
}

// awaitCatchUp reports whether the connector ends its snapshots and then publishes a new row. It
// returns early if the connector needs a remedy.
func awaitCatchUp(w *world) bool {
	began := time.Now()
	var marker int64
	for wait := 300 * time.Millisecond; virtual.Since(began) < catchUpTimeout; wait += wait / 3 {
		virtual.Sleep(wait)
		switch status := w.cluster.status(); {
		case status.Phase == connector.Failed:
			return false
		case status.Reason() != nil:
			if _, ok := explainStop(w.trace, status.Reason().Error()); ok && virtual.Since(began) > retryTimeout {
				return false
			}
		case status.State.Signals != nil && status.State.Signals.Paused:
			w.operator.signal("resume-snapshot", "{}", nil)
		case !isIdle(status) || w.operator.isBusy():
		case decodeRecords(w.broker.read(w.ctx, w.cluster.settings.changeTopic(markerTable)))[marker] != nil:
			// Without Kafka transactions, the marker can overtake the records of other topics.
			if w.db.hasPassed(status.State.Position, w.journal.recent(0).position) {
				return true
			}
		default:
			marker = writeMarker(w)
		}
	}
	return false
}

// isIdle reports whether the connector streams, and has no snapshot to take.
func isIdle(status connector.Status) bool {
	return status.Phase == connector.Running && !hasInitialSnapshot(status.State) && !hasQueuedSnapshot(status.State)
}

func hasQueuedSnapshot(s event.State) bool {
	return s.Signals != nil && len(s.Signals.Tables)+len(s.Signals.Blocking)+len(s.Signals.Backfill) > 0
}

// readsTable reports whether a snapshot of a table is unfinished. s may be nil.
func readsTable(s *event.Signals, table string) bool {
	isBlocking := func(b *event.Blocking) bool {
		return slices.ContainsFunc(b.Tables, func(t event.BlockingTable) bool { return t.ID.String() == table })
	}
	return s != nil && (slices.ContainsFunc(s.Tables, func(t *event.Incremental) bool { return t.ID.String() == table }) || slices.ContainsFunc(s.Blocking, isBlocking))
}

func hasInitialSnapshot(s event.State) bool { return !s.Snapshot.IsComplete() }

func writeMarker(w *world) (id int64) {
	w.app.submit(func() {
		w.app.operate(written, nil, func(version stamp) {
			id = firstID + int64(version)
			w.app.exec(w.app.insertRows(markerTable, version, id))
		})
	})
	w.app.wait()
	return id
}
