package cdcd.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import com.fasterxml.jackson.databind.JsonNode;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.StringJoiner;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.function.UnaryOperator;

/** Runs the steps of a scenario. Results have the types of parsed JSON. */
final class Runner {
  private final JsonNode scenario;
  private final Decoder decoder;
  private final Path file;
  private final Dialect dialect;
  private final Map<String, Table> tables = new HashMap<>();
  private final ResolverSteps resolver = new ResolverSteps();

  Runner(JsonNode scenario, Decoder decoder, Path file) {
    this.scenario = scenario;
    this.decoder = decoder;
    this.file = file;
    dialect = Dialect.valueOf(scenario.path("dialect").asText("sqlite").toUpperCase(Locale.ROOT));
    newTables();
  }

  Object run(JsonNode step) throws Exception {
    String kind = step.get("do").asText();
    return switch (kind) {
      case "decode" -> decode(step);
      case "assemble" -> assemble(step);
      case "consume" -> consume(step);
      case "resolver" -> resolver.create(step);
      case "resolve" -> resolver.resolve(step);
      case "forget" -> resolver.forget(step);
      case "expire" -> resolver.expire(step);
      case "offsets" -> resolver.offsets();
      default -> transaction(kind, step);
    };
  }

  static KafkaRecord toRecord(JsonNode r) {
    Map<String, byte[]> headers = new HashMap<>();
    r.path("headers").forEachEntry((name, value) -> headers.put(name, bytes(value)));
    return new KafkaRecord(
        r.get("topic").asText(),
        r.path("partition").asInt(),
        r.path("offset").asLong(),
        bytes(r.path("key")),
        bytes(r.path("value")),
        r.has("headers") ? headers : null);
  }

  private static byte[] bytes(JsonNode node) {
    String text = node.textValue();
    if (text == null) {
      return null;
    }
    return text.startsWith("base64:")
        ? Base64.getDecoder().decode(text.substring("base64:".length()))
        : ResolverSteps.expandTestdata(text).getBytes(UTF_8);
  }

  private static List<String> strings(JsonNode list) {
    return list.valueStream().map(JsonNode::asText).toList();
  }

  private static Future<Object> spawn(Callable<Object> work) {
    var task = new FutureTask<>(work);
    new Thread(task).start();
    return task;
  }

  private static UnaryOperator<Object> conversion(JsonNode column) {
    return switch (column.path("as").asText()) {
      case "bytes" -> text -> Base64.getDecoder().decode((String) text);
      case "float32" -> n -> (double) ((Number) n).floatValue();
      case "float64" -> n -> ((Number) n).doubleValue();
      default -> column.has("double") ? n -> 2 * (Long) n : null;
    };
  }

  private void newTables() {
    for (var entry : scenario.path("tables").properties()) {
      JsonNode t = entry.getValue();
      String name = t.get("name").asText();
      var table = new Table(dialect, name, strings(t.get("key")), strings(t.get("columns")));
      for (JsonNode c : t.path("mapped")) {
        table = table.withColumn(c.get("name").asText(), c.get("source").asText(), conversion(c));
      }
      tables.put(
          entry.getKey(), t.has("schema") ? table.withSchema(t.get("schema").asText()) : table);
    }
  }

  private Connection connect() throws SQLException {
    JsonNode s = scenario.path("server");
    String address =
        s.path("host").asText() + ":" + s.path("port") + "/" + s.path("database").asText();
    Connection db =
        DriverManager.getConnection(
            url(address), s.path("user").asText(), s.path("password").asText());
    db.setAutoCommit(false);
    return db;
  }

  private String url(String address) {
    return switch (dialect) {
      case SQLITE -> "jdbc:sqlite:" + file + "?busy_timeout=60000&synchronous=OFF";
      case MYSQL -> "jdbc:mysql://" + address + "?sslMode=DISABLED";
      case POSTGRES -> "jdbc:postgresql://" + address;
    };
  }

  private Object transaction(String kind, JsonNode step) throws Exception {
    try (var db = connect();
        var statement = db.createStatement()) {
      for (String sql : strings(step.path("sql"))) {
        statement.execute(sql);
      }
      Object got;
      try {
        got = inTransaction(db, kind, step);
      } catch (RuntimeException e) {
        if (step.has("commit")) {
          db.commit();
        }
        throw e;
      }
      if (step.has("rollback")) {
        db.rollback();
      } else {
        db.commit();
      }
      return got;
    }
  }

