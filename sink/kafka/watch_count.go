package kafka

import (
	"context"
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// inspectGrown finds the empty topics among those that have gained partitions. It must precede the use
// of resp, which may be nil. If a request fails, the topics are assumed to have records.
func (k *Kafka) inspectGrown(ctx context.Context, resp *kmsg.MetadataResponse) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.watch == nil || resp == nil {
		return
	}
	type growth struct {
		count  int
		writes uint64
	}
	grown := map[*watchedTopic]growth{}
	var probes []*probe
	for i := range resp.Topics {
		m := &resp.Topics[i]
		if t := k.watch.topics[*m.Topic]; t != nil && t.hasGrown(len(m.Partitions)) {
			grown[t] = growth{len(m.Partitions), t.writes}
			for index := range int32(t.identity.Partitions) {
				probes = append(probes, &probe{topicPartition: topicPartition{t.name, index}, leader: leaderOf(m, index)})
			}
		}
	}
	if len(grown) == 0 {
		return
	}
	var used []string
	var err error
	k.withoutLock(func() { used, err = k.client.probeUsed(ctx, probes, time.Time{}, true) })
	for t, g := range grown {
		if err == nil && t.writes == g.writes && !slices.Contains(used, t.name) {
			t.emptyAt = g.count
		}
	}
}

func (t *watchedTopic) hasGrown(count int) bool {
	return t.stored && t.identity.Partitions > 0 && count > t.identity.Partitions
}

// adoptCount sets the partition count for the next records, and reports whether earlier keys have moved.
func (w *watch) adoptCount(t *watchedTopic, count int) (moved bool) {
	cached := w.k.topics[t.name]
	moved = t.hasGrown(count) && (t.emptyAt != count || (cached != nil && slices.ContainsFunc(cached.partitions, (*partition).hasPending)))
	t.identity.Partitions = count
	return moved
}

// observeCount is adoptCount for a background check. If the sink writes to the topic, it reports the change
// itself, because a repair must not begin with the old count.
func (w *watch) observeCount(t *watchedTopic, count int) (moved bool) {
	cached := w.k.topics[t.name]
	if cached == nil {
		return w.adoptCount(t, max(count, t.identity.Partitions)) // the broker may lag
	}
	t.identity.Partitions = len(cached.partitions)
	if count > len(cached.partitions) {
		w.k.requestRefresh()
	}
	return false
}
