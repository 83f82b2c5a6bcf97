package cdcd.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Map;

/** A Kafka record, from any client. The key, the value and the values of headers may be null. */
public record KafkaRecord(
    String topic,
    int partition,
    long offset,
    byte[] key,
    byte[] value,
    Map<String, byte[]> headers) {
  /** Replaces null headers with an empty map. */
  public KafkaRecord {
    headers = headers == null ? Map.of() : headers;
  }

  /** Returns the record's topic, partition and offset, but none of its content. */
  @Override
  public String toString() {
    return topic + "[" + partition + "]@" + offset;
  }

  /**
   * Returns the offset to seek to in order to receive this record again. It is less than the offset
   * if a {@link Resolver} joined the record from parts, or found it between another value's parts.
   */
  public long resumeOffset() {
    long resume = LargeHeaders.parseNumber(header(LargeHeaders.RESUME, ""));
    return resume < 0 ? offset : Math.min(resume, offset);
  }

  String header(String name, String fallback) {
    byte[] bytes = headers.get(name);
    return bytes == null ? fallback : new String(bytes, UTF_8);
  }
}
