package simulation

import (
	"maps"
	"slices"

	"cdcd/sink/target"
)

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
		w.ledger.except(lostRecords, excuse{topic: topic})
	}
}

func loseStateTopic(w *world, _ arguments) {
	if w.broker.cluster.DeleteTopic(target.StateTopic(connectorName)) == nil && w.cluster.raft.stored().State.Position.IsZero() {
		w.ledger.except(lostPosition, excuse{through: untilNextStart})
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
	excuseLostRecords(w, kept, current)
	w.ledger.except(lostRequests, excuse{})
	w.broker.close()
	w.broker, w.kafkaCopy = startBroker(w.ctx, &w.network.Network, id, kept), nil
	w.operator.onMirror = true
	w.cluster.startNode(w.ctx)
}

// excuseLostRecords excuses the losses that cdcd cannot notice, and the snapshot rows, which no rewind repeats.
func excuseLostRecords(w *world, kept, current map[string]topicCopy) {
	if w.trace.occurred("option", "delivery=at-least-once") || !w.cluster.raft.stored().Fenced {
		w.ledger.except(lostRecords, excuse{through: untilNextStart})
	}
	for topic := range allOutputs() {
		records := current[topic].records
		lost := decodeRecords(records[min(len(kept[topic].records), len(records)):])
		if slices.ContainsFunc(slices.Concat(slices.Collect(maps.Values(lost))...), func(r record) bool { return r.op == "r" }) {
			w.ledger.except(lostRecords, excuse{topic: topic})
		}
	}
}
