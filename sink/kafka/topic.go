package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	kafkago "github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kmsg"
	"go.uber.org/zap"

	"cdcd/internal/base/topicname"
	"cdcd/internal/problem"
	"cdcd/retry"
	"cdcd/sink/format"
)

// defaultLimit is Kafka's default max.message.bytes: 1 MiB and the 12 bytes of
// offset and length.
const defaultLimit = 1<<20 + 12

// topic holds a topic's partitions and size limit. Fields are guarded by Kafka.mu.
type topic struct {
	name      string
	id        [16]byte  // the topic ID; zero if unknown
	limit     int       // the topic's max.message.bytes
	policy    string    // the topic's cleanup.policy; "" if unknown
	codec     string    // the topic's compression.type; "" if it is producer or unknown
	described time.Time // when the settings above were fetched
	// uncompressedLimit bounds a batch before compression, or is 0. It is set if the broker
	// recompresses batches, or has rejected one as too large.
	uncompressedLimit int
	partitions        []*partition
	missing           missingTimer // how long brokers have reported the topic or a partition missing
	span              writeSpan
	origin            topicOrigin
	watched           *watchedTopic // nil if the topic is not watched
}

// topicFor returns the cached metadata of a record's topic. It releases k.mu while it
// looks up a new topic.
func (k *Kafka) topicFor(ctx context.Context, r *format.Record) (*topic, error) {
	ref := r.Topic
	if ref == k.lastRef {
		return k.last, nil
	}
	t := k.topicsByRef[ref]
	if t == nil {
		t = k.topics[ref.Name]
	}
	if t == nil {
		var err error
		k.noteFirstRecord(r)
		k.withoutLock(func() { t, err = k.lookupTopic(ctx, ref.Name) })
		if err != nil {
			return nil, err
		}
		t = k.cacheTopic(t)
	}
	k.topicsByRef[ref], k.lastRef, k.last = t, ref, t
	return t, nil
}

// cacheTopic caches t, unless a concurrent lookup has cached the topic. It returns the cached one.
func (k *Kafka) cacheTopic(t *topic) *topic {
	if k.topics[t.name] == nil {
		k.topics[t.name] = t
		k.watch.trackTopic(t)
	}
	return k.topics[t.name]
}

// lookupTopic fetches a topic's metadata, creating the topic if necessary. It retries until an
// error is fatal.
func (k *Kafka) lookupTopic(ctx context.Context, name string) (*topic, error) {
	ctx, cancel := k.bindContext(ctx)
	defer cancel()
	var missing missingTimer
	for n := 1; ; n++ {
		t, err := k.lookupTopicOnce(ctx, name)
		if err == nil {
			k.noteLookup(n)
			return t, nil
		}
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		if errors.Is(err, ErrNoTopic) && !missing.confirmMissing(time.Now()) {
			k.client.brokerIndex.Add(1) // another broker may have newer metadata
			err = kafkago.LeaderNotAvailable
		}
		if k.reportLookupError(name, err) == Fatal {
			return nil, failure().Errorf("sink: topic %s: %w", name, err)
		}
		_ = retry.Sleep(ctx, retryDelay(min(n, 4))) // keep the delay short: a new topic appears quickly
	}
}

// lookupTopicOnce is one attempt of lookupTopic. After creating the topic it returns
// LeaderNotAvailable, so that the caller retries until the brokers know the new topic.
func (k *Kafka) lookupTopicOnce(ctx context.Context, name string) (*topic, error) {
	resp, err := k.client.fetchMetadata(ctx, []string{name})
	if err != nil {
		return nil, err
	}
	k.inspectGrown(ctx, resp)
	m := &resp.Topics[0]
	switch err := codeError(m.ErrorCode); {
	case errors.Is(err, kafkago.UnknownTopicOrPartition):
		return nil, k.createDataTopic(ctx, resp.ControllerID, name)
	case err != nil:
		return nil, annotateMissingACL(err, "Describe", name)
	}
	t := &topic{name: name, origin: originOf(resp, m)}
	if err := k.fetchLimits(ctx, t); err != nil {
		return nil, err
	}
	return t, t.applyMetadata(m)
}

// deletionGracePeriod is how long brokers must report a topic as missing before it is treated
// as deleted. A starting or lagging broker does not know every topic yet.
const deletionGracePeriod = 3 * time.Second

// missingTimer tracks how long brokers have reported a topic or partition as missing. The zero
// value means that nothing is missing.
type missingTimer struct{ since time.Time }

