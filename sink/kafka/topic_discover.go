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

// New topics are looked up and created in bulk, because a request takes tens of milliseconds
// regardless of its size and a database may have thousands of tables. The bulk path ignores
// errors. Any remaining topic goes through lookupTopic, which retries or reports the error.
const (
	// maxBulkPartitions is far below the controller's limit of 10,000 metadata records per
	// request.
	maxBulkPartitions = 1000
	maxBulkAttempts   = 8
)

// discoverTopics fetches metadata in bulk for the records' topics that are not cached yet. The
// caller holds k.mu, which is released during requests.
func (k *Kafka) discoverTopics(ctx context.Context, records []format.Record) {
	var names []string
	last := k.lastRef
	for i := range records {
		if ref := records[i].Topic; ref != last {
			last = ref
			if k.topicsByRef[ref] == nil && k.topics[ref.Name] == nil {
				names = append(names, ref.Name)
				k.noteFirstRecord(&records[i])
			}
		}
	}
	slices.Sort(names)
	if names = slices.Compact(names); len(names) < 2 {
		return
	}
	for chunk := range slices.Chunk(names, max(1, maxBulkPartitions/k.cfg.Topics.maxPartitions())) {
		var found []*topic
		k.withoutLock(func() { found = k.bulkLookup(ctx, chunk) })
		for _, t := range found {
			k.cacheTopic(t)
		}
		if len(found) == 0 {
			return
		}
	}
}

// bulkLookup returns the named topics that exist or could be created.
func (k *Kafka) bulkLookup(ctx context.Context, names []string) (found []*topic) {
	ctx, cancel := k.bindContext(ctx)
	defer cancel()
	for try := 1; len(names) > 0 && try <= maxBulkAttempts; try++ {
		resp, err := k.client.fetchMetadata(ctx, names)
		if err != nil {
			break
		}
		k.inspectGrown(ctx, resp)
		var existing []*topic
		existing, names = splitByReadiness(resp)
		found = append(found, existing...)
		if try == 1 {
			names = k.bulkCreate(ctx, resp.ControllerID, names)
		} else if len(names) > 0 {
			_ = retry.Sleep(ctx, retryDelay(try-1))
		}
	}
	return k.withLimits(ctx, found)
}

// splitByReadiness separates the writable topics in resp from those that do not exist yet.
func splitByReadiness(resp *kmsg.MetadataResponse) (existing []*topic, missing []string) {
	for i := range resp.Topics {
		m := &resp.Topics[i]
		t, err := &topic{name: *m.Topic, origin: originOf(resp, m)}, codeError(m.ErrorCode)
		if err == nil {
			err = t.applyMetadata(m)
		}
		switch {
		case err == nil:
			existing = append(existing, t)
		case errors.Is(err, kafkago.UnknownTopicOrPartition), errors.Is(err, kafkago.LeaderNotAvailable):
			missing = append(missing, t.name)
		}
	}
	return existing, missing
}

// bulkCreate creates topics if auto-creation is enabled, and returns the names for which it
// succeeded.
func (k *Kafka) bulkCreate(ctx context.Context, controller int32, names []string) (created []string) {
	if !k.cfg.Topics.AutoCreate || len(names) == 0 {
		return nil
	}
	topics := make([]kmsg.CreateTopicsRequestTopic, len(names))
	for i, name := range names {
		group, err := k.creationGroup(name)
		if err != nil {
			return nil
		}
		topics[i] = group.newTopic(name)
	}
	results, _ := k.sendCreateTopics(ctx, controller, topics...)
	for i := range results {
		if k.checkCreated(&results[i]) == nil {
			created = append(created, results[i].Topic)
		}
	}
	return created
}

// withLimits sets each topic's size limit, and drops the topics whose limit could not be
// fetched.
func (k *Kafka) withLimits(ctx context.Context, topics []*topic) []*topic {
	if len(topics) == 0 {
		return nil
	}
	names := make([]string, len(topics))
	for i, t := range topics {
		names[i] = t.name
	}
	results, _ := k.describeLimits(ctx, names...)
	byName := map[string]*kmsg.DescribeConfigsResponseResource{}
	for i := range results {
		byName[results[i].ResourceName] = &results[i]
	}
	return slices.DeleteFunc(topics, func(t *topic) bool {
		return byName[t.name] == nil || k.applyLimits(t, byName[t.name]) != nil
	})
}
