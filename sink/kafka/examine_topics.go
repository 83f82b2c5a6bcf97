package kafka

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	kafkago "github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kmsg"

	"cdcd/event"
	"cdcd/internal/message"
	"cdcd/sink/target"
)

// topicsAtOnce bounds what one request asks of topics.
const topicsAtOnce = 200

// mostMended bounds how many topics a remedy names: after it the next ones are found.
const mostMended = 100

// leastLimit is the max.message.bytes from which on nobody needs to be told: a little less
// than Kafka's default, as managed services have it.
const leastLimit = 1_000_000

// The operations on topics that take an ACL, by their codes in a set of operations.
var (
	ofData  = []kmsg.ACLOperation{kmsg.ACLOperationWrite, kmsg.ACLOperationDescribe, kmsg.ACLOperationDescribeConfigs}
	ofState = append([]kmsg.ACLOperation{kmsg.ACLOperationRead}, ofData...)
)

// aclNames are as kafka-acls has them.
var aclNames = map[kmsg.ACLOperation]string{
	kmsg.ACLOperationRead: "Read", kmsg.ACLOperationWrite: "Write", kmsg.ACLOperationCreate: "Create",
	kmsg.ACLOperationDescribe: "Describe", kmsg.ACLOperationDescribeConfigs: "DescribeConfigs",
}

// lacked gathers topics by the operations that the account lacks on them.
type lacked map[string][]string

func (l lacked) add(topic string, operations ...kmsg.ACLOperation) {
	var names []string
	for _, o := range operations {
		names = append(names, aclNames[o])
	}
	if key := strings.Join(names, " "); key != "" {
		l[key] = append(l[key], topic)
	}
}

// tell names each set of rights once, with the command that grants it.
func (c *checker) tell(l lacked) {
	for _, key := range slices.Sorted(maps.Keys(l)) {
		operations, topics := strings.Fields(key), l[key]
		fix := c.fix.allow(operations, "topic", topics[:min(len(topics), mostMended)]...)
		if key == "DescribeConfigs" { // it does without
			c.warn(fix, "the principal needs the ACL DescribeConfigs on topic %s, to see its max.message.bytes and cleanup.policy", enumerated(topics))
			continue
		}
		c.fatal(fix, "the principal needs the ACL %s on topic %s", strings.Join(operations, ", "), enumerated(topics))
	}
}

// enumerated names the first of many topics.
func enumerated(names []string) string { return message.List(names, 10) }

// describe asks for topics, and for what the account may do with them.
func (c *checker) describe(ctx context.Context, names []string) ([]kmsg.MetadataResponseTopic, error) {
	req := kmsg.NewPtrMetadataRequest()
	req.SetVersion(min(8, c.able.versions[kmsg.Metadata.Int16()]))
	req.IncludeTopicAuthorizedOperations = true
	for _, name := range names {
		t := kmsg.NewMetadataRequestTopic()
		t.Topic = &name
		req.Topics = append(req.Topics, t)
	}
	r, err := c.client.ask(ctx, req)
	if err != nil {
		return nil, err
	}
	resp := r.(*kmsg.MetadataResponse)
	if len(resp.Topics) != len(names) {
		return nil, kafkago.NetworkException
	}
	return resp.Topics, nil
}

// missing are those of some operations that the account may not carry out. Brokers before
// 2.3 do not tell it.
func missing(m *kmsg.MetadataResponseTopic, operations []kmsg.ACLOperation) (not []kmsg.ACLOperation) {
	const untold = -1 << 31
	for _, o := range operations {
		if m.AuthorizedOperations != untold && m.AuthorizedOperations&(1<<o) == 0 {
			not = append(not, o)
		}
	}
	return not
}

// stateTopic looks at the topic that holds the position.
func (c *checker) stateTopic(ctx context.Context) error {
	name, rights := target.StateTopic(c.cfg.Connector), lacked{}
	defer func() { c.tell(rights) }()
	found, err := c.describe(ctx, []string{name})
	if err != nil {
		return err
	}
	m := &found[0]
	switch err := codeError(m.ErrorCode); {
	case errors.Is(err, kafkago.UnknownTopicOrPartition):
		return c.wouldMake(ctx, rights, ofState, newStateTopic(name, c.cfg.Topics))
	case errors.Is(err, kafkago.TopicAuthorizationFailed):
		rights.add(name, append([]kmsg.ACLOperation{kmsg.ACLOperationCreate}, ofState...)...)
		return nil
	case err != nil:
		return err
	}
	rights.add(name, missing(m, ofState)...)
	last := c.position(ctx)
	switch n := len(m.Partitions); {
	case n > 1 && last != nil:
		c.fatal("", "the state topic is not as it has to be: %s has %d partitions instead of one, and holds a position; where the data folder has it, too, delete the topic and go on with %s",
			name, n, target.ResetCommand(c.cfg.Connector, "last"))
		return nil
	case n > 1:
		c.fatal(c.fix.tool("kafka-topics", "--delete", "--topic", name), "the state topic is not as it has to be: %s has %d partitions instead of one, and holds no position", name, n)
		return nil
	}
	values, err := c.client.topicConfigs(ctx, name)
	if Refused(err) {
		return nil
	} else if err != nil {
		return err
	}
	if wrong, set := wrongSettings(values); wrong != nil {
		c.fatal(c.fix.configure(name, set...), "the state topic is not as it has to be: %s: %s", name, strings.Join(wrong, ", "))
	} else {
		c.fact("the state topic is as it has to be")
	}
	c.replicas(m, values)
	return nil
}

