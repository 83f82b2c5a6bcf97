package kafka

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	kafkago "github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kmsg"
	"go.uber.org/zap"

	"cdcd/event"
	"cdcd/sink/format"
	"cdcd/sink/target"
)

// openStateTopic finds the state topic, or makes it, and refuses one that could
// lose a state: the sink's first topic, so that a wrong one costs nothing.
func (t *Transactional) openStateTopic(ctx context.Context) error {
	return t.insist(ctx, "state topic", Write, func(ctx context.Context) (bool, error) {
		resp, err := t.k.client.metadata(ctx, []string{t.stateTopic})
		if err != nil {
			return true, err
		}
		if err := codeError(resp.Topics[0].ErrorCode); errors.Is(err, kafkago.UnknownTopicOrPartition) {
			return true, t.collides(t.makeStateTopic(ctx, resp.ControllerID))
		} else if err != nil {
			return true, lacking(err, "Describe", t.stateTopic)
		}
		t.kafkaID = clusterID(resp)
		return true, t.adopt(ctx, &resp.Topics[0])
	})
}

// makeStateTopic makes the topic with the settings that are wished, or where Kafka does
// not take these without them.
func (t *Transactional) makeStateTopic(ctx context.Context, controller int32) error {
	r := newStateTopic(t.stateTopic, t.k.cfg.Topics)
	needed := r.Configs
	for _, s := range stateWishes {
		r.Configs = append(r.Configs, topicConfig(s.name, s.value))
	}
	err := t.k.create(ctx, controller, r)
	if !errors.Is(err, kafkago.InvalidConfiguration) && !errors.Is(err, kafkago.PolicyViolation) {
		return err
	}
	r.Configs = needed
	return t.k.create(ctx, controller, r)
}

// collides explains why Kafka does not take the name: it can be nothing else.
func (t *Transactional) collides(err error) error {
	if !errors.Is(err, kafkago.InvalidTopic) {
		return err
	}
	return fmt.Errorf("%w: %s: %w; Kafka has no two topics whose names differ only in . and _, so name this connector or the other one otherwise",
		ErrStateTopic, t.stateTopic, err)
}

// adopt checks the state topic and enters it among the topics.
func (t *Transactional) adopt(ctx context.Context, m *kmsg.MetadataResponseTopic) error {
	if n := len(m.Partitions); n > 1 {
		return fmt.Errorf("%w: %s has %d partitions instead of one; delete it, if no position in it is needed, and have it made again",
			ErrStateTopic, t.stateTopic, n)
	}
	if err := t.checkSettings(ctx); err != nil {
		return err
	}
	limit, err := t.k.limit(ctx, t.stateTopic)
	if err != nil {
		return err
	}
	topic := &topic{name: t.stateTopic, limit: limit}
	if err := topic.apply(m); err != nil {
		return err
	}
	t.k.mu.Lock()
	defer t.k.mu.Unlock()
	t.k.topics[topic.name] = topic
	topic.partitions[0].raw = true
	return nil
}

// stateSettings are what keeps a last state for ever, and readable by us. The last one is
// Kafka's own default.
var stateSettings = []struct{ name, value, why string }{
	{"cleanup.policy", "compact", "the last position must be kept however old it is"},
	{"retention.ms", "-1", "nothing may be deleted by age if compaction is ever switched off"},
	{compressionType, "producer", "it is read back as it was written"},
}

const compressionType = "compression.type"

// stateWishes are what managed services may refuse to have set. Segments save space: each
// commit adds a record, and Kafka cleans only those that are closed, by default at 1 GiB.
var stateWishes = []struct{ name, value string }{
	{compressionType, "producer"},
	{"segment.bytes", "104857600"},
}

func topicConfig(name, value string) kmsg.CreateTopicsRequestTopicConfig {
	c := kmsg.NewCreateTopicsRequestTopicConfig()
	c.Name, c.Value = name, &value
	return c
}

func newStateTopic(name string, d TopicDefaults) kmsg.CreateTopicsRequestTopic {
	r := kmsg.NewCreateTopicsRequestTopic()
	r.Topic, r.NumPartitions, r.ReplicationFactor = name, 1, d.Replication
	for _, s := range stateSettings {
		if s.name != compressionType {
			r.Configs = append(r.Configs, topicConfig(s.name, s.value))
		}
	}
	if v := d.Configs["min.insync.replicas"]; v != "" {
		r.Configs = append(r.Configs, topicConfig("min.insync.replicas", v))
	}
	return r
}

// checkSettings names every setting of the state topic that is wrong, and how to
// put it right.
func (t *Transactional) checkSettings(ctx context.Context) error {
	values, err := t.k.client.topicConfigs(ctx, t.stateTopic)
	if errors.Is(err, kafkago.TopicAuthorizationFailed) || errors.Is(err, kafkago.ClusterAuthorizationFailed) {
		t.k.log.Warn("may not describe the state topic's configuration, and cannot check that it keeps the position",
			zap.String("topic", t.stateTopic))
		return nil
	}
	if err != nil {
		return err
	}
	wrong, set := wrongSettings(values)
	if wrong == nil {
		return nil
	}
	return fmt.Errorf("%w: %s: %s; run %s", ErrStateTopic, t.stateTopic, strings.Join(wrong, ", "), remediesFor(t.k.cfg).configure(t.stateTopic, set...))
}

