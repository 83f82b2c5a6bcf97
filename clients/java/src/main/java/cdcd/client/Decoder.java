package cdcd.client;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Reads records and detects their format. It is thread-safe. Its methods throw {@link
 * RecordException} and {@link RegistryException}.
 *
 * <p>It accepts JSON with or without schemas, Confluent's Avro, and Apicurio's Avro with the id in
 * headers. Keys and values must be structs or null. For another format, such as AWS Glue's, build
 * the Change yourself, and fill its unavailable list from the cdcd.unavailable header.
 *
 * <p>Dates and times are not converted. Without a schema, fractions become decimals, and bytes and
 * binary DECIMAL values remain base64.
 *
 * <p>With ExtractNewRecordState, delete.tombstone.handling.mode must not be drop. Inserts and
 * snapshot rows then appear as updates, unless the record has an __op field or header.
 */
public final class Decoder {
  private static final Pattern DIGITS = Pattern.compile("[0-9]{1,19}");
  private static final List<String> RESERVED = List.of("cdcd.", "__", "apicurio.");
  private static final Map<String, Op> OPS =
      Map.of("c", Op.CREATE, "u", Op.UPDATE, "d", Op.DELETE, "r", Op.READ, "t", Op.TRUNCATE);

  private final Registry registry;

  /** Reads JSON. */
  public Decoder() {
    this(null);
  }

  /** Reads JSON and Avro. */
  public Decoder(Registry registry) {
    this.registry = registry;
  }

  /** Reads a record of a table's topic. */
  public Change change(KafkaRecord record) {
    var key = read(record, "key", record.key());
    var value = envelope(record, read(record, "value", record.value()));
    Op op = OPS.get(value.get("op"));
    if (op == null) {
      throw new RecordException(record, "unknown op");
    }
    boolean alone = op == Op.TRUNCATE && value.get("transaction") == null; // no END follows
    return new Change(
        record,
        op,
        key,
        row(value.get("before")),
        row(value.get("after")),
        row(value.get("source")),
        number(record, "cdcd.revision"),
        record.header("cdcd.stream", ""),
        alone ? "" : record.header("cdcd.gtid", ""),
        number(record, "cdcd.seq"),
        context(record));
  }

  /** Reads a record of a contract's topic. */
  public Event event(KafkaRecord record) {
    Change whole = change(record); // returns the whole value as an unwrapped row
    if (record.value() == null) {
      return new Event("", 0, withRows(whole, Op.DELETE, null, null));
    }
    Map<String, Object> value =
        whole.after() == null || whole.source() != null ? Map.of() : whole.after();
    var before = row(value.get("previous"));
    var after = row(value.get("data"));
    if (!(value.get("type") instanceof String type && value.get("time") instanceof Long time)
        || (before == null && after == null)) {
      throw new RecordException(
          record, "not a contract's record in the format of JsonConverter or AvroConverter");
    }
    Op op = Op.UPDATE;
    if (after == null) {
      op = Op.DELETE;
    } else if (before == null) {
      op = type.equals("Snapshot") ? Op.READ : Op.CREATE;
    }
    return new Event(type, time, withRows(whole, op, before, after));
  }

  private static Change withRows(
      Change c, Op op, Map<String, Object> before, Map<String, Object> after) {
    return new Change(
        c.record(),
        op,
        c.key(),
        before,
        after,
        null,
        c.revision(),
        c.stream(),
        "",
        c.seq(),
        c.context());
  }

  /** Reads a record of the transaction topic. */
  public Boundary boundary(KafkaRecord record) {
    var value = read(record, "value", record.value());
    Object status = value == null ? null : value.get("status");
    if (!"BEGIN".equals(status) && !"END".equals(status)) {
      throw new RecordException(record, "neither BEGIN nor END");
    }
    Map<String, Long> counts = new HashMap<>();
    if (value.get("data_collections") instanceof List<?> tables) {
      for (Object item : tables) {
        if (!(item instanceof Map<?, ?> table && table.get("event_count") instanceof Long count)) {
          throw new RecordException(record, "neither BEGIN nor END");
        }
        counts.put(String.valueOf(table.get("data_collection")), count);
      }
    }
    String transaction = record.header("cdcd.gtid", "");
    if (transaction.isEmpty()) {
      throw new RecordException(record, "no header cdcd.gtid: set cdcd.event.headers=true");
    }
    return new Boundary(record, transaction, "END".equals(status), counts);
  }

  private Map<String, Object> read(KafkaRecord record, String side, byte[] data) {
    if (side.equals("value") && (LargeHeaders.isReference(record) || LargeHeaders.isPart(record))) {
      throw new RecordException(
          record, "the value is a reference or a part: pass each record through a Resolver first");
    }
    try {
      Object value = data == null ? null : parse(record, side, data);
      if (value != null && row(value) == null) {
        throw new IOException("not a struct");
      }
      return row(value);
    } catch (IOException e) {
      throw new RecordException(record, side + ": " + e.getMessage());
    }
  }

  private Object parse(KafkaRecord record, String side, byte[] data) throws IOException {
    for (String kind : List.of("globalId", "contentId")) {
      byte[] id = record.headers().get("apicurio." + side + "." + kind);
      if (id != null && id.length == 8) {
        return avro("/ids/" + kind + "s/" + ByteBuffer.wrap(id).getLong(), data);
      }
    }
    if (data.length >= 5 && data[0] == 0) {
      int id = ByteBuffer.wrap(data).getInt(1);
      return avro("/schemas/ids/" + id, Arrays.copyOfRange(data, 5, data.length));
    }
    return ConnectJson.read(data);
  }

  private Object avro(String path, byte[] data) throws IOException {
    if (registry == null) {
      throw new IOException("Avro needs a decoder with a registry");
    }
    return ConnectAvro.read(registry.schema(path), data);
  }

  /**
   * Wraps tombstones and unwrapped rows in an envelope. An existing envelope is recognized by its
   * struct fields, because a row's columns may have the same names.
   */
  private static Map<String, Object> envelope(KafkaRecord record, Map<String, Object> value) {
    if (value == null) {
      return Map.of("op", "d");
    }
    if (value.get("op") != null
        && Stream.of("source", "before", "after").anyMatch(n -> value.get(n) instanceof Map)) {
      return value;
    }
    if (value.containsKey("iodebeziumop")
        || (value.containsKey("schemaId") && value.get("payload") instanceof Map)) {
      throw new RecordException(
          record, "unsupported converter: use JsonConverter or AvroConverter");
    }
    String op =
        value.get("__op") instanceof String s ? s : record.header("__op", "u").replace("\"", "");
    if (String.valueOf(value.remove("__deleted")).equals("true") || op.equals("d")) {
      return Map.of("op", "d", "before", value);
    }
    return Map.of("op", op, "after", value);
  }

  @SuppressWarnings("unchecked") // ConnectJson and ConnectAvro create no other map types
  private static Map<String, Object> row(Object value) {
    return value instanceof Map ? (Map<String, Object>) value : null;
  }

  private static long number(KafkaRecord record, String header) {
    String text = record.header(header, "0");
    long number = DIGITS.matcher(text).matches() ? Long.parseUnsignedLong(text) : -1;
    if (number < 0) {
      throw new RecordException(record, "header " + header + " is not a number");
    }
    return number;
  }

  private static Map<String, String> context(KafkaRecord record) {
    Map<String, String> context = new HashMap<>();
    for (String name : record.headers().keySet()) {
      String text = record.header(name, null);
      if (text != null && RESERVED.stream().noneMatch(name::startsWith)) {
        context.put(name, text);
      }
    }
    return context;
  }
}
