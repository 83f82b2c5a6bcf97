package kafka

import (
	"context"
	"errors"
	"slices"

	kafkago "github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kmsg"

	"cdcd/retry"
	"cdcd/sink/format"
)

// Topics that are new to the sink are looked up and made together: a request takes some tens
// of milliseconds whatever is in it, and a database may have thousands of tables. Nothing is
// judged here. A topic that is not found so is left to lookup, which waits, or says what is
// wrong with it.
const (
	// partitionsTogether stays far below the 10,000 records that a controller takes at once.
	partitionsTogether = 1000
	triesTogether      = 8
)

// discover looks up the topics of records that are not known. The lock is held, and is not
// while Kafka is asked.
func (k *Kafka) discover(ctx context.Context, records []format.Record) {
	var names []string
	last := k.lastRef
	for i := range records {
		if ref := records[i].Topic; ref != last {
			if last = ref; k.interns[ref] == nil && k.topics[ref.Name] == nil {
				names = append(names, ref.Name)
			}
		}
	}
	slices.Sort(names)
	if names = slices.Compact(names); len(names) < 2 {
		return
	}
	for some := range slices.Chunk(names, max(1, partitionsTogether/max(1, int(k.cfg.Topics.Partitions)))) {
		var found []*topic
		k.unlocked(func() { found = k.lookupTogether(ctx, some) })
		for _, t := range found {
			k.topics[t.name] = t
		}
		if len(found) == 0 {
			return
		}
	}
}

// lookupTogether returns those of the topics that are there, or could be made.
func (k *Kafka) lookupTogether(ctx context.Context, names []string) (found []*topic) {
	ctx, cancel := k.bound(ctx)
	defer cancel()
	for try := 1; len(names) > 0 && try <= triesTogether; try++ {
		resp, err := k.client.metadata(ctx, names)
		if err != nil {
			break
		}
		var there []*topic
		there, names = sortOut(resp)
		found = append(found, there...)
		if try == 1 {
			names = k.createTogether(ctx, resp.ControllerID, names)
		} else if len(names) > 0 {
			_ = retry.Sleep(ctx, retryDelay(try-1))
		}
	}
	return k.withLimits(ctx, found)
}

// sortOut tells the topics of a response that can be written to from those that are not there yet.
func sortOut(resp *kmsg.MetadataResponse) (there []*topic, missing []string) {
	for i := range resp.Topics {
		m := &resp.Topics[i]
		t, err := &topic{name: *m.Topic}, codeError(m.ErrorCode)
		if err == nil {
			err = t.apply(m)
		}
		switch {
		case err == nil:
			there = append(there, t)
		case errors.Is(err, kafkago.UnknownTopicOrPartition), errors.Is(err, kafkago.LeaderNotAvailable):
			missing = append(missing, t.name)
		}
	}
	return there, missing
}

// createTogether makes topics, where that is allowed, and returns those that will be there soon.
func (k *Kafka) createTogether(ctx context.Context, controller int32, names []string) (made []string) {
	if !k.cfg.Topics.AutoCreate || len(names) == 0 {
		return nil
	}
	topics := make([]kmsg.CreateTopicsRequestTopic, len(names))
	for i, name := range names {
		topics[i] = k.cfg.Topics.newTopic(name)
	}
	answers, _ := k.askCreate(ctx, controller, topics...)
	for i := range answers {
		if k.created(&answers[i]) == nil {
			made = append(made, answers[i].Topic)
		}
	}
	return made
}

// withLimits returns those of the topics whose limit Kafka tells.
func (k *Kafka) withLimits(ctx context.Context, topics []*topic) []*topic {
	if len(topics) == 0 {
		return nil
	}
	names := make([]string, len(topics))
	for i, t := range topics {
		names[i] = t.name
	}
	answers, _ := k.askLimits(ctx, names...)
	limits := map[string]int{}
	for i := range answers {
		a := &answers[i]
		limits[a.ResourceName], _ = k.readLimit(a.ResourceName, a)
	}
	for _, t := range topics {
		t.limit = limits[t.name]
	}
	return slices.DeleteFunc(topics, func(t *topic) bool { return t.limit == 0 })
}