// position returns what a start would find in the state topic, nil for nothing.
func (c *checker) position(ctx context.Context) *target.StateRecord {
	if !c.starts {
		return nil
	}
	p, err := peek(ctx, c.client, c.cfg)
	switch {
	case Refused(err): // for want of a right, which is among those that are missing
	case err != nil:
		c.Found = append(c.Found, event.Finding{Fatal: true, Text: fmt.Sprintf("the position cannot be read from %s: %v", target.StateTopic(c.cfg.Connector), err)})
	case p.Foreign != nil: // which of several ways mends it, an operator decides
		c.Found = append(c.Found, event.Finding{Fatal: true, Text: strings.TrimPrefix(p.Foreign.Error(), "sink: ")})
	case p.Last != nil:
		c.fact("the position is in %s", target.StateTopic(c.cfg.Connector))
	}
	return p.Last
}

// topics looks at those that records go to.
func (c *checker) topics(ctx context.Context) error {
	rights := lacked{}
	defer func() { c.tell(rights) }()
	var absent []string
	for some := range slices.Chunk(c.needs.Topics, topicsAtOnce) {
		missing, err := c.chunk(ctx, rights, some)
		if err != nil {
			return err
		}
		absent = append(absent, missing...)
	}
	slices.Sort(absent)
	c.fact("%d of the connector's %d topics are there", len(c.needs.Topics)-len(absent), len(c.needs.Topics))
	return c.absent(ctx, rights, absent)
}

// chunk looks at some topics, and returns those that are not there.
func (c *checker) chunk(ctx context.Context, rights lacked, some []target.Destination) (absent []string, err error) {
	byName := map[string]target.Destination{}
	for _, d := range some {
		byName[d.Name] = d
	}
	found, err := c.describe(ctx, slices.Collect(maps.Keys(byName)))
	if err != nil {
		return nil, err
	}
	there := map[string]*kmsg.MetadataResponseTopic{}
	for i := range found {
		m := &found[i]
		if m.Topic == nil {
			return nil, kafkago.NetworkException
		}
		switch err := codeError(m.ErrorCode); {
		case errors.Is(err, kafkago.UnknownTopicOrPartition):
			absent = append(absent, *m.Topic)
		case errors.Is(err, kafkago.TopicAuthorizationFailed):
			rights.add(*m.Topic, append([]kmsg.ACLOperation{kmsg.ACLOperationCreate}, ofData...)...)
		case errors.Is(err, kafkago.InvalidTopic):
			c.fatal("", "Kafka would not make the topic %s: %v", *m.Topic, err)
		case err == nil:
			rights.add(*m.Topic, missing(m, ofData)...)
			there[*m.Topic] = m
		}
	}
	if len(there) == 0 {
		return absent, nil
	}
	names := slices.Sorted(maps.Keys(there))
	configs, err := c.client.describeConfigs(ctx, anyBroker, kmsg.ConfigResourceTypeTopic, names...)
	if err != nil {
		return nil, err
	}
	for i := range configs { // of one that may not be seen there are no values
		if name := configs[i].ResourceName; there[name] != nil {
			c.topic(byName[name], there[name], valuesOf(&configs[i]))
		}
	}
	return absent, nil
}

