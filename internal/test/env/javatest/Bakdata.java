import java.security.MessageDigest;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Properties;
import org.apache.kafka.clients.consumer.KafkaConsumer;

/** Consumes the topics in the arguments with the properties on standard input. */
public final class Bakdata {
  private Bakdata() {}

  /** Prints the checksum of each deserialized value until the process is stopped. */
  public static void main(String[] topics) throws Exception {
    var properties = new Properties();
    properties.load(System.in);
    var sha256 = MessageDigest.getInstance("SHA-256");
    try (var consumer = new KafkaConsumer<byte[], byte[]>(properties)) {
      consumer.subscribe(List.of(topics));
      while (true) {
        for (var r : consumer.poll(Duration.ofSeconds(1))) {
          String checksum =
              r.value() == null ? "null" : HexFormat.of().formatHex(sha256.digest(r.value()));
          System.out.println(r.topic() + " sha256=" + checksum);
        }
      }
    }
  }
}
