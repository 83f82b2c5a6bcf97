package verify

import (
	"context"
	"testing"

	"cdcd/internal/verify/compare"
	"cdcd/internal/verify/topic"
)

// sparseTopic has three partitions with the same offsets, of which only some have a record.
type sparseTopic struct {
	topicReader

	end       int64
	hasRecord func(offset int64) bool
	visited   int64
}

func (s *sparseTopic) read(_ context.Context, from, to topic.Offsets, visit func(*record) error) (err error) {
	for p := range to {
		for offset := from[p]; offset < to[p] && err == nil; offset++ {
			s.visited++
			if s.hasRecord(offset) {
				err = visit(&record{recordDigest: recordDigest{kind: compare.Live}})
			}
		}
	}
	return err
}

func TestSampleRecords_IgnoresEmptyOffsets(t *testing.T) {
	for name, c := range map[string]struct {
		topic sparseTopic
		want  int64
	}{
		"small":             {sparseTopic{end: 10, hasRecord: func(int64) bool { return true }}, 30},
		"dense":             {sparseTopic{end: 1e9, hasRecord: func(int64) bool { return true }}, 3e9},
		"markers":           {sparseTopic{end: 1e9, hasRecord: func(o int64) bool { return o%2 == 0 }}, 15e8},
		"compacted":         {sparseTopic{end: 1e9, hasRecord: func(o int64) bool { return o < 1000 || o > 1e9-1000 }}, 0},
		"half is compacted": {sparseTopic{end: 1e9, hasRecord: func(o int64) bool { return o > 49e7 }}, 15e8},
	} {
		got, err := sampleRecords(t.Context(), &c.topic, nil, topic.Offsets{c.topic.end, c.topic.end, c.topic.end})
		if err != nil || got != c.want || c.topic.visited > sampleCount*sampleOffsets {
			t.Errorf("%s: got %d, %v after %d offsets, want %d", name, got, err, c.topic.visited, c.want)
		}
	}
}