// wrongSettings says what is wrong with the configuration of a state topic, and what mends it.
func wrongSettings(values map[string]string) (wrong, set []string) {
	for _, s := range stateSettings {
		if got, ok := values[s.name]; ok && got != s.value {
			wrong = append(wrong, fmt.Sprintf("%s is %q (%s)", s.name, got, s.why))
			set = append(set, s.name+"="+s.value)
		}
	}
	return wrong, set
}

// topicConfigs asks for a topic's configuration.
func (c *client) topicConfigs(ctx context.Context, name string) (map[string]string, error) {
	return c.configs(ctx, anyBroker, kmsg.ConfigResourceTypeTopic, name)
}

// configs asks for the configuration of a topic, or of the broker that is asked.
func (c *client) configs(ctx context.Context, broker int32, kind kmsg.ConfigResourceType, name string) (map[string]string, error) {
	all, err := c.describeConfigs(ctx, broker, kind, name)
	if err != nil {
		return nil, err
	}
	return valuesOf(&all[0]), codeError(all[0].ErrorCode)
}

// describeConfigs asks for the configurations of several, and returns one for each name.
func (c *client) describeConfigs(ctx context.Context, broker int32, kind kmsg.ConfigResourceType, names ...string) ([]kmsg.DescribeConfigsResponseResource, error) {
	req := kmsg.NewPtrDescribeConfigsRequest()
	req.SetVersion(1)
	for _, name := range names {
		resource := kmsg.NewDescribeConfigsRequestResource()
		resource.ResourceType = kind
		resource.ResourceName = name
		req.Resources = append(req.Resources, resource)
	}
	ask := c.ask
	if broker != anyBroker {
		ask = func(ctx context.Context, req kmsg.Request) (kmsg.Response, error) { return c.do(ctx, broker, req) }
	}
	r, err := ask(ctx, req)
	if err != nil {
		return nil, err
	}
	resp := r.(*kmsg.DescribeConfigsResponse)
	if len(resp.Resources) != len(names) {
		return nil, kafkago.NetworkException
	}
	return resp.Resources, nil
}

func valuesOf(r *kmsg.DescribeConfigsResponseResource) map[string]string {
	values := map[string]string{}
	for _, v := range r.Configs {
		if v.Value != nil {
			values[v.Name] = *v.Value
		}
	}
	return values
}

// lost ends the sink when a topic was deleted. The next one writes the open
// transaction again, whole. Made anew, the state topic would not know the position.
func (g *group) lost(topic string, err error) error {
	if topic != g.stateTopic {
		err = &ResolveError{Op: "metadata", Err: err}
		g.k.fail(err)
		return err
	}
	err = fmt.Errorf("%w: %s was deleted while in use, and the position in it is lost. Every commit is in raft unless cdcd is killed now: stop it, and go on with %s",
		ErrStateTopic, g.stateTopic, target.ResetCommand(g.connector, "last"))
	g.k.fail(err)
	return err
}

// writeState puts the table versions and the state of an interval that was just
// closed after its records.
func (g *group) writeState(in *interval) {
	b := g.stateBatch()
	for _, t := range g.tables {
		b.addPlain([]byte(tableKey(t)), packTable(t))
		if len(b.buf) > maxStateBatch {
			g.pushState(in, b)
			b = g.stateBatch()
		}
	}
	g.tables = nil
	key, value := g.encode(*in.state)
	b.addPlain(key, value)
	g.pushState(in, b)
}

// maxStateBatch is where a batch of table versions is full: the first load of a
// server has thousands. One version alone is smaller than a topic's limit.
const maxStateBatch = 256 << 10

func (g *group) stateBatch() *batch {
	return &batch{buf: g.k.bufs.get(smallest)[:headerSize], opened: time.Now()}
}

func (g *group) pushState(in *interval, b *batch) {
	g.k.held += int64(cap(b.buf))
	g.k.pushInto(in, g.k.topics[g.stateTopic].partitions[0], b)
}

// addPlain adds a record with a key and a value.
func (b *batch) addPlain(key, value []byte) {
	r := format.Record{KeyLen: int32(len(key)), ValueLen: int32(len(value))}
	b.add(slices.Concat(key, value), &r)
}

// record is the state record of s in this session.
func (t *Transactional) record(s event.State) target.StateRecord {
	return target.StateRecord{
		Format: stateFormat, State: s, Session: t.session,
		Cluster: t.cfg.Cluster, Kafka: t.kafkaID, Mode: ModeExactlyOnce,
	}
}

func (t *Transactional) encodeState(s event.State) (key, value []byte) {
	value, err := marshalState(t.record(s))
	if err != nil {
		t.k.fail(fmt.Errorf("sink: state record: %w", err)) // a position that cannot be written
	}
	return []byte(stateKey), value
}
