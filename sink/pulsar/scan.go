package pulsar

import (
	"cmp"
	"context"
	"math"
	"strings"
	"time"

	"go.uber.org/zap"
)

// Scan calls visit for each retained message that cdcd has written to a topic, one partition after
// another. A value is valid only during the call. Chunked messages are unsupported.
func (t Target) Scan(ctx context.Context, topic string, visit func(published time.Time, value []byte) error) error {
	topic, err := t.Config.topicName(topic)
	if err != nil {
		return err
	}
	c, err := dial(ctx, t.Config, cmp.Or(t.Logger, zap.NewNop()), nil)
	if err != nil {
		return err
	}
	defer c.Close()
	partitions, err := c.TopicPartitions(topic)
	for i := 0; i < len(partitions) && err == nil; i++ {
		err = t.scanPartition(ctx, c.tokens, partitions[i], visit)
	}
	return err
}

func (t Target) scanPartition(ctx context.Context, tokens *tokenSource, name string, visit func(time.Time, []byte) error) error {
	conn, err := dialTopic(ctx, t.Config, tokens, name)
	if err != nil {
		return err
	}
	defer conn.close()
	defer context.AfterFunc(ctx, conn.close)()
	r := &reader{probe: conn, topic: name, name: productPrefix + "scan"}
	decoder := entryDecoder{maxBatchBytes: r.maxMessageSize}
	e, err := r.seek(ctx, entryID{-1, -1}, math.MaxInt32)
	for ; e != nil; e, err = r.next() {
		if strings.HasPrefix(e.producer(), productPrefix) {
			err = decoder.decodeValues(e, func(_ protoMessage, value []byte) error { return visit(e.publishTime(), value) })
		}
		if err != nil || !e.id.before(r.end) {
			break
		}
	}
	return err
}