// confirmMissing starts the timer if necessary, and reports whether the grace period has
// elapsed.
func (d *missingTimer) confirmMissing(now time.Time) bool {
	if d.since.IsZero() {
		d.since = now
	}
	return now.Sub(d.since) >= deletionGracePeriod
}

func (d *missingTimer) reset() { d.since = time.Time{} }

// errTopicDeleted means that a topic in use was deleted. Its written records are lost and its
// queued batches are no longer valid, so the connector must resume from the last committed
// position.
var errTopicDeleted = problem.New("kafka.topic-deleted", "the topic was deleted while in use")

// applyMetadata updates t's ID and partitions. It fails if the topic was recreated, which shows
// as a new topic ID or fewer partitions. If the ID is known to be unchanged, fewer partitions
// only mean that the broker's metadata is stale.
func (t *topic) applyMetadata(m *kmsg.MetadataResponseTopic) error {
	none := [16]byte{}
	switch {
	case len(m.Partitions) == 0:
		return kafkago.LeaderNotAvailable
	case t.id != none && m.TopicID != none && t.id != m.TopicID:
		return failure().Errorf("sink: topic %s: %w, and a new topic has its name", t.name, errTopicDeleted)
	case len(m.Partitions) < len(t.partitions) && ((t.id != none && t.id == m.TopicID) || !t.missing.confirmMissing(time.Now())):
		return kafkago.LeaderNotAvailable
	case len(m.Partitions) < len(t.partitions):
		return failure().Errorf("sink: topic %s was recreated with a partition count of %d, down from %d: %w; restart the connector to resume from the last committed position",
			t.name, len(m.Partitions), len(t.partitions), errTopicDeleted)
	}
	t.id = m.TopicID
	t.missing.reset()
	for i := len(t.partitions); i < len(m.Partitions); i++ {
		t.partitions = append(t.partitions, &partition{
			topic: t, index: int32(i), leader: leaderOf(m, int32(i)), owner: noProducer,
		})
	}
	return nil
}

// leaderOf returns a partition's leader, or anyBroker if it has none.
func leaderOf(m *kmsg.MetadataResponseTopic, index int32) int32 {
	for i := range m.Partitions {
		p := &m.Partitions[i]
		// The leader is still valid if a replica is unavailable.
		if p.Partition == index && (p.ErrorCode == 0 || p.ErrorCode == int16(kafkago.ReplicaNotAvailable)) {
			return max(p.Leader, anyBroker)
		}
	}
	return anyBroker
}

// noteFirstRecord must precede the lookup of a record's topic, which may create it.
func (k *Kafka) noteFirstRecord(r *format.Record) {
	if r.KeyLen < 0 {
		k.keyless.Store(r.Topic.Name, true)
	}
}

func (k *Kafka) creationGroup(name string) (TopicGroup, error) {
	_, keyless := k.keyless.Load(name)
	return k.cfg.Topics.creationGroup(name, keyless)
}

// createDataTopic creates a topic with the settings in Config.Topics.
func (k *Kafka) createDataTopic(ctx context.Context, controller int32, name string) error {
	if !k.cfg.Topics.AutoCreate {
		return ErrNoTopic
	}
	group, err := k.creationGroup(name)
	if err != nil {
		return err
	}
	return k.createTopic(ctx, controller, group.newTopic(name), group.Name)
}

// createTopic creates a topic, tolerating concurrent creation. On success it returns
// LeaderNotAvailable instead of nil, so that the caller retries until the topic appears in the
// metadata.
func (k *Kafka) createTopic(ctx context.Context, controller int32, t kmsg.CreateTopicsRequestTopic, group string) error {
	results, err := k.sendCreateTopics(ctx, controller, t)
	if err != nil {
		return err
	}
	if err := k.checkCreated(&results[0]); err != nil {
		return fmt.Errorf("cannot create topic %s with topic.creation.%s.*: %w", t.Topic, group, err)
	}
	return kafkago.LeaderNotAvailable
}

// sendCreateTopics sends one CreateTopics request and returns one result per topic.
func (k *Kafka) sendCreateTopics(ctx context.Context, controller int32, topics ...kmsg.CreateTopicsRequestTopic) ([]kmsg.CreateTopicsResponseTopic, error) {
	return k.client.createTopics(ctx, controller, false, topics)
}

