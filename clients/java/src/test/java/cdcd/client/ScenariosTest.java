package cdcd.client;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;

/** Runs the scenarios that clients/testdata/README.md describes. */
class ScenariosTest {
  static final Path TESTDATA = Path.of(System.getProperty("basedir", "."), "../testdata");
  private static final JsonMapper JSON = new JsonMapper();
  private static final HttpClient HTTP = HttpClient.newHttpClient();
  private static final Map<String, Class<? extends Exception>> ERRORS =
      Map.of(
          "record", RecordException.class,
          "registry", RegistryException.class,
          "stream", StreamMismatchException.class,
          "store", StoreException.class,
          "missing", MissingObjectException.class,
          "incomplete", IncompleteValueException.class,
          "full", BufferFullException.class,
          "", IllegalStateException.class);

  private static HttpServer registry;
  private static String registryUrl;

  @BeforeAll
  static void startRegistry() throws IOException {
    JsonNode answers = JSON.readTree(TESTDATA.resolve("registry.json").toFile());
    System.setProperty("sun.net.httpserver.nodelay", "true");
    registry = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    registry.createContext(
        "/",
        exchange -> {
          JsonNode answer = answers.get(exchange.getRequestURI().getPath());
          String token = exchange.getRequestHeaders().getFirst("Authorization");
          exchange.sendResponseHeaders(
              answer != null && "Bearer test".equals(token) ? 200 : 404, 0);
          JSON.writeValue(exchange.getResponseBody(), answer);
        });
    registry.start();
    registryUrl = "http://127.0.0.1:" + registry.getAddress().getPort();
  }

  @AfterAll
  static void stopRegistry() {
    registry.stop(0);
  }

  private static Decoder decoder(String url) {
    return url.isEmpty()
        ? new Decoder()
        : new Decoder(new Registry(URI.create(url), "Bearer test", HTTP));
  }

  @TestFactory
  List<DynamicTest> scenarios(@TempDir Path temp) throws IOException {
    Path folder = TESTDATA.resolve(System.getenv().getOrDefault("CDCD_SCENARIOS", "scenarios"));
    List<DynamicTest> tests = new ArrayList<>();
    for (var file : folder.toFile().listFiles()) {
      for (JsonNode scenario : JSON.readTree(file)) {
        Path db = temp.resolve(tests.size() + ".db");
        tests.add(DynamicTest.dynamicTest(scenario.get("name").asText(), () -> run(scenario, db)));
      }
    }
    return tests;
  }

  private static void run(JsonNode scenario, Path db) {
    var runner = new Runner(scenario, decoder(scenario.path("registry").asText(registryUrl)), db);
    int index = 0;
    for (JsonNode step : scenario.get("steps")) {
      String place = scenario.get("name") + ", step " + index++;
      if (step.has("error")) {
        var kind = ERRORS.get(step.path("kind").asText());
        String message = assertThrows(kind, () -> runner.run(step), place).getMessage();
        assertTrue(
            message.contains(step.get("error").asText()) && !message.contains("secret"),
            place + ": " + message);
      } else {
        Object got = assertDoesNotThrow(() -> runner.run(step), place);
        assertEquals(JSON.convertValue(step.get("want"), Object.class), got, place);
      }
    }
  }

  @Test
  void damagedRecordsThrowOnlyOurExceptions() throws IOException {
    var decoder = decoder(registryUrl);
    var random = new Random(1);
    JsonNode scenarios = JSON.readTree(TESTDATA.resolve("scenarios/decoder.json").toFile());
    for (JsonNode seed : scenarios.findValues("record")) {
      for (int i = 0; i < 50 && !seed.path("value").asText().isEmpty(); i++) {
        KafkaRecord record = Runner.toRecord(seed);
        record.value()[random.nextInt(record.value().length)] = (byte) random.nextInt();
        try {
          decoder.change(record);
        } catch (RecordException | RegistryException e) {
          assertFalse(e.getMessage().contains("secret"));
        }
      }
    }
  }

  @Test
  void autoCommitIsRefused() throws SQLException {
    try (var db = DriverManager.getConnection("jdbc:sqlite::memory:")) {
      var ledger = new Ledger(Dialect.SQLITE, "items");
      ledger.install(db);
      assertThrows(IllegalStateException.class, () -> ledger.switchStream(db, "a/shop"));
    }
  }
}
