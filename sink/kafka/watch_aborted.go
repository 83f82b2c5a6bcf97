package kafka

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	kafkago "github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// Raft lacks the extents of the last commits before a crash. With KIP-890, a producer epoch identifies one
// transaction, so a batch is lost if it was aborted although the state topic has a commit of its epoch.

const (
	// maxSearchedStates is the number of offsets at the end of the state topic that readCommits covers.
	maxSearchedStates = 2048
	maxMarkerBytes    = 128
	// The limits for the records of other producers that fetchAborted passes.
	maxPassedOffsets = 256
	maxPassedBytes   = 64 << 10
)

func (w *watch) needsSearch(p *watchedPartition) bool {
	return p.baseline > p.searched && w.txn.protocol == (protocolV2{})
}

// findAborted marks the partitions in which the last marker before this session has aborted committed records.
func (w *watch) findAborted(ctx context.Context, probes []*probe) {
	w.fetchAborted(ctx, probes)
	ctx, cancel := context.WithTimeout(ctx, 2*roundTimeout) // a later round inspects the remaining partitions
	defer cancel()
	readCommits := sync.OnceValues(func() (map[producer]time.Time, error) { return w.readCommits(ctx) })
	causes, budget := map[*probe]string{}, maxUnreadBytes
	for _, r := range probes {
		if r.err != nil {
			continue
		}
		if err := codeError(r.fetched.ErrorCode); budget <= 0 || shouldRefetch(err) || err == nil && r.fetched.LastStableOffset < r.baseline {
			r.err = kafkago.OffsetNotAvailable
		} else {
			causes[r], r.err = w.inspectAborted(ctx, r, &budget, readCommits)
		}
	}
	w.applyProbes(probes, func(p *watchedPartition, r *probe) string {
		p.searched = r.baseline
		return causes[r]
	})
}

// fetchAborted fetches the connector's last marker before each baseline. That is usually the last offset,
// but other producers may follow it. The coordinator may also repeat it, and only the first one is indexed.
func (w *watch) fetchAborted(ctx context.Context, probes []*probe) {
	isOwn := func(a kmsg.FetchResponseTopicPartitionAbortedTransaction) bool {
		return slices.Contains(w.producerIDs, a.ProducerID)
	}
	for _, distance := range []int64{1, 2, 3, 8, 32, maxPassedOffsets} {
		earlier := map[*probe][]kmsg.FetchResponseTopicPartitionAbortedTransaction{}
		for _, r := range probes {
			if r.fetched != nil {
				earlier[r] = r.fetched.AbortedTransactions
			}
		}
		w.k.client.probeRecords(ctx, probes, func(r *probe) (int64, int32) {
			if distance == 1 {
				return r.baseline - 1, maxMarkerBytes
			}
			return max(r.baseline-distance, r.fetched.LogStartOffset, r.searched), maxPassedBytes
		})
		probes = slices.DeleteFunc(slices.Clone(probes), func(r *probe) bool {
			if r.err != nil || r.fetched.ErrorCode != 0 || r.fetched.LastStableOffset < r.baseline {
				return true
			}
			r.fetched.AbortedTransactions = append(r.fetched.AbortedTransactions, earlier[r]...) // they may have a former ID
			h, _, ok := cutBatch(r.fetched.RecordBatches)
			commits := ok && !h.isLegacy() && h.isCommitMarker() && slices.Contains(w.producerIDs, h.producer().id)
			return commits || r.baseline-distance <= r.searched || slices.ContainsFunc(r.fetched.AbortedTransactions, isOwn)
		})
	}
}

// inspectAborted reads the first batch of each aborted transaction that r has fetched, and subtracts
// its bytes from budget.
func (w *watch) inspectAborted(ctx context.Context, r *probe, budget *int, readCommits func() (map[producer]time.Time, error)) (cause string, _ error) {
	// A broker exceeds maxBytes only for the first batch of a response, so each partition needs a request.
	reader := partitionReader{client: w.k.client, topic: r.topic, partition: r.index, leader: r.leader, maxBytes: 1}
	for _, aborted := range r.fetched.AbortedTransactions {
		commits, err := readCommits()
		if err != nil || len(commits) == 0 {
			return "", err
		}
		if !slices.ContainsFunc(slices.Collect(maps.Keys(commits)), func(p producer) bool { return p.id == aborted.ProducerID }) {
			continue
		}
		part, err := reader.fetch(ctx, max(aborted.FirstOffset, r.fetched.LogStartOffset), 0, uncommitted)
		if err != nil {
			return "", err
		}
		*budget -= len(part.RecordBatches)
		h, _, ok := cutBatch(part.RecordBatches)
		// The topic's last mark covers the commits before it.
		if ok && !h.isLegacy() && h.baseOffset() == aborted.FirstOffset && commits[h.producer()].UnixMilli() >= time.UnixMicro(r.generation).UnixMilli() {
			return causeAborted, nil
		}
	}
	return "", nil
}

// readCommits returns the times of the last commits before the takeover. It omits those of the classic
// protocol, whose markers do not increment the epoch.
func (w *watch) readCommits(ctx context.Context) (map[producer]time.Time, error) {
	t := w.txn
	resp, err := w.k.client.fetchMetadata(ctx, []string{t.stateTopic})
	if err != nil {
		return nil, err
	}
	reader, err := w.k.client.newPartitionReader(t.stateTopic, &resp.Topics[0])
	if err != nil {
		return nil, err
	}
	commits := map[producer]time.Time{}
	var previous fetchedBatch
	for from := max(t.stateStart, t.stateEnd-maxSearchedStates); from < t.stateEnd; {
		part, err := reader.fetch(ctx, from, stateWait, uncommitted)
		if err != nil {
			return nil, err
		}
		for h, rest, ok := cutBatch(part.RecordBatches); ok && !h.isLegacy(); h, rest, ok = cutBatch(rest) {
			if previous != nil && h.commitsEpochOf(previous) {
				commits[previous.producer()] = time.UnixMilli(previous.timestamp(0))
			}
			previous = h
		}
		from = max(from, endOffset(part.RecordBatches))
	}
	return commits, nil
}

// commitsEpochOf reports whether h is a commit marker of KIP-890 that directly follows b.
func (h fetchedBatch) commitsEpochOf(b fetchedBatch) bool {
	next := b.producer()
	next.epoch++
	return b.attributes()&attrControl == 0 && h.isCommitMarker() && h.baseOffset() == b.lastOffset()+1 && h.producer() == next
}

// isCommitMarker returns false for a marker that compaction has emptied.
func (h fetchedBatch) isCommitMarker() bool {
	return h.attributes()&attrControl != 0 && h.count() > 0 && !h.isAbortMarker()
}
