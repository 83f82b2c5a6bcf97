package kafka

import (
	"cmp"
	"context"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"
	"go.uber.org/zap"
)

// A partition that is long enough may still lack the last commit of its manifest: an abort may have
// taken the place of the marker, or other producers may have filled the lost offsets.

const (
	minSearchBytes = 32 << 10
	// maxStartFetches limits the requests per broker at a start. Later rounds continue the search.
	maxStartFetches = 8
)

// commitSearch scans a partition for the last batch and the commit marker of a manifestEntry.
type commitSearch struct {
	pending  bool
	next     int64 // the next offset to inspect
	end      int64 // fixed at the first fetch, so that the scan need not overtake other producers
	fallback int64 // the start of a second scan that must confirm a loss, or -1
	bytes    int32 // the size of the next fetch
	complete bool  // the producer's previous batch has the transaction's last records
}

// newCommitSearch starts at the last record that raft has, because other producers may have written far beyond
// the prediction. That record follows the commit of e only if a later manifest is missing.
func newCommitSearch(e manifestEntry, recorded extent) commitSearch {
	// minEnd follows the last record and the marker, and is one too high if the commit completed a hanging one.
	s := commitSearch{pending: true, next: max(e.minEnd-3, 0), fallback: -1, bytes: minSearchBytes}
	if recorded.End-1 > s.next {
		s.next, s.fallback = recorded.End-1, s.next
	}
	return s
}

// needsSearch reports whether a manifest lists p, and p is long enough for it and longer than raft knows.
func (w *watch) needsSearch(p *watchedPartition) bool {
	end := p.searchEnd()
	return p.search.pending && end > p.recorded.next() && end >= p.manifest.minEnd && !w.lacksManifests()
}

// searchEnd returns an offset that follows the commits of all earlier sessions.
func (p *watchedPartition) searchEnd() int64 {
	if !p.baselineTime.IsZero() && p.baseline < p.manifest.minEnd {
		return max(p.stable, p.end.watermark) // other records may have followed before confirmTruncated
	}
	return p.baseline
}

// searchCommits advances the searches with one request per broker, and marks the topics that lack a commit.
// It reports whether another call can make progress at once.
func (w *watch) searchCommits(ctx context.Context, probes []*probe) (progressed bool) {
	w.k.client.probeRecords(ctx, probes, func(r *probe) (int64, int32) { return r.search.next, r.search.bytes })
	var denied []string
	w.applyProbes(probes, func(p *watchedPartition, r *probe) (cause string) {
		if p.manifest.minEnd > 0 && Unauthorized(codeError(r.fetched.ErrorCode)) {
			denied = append(denied, r.topic)
		}
		if lost := p.search.advance(r.fetched, p.manifest, p.searchEnd()); lost {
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
	s.end = cmp.Or(s.end, end)
	if f.LastStableOffset > s.next { // a broker may omit a batch that exceeds the size
		s.bytes = min(4*s.bytes, maxUnreadBytes)
	}
	for h, rest, ok := cutBatch(f.RecordBatches); ok && s.next < s.end; h, rest, ok = cutBatch(rest) {
		if h.isLegacy() || h.baseOffset() > s.next || h.count() == 0 { // compaction may have removed the evidence
			s.pending = false
			return false
		}
		s.next = max(s.next, h.lastOffset()+1)
		if h.producerID() != e.owner.id {
			continue
		}
		if s.complete && h.isCommitMarker() {
			s.pending = false
			return false
		}
		s.complete = e.endsWith(h)
		if h.producer().epoch > e.owner.epoch {
			s.next = s.end
		}
	}
	if s.next >= s.end && s.fallback >= 0 {
		s.next, s.fallback, s.complete = s.fallback, -1, false
	}
	s.pending = s.next < s.end
	return !s.pending
}

// isCommitMarker returns false for a marker that compaction has emptied.
func (h fetchedBatch) isCommitMarker() bool {
	return h.attributes()&attrControl != 0 && h.count() > 0 && !h.isAbortMarker()
}
