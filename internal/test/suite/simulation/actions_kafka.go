package simulation

import "cdcd/sink/target"

func kafkaFaults() []action {
	copyKind := []argument{oneOf("backup", "mirror", "mirror-without-state")}
	return []action{
		{name: "lose-topic", weight: 1, args: []argument{anyTable()}, run: loseTopic},
		{name: "lose-state-topic", weight: 2, run: loseStateTopic},
		{name: "copy-kafka", weight: 2, args: copyKind, then: []string{"switch-kafka"}, run: func(w *world, _ arguments) { w.kafkaCopy = w.broker.copyTopics(w.ctx) }},
		{name: "switch-kafka", args: copyKind, run: switchKafka},
	}
}

func loseTopic(w *world, args arguments) {
	if topic := w.cluster.settings.changeTopic(args[0]); w.broker.cluster.DeleteTopic(topic) == nil {
		excuseUnwatched(w, topic)
	}
}

// excuseUnwatched excuses the loss of records that precede finalize, because raft lacks their offsets.
func excuseUnwatched(w *world, topic string) {
	if w.trace.beganBelowLevel4() {
		w.ledger.grant(excuse{source: "Kafka fault below level 4", accepted: true, defects: anyDefect, topic: topic, through: untilNextStart})
	}
}

func loseStateTopic(w *world, _ arguments) {
	if w.broker.cluster.DeleteTopic(target.StateTopic(connectorName)) == nil && w.cluster.raft.stored().State.Position.IsZero() {
		losePosition(w)
	}
}

// switchKafka restarts cdcd on an earlier copy of the Kafka cluster. A mirror is another cluster, and its
// topics have different lags.
func switchKafka(w *world, args arguments) {
	if w.kafkaCopy == nil {
		return
	}
	w.cluster.crashAll()
	id, stateTopic := w.broker.id, target.StateTopic(connectorName)
	kept, current := w.kafkaCopy, w.broker.copyTopics(w.ctx)
	if args[0] != "backup" {
		id++
		delete(kept, stateTopic)
	}
	if state, ok := current[stateTopic]; ok && args[0] == "mirror" {
		kept[stateTopic] = state
	}
	w.ledger.grant(excuse{source: "fault switch-kafka", defects: unfinished}) // the copy may lack the state with a signal
	if w.cluster.raft.stored().State.N == 0 {                                 // raft was lost too
		losePosition(w)
	}
	excuseUnwatched(w, "")
	w.broker.close()
	w.broker, w.kafkaCopy = startBroker(w.ctx, w.network, id, kept), nil
	w.repairs.broker.Store(w.broker)
	watchSecrets(w)
	w.operator.onMirror = true
	w.cluster.startNode(w.ctx)
}
