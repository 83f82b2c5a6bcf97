import static java.nio.charset.StandardCharsets.UTF_8;

import cdcd.client.Change;
import cdcd.client.Decoder;
import cdcd.client.IncompleteValueException;
import cdcd.client.KafkaRecord;
import cdcd.client.Registry;
import cdcd.client.Resolver;
import cdcd.client.Store;
import java.net.URI;
import java.nio.file.NoSuchFileException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.NoSuchKeyException;

/**
 * Prints the SHA-256 checksum of the text column "body" of each change. It reads large values from
 * chunks, from S3 or from a directory.
 */
public final class Documents implements ConsumerRebalanceListener {
  private final Resolver resolver;

  private Documents(String storeUrl) {
    var s3 = S3Client.create();
    Store.OpenObject objects =
        (bucket, key) -> {
          try {
            return s3.getObject(request -> request.bucket(bucket).key(key));
          } catch (NoSuchKeyException e) {
            throw new NoSuchFileException(key);
          }
        };
    resolver = new Resolver(512 << 20, new Store(storeUrl, objects));
  }

  /** Consumes until the process is stopped. */
  public static void main(String[] args) throws NoSuchAlgorithmException {
    if (args.length != 5) {
      System.err.println("usage: Documents BROKERS GROUP TOPICS STORE_URL REGISTRY_URL");
      System.exit(1);
    }
    Map<String, Object> settings =
        Map.of(
            "bootstrap.servers", args[0],
            "group.id", args[1],
            "isolation.level", "read_committed",
            "auto.offset.reset", "earliest",
            "enable.auto.commit", "false");
    var documents = new Documents(args[3]);
    var decoder = new Decoder(new Registry(URI.create(args[4])));
    var bytes = new ByteArrayDeserializer();
    try (var consumer = new KafkaConsumer<>(settings, bytes, bytes)) {
      consumer.subscribe(List.of(args[2].split(",")), documents);
      while (true) {
        documents.poll(consumer, decoder);
      }
    }
  }

  private void poll(KafkaConsumer<byte[], byte[]> consumer, Decoder decoder)
      throws NoSuchAlgorithmException {
    for (var r : consumer.poll(Duration.ofSeconds(1))) {
      Map<String, byte[]> headers = new HashMap<>();
      r.headers().forEach(h -> headers.put(h.key(), h.value()));
      var next = new KafkaRecord(r.topic(), r.partition(), r.offset(), r.key(), r.value(), headers);
      try {
        var whole = resolver.resolve(next);
        if (whole.isPresent()) {
          print(decoder.change(whole.get()));
        }
      } catch (IncompleteValueException e) {
        // Other exceptions end the process, and a restart retries the record.
        System.err.println(e.getMessage());
      }
    }
    Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
    for (var entry : resolver.offsets().entrySet()) {
      var partition = new TopicPartition(entry.getKey().topic(), entry.getKey().partition());
      offsets.put(partition, new OffsetAndMetadata(entry.getValue()));
    }
    consumer.commitAsync(offsets, null);
  }

  private static void print(Change change) throws NoSuchAlgorithmException {
    String body = change.after() != null && change.after().get("body") instanceof String s ? s : "";
    byte[] checksum = MessageDigest.getInstance("SHA-256").digest(body.getBytes(UTF_8));
    System.out.println(change.record().topic() + " sha256=" + HexFormat.of().formatHex(checksum));
  }

  @Override
  public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
    partitions.forEach(p -> resolver.forget(p.topic(), p.partition()));
  }

  @Override
  public void onPartitionsAssigned(Collection<TopicPartition> partitions) {}
}
