package cdcd.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.math.BigDecimal;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.HexFormat;
import java.util.TreeSet;

/** The hash that identifies a row. The Go, Java and Python clients compute the same value. */
final class KeyHash {
  private KeyHash() {}

  /** Hashes the key's values, because its bytes depend on the schema and the format. */
  static String of(Change change) {
    if (change.key() == null || change.key().isEmpty()) {
      throw new RecordException(
          change.record(), "no key: give the table a primary key, or set message.key.columns");
    }
    var all = new StringBuilder();
    for (String name : new TreeSet<>(change.key().keySet())) {
      all.append(sized(name))
          .append(change.key().get(name) == null ? "-" : sized(text(change, name)));
    }
    return sha256(all.toString().getBytes(UTF_8));
  }

  static String ofPair(String first, String second) {
    return sha256((first + '\0' + second).getBytes(UTF_8));
  }

  static String sha256(byte[] data) {
    try {
      byte[] hash = MessageDigest.getInstance("SHA-256").digest(data);
      return HexFormat.of().formatHex(hash);
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError("every Java has SHA-256", e);
    }
  }

  private static String text(Change change, String name) {
    Object value = change.key().get(name);
    if (value instanceof String || value instanceof Long) {
      return value.toString();
    }
    if (value instanceof byte[] bytes) {
      return Base64.getEncoder().encodeToString(bytes);
    }
    if (value instanceof Boolean flag) {
      return flag ? "1" : "0";
    }
    if (value instanceof Double number && Double.isFinite(number)) {
      return new BigDecimal(number).toPlainString();
    }
    if (value instanceof BigDecimal number) {
      return number.stripTrailingZeros().toPlainString();
    }
    throw new RecordException(change.record(), "key column " + name + " is not a scalar");
  }

  private static String sized(String text) {
    return text.getBytes(UTF_8).length + ":" + text;
  }
}
