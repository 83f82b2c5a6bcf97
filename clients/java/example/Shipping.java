import cdcd.client.Change;
import cdcd.client.Decoder;
import cdcd.client.Dialect;
import cdcd.client.KafkaRecord;
import cdcd.client.Table;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

/**
 * A shipping service. It keeps a read model of the shop's orders, and plans a shipment for each
 * paid one.
 */
public final class Shipping {
  private static final Table ORDERS =
      new Table(Dialect.SQLITE, "orders", List.of("id"), List.of("customer", "status"));

  private Shipping() {}

  /** Consumes until the process is stopped. */
  public static void main(String[] args) throws SQLException {
    if (args.length != 3) {
      System.err.println("usage: Shipping BROKERS TOPIC SQLITE_FILE");
      System.exit(1);
    }
    Map<String, Object> settings =
        Map.of(
            "bootstrap.servers", args[0],
            "group.id", "shipping-java",
            "isolation.level", "read_committed",
            "auto.offset.reset", "earliest",
            "enable.auto.commit", "false");
    var bytes = new ByteArrayDeserializer();
    var decoder = new Decoder();
    try (var db = DriverManager.getConnection("jdbc:sqlite:" + args[2]);
        var consumer = new KafkaConsumer<>(settings, bytes, bytes)) {
      prepare(db);
      consumer.subscribe(List.of(args[1]));
      while (true) {
        for (var r : consumer.poll(Duration.ofSeconds(1))) {
          Map<String, byte[]> headers = new HashMap<>();
          r.headers().forEach(h -> headers.put(h.key(), h.value()));
          var record =
              new KafkaRecord(r.topic(), r.partition(), r.offset(), r.key(), r.value(), headers);
          handle(db, decoder.change(record));
        }
        consumer.commitAsync();
      }
    }
  }

  private static void prepare(Connection db) throws SQLException {
    db.setAutoCommit(false);
    try (var statement = db.createStatement()) {
      statement.execute(
          "CREATE TABLE IF NOT EXISTS orders (id BIGINT PRIMARY KEY,"
              + " customer TEXT, status TEXT, cdcd_revision BIGINT NOT NULL)");
      statement.execute(
          "CREATE TABLE IF NOT EXISTS shipments (order_id BIGINT PRIMARY KEY, request_id TEXT)");
    }
    ORDERS.install(db);
    ORDERS.purge(db, Duration.ofDays(14));
    db.commit();
  }

  /** Writes the read model and the service's own table in one transaction. */
  private static void handle(Connection db, Change change) throws SQLException {
    try (var ship = db.prepareStatement("INSERT OR IGNORE INTO shipments VALUES (?, ?)")) {
      boolean applied = ORDERS.apply(db, change);
      if (applied && change.after() != null && "paid".equals(change.after().get("status"))) {
        ship.setObject(1, change.after().get("id"));
        ship.setString(2, change.context().get("requestId"));
        ship.executeUpdate();
      }
      db.commit();
      System.out.println(change.record() + (applied ? " applied" : " skipped"));
    } catch (SQLException | RuntimeException e) {
      db.rollback();
      throw e;
    }
  }
}