// absent looks at what becomes of topics that are not there yet.
func (c *checker) absent(ctx context.Context, rights lacked, names []string) error {
	if len(names) == 0 {
		return nil
	}
	d := c.cfg.Topics
	var commands []string
	for _, name := range names[:min(len(names), mostMended)] {
		commands = append(commands, c.fix.create(name, d))
	}
	fix := strings.Join(commands, "; ")
	if !d.AutoCreate {
		c.fatal(fix, "topic does not exist and topic.creation is off: %s", enumerated(names))
		return nil
	}
	other := len(d.Configs) > 0 || d.Partitions > 0 && c.number("num.partitions") != int(d.Partitions)
	if c.starts && other && c.broker["auto.create.topics.enable"] == "true" { // one that runs makes them soon
		c.warn(fix, "auto.create.topics.enable is on: a consumer that comes first makes a topic as the brokers have it, and not as topic.creation.default.* says: %s", enumerated(names))
	}
	var wanted []kmsg.CreateTopicsRequestTopic
	for _, name := range names {
		wanted = append(wanted, d.newTopic(name))
	}
	return c.wouldMake(ctx, rights, ofData, wanted...)
}

// wouldMake has Kafka say whether it would make topics, which it does not do.
func (c *checker) wouldMake(ctx context.Context, rights lacked, operations []kmsg.ACLOperation, topics ...kmsg.CreateTopicsRequestTopic) error {
	refused, fix := map[string][]string{}, map[string]string{} // topics, and what mends it, by the reason
	for some := range slices.Chunk(topics, topicsAtOnce) {
		req := kmsg.NewPtrCreateTopicsRequest()
		req.SetVersion(4)
		req.TimeoutMillis, req.ValidateOnly, req.Topics = int32(c.cfg.RequestTimeout.Milliseconds()*2/3), true, some
		r, err := c.client.do(ctx, c.control, req)
		if err != nil {
			return err
		}
		for _, t := range r.(*kmsg.CreateTopicsResponse).Topics {
			switch err := codeError(t.ErrorCode); {
			case err == nil, errors.Is(err, kafkago.TopicAlreadyExists), errors.Is(err, kafkago.NotController):
			case errors.Is(err, kafkago.TopicAuthorizationFailed), errors.Is(err, kafkago.ClusterAuthorizationFailed):
				rights.add(t.Topic, append([]kmsg.ACLOperation{kmsg.ACLOperationCreate}, operations...)...)
			default:
				reason := err.Error() + detail(t.ErrorMessage)
				refused[reason] = append(refused[reason], t.Topic)
				if errors.Is(err, kafkago.InvalidReplicationFactor) {
					fix[reason] = "topic.creation.default.replication.factor=" + strconv.Itoa(c.brokers)
				}
			}
		}
	}
	for _, reason := range slices.Sorted(maps.Keys(refused)) {
		c.fatal(fix[reason], "Kafka would not make the topic %s: %s", enumerated(refused[reason]), reason)
	}
	return nil
}

// topic looks at the settings of a topic that is there.
func (c *checker) topic(d target.Destination, m *kmsg.MetadataResponseTopic, values map[string]string) {
	if has, wanted := len(m.Partitions), int(c.cfg.Topics.Partitions); has < wanted {
		c.warn(c.fix.tool("kafka-topics", "--alter", "--topic", d.Name, "--partitions", strconv.Itoa(wanted)),
			"topic %s has %d partitions and not the %d of topic.creation.default.partitions, which counts for new topics; with more of them later changes of a row may go to another partition", d.Name, has, wanted)
	}
	c.replicas(m, values)
	if n, err := strconv.Atoi(values["max.message.bytes"]); err == nil && n < leastLimit {
		c.warn(c.fix.configure(d.Name, "max.message.bytes="+strconv.Itoa(defaultLimit)), "max.message.bytes of topic %s is %d: a larger row stops the connector", d.Name, n)
	}
	if !strings.Contains(values["cleanup.policy"], "compact") {
		return
	}
	if d.Keyless != "" {
		c.fatal(c.fix.configure(d.Name, "cleanup.policy=delete"),
			"topic %s has cleanup.policy=%s and takes no record without a key, and table %s has none: give it one with message.key.columns, or the topic another cleanup.policy", d.Name, values["cleanup.policy"], d.Keyless)
	}
	if !c.needs.Tombstones {
		c.warn("tombstones.on.delete=true", "topic %s has cleanup.policy=%s and tombstones.on.delete is off: rows that are deleted stay in it for ever", d.Name, values["cleanup.policy"])
	}
}

// replicas tells where a topic has fewer of them than must have a record.
func (c *checker) replicas(m *kmsg.MetadataResponseTopic, values map[string]string) {
	if len(m.Partitions) == 0 || m.Topic == nil {
		return
	}
	has := len(m.Partitions[0].Replicas)
	if least, err := strconv.Atoi(values["min.insync.replicas"]); err == nil && least > has {
		c.fatal(c.fix.configure(*m.Topic, "min.insync.replicas="+strconv.Itoa(has)),
			"min.insync.replicas of topic %s is %d, and it has %d replicas: nobody can write to it", *m.Topic, least, has)
	}
}
