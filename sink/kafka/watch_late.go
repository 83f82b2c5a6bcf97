package kafka

import (
	"context"
	"encoding/binary"
	"slices"
	"time"

	"go.uber.org/zap"

	"cdcd/internal/mark"
)

// Without transactions, nothing fences an earlier session. If its last requests arrive after this session's
// records, keys end with outdated changes. Such requests leave a gap in the offsets that this session has written.
//
// A session may end before it has read its gaps. Raft therefore keeps the end offset before the first one, and the
// next session reads the tail: the offsets from there to its own first record.

const (
	gapFetchBytes = 1<<20 + 4<<10 // holds a batch of the brokers' default maximum size
	maxGaps       = 64            // per partition; further gaps extend the last one
)

// gap is a range of offsets that the session has not written.
type gap struct{ start, end int64 }

// observeOffset records a gap if the partition has reached an offset after the last known record.
func (w *watch) observeOffset(p *watchedPartition, offset int64) {
	known := max(p.acknowledgedEnd(), p.inspected)
	if w.txn != nil || p.shared || offset <= known {
		return
	}
	if !p.written {
		if !p.recorded.isUnfenced() || p.tail.ignored {
			return
		}
		known-- // the recorded batch provides the first timestamp
	}
	if !p.hasGap() {
		p.beforeGaps = p.committed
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

// tail is the progress of readGaps before the session's first record. Its batches are usually the last ones of a
// session that has crashed, which this session repeats.
type tail struct {
	producer, time int64 // those of the newest batch
	fetches        int
	ignored        bool
}

func (p *watchedPartition) isInTail(offset int64) bool { return !p.written || offset < p.firstOffset }

// follow reports whether a batch is in order. It is not if another producer has written a newer one before it.
func (t *tail) follow(h fetchedBatch) (ordered bool) {
	sent := int64(binary.BigEndian.Uint64(h[offBaseTime:]))
	if sent < t.time {
		return h.producerID() == t.producer
	}
	t.producer, t.time = h.producerID(), sent
	return true
}

func (e extent) isUnfenced() bool { return e.Bytes > 0 && e.Span == 0 }

// listUnfenced returns the IDs with which earlier sessions have written without transactions.
func (w *watch) listUnfenced() map[int64]bool {
	ids := map[int64]bool{}
	for _, p := range w.selectPartitions(func(p *watchedPartition) bool { return p.recorded.isUnfenced() }) {
		ids[p.recorded.Producer] = true
	}
	return ids
}

// readGaps marks a topic if an earlier session wrote to a gap. It reports whether it has sent a request.
func (w *watch) readGaps(ctx context.Context) (fetched bool) {
	probes := w.newProbes((*watchedPartition).hasGap)
	w.k.client.probeRecords(ctx, probes, func(r *probe) (int64, int32) { return r.gap, gapFetchBytes })
	w.applyProbes(probes, func(p *watchedPartition, r *probe) string {
		err, end := codeError(r.fetched.ErrorCode), endOffset(r.fetched.RecordBatches)
		if shouldRefetch(err) || (err == nil && end == 0) {
			return ""
		}
		if cause := w.inspectGap(p, r.fetched.RecordBatches); cause != "" {
			return cause
		}
		if p.isInTail(r.gap) { // a crash leaves a tail too, so an unreadable or long one is no evidence
			p.tail.fetches++
			p.tail.ignored = p.tail.ignored || err != nil || p.tail.fetches >= maxStartFetches
		}
		p.inspected = end
		p.shared = p.shared || (!p.isInTail(r.gap) && err != nil)
		p.gaps = slices.DeleteFunc(p.gaps, func(g gap) bool { return p.shared || g.end <= end || (p.tail.ignored && p.isInTail(g.start)) })
		if p.shared && !p.topic.warned {
			p.topic.warned = true
			w.cfg.Recorder.Warn(w.k.log, w.newDoubt(p.topic), "another producer has written to a topic, possibly an earlier session",
				zap.String("topic", r.topic), zap.Error(err))
		}
		if !p.hasGap() && p.committed != p.beforeGaps {
			w.queueEnds(p.topic, time.Now())
		}
		return ""
	})
	return len(probes) > 0
}

// inspectGap returns the cause of a mark, or "".
func (w *watch) inspectGap(p *watchedPartition, batches []byte) (cause string) {
	for h, rest, ok := cutBatch(batches); ok; h, rest, ok = cutBatch(rest) {
		isData := !h.isLegacy() && h.attributes()&attrControl == 0
		switch {
		case p.isInTail(h.baseOffset()):
			if isData && !p.tail.ignored && !p.tail.follow(h) { // a clock or another producer may also explain it
				p.tail.ignored = true
				w.cfg.Recorder.Add(w.newDoubt(p.topic), "older records follow newer ones, possibly after a late request of an earlier session")
			}
		case h.isLegacy():
			p.shared = true
		case w.ownIDs[h.producerID()], h.producerID() == w.k.owner.id && w.k.owner != noProducer:
		case w.unfenced[h.producerID()]:
			return causeLate
		case isData:
			p.shared = true
		}
	}
	return ""
}

// newDoubt returns a cause that leaves the outputs of a topic unverified.
func (w *watch) newDoubt(t *watchedTopic) mark.Cause {
	r := w.cfg.Recorder
	return mark.Cause{Reason: mark.Unverified, Outputs: r.GroupByTopic(r.Tables()...)[t.name]}
}
