package simulation

import (
	"errors"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// lateWrite is the effect of a batch without a transaction that reaches its partition after a newer one of another producer.
const lateWrite = "late-write"

const transactionalAttribute = 1 << 4

// watchLateWrites declares the damage of each late request, or loses it. Timestamps are send times.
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
				case avoids(w, unfencedWrite):
					cluster.KeepControl()
					return nil, errors.New("the network has lost the request"), true
				default:
					w.ledger.touch(lateWrite, "")
					w.ledger.declare(damage{source: lateWrite, defects: lacksChanges, evidence: byMark, topic: t.Topic})
				}
			}
		}
		return nil, nil, false
	})
}
