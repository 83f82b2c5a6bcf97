// Calls Pulsar's Java client. The arguments are the service URL, a method below, and its arguments.
import static java.util.concurrent.TimeUnit.MILLISECONDS
import static java.util.concurrent.TimeUnit.MINUTES

import com.fasterxml.jackson.databind.ObjectMapper
import groovy.transform.Field
import org.apache.pulsar.client.api.HashingScheme
import org.apache.pulsar.client.api.Message
import org.apache.pulsar.client.api.MessageId
import org.apache.pulsar.client.api.PulsarClient
import org.apache.pulsar.client.api.SubscriptionInitialPosition
import org.apache.pulsar.client.api.SubscriptionType
import org.apache.pulsar.client.impl.RoundRobinPartitionMessageRouterImpl
import org.apache.pulsar.client.impl.TopicMetadataImpl
import org.apache.pulsar.common.naming.TopicName

@Field PulsarClient client
@Field Map readers = [:]
@Field Map consumers = [:]

Map describe(Message m) {
  [Key: m.getKey(), Value: m.getData(), Properties: m.getProperties(), Partition: TopicName.getPartitionIndex(m.getTopicName())]
}

// Returns the messages that were stored since the previous call.
List read(String topic) {
  readers[topic] ?= client.getPartitionsForTopic(topic, true).get().collect {
    client.newReader().topic(it).startMessageId(MessageId.earliest).create()
  }
  def messages = []
  for (reader in readers[topic]) {
    while (reader.hasMessageAvailable()) {
      def m = reader.readNext(1, MINUTES)
      def metadata = m.getMessageBuilder()
      messages << describe(m) + [
        Compression: metadata.getCompression().name(),
        Chunks: metadata.hasNumChunksFromMsg() ? metadata.getNumChunksFromMsg() : 0,
      ]
    }
  }
  messages
}

// Opens a Key_Shared subscription with two consumers.
void subscribe(String topic) {
  consumers[topic] = (0..1).collect {
    client.newConsumer().topic(topic).subscriptionName('test').subscriptionType(SubscriptionType.Key_Shared)
      .subscriptionInitialPosition(SubscriptionInitialPosition.Earliest).subscribe()
  }
}

// Returns the consumers' pending messages, each with the partition that a Java producer would choose.
List receive(String topic, String scheme, String partitions) {
  def router = new RoundRobinPartitionMessageRouterImpl(HashingScheme.valueOf(scheme), 0, true, 1)
  def metadata = new TopicMetadataImpl(partitions as int)
  def messages = []
  consumers[topic].eachWithIndex { consumer, i ->
    for (def m; (m = consumer.receive(1, MILLISECONDS)) != null;) {
      messages << describe(m) + [Consumer: i, JavaPartition: router.choosePartition(m, metadata)]
      consumer.acknowledgeAsync(m)
    }
  }
  messages
}

@Field ObjectMapper mapper = new ObjectMapper()
client ?= PulsarClient.builder().serviceUrl(args[0]).build()
mapper.writeValueAsString(invokeMethod(args[1], args.drop(2)))
