package kafka

import (
	"context"
	"slices"

	kafkago "github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kmsg"
	"go.uber.org/zap"
)

const (
	maxMarkerBytes = 128
	// The limits for the records of other producers that fetchAborted passes.
	maxPassedOffsets = 256
	maxPassedBytes   = 64 << 10
)

// needsSearch reports whether a manifest lists p, and p has more offsets than raft knows.
func (w *watch) needsSearch(p *watchedPartition) bool {
	return p.baseline > p.searched && p.manifest != manifestEntry{} && !w.lacksManifests()
}

// findAborted marks the partitions in which the last marker before this session has aborted committed records.
func (w *watch) findAborted(ctx context.Context, probes []*probe) {
	w.fetchAborted(ctx, probes)
	ctx, cancel := context.WithTimeout(ctx, 2*roundTimeout) // a later round inspects the remaining partitions
	defer cancel()
	causes, budget := map[*probe]string{}, maxUnreadBytes
	for _, r := range probes {
		if r.err != nil {
			continue
		}
		if err := codeError(r.fetched.ErrorCode); budget <= 0 || shouldRefetch(err) || err == nil && r.fetched.LastStableOffset < r.baseline {
			r.err = kafkago.OffsetNotAvailable
		} else {
			causes[r], r.err = w.inspectAborted(ctx, r, &budget)
		}
	}
	var denied []string
	w.applyProbes(probes, func(p *watchedPartition, r *probe) string {
		if p.searched = r.baseline; r.manifest.minEnd > 0 && Unauthorized(codeError(r.fetched.ErrorCode)) {
			denied = append(denied, r.topic)
		}
		return causes[r]
	})
	if len(denied) > 0 {
		w.k.log.Warn("cannot check the last commits before a crash for aborted records; grant the Read ACL on the topics",
			zap.Int("partitions", len(denied)), zap.String("topic", slices.Min(denied)))
	}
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
func (w *watch) inspectAborted(ctx context.Context, r *probe, budget *int) (cause string, _ error) {
	// A broker exceeds maxBytes only for the first batch of a response, so each partition needs a request.
	reader := partitionReader{client: w.k.client, topic: r.topic, partition: r.index, leader: r.leader, maxBytes: 1}
	for _, aborted := range r.fetched.AbortedTransactions {
		if aborted.ProducerID != r.manifest.owner.id {
			continue
		}
		part, err := reader.fetch(ctx, max(aborted.FirstOffset, r.fetched.LogStartOffset), 0, uncommitted)
		if err != nil {
			return "", err
		}
		*budget -= len(part.RecordBatches)
		if h, _, ok := cutBatch(part.RecordBatches); ok && !h.isLegacy() && h.baseOffset() == aborted.FirstOffset && r.manifest.includes(h) {
			return causeAborted, nil
		}
	}
	return "", nil
}

// isCommitMarker returns false for a marker that compaction has emptied.
func (h fetchedBatch) isCommitMarker() bool {
	return h.attributes()&attrControl != 0 && h.count() > 0 && !h.isAbortMarker()
}
