package incremental

import (
	"context"
	"strconv"

	"go.uber.org/zap"

	"cdcd/connector/config"
	"cdcd/connector/signal"
	"cdcd/sink/kafka"
)

// consumeTopic reads signals from a Kafka topic into c.Inbox, starting at the given offset.
// Without a stored offset it starts at the beginning of the topic, as Debezium does.
//
// Each signal is applied exactly once, because the next offset is committed together with the
// signal's effect. Debezium instead commits the offset before applying the signal.
//
// Only the first partition is read. A record is addressed to this connector if its key equals
// topic.prefix.
// Source: KafkaSignalChannel.
func (c *Channels) consumeTopic(ctx context.Context, t config.SignalTopic, from int64) {
	f := &topicChannel{topic: t, next: from, send: c.Inbox.Put, healthLogger: newHealthLogger(ctx, c.Logger.With(zap.String("topic", t.Name)))}
	r, err := c.OpenTopic(t, c.Logger)
	if err != nil { // unexpected, because the configuration was validated
		f.reportHealth(err)
		return
	}
	defer r.Close()
	f.reader = r
	c.pollLoop(ctx, f.poll)
}

// topicChannel reads signals from a Kafka topic.
type topicChannel struct {
	topic  config.SignalTopic
	next   int64 // the next offset to read
	reader *kafka.Reader
	send   func(context.Context, Request) error
	healthLogger
}

// poll reads the available records. It never sends a signal twice, even after an error.
func (c *topicChannel) poll(ctx context.Context) {
	for ctx.Err() == nil {
		from := c.next
		next, err := c.reader.Read(ctx, from, c.topic.Wait, func(offset int64, key, value []byte) error {
			return c.handleRecord(ctx, offset, key, value)
		})
		if ctx.Err() == nil {
			c.reportHealth(err)
		}
		if err != nil || next == from {
			return
		}
		c.next = next
	}
}

// handleRecord sends the signal in a record if it is addressed to this connector.
func (c *topicChannel) handleRecord(ctx context.Context, offset int64, key, value []byte) error {
	if string(key) != c.topic.Key || len(value) == 0 {
		return nil
	}
	s, err := signal.ParseMessage(value)
	if err != nil {
		c.log.Warn("ignoring an invalid signal", zap.Int64("offset", offset), zap.Error(err))
		return nil
	}
	s = withID(s, c.topic.Name+" "+strconv.FormatInt(offset, 10))
	if err := c.send(ctx, Request{Signal: s, Next: offset + 1}); err != nil {
		return err
	}
	c.next = offset + 1
	return nil
}

// KafkaTopics returns a function that opens signal topics with the given Kafka settings. A
// connector's properties can select a different Kafka cluster.
func KafkaTopics(base kafka.Config) TopicOpener {
	return func(t config.SignalTopic, log *zap.Logger) (*kafka.Reader, error) {
		c := t.Apply(base)
		c.Logger = log
		return kafka.NewReader(c, t.Name)
	}
}
