package verify

import (
	"context"
	"slices"

	"cdcd/internal/verify/spill"
	"cdcd/internal/verify/topic"
)

// A topic's records are estimated from samples of its largest partition.
const (
	sampleCount   = 9
	sampleOffsets = 256
)

// claimSpace returns a [spill.SpaceError] if the scan would not fit the daemon's work directory.
func (c *comparison) claimSpace(ctx context.Context, rows int64) error {
	if c.share == nil {
		return nil
	}
	start := c.topic.startOffsets()
	end, err := c.topic.endOffsets(ctx)
	records := countOffsets(start, end)
	if err == nil && !c.share.IsSmall(spill.EstimateBytes(0, records)) {
		records, err = sampleRecords(ctx, c.topic, start, end)
	}
	if err != nil {
		return err
	}
	return c.share.Claim(spill.EstimateBytes(rows, records))
}

// sampleRecords estimates the records of a topic that has offsets, and prefers a low result. The offsets
// also include the markers of transactions, and the records that compaction has removed.
func sampleRecords(ctx context.Context, t topicReader, start, end topic.Offsets) (_ int64, err error) {
	var largest int32
	size := func(p int32) int64 { return end.At(p) - start.At(p) }
	for p := range int32(len(end)) {
		if size(p) > size(largest) {
			largest = p
		}
	}
	width := min(sampleOffsets, size(largest))
	var counts [sampleCount]int64
	for i := range counts {
		from, to := slices.Clone(end), slices.Clone(end)
		from[largest] = start.At(largest) + (size(largest)-width)*int64(i)/(sampleCount-1)
		to[largest] = from[largest] + width
		if counts[i], err = countRecords(ctx, t, from, to); err != nil {
			return 0, err
		}
	}
	var sum int64
	for i := range sampleCount - 1 { // the range between two samples has the lower density
		sum += min(counts[i], counts[i+1])
	}
	return countOffsets(start, end) * sum / ((sampleCount - 1) * width), nil
}

func countRecords(ctx context.Context, t topicReader, from, to topic.Offsets) (n int64, err error) {
	err = t.read(ctx, from, to, func(r *record) error {
		if r.affectsKey() {
			n++
		}
		return nil
	})
	return n, err
}
