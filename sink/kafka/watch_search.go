package kafka

import (
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
	"go.uber.org/zap"
)

// A partition that is long enough may still lack the last commit of its manifest: an abort may have
// taken the place of the marker, or other producers may have filled the lost offsets.

const (
	maxMarkerBytes = 128
	minSearchBytes = 64 << 10
	// maxStartFetches limits the requests per broker at a start. Later rounds continue the search.
	maxStartFetches = 8
)

// commitSearch looks for the records and the commit marker of a manifestEntry.
type commitSearch struct {
	pending   bool
	predicted int64 // the marker's offset if the partition has no unknown records; 0 once it has been tried
	next      int64 // the next offset to scan, at first no later than the transaction's last record
	complete  bool  // the producer's previous batch has the transaction's last records
}

// expect starts the search for e, which is later than the entries of previous calls.
func (s *commitSearch) expect(e manifestEntry) {
	// minEnd follows the last record and the marker, and is one too high if the commit completed a hanging one.
	s.pending, s.predicted, s.next = true, e.minEnd-1, max(s.next, e.minEnd-3)
}

// needsSearch reports whether a manifest lists p, and p has more offsets than raft knows.
func (w *watch) needsSearch(p *watchedPartition) bool {
	return p.search.pending && p.baseline > p.storedEnd && !w.lacksManifests()
}

// searchCommits advances the searches with one request per broker, and marks the topics that lack a commit.
// It reports whether another call can make progress at once.
func (w *watch) searchCommits(ctx context.Context, probes []*probe) (progressed bool) {
	w.k.client.probeRecords(ctx, probes, func(r *probe) (int64, int32) {
		if r.search.predicted > 0 {
			return r.search.predicted, maxMarkerBytes
		}
		return r.search.next, int32(max(maxUnreadBytes/len(probes), minSearchBytes))
	})
	var denied []string
	w.applyProbes(probes, func(p *watchedPartition, r *probe) (cause string) {
		if p.manifest.minEnd > 0 && Unauthorized(codeError(r.fetched.ErrorCode)) {
			denied = append(denied, r.topic)
		}
		if lost := p.search.advance(r.fetched, p.manifest, p.baseline); lost {
			cause = causeShort
		}
		progressed = progressed || p.search != r.search
		return cause
	})
	if len(denied) > 0 {
		w.k.log.Warn("cannot check the last commits before a crash; grant the Read ACL on the topics",
			zap.Int("partitions", len(denied)), zap.String("topic", slices.Min(denied)))
	}
	return progressed
}

// advance inspects a fetch, and reports whether the offsets before end lack the commit of e.
func (s *commitSearch) advance(f *kmsg.FetchResponseTopicPartition, e manifestEntry, end int64) (lost bool) {
	if err := codeError(f.ErrorCode); err != nil {
		s.pending = shouldRefetch(err)
		return false
	}
	if s.predicted > 0 {
		h, _, ok := cutBatch(f.RecordBatches)
		found := ok && !h.isLegacy() && h.isCommitMarker() && h.producerID() == e.owner.id && h.baseOffset() == s.predicted
		s.pending, s.predicted = !found, 0
		return false
	}
	for h, rest, ok := cutBatch(f.RecordBatches); ok && s.next < end; h, rest, ok = cutBatch(rest) {
		if h.isLegacy() || h.baseOffset() > s.next || h.count() == 0 { // compaction may have removed the evidence
			s.pending = false
			return false
		}
		if s.next = max(s.next, h.lastOffset()+1); h.producerID() != e.owner.id {
			continue
		}
		if committed := s.complete && h.isCommitMarker(); committed || h.producer().epoch > e.owner.epoch {
			s.pending = false
			return !committed
		}
		s.complete = e.endsWith(h)
	}
	s.pending = s.next < end
	return !s.pending
}

// isCommitMarker returns false for a marker that compaction has emptied.
func (h fetchedBatch) isCommitMarker() bool {
	return h.attributes()&attrControl != 0 && h.count() > 0 && !h.isAbortMarker()
}
