package bench

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/kversion"
	"golang.org/x/sync/errgroup"
)

// onlyCommit is the bound of a steady load with one transactional ID.
const onlyCommit = "only-commit"

// committer only commits Kafka transactions, each with the rows that are due and a state record.
// Unlike a connector, it has no database and knows the next rows. It adds their partitions in
// advance, on a connection without a delay.
type committer struct {
	*load

	direct, delayed *kgo.Client
	topic           kadm.TopicDetail // the last partition receives the state records
	coordinator     int
	producer        int64
	epoch           int16
}

// commitOnly measures a committer.
func (r *rig) commitOnly(t *testing.T, rate int, n network) measures {
	t.Helper()
	name := r.newName()
	r.kafka.createTopics(t, partitions+1, name)
	defer r.kafka.DeleteTopics(t, name)
	topics, err := r.kafka.admin.ListTopics(t.Context(), name)
	if err != nil {
		t.Fatal(err)
	}
	from := r.kafka.endOffsets(t, name)
	delete(from[name], partitions)
	c := &committer{
		load: r.newLoad(t, from, rate), topic: topics[name],
		direct: newRawClient(t, r.kafka.Brokers()), delayed: newRawClient(t, r.brokerAddrs(n)),
	}
	defer c.consumer.Close()
	defer c.direct.Close()
	defer c.delayed.Close()
	c.initProducer(t)
	c.write = c.commitRows
	c.run(t, scaled(rate))
	m, _, _ := c.measure(t, scaled(steadySeconds*rate), nil)
	return m
}

// newRawClient returns a client with the request versions of cdcd.
func newRawClient(t *testing.T, brokers []string) *kgo.Client {
	t.Helper()
	versions := kversion.V4_0_0()
	versions.SetMaxKeyVersion(kmsg.AddPartitionsToTxn.Int16(), 3)
	client, err := kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.MaxVersions(versions))
	if err != nil {
		t.Fatal(err)
	}
	return client
}

func (c *committer) initProducer(t *testing.T) {
	t.Helper()
	req := kmsg.NewPtrInitProducerIDRequest()
	req.TransactionalID, req.TransactionTimeoutMillis = &c.topic.Topic, 60_000
	shard := c.direct.RequestSharded(t.Context(), req)[0]
	if shard.Err != nil {
		t.Fatal(shard.Err)
	}
	resp := shard.Resp.(*kmsg.InitProducerIDResponse)
	if err := kerr.ErrorForCode(resp.ErrorCode); err != nil {
		t.Fatal(err)
	}
	c.coordinator, c.producer, c.epoch = int(shard.Meta.NodeID), resp.ProducerID, resp.ProducerEpoch
}

func (c *committer) commitRows(ctx context.Context, n int) error {
	const lookahead = 20 * time.Millisecond // longer than an addition takes
	for next := 0; next < n; {
		added, end := map[int32]bool{partitions: true}, next
		for ; end == next || (end < n && time.Until(c.dueTime(end)) < lookahead); end++ {
			added[int32(end%partitions)] = true
		}
		if err := c.addPartitions(ctx, slices.Collect(maps.Keys(added))); errors.Is(err, kerr.ConcurrentTransactions) {
			time.Sleep(2 * time.Millisecond)
			continue
		} else if err != nil {
			return err
		}
		time.Sleep(time.Until(c.dueTime(next)))
		rows := map[int32][]int{partitions: {next}}
		for ; next < end && time.Until(c.dueTime(next)) <= 0; next++ {
			rows[int32(next%partitions)] = append(rows[int32(next%partitions)], next)
		}
		if err := errors.Join(c.produce(ctx, rows), c.commit(ctx)); err != nil {
			return err
		}
	}
	return nil
}

func (c *committer) addPartitions(ctx context.Context, indexes []int32) error {
	req := &kmsg.AddPartitionsToTxnRequest{
		TransactionalID: c.topic.Topic, ProducerID: c.producer, ProducerEpoch: c.epoch,
		Topics: []kmsg.AddPartitionsToTxnRequestTopic{{Topic: c.topic.Topic, Partitions: indexes}},
	}
	resp, err := req.RequestWith(ctx, c.direct.Broker(c.coordinator))
	if err != nil {
		return err
	}
	return kerr.ErrorForCode(resp.Topics[0].Partitions[0].ErrorCode)
}

// produce sends the rows of each partition, with one request per leader.
func (c *committer) produce(ctx context.Context, rows map[int32][]int) error {
	byLeader := map[int32][]kmsg.ProduceRequestTopicPartition{}
	for index, ids := range rows {
		leader := c.topic.Partitions[index].Leader
		byLeader[leader] = append(byLeader[leader], kmsg.ProduceRequestTopicPartition{Partition: index, Records: c.encodeRows(ids)})
	}
	var g errgroup.Group
	for leader, batches := range byLeader {
		g.Go(func() error {
			req := &kmsg.ProduceRequest{
				TransactionID: &c.topic.Topic, Acks: -1, TimeoutMillis: 10_000,
				Topics: []kmsg.ProduceRequestTopic{{Topic: c.topic.Topic, Partitions: batches}},
			}
			resp, err := req.RequestWith(ctx, c.delayed.Broker(int(leader)))
			if err != nil {
				return err
			}
			for _, p := range resp.Topics[0].Partitions {
				err = errors.Join(err, kerr.ErrorForCode(p.ErrorCode))
			}
			return err
		})
	}
	return g.Wait()
}

// encodeRows returns an uncompressed batch whose records are about as large as cdcd's compressed ones.
func (c *committer) encodeRows(ids []int) []byte {
	const transactional = 0x10
	b := kmsg.RecordBatch{Attributes: transactional, ProducerID: c.producer, ProducerEpoch: c.epoch, NumRecords: int32(len(ids))}
	for i, id := range ids {
		value := fmt.Appendf(nil, `{"after":{"id":%d,"note":%q}}`, c.firstID+id, strings.Repeat("x", 500))
		b.Records = append(b.Records, encodeRecord(&kgo.Record{Value: value}, i)...)
	}
	return encodeBatch(&b)
}

func (c *committer) commit(ctx context.Context) error {
	req := &kmsg.EndTxnRequest{TransactionalID: c.topic.Topic, ProducerID: c.producer, ProducerEpoch: c.epoch, Commit: true}
	resp, err := req.RequestWith(ctx, c.delayed.Broker(c.coordinator))
	if err != nil {
		return err
	}
	c.producer, c.epoch = resp.ProducerID, resp.ProducerEpoch
	return kerr.ErrorForCode(resp.ErrorCode)
}
