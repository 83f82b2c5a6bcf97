import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import groovy.lang.GroovyShell;
import groovy.lang.Script;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.data.ConnectSchema;
import org.apache.kafka.connect.data.Field;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaAndValue;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.header.ConnectHeaders;
import org.apache.kafka.connect.header.Header;
import org.apache.kafka.connect.json.JsonConverter;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.storage.Converter;
import org.apache.kafka.connect.storage.HeaderConverter;
import org.apache.kafka.connect.storage.SimpleHeaderConverter;
import org.apache.kafka.connect.transforms.Transformation;
import org.apache.kafka.connect.transforms.predicates.Predicate;

/** Reads JSON requests from stdin and writes responses to stdout, one per line. */
public final class Oracle {
  private final ObjectMapper mapper = new ObjectMapper();
  private final JsonConverter reader = new JsonConverter(false);
  private final Map<String, Script> scripts = new HashMap<>();

  private Oracle() {
    reader.configure(Map.of("replace.null.with.default", "false"), false);
  }

  /** Runs until standard input ends. */
  public static void main(String[] args) throws IOException, ReflectiveOperationException {
    PrintStream out = System.out;
    System.setOut(System.err);
    Oracle oracle = new Oracle();
    var in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = in.readLine(); line != null; line = in.readLine()) {
      out.write(oracle.mapper.writeValueAsBytes(oracle.answer(oracle.mapper.readTree(line))));
      out.println();
    }
  }

  private Object answer(JsonNode request) throws IOException, ReflectiveOperationException {
    JsonNode argument = request.get("Argument");
    return switch (request.get("Method").asText()) {
      case "transform" -> transform(argument);
      case "evaluate" -> evaluate(argument);
      case "classes" -> classes();
      case "options" -> options(argument.asText());
      default -> throw new IllegalArgumentException("unknown method");
    };
  }

  @SuppressWarnings("rawtypes")
  private static List<String> classes() {
    List<String> names = new ArrayList<>();
    ServiceLoader.load(Transformation.class).stream().forEach(p -> names.add(p.type().getName()));
    ServiceLoader.load(Predicate.class).stream().forEach(p -> names.add(p.type().getName()));
    return names;
  }

  private static List<String> options(String name) throws ReflectiveOperationException {
    Object plugin = create(name);
    ConfigDef def =
        plugin instanceof Predicate<?> p ? p.config() : ((Transformation<?>) plugin).config();
    return def == null ? List.of() : new ArrayList<>(def.names());
  }

  private ObjectNode evaluate(JsonNode request) {
    ObjectNode response = mapper.createObjectNode();
    Script script =
        scripts.computeIfAbsent(request.get("Script").asText(), new GroovyShell()::parse);
    script.setProperty("args", mapper.convertValue(request.get("Args"), String[].class));
    try {
      return response.put("Value", String.valueOf(script.run()));
    } catch (Exception e) {
      return response.put("Error", describe(e));
    }
  }

  private ObjectNode transform(JsonNode request) throws IOException {
    ObjectNode response = mapper.createObjectNode();
    Map<String, String> config = new HashMap<>();
    request.get("Config").properties().forEach(e -> config.put(e.getKey(), e.getValue().asText()));
    Task task;
    try {
      task = new Task(config);
    } catch (Exception e) {
      return response.put("ConfigError", describe(e));
    }
    ArrayNode results = response.putArray("Results");
    for (JsonNode event : request.get("Events")) {
      ObjectNode result = results.addObject();
      List<SourceRecord> records = new ArrayList<>();
      try {
        for (JsonNode record : event.get("Records")) {
          records.add(read(record, event.get("OffsetEntries").asInt(), records));
        }
      } catch (RuntimeException e) {
        result.put("InputError", describe(e));
        continue;
      }
      ArrayNode written = result.putArray("Records");
      try {
        for (SourceRecord record : records) {
          task.write(record, written);
        }
      } catch (Exception | StackOverflowError | NoClassDefFoundError e) {
        result.put("Error", describe(e));
      }
    }
    return response;
  }

  /** Rebuilds the record that Debezium passes to the first transform. */
  private SourceRecord read(JsonNode record, int offsetEntries, List<SourceRecord> earlier)
      throws IOException {
    final SchemaAndValue key = read(record.get("Key"));
    SchemaAndValue value = read(record.get("Value"));
    ConnectHeaders headers = new ConnectHeaders();
    for (JsonNode header : record.path("Headers")) {
      headers.add(header.get("Name").asText(), read(header.get("Value")));
    }
    if (value.value() == null) { // a tombstone shares the headers object of its delete
      headers = (ConnectHeaders) earlier.get(earlier.size() - 1).headers();
    }
    Map<String, Integer> offset = new HashMap<>();
    for (int i = 0; i < offsetEntries; i++) {
      offset.put("entry" + i, i);
    }
    JsonNode partition = record.get("Partition");
    return new SourceRecord(Map.of("server", "p"), offset, record.get("Topic").asText(),
        partition.isNull() ? null : partition.asInt(),
        key.schema(), key.value(), value.schema(), value.value(), null, headers);
  }

  private SchemaAndValue read(JsonNode bytes) throws IOException {
    SchemaAndValue data = reader.toConnectData("", bytes.isNull() ? null : bytes.binaryValue());
    if (data.schema() == null) {
      return data;
    }
    Schema schema = withBuffers(data.schema());
    return new SchemaAndValue(schema, withBuffers(schema, data.value()));
  }

  /** Debezium uses ByteBuffer for binary columns, and byte[] for BIT values and geometries. */
  private static Schema withBuffers(Schema s) {
    if (s.type() == Schema.Type.BYTES && s.name() == null) {
      return new ConnectSchema(s.type(), s.isOptional(), withBuffers(s, s.defaultValue()), null,
          s.version(), s.doc(), s.parameters(), null, null, null);
    }
    if (!mayContainBuffers(s)) {
      return s;
    }
    List<Field> fields = new ArrayList<>();
    s.fields().forEach(f -> fields.add(new Field(f.name(), f.index(), withBuffers(f.schema()))));
    return new ConnectSchema(s.type(), s.isOptional(), null, s.name(), s.version(), s.doc(),
        s.parameters(), fields, null, null);
  }

  private static Object withBuffers(Schema s, Object value) {
    if (value instanceof byte[] bytes && s.name() == null) {
      return ByteBuffer.wrap(bytes);
    }
    if (!(value instanceof Struct struct) || !mayContainBuffers(s)) {
      return value;
    }
    Struct copy = new Struct(s);
    for (Field f : s.fields()) {
      copy.put(f, withBuffers(f.schema(), struct.getWithoutDefault(f.name())));
    }
    return copy;
  }

  private static boolean mayContainBuffers(Schema s) {
    return s.type() == Schema.Type.STRUCT && !s.name().startsWith("io.debezium.data.geometry.");
  }

  private static String describe(Throwable e) {
    StringBuilder text = new StringBuilder(e.toString());
    for (Throwable cause = e.getCause(); cause != null; cause = cause.getCause()) {
      text.append("; caused by ").append(cause);
    }
    for (StackTraceElement frame : e.getStackTrace()) {
      if (frame.getClassName().matches(".*\\.(transforms|json|storage|converters)\\..*")) {
        return text.append(" at ").append(frame).toString();
      }
    }
    return text.toString();
  }

  private static Object create(String name) throws ReflectiveOperationException {
    return Class.forName(name).getDeclaredConstructor().newInstance();
  }

  private record Stage(
      Transformation<SourceRecord> transform, Predicate<SourceRecord> predicate, boolean negate) {}

  /** The transforms and converters of a source task. */
  private static final class Task {
    private final Map<String, String> config;
    private final List<Stage> stages = new ArrayList<>();
    private final Converter keys;
    private final Converter values;
    private final HeaderConverter headers;

    Task(Map<String, String> config) throws ReflectiveOperationException {
      this.config = config;
      for (String name : config.getOrDefault("transforms", "").split(",")) {
        if (!name.isEmpty()) {
          stages.add(stage("transforms." + name + "."));
        }
      }
      keys = (Converter) converter("key.converter");
      keys.configure(under("key.converter."), true);
      values = (Converter) converter("value.converter");
      values.configure(under("value.converter."), false);
      headers = (HeaderConverter) converter("header.converter");
      Map<String, String> options = under("header.converter.");
      options.put("converter.type", "header");
      headers.configure(options);
    }

    private Object converter(String property) throws ReflectiveOperationException {
      String name = config.get(property);
      if (name == null) {
        return new SimpleHeaderConverter();
      }
      // Blackbird generates classes for every instance, and does not change the output.
      return name.equals(JsonConverter.class.getName()) ? new JsonConverter(false) : create(name);
    }

    @SuppressWarnings("unchecked")
    private Stage stage(String prefix) throws ReflectiveOperationException {
      Map<String, String> options = under(prefix);
      String predicateName = options.remove("predicate");
      final String negate = options.remove("negate");
      var transform = (Transformation<SourceRecord>) create(options.get("type"));
      transform.configure(options);
      Predicate<SourceRecord> predicate = null;
      if (predicateName != null) {
        options = under("predicates." + predicateName + ".");
        predicate = (Predicate<SourceRecord>) create(options.get("type"));
        predicate.configure(options);
      }
      return new Stage(transform, predicate, Boolean.parseBoolean(negate));
    }

    private Map<String, String> under(String prefix) {
      Map<String, String> options = new HashMap<>();
      config.forEach((name, value) -> {
        if (name.startsWith(prefix)) {
          options.put(name.substring(prefix.length()), value);
        }
      });
      return options;
    }

    void write(SourceRecord input, ArrayNode written) {
      SourceRecord r = input;
      for (Stage stage : stages) {
        if (stage.predicate() == null || stage.negate() ^ stage.predicate().test(r)) {
          r = stage.transform().apply(r);
        }
        if (r == null) {
          return;
        }
      }
      ObjectNode out = written.objectNode().put("Topic", r.topic());
      out.put("Partition", r.kafkaPartition()).put("Timestamp", r.timestamp());
      ArrayNode list = out.putArray("Headers");
      for (Header h : r.headers()) {
        list.addObject().put("Name", h.key())
            .put("Value", headers.fromConnectHeader(r.topic(), h.key(), h.schema(), h.value()));
      }
      out.put("Key", keys.fromConnectData(r.topic(), r.keySchema(), r.key()));
      out.put("Value", values.fromConnectData(r.topic(), r.valueSchema(), r.value()));
      org.apache.kafka.common.internals.Topic.validate(r.topic()); // as the broker does
      written.add(out);
    }
  }
}
