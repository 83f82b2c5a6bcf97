package cdcd.client;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/** The headers of references and parts. */
final class LargeHeaders {
  /** Added by a resolver, never by cdcd. */
  static final String RESUME = "cdcd.resume.offset";

  private static final String BACKED = "__large.message.backed.value";
  private static final String REFERENCE = "cdcd.reference";
  private static final String CHUNK = "cdcd.chunk.";
  private static final Set<String> REPLACED = Set.of(BACKED, REFERENCE, RESUME);
  private static final Pattern NUMBER = Pattern.compile("[0-9]{1,18}");
  private static final Pattern CHECKSUM = Pattern.compile("[0-9a-fA-F]{64}");
  private static final int MAX_ID_BYTES = 256;

  /** The declared size and checksum of a large value. */
  record Digest(long size, String checksum) {
    boolean matches(byte[] value) {
      return value.length == size && KeyHash.sha256(value).equals(checksum);
    }
  }

  /** The headers of one part of a chunked value. */
  record Part(Digest digest, String id, long index, long count) {
    boolean isLast() {
      return index == count - 1;
    }

    Part next() {
      return new Part(digest, id, index + 1, count);
    }
  }

  private LargeHeaders() {}

  static boolean isReference(KafkaRecord record) {
    return record.header(BACKED, "").equals("\1");
  }

  static boolean isPart(KafkaRecord record) {
    var headers = record.headers();
    return headers.get(CHUNK + "id") != null || headers.get(CHUNK + "index") != null;
  }

  static Digest parseReference(KafkaRecord record) {
    Map<String, String> fields = new HashMap<>();
    for (String pair : record.header(REFERENCE, "").split(",")) {
      String[] sides = pair.split("=", 2);
      fields.put(sides[0], sides.length == 2 ? sides[1] : "");
    }
    Digest digest = parseDigest(fields.getOrDefault("size", ""), fields.getOrDefault("sha256", ""));
    if (digest == null) {
      throw new RecordException(
          record, "invalid cdcd.reference header: expected a size and a SHA-256 checksum");
    }
    return digest;
  }

  static Part parsePart(KafkaRecord record) {
    Digest digest =
        parseDigest(record.header(CHUNK + "size", ""), record.header(CHUNK + "sha256", ""));
    byte[] id = record.headers().get(CHUNK + "id");
    long index = parseNumber(record.header(CHUNK + "index", ""));
    long count = parseNumber(record.header(CHUNK + "count", ""));
    boolean validId = id != null && id.length > 0 && id.length <= MAX_ID_BYTES;
    if (digest == null || !validId || index < 0 || index >= count) {
      throw new RecordException(
          record,
          "invalid cdcd.chunk headers:"
              + " expected an id, an index below the count, a size and a SHA-256 checksum");
    }
    return new Part(digest, new String(id, ISO_8859_1), index, count);
  }

  private static Digest parseDigest(String size, String checksum) {
    long bytes = parseNumber(size);
    return bytes >= 0 && CHECKSUM.matcher(checksum).matches()
        ? new Digest(bytes, checksum.toLowerCase(Locale.ROOT))
        : null;
  }

  /** Returns -1 unless the text is 1 to 18 digits. Adding two results cannot overflow. */
  static long parseNumber(String text) {
    return !text.isEmpty() && NUMBER.matcher(text).matches() ? Long.parseLong(text) : -1;
  }

  /** Returns a copy with the whole value, and without the headers of a reference or part. */
  static KafkaRecord resolved(KafkaRecord r, byte[] value, long resumeOffset) {
    Map<String, byte[]> headers = new LinkedHashMap<>(r.headers());
    headers.keySet().removeIf(name -> REPLACED.contains(name) || name.startsWith(CHUNK));
    if (resumeOffset < r.offset()) {
      headers.put(RESUME, Long.toString(resumeOffset).getBytes(ISO_8859_1));
    }
    return new KafkaRecord(r.topic(), r.partition(), r.offset(), r.key(), value, headers);
  }
}
