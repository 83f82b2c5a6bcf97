package kafka

import (
	"context"

	"go.uber.org/zap"
)

// Without transactions, nothing fences an earlier session. If its last requests arrive after this session's
// records, keys end with outdated changes. Such requests leave a gap in the offsets that this session has written.

// gapFetchBytes holds a batch of the brokers' default maximum size.
const gapFetchBytes = 1<<20 + 4<<10

// observeOffset records a gap if the partition has reached an offset after the session's last record.
func (w *watch) observeOffset(p *watchedPartition, offset int64) {
	if w.txn == nil && p.written && !p.topic.shared && !p.hasGap() && offset > p.acknowledgedEnd() {
		p.gap = p.acknowledgedEnd()
	}
}

func (p *watchedPartition) hasGap() bool { return p.gap > 0 }

// listUnfenced returns the IDs with which earlier sessions have written without transactions.
func (w *watch) listUnfenced() map[int64]bool {
	ids := map[int64]bool{}
	for _, p := range w.selectPartitions(func(p *watchedPartition) bool { return p.recorded.Bytes > 0 && p.recorded.Span == 0 }) {
		ids[p.recorded.Producer] = true
	}
	return ids
}

// readGaps marks a topic if an earlier session wrote the first batch in a gap. It only warns of an unknown
// producer, because connectors may share a topic.
func (w *watch) readGaps(ctx context.Context) {
	probes := w.newProbes((*watchedPartition).hasGap)
	w.k.client.probeRecords(ctx, probes, func(r *probe) (int64, int32) { return r.gap, gapFetchBytes })
	w.applyProbes(probes, func(p *watchedPartition, r *probe) string {
		err := codeError(r.fetched.ErrorCode)
		h, _, ok := cutBatch(r.fetched.RecordBatches)
		if shouldRefetch(err) || (err == nil && !ok) {
			return ""
		}
		p.gap = 0
		hasProducer := ok && !h.isLegacy()
		switch {
		case hasProducer && h.producerID() == p.committed.Producer: // the acknowledgement of a duplicate may lack its offset
		case hasProducer && w.unfenced[h.producerID()]:
			return causeLate
		case !p.topic.shared:
			p.topic.shared = true
			w.k.log.Warn("another producer has written to a topic; unless the topic is shared, that may be a delayed request of an earlier session, so run cdcd verify",
				zap.String("topic", r.topic), zap.Error(err))
		}
		return ""
	})
}