// checkCreated returns nil if the topic was created or already exists.
func (k *Kafka) checkCreated(t *kmsg.CreateTopicsResponseTopic) error {
	switch err := codeError(t.ErrorCode); {
	case err == nil:
		k.log.Info("topic created", zap.String("topic", t.Topic))
	case errors.Is(err, kafkago.InvalidTopic) && topicname.Valid(t.Topic) && k.client.lastVersions().isApacheKafka(): // other brokers have more rules
		return problem.Errorf("kafka.name-collision", "%w%s: Kafka treats . and _ in topic names as equal; route the table with a RegexRouter, or rename it", err, messageSuffix(t.ErrorMessage))
	case !errors.Is(err, kafkago.TopicAlreadyExists):
		return fmt.Errorf("%w%s", annotateMissingACL(err, "Create", t.Topic), messageSuffix(t.ErrorMessage))
	}
	return nil
}

func (g TopicGroup) newTopic(name string) kmsg.CreateTopicsRequestTopic {
	t := kmsg.NewCreateTopicsRequestTopic()
	t.Topic = name
	t.NumPartitions = cmp.Or(g.Partitions, -1)
	t.ReplicationFactor = cmp.Or(g.Replication, -1)
	for key, value := range g.Configs {
		t.Configs = append(t.Configs, topicConfig(key, value))
	}
	return t
}

// fetchLimits sets the topic's size limits.
func (k *Kafka) fetchLimits(ctx context.Context, t *topic) error {
	results, err := k.describeLimits(ctx, t.name)
	if err != nil {
		return err
	}
	return k.applyLimits(t, &results[0])
}

// describeLimits requests the settings that limit a batch, and returns one result per topic.
func (k *Kafka) describeLimits(ctx context.Context, names ...string) ([]kmsg.DescribeConfigsResponseResource, error) {
	settings := []string{"max.message.bytes", "compression.type", "cleanup.policy"}
	return k.client.describeConfigs(ctx, anyBroker, kmsg.ConfigResourceTypeTopic, settings, names...)
}

// applyLimits sets the topic's size limits from r. It assumes Kafka's defaults if the principal
// may not describe the topic. It rejects the topic of a stream contract if it is compacted.
func (k *Kafka) applyLimits(t *topic, r *kmsg.DescribeConfigsResponseResource) error {
	err := codeError(r.ErrorCode)
	switch {
	case errors.Is(err, kafkago.TopicAuthorizationFailed), errors.Is(err, kafkago.ClusterAuthorizationFailed):
		k.log.Warn("not authorized to describe the topic's configuration, so cdcd assumes the default max.message.bytes; grant the ACL DescribeConfigs",
			zap.String("topic", t.name), zap.Int("limit", defaultLimit))
	case err != nil:
		return err
	}
	settings := configValues(r)
	t.limit, t.policy, t.described = defaultLimit, settings["cleanup.policy"], time.Now()
	if k.cfg.Topics.compactsStream(t.name, t.policy) {
		return fmt.Errorf("%w; change the topic's cleanup.policy", errCompactedStream)
	}
	if n, err := strconv.Atoi(settings["max.message.bytes"]); err == nil && n > headerSize {
		t.limit = n
	}
	if codec := settings["compression.type"]; codec != "producer" {
		t.codec = codec
	}
	if k.brokerRecompresses(t) {
		t.uncompressedLimit = min(t.limit, k.cfg.BatchSize)
	}
	return nil
}

// reportLookupError reports a failed topic lookup and returns the error's class.
func (k *Kafka) reportLookupError(name string, err error) Class {
	class := Classify(Write, err)
	k.mu.Lock()
	defer k.mu.Unlock()
	if !errors.Is(err, kafkago.LeaderNotAvailable) { // LeaderNotAvailable is normal for a new topic
		k.reportFailure(Failure{Op: "topic", Broker: anyBroker, Topic: name, Partition: -1, Class: class, Err: err})
	}
	return class
}

// noteLookup ends the failure that the earlier attempts of a successful lookup have reported, because no record may
// follow whose delivery would.
func (k *Kafka) noteLookup(attempts int) {
	if attempts > 1 {
		k.markReachable()
	}
}

// bindContext returns a child of ctx that is also canceled when the sink stops.
func (k *Kafka) bindContext(ctx context.Context) (context.Context, func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	stop := context.AfterFunc(k.ctx, func() { cancel(context.Cause(k.ctx)) })
	return ctx, func() {
		stop()
		cancel(nil)
	}
}

func messageSuffix(message *string) string {
	if message == nil {
		return ""
	}
	return ": " + *message
}