  private Object inTransaction(Connection db, String kind, JsonNode step) throws Exception {
    Table table = tables.get(step.path("topic").asText("t"));
    return switch (kind) {
      case "install" -> install(db);
      case "apply" -> write(db, step.get("record"));
      case "batch" -> batch(db, table, step);
      case "stale" -> table.deleteStale(db, step.get("revision").asLong());
      case "race" -> race(db, step);
      case "purge" -> table.purge(db, Duration.ofSeconds(step.get("seconds").asLong()));
      case "switch" -> table.switchStream(db, step.get("stream").asText());
      case "query" -> query(db, step.get("query").asText());
      default -> throw new AssertionError("unknown step " + kind);
    };
  }

  private Void install(Connection db) throws SQLException {
    for (Table table : tables.values()) {
      table.install(db);
    }
    return null;
  }

  private Change change(KafkaRecord record) {
    return scenario.has("contract") ? decoder.event(record).change() : decoder.change(record);
  }

  private boolean write(Connection db, JsonNode r) throws SQLException {
    return tables.get(r.get("topic").asText()).apply(db, change(toRecord(r)));
  }

  private List<Boolean> batch(Connection db, Table table, JsonNode step) throws SQLException {
    var changes = resolver.resolveAll(step).stream().map(this::change).toList();
    var applied = table.applyAll(db, changes);
    return step.has("want") ? applied : null;
  }

  private Object race(Connection db, JsonNode step) throws Exception {
    write(db, step.get("first"));
    var second = spawn(() -> transaction("apply", step));
    Thread.sleep(100);
    db.commit();
    try {
      return second.get();
    } catch (ExecutionException e) {
      throw e.getCause() instanceof Exception cause ? cause : e;
    }
  }

  private Void consume(JsonNode step) throws Exception {
    newTables();
    var consumers = step.get("consumers").valueStream().map(r -> spawn(() -> consumer(r))).toList();
    for (var consumer : consumers) {
      consumer.get();
    }
    return null;
  }

  private Void consumer(JsonNode records) throws SQLException {
    try (var db = connect();
        var statement = db.createStatement()) {
      for (JsonNode r : records) {
        if (write(db, r)) {
          statement.execute(r.get("then").asText());
        }
        db.commit();
      }
    }
    return null;
  }

  private static List<String> query(Connection db, String sql) throws SQLException {
    List<String> lines = new ArrayList<>();
    try (var statement = db.createStatement();
        var rows = statement.executeQuery(sql)) {
      while (rows.next()) {
        var line = new StringJoiner("|");
        for (int i = 1; i <= rows.getMetaData().getColumnCount(); i++) {
          line.add(rows.getString(i));
        }
        lines.add(line.toString());
      }
    }
    return lines.stream().sorted().toList();
  }

  private Object decode(JsonNode step) throws ReflectiveOperationException {
    KafkaRecord record = toRecord(step.get("record"));
    Change change = change(record);
    Map<String, Object> got = new HashMap<>();
    for (var field : step.path("want").properties()) {
      String name = field.getKey();
      Object owner = List.of("type", "time").contains(name) ? decoder.event(record) : change;
      got.put(name, owner.getClass().getMethod(name).invoke(owner));
    }
    return describe(got);
  }

  private static Object describe(Object value) {
    if (value instanceof Map<?, ?> map) {
      Map<Object, Object> described = new HashMap<>();
      map.forEach((name, item) -> described.put(name, describe(item)));
      return described;
    } else if (value instanceof List<?> list) {
      return list.stream().map(Runner::describe).toList();
    } else if (value instanceof byte[] bytes) {
      return "bytes:" + HexFormat.of().formatHex(bytes);
    } else if (value instanceof BigDecimal number) {
      return "decimal:" + number.toPlainString();
    } else if (value instanceof Double number) {
      return "float:" + Long.toHexString(Double.doubleToLongBits(number));
    } else if (value instanceof Op op) {
      return op.name().substring(0, 1).toLowerCase(Locale.ROOT);
    }
    return value instanceof Long ? "int:" + value : value;
  }

  private List<String> assemble(JsonNode step) {
    var assembler = new Assembler(step.get("limit").asInt(), strings(step.path("only")));
    List<Transaction> done = new ArrayList<>();
    for (KafkaRecord record : resolver.resolveAll(step)) {
      done.addAll(
          record.topic().endsWith("transaction")
              ? assembler.add(decoder.boundary(record))
              : assembler.add(change(record)));
    }
    done.addAll(assembler.expire(Duration.ofHours(1)));
    List<String> lines = new ArrayList<>();
    var held = assembler.heldOffsets();
    held.forEach((p, at) -> lines.add("held " + p.topic() + "[" + p.partition() + "]@" + at));
    done.addAll(assembler.expire(Duration.ZERO));
    for (Transaction t : done) {
      var changes = t.changes().stream().map(c -> " " + describe(c.op()) + c.revision());
      lines.add(
          (t.complete() ? "complete " : "incomplete ") + t.id() + ":" + changes.collect(joining()));
    }
    return lines.stream().sorted().toList();
  }
}
