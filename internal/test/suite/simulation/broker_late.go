package simulation

import (
	"github.com/twmb/franz-go/pkg/kmsg"

	"cdcd/internal/test/env/virtual"
)

// lateWrite is the effect of a batch without a transaction that reaches its partition after a newer one of another producer.
const lateWrite = "late-write"

const transactionalAttribute = 1 << 4

// watchLateWrites declares the damage of each late request. Timestamps are send times.
func watchLateWrites(w *world) {
	type partition struct {
		topic string
		id    [16]byte
		index int32
	}
	cluster, newest := w.broker.cluster, map[partition]kmsg.RecordBatch{}
	cluster.ControlKey(kmsg.Produce.Int16(), func(request kmsg.Request) (kmsg.Response, error, bool) {
		for _, t := range request.(*kmsg.ProduceRequest).Topics {
			for _, p := range t.Partitions {
				var batch kmsg.RecordBatch
				check(batch.ReadFrom(p.Records))
				key := partition{t.Topic, t.TopicID, p.Partition}
				switch last := newest[key]; {
				case batch.FirstTimestamp >= last.FirstTimestamp:
					newest[key] = batch
				case batch.ProducerID == last.ProducerID, batch.Attributes&transactionalAttribute != 0:
				default:
					w.ledger.touch(lateWrite, "")
					w.ledger.declare(damage{source: lateWrite, defects: lacksChanges, evidence: chooseLateEvidence(w), topic: t.Topic})
				}
			}
		}
		return nil, nil, false
	})
}

// chooseLateEvidence requires none if a session with transactions may follow, which looks for no late request, or
// if raft has no end offsets.
func chooseLateEvidence(w *world) evidence {
	if w.scenario.mentions("delivery=exactly-once") || w.trace.beganBelowLevel4() {
		return byNothing
	}
	return byDoubt
}

// awaitLateWrites lets the delayed requests of sessions without transactions arrive, and the sink find them.
func awaitLateWrites(w *world) {
	if w.trace.occurred("option", "delivery=at-least-once") && w.trace.occurred("action", "hold") {
		virtual.Sleep(quietTime)
	}
	if w.ledger.wasTouched("", []string{lateWrite}) {
		virtual.Sleep(quietTime)
	}
}
