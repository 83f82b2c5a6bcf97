package simulation

import (
	"context"
	"fmt"
	"math"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// broker is a Kafka cluster whose topics have one partition. Its own client has no latency and no
// faults, so no virtual time passes during a read.
type broker struct {
	id      int
	cluster *kfake.Cluster
	client  *kgo.Client
}

// topicCopy holds the settings and the committed records of a topic.
type topicCopy struct {
	configs map[string]string
	records []*kgo.Record
}

// startBroker starts a cluster with the given topics.
func startBroker(ctx context.Context, network *network, id int, topics map[string]topicCopy) *broker {
	b := &broker{id: id}
	b.cluster = must(kfake.NewCluster(kfake.Ports(network.kafkaPorts...), kfake.ListenFn(network.Listen), kfake.ClusterID(fmt.Sprint("kafka", id)), kfake.DefaultNumPartitions(1)))
	b.client = must(kgo.NewClient(kgo.SeedBrokers(kafkaAddress), kgo.Dialer(network.Host().Dial), kgo.DisableClientMetrics(),
		kgo.ProducerBatchCompression(kgo.NoCompression()), kgo.DisableIdempotentWrite()))
	var records []*kgo.Record
	for name, topic := range topics {
		check(b.cluster.CreateTopic(name, 1, topic.configs))
		for _, r := range topic.records {
			records = append(records, &kgo.Record{Topic: name, Key: r.Key, Value: r.Value, Headers: r.Headers, Timestamp: r.Timestamp})
		}
	}
	check(b.client.ProduceSync(ctx, records...).FirstErr())
	return b
}

func (b *broker) close() {
	b.client.Close()
	b.cluster.Close()
}

// read returns the records that a read_committed consumer receives.
func (b *broker) read(ctx context.Context, topic string) []*kgo.Record {
	info := b.cluster.TopicInfo(topic)
	if info == nil {
		return nil
	}
	partition := kmsg.NewFetchRequestTopicPartition()
	partition.PartitionMaxBytes = math.MaxInt32
	request := kmsg.NewPtrFetchRequest()
	request.IsolationLevel = 1
	request.Topics = []kmsg.FetchRequestTopic{{Topic: topic, TopicID: info.TopicID, Partitions: []kmsg.FetchRequestTopicPartition{partition}}}
	response := must(request.RequestWith(ctx, b.client.Broker(int(b.cluster.LeaderFor(topic, 0)))))
	check(kerr.ErrorForCode(response.ErrorCode))
	options := kgo.ProcessFetchPartitionOpts{Topic: topic, IsolationLevel: kgo.ReadCommitted()}
	fetched, _ := kgo.ProcessFetchPartition(options, &response.Topics[0].Partitions[0], kgo.DefaultDecompressor(), nil)
	return must(fetched.Records, fetched.Err)
}

func (b *broker) copyTopics(ctx context.Context) map[string]topicCopy {
	topics := map[string]topicCopy{}
	for _, t := range must(kmsg.NewPtrMetadataRequest().RequestWith(ctx, b.client.SeedBrokers()[0])).Topics {
		configs := map[string]string{}
		for name, value := range b.cluster.TopicInfo(*t.Topic).Configs {
			configs[name] = *value
		}
		topics[*t.Topic] = topicCopy{configs, b.read(ctx, *t.Topic)}
	}
	return topics
}

// tryRead is like read for cdcd's goroutines. It returns nil if a step removes the topic or the cluster.
func (b *broker) tryRead(ctx context.Context, topic string) []*kgo.Record {
	defer func() { _ = recover() }()
	return b.read(ctx, topic)
}

// watch calls see with the records of each produce request.
func (b *broker) watch(see func(*kgo.Record)) {
	b.cluster.ControlKey(kmsg.Produce.Int16(), func(request kmsg.Request) (kmsg.Response, error, bool) {
		for _, topic := range request.(*kmsg.ProduceRequest).Topics {
			for _, p := range topic.Partitions {
				batches := &kmsg.FetchResponseTopicPartition{RecordBatches: p.Records}
				decoded, _ := kgo.ProcessFetchPartition(kgo.ProcessFetchPartitionOpts{}, batches, kgo.DefaultDecompressor(), nil)
				check(decoded.Err)
				decoded.EachRecord(see)
			}
		}
		return nil, nil, false
	})
}
