package cdcd.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import cdcd.client.LargeHeaders.Digest;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Reads the objects below a connector's cdcd.large.store.url for a {@link Resolver}.
 *
 * <p>Append a connector's subdirectory to the URL to accept only its objects. Other addresses, and
 * symbolic links that leave the directory, are rejected.
 *
 * <p>Grant s3:GetObject and s3:ListBucket. Without the latter, S3 reports a missing object as
 * access denied.
 */
public final class Store {
  /** The adapter for an S3 client. */
  @FunctionalInterface
  public interface OpenObject {
    /** Opens an object for reading. Throws {@link NoSuchFileException} if it is missing. */
    InputStream open(String bucket, String key) throws IOException;
  }

  private static final Pattern URL = Pattern.compile("(?:s3://([\\w.-]+)|file://)(/.*)");
  // The characters that cdcd uses in object names, but not dots alone.
  private static final Predicate<String> KEY_SEGMENT =
      Pattern.compile("\\.*[\\w~=-][\\w.~=-]*").asMatchPredicate();
  private static final int MAX_KEY_BYTES = 1024;
  // A file channel allocates a native buffer of the size of each read.
  private static final int READ_BYTES = 1 << 18;

  private final String base;
  private final String bucket;
  private final String path;
  private final OpenObject objects;

  /** Accepts a file:// URL. */
  public Store(String url) {
    this(url, null);
  }

  /** Also accepts an s3:// URL. */
  public Store(String url, OpenObject objects) {
    base = url.replaceFirst("/+$", "") + "/";
    var match = URL.matcher(base);
    if (!match.matches() || (match.group(1) != null && objects == null)) {
      throw new IllegalArgumentException(
          "invalid store: expected file:///directory,"
              + " or s3://bucket/prefix and a function that opens objects");
    }
    bucket = match.group(1);
    path = match.group(2);
    this.objects = objects;
  }

  /** Returns the verified value that the record refers to. */
  byte[] fetch(KafkaRecord record, Digest want) {
    String address = record.value() == null ? "" : new String(record.value(), UTF_8);
    String key = address.startsWith(base) ? address.substring(base.length()) : "";
    if (key.length() > MAX_KEY_BYTES || !Stream.of(key.split("/", -1)).allMatch(KEY_SEGMENT)) {
      // The address is omitted, because it could be a row.
      throw new RecordException(
          record,
          "the reference is not below " + base + ": use the connector's cdcd.large.store.url");
    }
    try (var body = open(key)) {
      byte[] value = read(body, (int) want.size());
      if (body.read() < 0 && want.matches(value)) {
        return value;
      }
    } catch (NoSuchFileException e) {
      throw new MissingObjectException(record, address + " does not exist");
    } catch (IOException | RuntimeException e) { // each S3 client has its own exceptions
      throw new StoreException(record, "cannot read " + address + ": " + e, e);
    }
    throw new RecordException(record, address + " does not match its size or checksum");
  }

  private static byte[] read(InputStream body, int size) throws IOException {
    byte[] value = new byte[size];
    int received = 0;
    while (received < size) {
      int n = body.read(value, received, Math.min(READ_BYTES, size - received));
      if (n < 0) {
        throw new IOException("received " + received + " of " + size + " bytes");
      }
      received += n;
    }
    return value;
  }

  private InputStream open(String key) throws IOException {
    if (bucket != null) {
      return objects.open(bucket, path.substring(1) + key);
    }
    Path root = Path.of(path);
    if (!Files.isDirectory(root)) { // an unmounted directory is not a missing object
      throw new IOException(root + " is not a directory");
    }
    Path file = root.resolve(key).toRealPath();
    if (!file.startsWith(root.toRealPath()) || !Files.isRegularFile(file)) {
      throw new IOException("not a regular file inside the directory");
    }
    return Files.newInputStream(file);
  }
}
