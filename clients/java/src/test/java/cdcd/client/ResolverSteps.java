package cdcd.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.List;

/** Runs the steps of a scenario that use its resolver. */
final class ResolverSteps {
  private Resolver resolver = new Resolver(1);
  private JsonNode objects;

  static String expandTestdata(String text) {
    return text.replace("$TESTDATA", ScenariosTest.TESTDATA.toAbsolutePath().toString());
  }

  Void create(JsonNode step) {
    String url = expandTestdata(step.path("store").asText());
    resolver =
        new Resolver(step.get("limit").asLong(), url.isEmpty() ? null : new Store(url, this::open));
    return null;
  }

  String resolve(JsonNode step) {
    objects = step.path("objects");
    KafkaRecord whole = resolver.resolve(Runner.toRecord(step.get("record"))).orElse(null);
    if (whole == null) {
      return null;
    }
    String value = whole.value() == null ? "null" : new String(whole.value(), UTF_8);
    return whole + " from " + whole.resumeOffset() + ": " + value;
  }

  List<KafkaRecord> resolveAll(JsonNode step) {
    var records = step.get("records").valueStream().map(Runner::toRecord);
    return records.flatMap(r -> resolver.resolve(r).stream()).toList();
  }

  Void forget(JsonNode step) {
    resolver.forget(step.get("topic").asText(), 0);
    return null;
  }

  List<String> expire(JsonNode step) {
    var errors = resolver.expire(Duration.ofSeconds(step.get("seconds").asLong()));
    return errors.stream().map(Exception::getMessage).sorted().toList();
  }

  List<String> offsets() {
    return resolver.offsets().entrySet().stream()
        .map(e -> e.getKey().topic() + "[" + e.getKey().partition() + "]@" + e.getValue())
        .sorted()
        .toList();
  }

  private InputStream open(String bucket, String key) throws NoSuchFileException {
    JsonNode content = objects.get(bucket + "/" + key);
    if (content == null) {
      throw new NoSuchFileException(key);
    }
    if (content.isNull()) {
      throw new IllegalStateException("unavailable");
    }
    return new ByteArrayInputStream(content.asText().getBytes(UTF_8));
  }
}
