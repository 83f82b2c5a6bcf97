package kafka

import (
	"context"
	"slices"

	"go.uber.org/zap"
)

// Without transactions, nothing fences an earlier session. If its last requests arrive after this session's
// records, keys end with outdated changes. Such requests leave a gap in the offsets that this session has written.

const (
	gapFetchBytes = 1<<20 + 4<<10 // holds a batch of the brokers' default maximum size
	maxGaps       = 64            // per partition; further gaps extend the last one
)

// gap is a range of offsets that the session has not written, after its first record.
type gap struct{ start, end int64 }

// observeOffset records a gap if the partition has reached an offset after the last known record.
func (w *watch) observeOffset(p *watchedPartition, offset int64) {
	known := max(p.acknowledgedEnd(), p.inspected)
	if w.txn != nil || !p.written || p.shared || offset <= known {
		return
	}
	if n := len(p.gaps); n > 0 && (known <= p.gaps[n-1].end || n == maxGaps) {
		p.gaps[n-1].end = max(p.gaps[n-1].end, offset)
	} else {
		p.gaps = append(p.gaps, gap{known, offset})
	}
}

func (p *watchedPartition) hasGap() bool { return len(p.gaps) > 0 }

// gapOffset returns the first offset that awaits readGaps, or 0.
func (p *watchedPartition) gapOffset() int64 {
	if !p.hasGap() {
		return 0
	}
	return max(p.gaps[0].start, p.inspected)
}

// listUnfenced returns the IDs with which earlier sessions have written without transactions.
func (w *watch) listUnfenced() map[int64]bool {
	ids := map[int64]bool{}
	for _, p := range w.selectPartitions(func(p *watchedPartition) bool { return p.recorded.Bytes > 0 && p.recorded.Span == 0 }) {
		ids[p.recorded.Producer] = true
	}
	return ids
}

// readGaps marks a topic if an earlier session wrote to a gap.
func (w *watch) readGaps(ctx context.Context) {
	probes := w.newProbes((*watchedPartition).hasGap)
	w.k.client.probeRecords(ctx, probes, func(r *probe) (int64, int32) { return r.gap, gapFetchBytes })
	w.applyProbes(probes, func(p *watchedPartition, r *probe) string {
		err, end := codeError(r.fetched.ErrorCode), endOffset(r.fetched.RecordBatches)
		if shouldRefetch(err) || (err == nil && end == 0) {
			return ""
		}
		p.inspected, p.shared = end, err != nil
		for h, rest, ok := cutBatch(r.fetched.RecordBatches); ok; h, rest, ok = cutBatch(rest) {
			switch {
			case h.isLegacy():
				p.shared = true
			case w.ownIDs[h.producerID()], h.producerID() == w.k.owner.id && w.k.owner != noProducer:
			case w.unfenced[h.producerID()]:
				return causeLate
			case h.attributes()&attrControl == 0:
				p.shared = true
			}
		}
		p.gaps = slices.DeleteFunc(p.gaps, func(g gap) bool { return p.shared || g.end <= end })
		if p.shared && !p.topic.warned {
			p.topic.warned = true
			w.k.log.Warn("another producer has written to a topic, possibly an earlier session; run cdcd verify unless the topic is shared",
				zap.String("topic", r.topic), zap.Error(err))
		}
		return ""
	})
}
